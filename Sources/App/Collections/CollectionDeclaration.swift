internal import Operations
internal import Replication
internal import Store

/// A collection as the configuration declares it. Its rules judge the writes of clients, and never a merge.
struct CollectionDeclaration: Sendable, Equatable {
    /// Most collections of one node.
    static let maximumCount = 200

    let layout: CollectionLayout
    /// In the order of the layout's fields.
    let fields: [FieldDeclaration]

    var name: String { layout.name }

    /// The declaration with the keys of the configuration.
    var json: [(String, JSONValue)] {
        [
            ("fields", .object(JSONObject(fields.map { ($0.name, $0.json) }))),
            ("indexes", .array(layout.indexes.map { .array($0.map { .string($0.name) }) })),
        ]
    }
}

/// One field of a collection, and its rules.
struct FieldDeclaration: Sendable, Equatable {
    let column: CollectionLayout.Column
    var isRequired = false
    /// A create that lacks the field writes this value.
    var defaultValue: JSONValue?
    /// For a string, in Unicode scalars.
    var minimumLength: Int?
    var maximumLength: Int?
    /// For a string; empty: any value.
    var choices: [String] = []
    /// For an integer or a number, as JSON has them.
    var minimum: String?
    var maximum: String?

    var name: String { column.name }
    var type: FieldType { column.type }

    fileprivate var json: JSONValue {
        let stored = String(decoding: column.storedName, as: UTF8.self)
        let members: [(String, JSONValue?)] = [
            ("type", .string("\(type)")), ("required", .boolean(isRequired)), ("default", defaultValue),
            ("min_length", minimumLength.map { .integer($0) }), ("max_length", maximumLength.map { .integer($0) }),
            ("enum", choices.isEmpty ? nil : .array(choices.map { .string($0) })),
            ("minimum", minimum.map { .number($0) }), ("maximum", maximum.map { .number($0) }),
            ("stored_as", stored == name ? nil : .string(stored)),
        ]
        return .object(JSONObject(members.compactMap { name, value in value.map { (name, $0) } }))
    }
}
