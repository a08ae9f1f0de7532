internal import ACSAPIValues

extension Node {
    /// A collection, with what its declaration in YAML has. Every record also has `id` and `created_at`.
    public struct Declaration: Sendable {
        private(set) var json: JSONValue

        /// - Parameters:
        ///   - fields: in the order of the table's columns.
        ///   - indexes: the names of the fields of each index.
        ///   - expires: the expiry that each write gives its record. With ``Expiry/never``, single writes can give one.
        ///   - concern: that of each write which names none.
        ///   - access: the roles, or `public`, that may use the routes of the collection. It does not bind Swift code.
        ///     With `nil`, the `access` that the configuration file gives this collection stays.
        public init(
            fields: KeyValuePairs<String, Field>, indexes: [[String]] = [], expires: Expiry? = nil,
            concern: WriteConcern? = nil, access: (read: [String], write: [String])? = nil
        ) {
            func list(_ names: [String]) -> JSONValue { .array(names.map(JSONValue.string)) }
            json = .object(ifAny: [
                "fields": .object(JSONObject(fields.map { ($0, $1.json) })), "indexes": .array(indexes.map(list)),
                "ttl": expires.map { .string($0.text) }, "write_concern": concern.map { .string($0.text) },
                "access": access.map { ["read": list($0.read), "write": list($0.write)] },
            ])
        }

        /// The same collection with a history of what was overwritten or deleted. It lists its conflicts for as long.
        ///
        /// - Parameters:
        ///   - age: how long each node keeps a replaced version. With `.zero` it keeps none, and erases those that it has.
        ///   - maximumBytes: the size at which the oldest versions go earlier; by default 256 MiB.
        public func keepingHistory(for age: Duration, maximumBytes: Int? = nil) -> Declaration {
            guard case .object(var object) = json else { return self }
            object.members.removeAll { $0.name.hasPrefix("history") }
            object.append("history", .string(age == .zero ? "0s" : Expiry.after(age).text))
            if let maximumBytes { object.append("history_size", .integer(maximumBytes)) }
            var declaration: Declaration = self
            declaration.json = .object(object)
            return declaration
        }

        /// The same collection, whose records belong to the subject of a JWT that this string field names. The role `owner`
        /// of `access` reaches only those. It does not bind Swift code.
        public func owned(by field: String) -> Declaration { setting("owner", to: .string(field)) }

        /// The same collection, whose records belong to the team that this string field names. The role `team` of `access`
        /// reaches those of the teams in a JWT's `claim`. It does not bind Swift code.
        public func shared(byTeam field: String, claim: String) -> Declaration {
            setting("team", to: ["field": .string(field), "claim": .string(claim)])
        }

        /// The same collection with these roles for each verb of its routes, in place of `access`.
        public func allowing(read: [String], create: [String] = [], update: [String] = [], delete: [String] = [])
            -> Declaration
        {
            func list(_ names: [String]) -> JSONValue { .array(names.map(JSONValue.string)) }
            return setting(
                "access",
                to: ["read": list(read), "create": list(create), "update": list(update), "delete": list(delete)])
        }

        /// The same collection, whose ids are derived from these fields. They are required and cannot change, also in Swift
        /// code. Give the record's type the property `id: String?`.
        public func keyed(by fields: [String]) -> Declaration {
            setting("key", to: .array(fields.map(JSONValue.string)))
        }

        /// The same collection with limits for each user of its routes who has no named role. `writes` is such as `"60/m"`.
        public func limited(records: Int? = nil, recordBytes: Int? = nil, writes: String? = nil) -> Declaration {
            let limits: JSONValue = .object(ifAny: [
                "records": records.map { .integer($0) }, "record_size": recordBytes.map { .integer($0) },
                "writes": writes.map(JSONValue.string),
            ])
            return setting("limits", to: limits)
        }

        /// The same collection with an index for ``Condition/search(_:)``. The results are the same as without it.
        public func indexedForSearch() -> Declaration { setting("search", to: .boolean(true)) }

        /// The same collection, in which ``Condition/search(_:)`` reads only these strings and sets, and has an index.
        public func indexedForSearch(_ fields: [String]) -> Declaration {
            setting("search", to: .array(fields.map(JSONValue.string)))
        }

        private func setting(_ key: String, to value: JSONValue) -> Declaration {
            guard case .object(let object) = json else { return self }
            var declaration: Declaration = self
            let others: [(String, JSONValue)] = object.pairs.filter { $0.name != key }
            declaration.json = .object(JSONObject(others + [(key, value)]))
            return declaration
        }
    }

