internal import ACSAPIValues
internal import ACSReplicatedData
internal import ACSStore
internal import NIOCore

extension Node {
    /// A test of one field, or of `id`, `created_at` or `expires_at`. A field that is `nil` meets only ``isNull(_:)``.
    /// Texts compare by their bytes.
    public struct Condition: Sendable {
        /// For a search, its text.
        private let field: String
        /// As in a URL.
        private let operation: String
        private let values: [any Encodable & Sendable]

        private init(_ field: String, _ operation: String, _ values: [any Encodable & Sendable]) {
            (self.field, self.operation, self.values) = (field, operation, values)
        }

        /// `field == value`.
        public static func equal(_ field: String, _ value: some Encodable & Sendable) -> Condition {
            Condition(field, "eq", [value])
        }

        /// `field != value`.
        public static func notEqual(_ field: String, _ value: some Encodable & Sendable) -> Condition {
            Condition(field, "ne", [value])
        }

        /// `field < value`.
        public static func less(_ field: String, _ value: some Encodable & Sendable) -> Condition {
            Condition(field, "lt", [value])
        }

        /// `field <= value`.
        public static func lessOrEqual(_ field: String, _ value: some Encodable & Sendable) -> Condition {
            Condition(field, "lte", [value])
        }

        /// `field > value`.
        public static func greater(_ field: String, _ value: some Encodable & Sendable) -> Condition {
            Condition(field, "gt", [value])
        }

        /// `field >= value`.
        public static func greaterOrEqual(_ field: String, _ value: some Encodable & Sendable) -> Condition {
            Condition(field, "gte", [value])
        }

        /// The field equals one of the values.
        public static func oneOf(_ field: String, _ values: [some Encodable & Sendable]) -> Condition {
            Condition(field, "in", values)
        }

        /// The text occurs in the field. It has no wildcards.
        public static func contains(_ field: String, _ text: String) -> Condition {
            Condition(field, "contains", [text])
        }

        /// The field begins with the text.
        public static func startsWith(_ field: String, _ text: String) -> Condition {
            Condition(field, "starts_with", [text])
        }

        /// A set has this element.
        public static func has(_ field: String, _ element: String) -> Condition { Condition(field, "has", [element]) }

        /// Each word of the text occurs in some string field, without regard to case and accents.
        /// ``Node/Declaration/indexedForSearch(_:)`` chooses other fields.
        public static func search(_ text: String) -> Condition { Condition(text, "search", []) }

        /// The field is `nil`.
        public static func isNull(_ field: String) -> Condition { Condition(field, "null", [true]) }

        /// The field has a value.
        public static func isNotNull(_ field: String) -> Condition { Condition(field, "null", [false]) }

        func add(to selection: inout RecordSelection, of shape: CollectionShape) {
            guard operation != "search" else { return selection.search(for: field) }
            let column: CollectionLayout.Column? = shape.column(field)
            let name: String = "\(column?.name ?? field):\(operation)"
            let wantsJSON: Bool = column?.type == .json && !["contains", "starts_with", "has"].contains(operation)
            var texts: [String] = []
            for value in values {
                switch try? RecordCoding.json(of: value) {
                case nil: return selection.refuse(name, "the value cannot be encoded")
                case .null?: return selection.refuse(name, "expected a value; ask for nil with isNull")
                case .string(let text)? where !wantsJSON: texts.append(text)
                case let json?: texts.append(String(buffer: json.text))
                }
            }
            selection.add(condition: name, texts)
        }
    }

    /// A key of an order. `nil` is the least value, and the id breaks ties.
    public struct SortKey: Hashable, Sendable {
        let field: String
        let isDescending: Bool

        /// The least value first.
        public static func ascending(_ field: String) -> SortKey { SortKey(field: field, isDescending: false) }

        /// The greatest value first.
        public static func descending(_ field: String) -> SortKey { SortKey(field: field, isDescending: true) }
    }
}
