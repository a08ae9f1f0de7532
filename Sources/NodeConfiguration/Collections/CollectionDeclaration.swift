package import ACSAPIValues
package import ACSReplicatedData
package import ACSReplication
package import ACSStore
internal import NIOCore
internal import Transport

/// A collection or a view as the configuration declares it. Its rules judge the writes of clients, and never a merge.
package struct CollectionDeclaration: Sendable, Equatable {
    /// Most collections of one node.
    package static let maximumCount = 200
    /// Most indexes of one collection, and most fields of one index.
    package static let indexLimits: (count: Int, columnCount: Int) = (32, 8)

    /// The table of the collection.
    package internal(set) var layout: CollectionLayout
    /// In the order of the layout's fields, without `expires_at`.
    package var fields: [FieldDeclaration]
    /// `nil`: writes through this node give no record a time to live.
    package var timeToLive: TimeToLive?
    /// That of each write which names none; `nil`: no write waits for other replicas.
    package var writeConcern: WriteConcern?
    /// Who may read over the REST API.
    package var readers: Access = Access(followsServer: true)
    /// Who may write over the REST API, unless `verbWriters` has the verb.
    var writers: Access = Access(followsServer: true)
    /// The field with the `sub` of the JWT that a record belongs to.
    package var owner: CollectionLayout.Column?
    /// `nil`: records belong to no team.
    package var team: Team?
    var verbWriters: [Verb: Access] = [:]
    /// The fields that the id is derived from.
    package var key: [CollectionLayout.Column] = []
    /// `nil`: none are declared.
    package var limits: UserLimits?

    /// A valid name of a collection.
    package var name: String { layout.name }

    /// The declaration with the keys of the configuration.
    package var json: [(String, JSONValue)] {
        let search: JSONValue =
            layout.searchList.isEmpty ? .boolean(true) : .array(layout.searchList.map { .string($0.name) })
        let rights: [(String, JSONValue)] =
            [("read", readers.json), ("write", writers.json)]
            + Verb.writes.compactMap { verb in verbWriters[verb].map { (verb.rawValue, $0.json) } }
        let members: [(String, JSONValue?)] = [
            ("fields", .object(JSONObject(fields.map { ($0.name, JSONValue.object(JSONObject($0.members))) }))),
            ("indexes", .array(layout.indexes.map { .array($0.map { .string($0.name) }) })),
            ("ttl", timeToLive?.json), ("write_concern", writeConcern.map { .string($0.text) }),
            (
                "history",
                layout.erasesHistory
                    ? .integer(0) : layout.history.map { TimeToLive.milliseconds($0.milliseconds).json }
            ),
            ("history_size", layout.history.map { .integer($0.bytes) }),
            ("access", readers.followsServer ? nil : .object(JSONObject(rights))),
            ("owner", owner.map { .string($0.name) }), ("view", layout.view == nil ? nil : true),
            ("search", layout.hasSearchIndex ? search : nil),
            ("team", team.map { ["field": .string($0.column.name), "claim": .string($0.claim)] }),
            ("key", key.isEmpty ? nil : JSONValue.array(key.map { .string($0.name) })), ("limits", limits?.json),
        ]
        return members.compactMap { name, value in value.map { (name, $0) } }
    }
}

extension [CollectionDeclaration] {
    /// Equal for equal declarations, in whatever order they name collections and fields; `nil`: there are none.
    package var digest: String? {
        guard !isEmpty else { return nil }
        var text = ByteBuffer()
        for each in sorted(by: { $0.name < $1.name }) {
            var ordered = each
            ordered.fields.sort { $0.name < $1.name }
            text.writeJSON([each.name: .object(JSONObject(ordered.json))])
            text.writeString(each.layout.view?.sql ?? "")
        }
        return String(SipHash(key0: 0, key1: 0).hash([UInt8](text.readableBytesView)) >> 80, radix: 16)
    }
}