    /// The type of a field, and the rules for its values. A field that is not `required` may be `nil`, and a write that
    /// lacks a field gives it its `default`.
    public struct Field: Sendable {
        private var members: [(String, JSONValue)]

        var json: JSONValue { .object(JSONObject(members)) }

        private init(_ type: String, _ isRequired: Bool = false, _ rules: KeyValuePairs<String, JSONValue?> = [:]) {
            members =
                [("type", .string(type)), ("required", .boolean(isRequired))]
                + rules.compactMap { name, value in value.map { (name, $0) } }
        }

        /// For `String`, `UUID`, `URL`, `Data`, and enums with text.
        public static let string: Field = Field("string")
        /// For `Int` and its like, within 64 bits with a sign.
        public static let integer: Field = Field("integer")
        /// For a finite `Double`.
        public static let number: Field = Field("number")
        /// For `Bool`.
        public static let boolean: Field = Field("boolean")
        /// For `Date`, in whole milliseconds.
        public static let timestamp: Field = Field("timestamp")
        /// A timestamp that each write sets to the present time.
        public static let updatedAt: Field = Field("timestamp", false, ["auto": "updated"])
        /// A `String?` that each write over the routes sets to the `sub` of its JWT, or else to its role. A write in Swift
        /// code sets it to `nil`.
        public static let changedBy: Field = Field("string", false, ["auto": "user"])
        /// For any `Codable` value. Of two writes at once, one whole value stays.
        public static let json: Field = Field("json")
        /// For an `Int` whose changes on different nodes add up: see ``FieldOperation``. It is never `nil`.
        public static let counter: Field = Field("counter")
        /// For `Set<String>` or `[String]`. It merges element by element, and is never `nil`.
        public static let set: Field = Field("set")

        /// A counter with rules. They judge the result on the writing node.
        public static func counter(default value: Int? = nil, minimum: Int? = nil, maximum: Int? = nil) -> Field {
            func json(_ value: Int?) -> JSONValue? { value.map { .integer($0) } }
            return Field(
                "counter", false, ["default": json(value), "minimum": json(minimum), "maximum": json(maximum)])
        }

        /// A string with rules. `length` counts Unicode scalars.
        public static func string(
            required: Bool = false, default value: String? = nil, length: ClosedRange<Int>? = nil,
            oneOf choices: [String]? = nil
        ) -> Field {
            Field(
                "string", required,
                [
                    "default": value.map(JSONValue.string), "min_length": length.map { .integer($0.lowerBound) },
                    "max_length": length.map { .integer($0.upperBound) },
                    "enum": choices.map { .array($0.map(JSONValue.string)) },
                ])
        }

        /// An integer with rules.
        public static func integer(
            required: Bool = false, default value: Int? = nil, minimum: Int? = nil, maximum: Int? = nil
        ) -> Field {
            func json(_ value: Int?) -> JSONValue? { value.map { .integer($0) } }
            return Field(
                "integer", required, ["default": json(value), "minimum": json(minimum), "maximum": json(maximum)])
        }

        /// A number with rules.
        public static func number(
            required: Bool = false, default value: Double? = nil, minimum: Double? = nil, maximum: Double? = nil
        ) -> Field {
            func json(_ value: Double?) -> JSONValue? { value.map { .number("\($0)") } }
            return Field(
                "number", required, ["default": json(value), "minimum": json(minimum), "maximum": json(maximum)])
        }

        /// A boolean with rules.
        public static func boolean(required: Bool = false, default value: Bool? = nil) -> Field {
            Field("boolean", required, ["default": value.map(JSONValue.boolean)])
        }

        /// A timestamp that may be required.
        public static func timestamp(required: Bool) -> Field { Field("timestamp", required) }

        /// A JSON value that may be required.
        public static func json(required: Bool) -> Field { Field("json", required) }

        /// A renamed field, which keeps the values of its first name.
        public func stored(as name: String) -> Field { setting("stored_as", to: .string(name)) }

        /// A field that only these roles may change over the routes. It does not bind Swift code.
        public func writable(by roles: [String]) -> Field { setting("write", to: .array(roles.map(JSONValue.string))) }

        /// A string or an integer that names a record in this collection. It gets an index, and the routes can expand it.
        public func referencing(_ collection: String) -> Field { setting("references", to: .string(collection)) }

        private func setting(_ key: String, to value: JSONValue) -> Field {
            var field: Field = self
            field.members = members.filter { $0.0 != key } + [(key, value)]
            return field
        }
    }
}
