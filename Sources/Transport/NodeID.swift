/// The random 64-bit id of a node's database. It identifies the writer of a value even when the node's name or address
/// changes.
package struct NodeID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The 64 bits; zero is never assigned.
    package let rawValue: UInt64

    /// An id from its bits.
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// Parses the 16 hexadecimal digits that `description` writes.
    package init?(_ text: String) {
        guard text.utf8.count == 16, let value = UInt64(text, radix: 16), !"+-".utf8.contains(text.utf8.first ?? 0)
        else { return nil }
        rawValue = value
    }

    /// Compares the numbers, so that every node orders ids alike.
    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }

    /// Sixteen lower-case hexadecimal digits.
    package var description: String { rawValue.hexText }
}