/// One field of a collection, and its rules.
package struct FieldDeclaration: Sendable, Equatable {
    /// The field's column in the table.
    package let column: CollectionLayout.Column
    /// Whether a write may leave the field without a value.
    package var isRequired = false
    /// A create that lacks the field writes this value.
    package var defaultValue: JSONValue?
    /// For a string, in Unicode scalars.
    package var minimumLength: Int?
    /// As `minimumLength`.
    package var maximumLength: Int?
    /// For a string; empty: any value.
    package var choices: [String] = []
    /// For an integer or a number, as JSON has them.
    package var minimum: String?
    /// As `minimum`.
    package var maximum: String?
    /// For a string.
    package var format: StringFormat?
    /// Each write sets a timestamp to the present time, and a string to the name of its caller.
    package var isAutomatic: Bool = false
    /// Who may change it over the REST API; `nil`: each caller that may write the record.
    package var writers: Access?
    /// For a string or an integer: the collection or view whose ids it holds.
    package var references: String?

    /// The name that clients use.
    package var name: String { column.name }
    /// The declared type.
    package var type: FieldType { column.type }

    /// Whether it has `auto: user`.
    package var namesWriter: Bool { isAutomatic && type == .string }

    /// The names of the types in a declaration.
    static let types: [(name: String, type: FieldType, kind: CollectionLayout.Column.Kind)] =
        FieldType.allCases.map { ("\($0)", $0, .plain) } + [("counter", .integer, .counter), ("set", .json, .set)]

    /// The type as a declaration names it.
    package var typeName: String { !column.isTyped ? "any" : column.kind == .plain ? "\(type)" : column.kind.rawValue }

    /// The field with the keys of the configuration.
    var members: [(String, JSONValue)] {
        let stored = String(decoding: column.storedName, as: UTF8.self)
        let members: [(String, JSONValue?)] = [
            ("type", .string(typeName)), ("required", .boolean(isRequired)), ("default", defaultValue),
            ("min_length", minimumLength.map { .integer($0) }), ("max_length", maximumLength.map { .integer($0) }),
            ("enum", choices.isEmpty ? nil : .array(choices.map { .string($0) })),
            ("minimum", minimum.map { .number($0) }), ("maximum", maximum.map { .number($0) }),
            ("format", format.map { .string($0.rawValue) }),
            ("auto", isAutomatic ? .string(namesWriter ? "user" : "updated") : nil),
            ("stored_as", stored == name ? nil : .string(stored)),
            ("write", writers?.json), ("references", references.map(JSONValue.string)),
        ]
        return members.compactMap { name, value in value.map { (name, $0) } }
    }
}

extension CollectionDeclaration {
    /// A collection as `GET /api` shows it, as far as an import needs it.
    package init?(_ shown: JSONObject) {
        let all = shown.object("fields")
        let fields = all.pairs.compactMap { FieldDeclaration($0.name, all.object($0.name)) }
        let expiry: [CollectionLayout.Column] = shown["ttl"] == nil ? [] : [.expiresAt]
        guard fields.count == all.pairs.count,
            let layout = CollectionLayout(shown.string("name") ?? "", fields: fields.map(\.column) + expiry)
        else { return nil }
        self.init(layout: layout, fields: fields)
        key = shown.strings("key").compactMap { name in layout.fields.first { $0.name == name } }
    }
}

extension FieldDeclaration {
    fileprivate init?(_ name: String, _ shown: JSONObject) {
        func number(_ key: String) -> String? { if case .number(let text) = shown[key] { text } else { nil } }
        guard let (_, type, kind) = Self.types.first(where: { $0.name == shown.string("type") }),
            let column = CollectionLayout.Column(name, type, storedAs: shown.string("stored_as"), kind: kind)
        else { return nil }
        self.init(
            column: column, isRequired: shown.boolean("required") == true, defaultValue: shown["default"],
            minimumLength: number("min_length").flatMap { Int($0) },
            maximumLength: number("max_length").flatMap { Int($0) },
            choices: shown.strings("enum"), minimum: number("minimum"), maximum: number("maximum"),
            format: shown.string("format").flatMap(StringFormat.init), references: shown.string("references"))
    }
}
