/// The root of a hash tree and the number of rows under it.
package struct TreeSummary: Hashable, Sendable {
    /// The root of the tree.
    package let root: UInt128
    /// Rows under it, tombstones included.
    package let count: UInt64

    /// The summary of an empty tree.
    package static let empty = TreeSummary(root: 0, count: 0)

    /// Creates a summary.
    package init(root: UInt128, count: UInt64) {
        self.root = root
        self.count = count
    }

    /// The root as 32 hexadecimal digits, for `/health/info`. Equal fingerprints prove equal data.
    package var fingerprint: String {
        let digits = String(root, radix: 16)
        return String(repeating: "0", count: 32 - digits.utf8.count) + digits
    }
}
