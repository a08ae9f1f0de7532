/// The root of a hash tree and the number of rows under it.
package struct TreeSummary: Hashable, Sendable {
    /// The root of the tree.
    package let root: UInt128
    /// Rows under it, tombstones included.
    package let count: UInt64

    /// The summary of an empty tree.
    package static let empty = TreeSummary(root: 0, count: 0)

    package init(root: UInt128, count: UInt64) {
        self.root = root
        self.count = count
    }

    /// The root as 32 hexadecimal digits, for `/health/info`. Equal fingerprints prove equal data.
    package var fingerprint: String {
        // The standard library takes 3 µs to format a number of 128 bits, and each list of todos names the fingerprint.
        String(unsafeUninitializedCapacity: 32) { text in
            for index in 0..<32 {
                let digit = UInt8(truncatingIfNeeded: root >> (124 - 4 * index)) & 15
                text[index] = digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + digit - 10
            }
            return 32
        }
    }
}
