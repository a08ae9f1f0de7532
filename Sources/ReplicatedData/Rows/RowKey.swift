/// Identifies a row on every node. Todos come before records, and each kind is ordered by the bytes of its text.
package struct RowKey: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The first byte of a row's encoding.
    package enum Kind: UInt8, Sendable {
        case todo = 1
        case record = 2
    }

    /// Rows of two kinds are never versions of each other.
    package let kind: Kind
    /// The `extern_id` of a todo. For a record: the name of its collection, a slash, and its id.
    package let text: ByteString

    /// Takes the text as it is.
    package init(_ kind: Kind, _ text: ByteString) { (self.kind, self.text) = (kind, text) }

    /// Orders by kind, then by text.
    package static func < (left: Self, right: Self) -> Bool {
        left.kind == right.kind ? left.text < right.text : left.kind.rawValue < right.kind.rawValue
    }

    package var description: String { text.string }
}
