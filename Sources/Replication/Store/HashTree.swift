/// 256 x 256 buckets over the rows of a replica, tombstones included. Equal roots prove equal data. Different roots
/// lead in two steps to the buckets that differ.
///
/// A bucket is the sum, modulo 2^128, of its rows' hashes. So a change costs one subtraction and one addition, however
/// many rows there are. A tree takes about 1.1 MB.
package struct HashTree: Sendable {
    /// Sums below the root, and buckets below each of these sums.
    package static let fanOut = 256
    /// Number of all buckets.
    package static let bucketCount = fanOut * fanOut

    private var buckets = [UInt128](repeating: 0, count: HashTree.bucketCount)
    private var tops = [UInt128](repeating: 0, count: HashTree.fanOut)
    /// The sum of the hashes of all rows, modulo 2^128.
    package private(set) var root: UInt128 = 0
    /// Rows in the tree, tombstones included.
    package private(set) var count = 0

    /// An empty tree.
    package init() {}

    /// Adds a row.
    package mutating func insert(_ digest: RowDigest) {
        let bucket = Int(digest.bucket)
        buckets[bucket] &+= digest.rowHash
        tops[bucket >> 8] &+= digest.rowHash
        root &+= digest.rowHash
        count += 1
    }

    /// Removes a row, which must be in the tree.
    package mutating func remove(_ digest: RowDigest) {
        precondition(count > 0, "removing a row from an empty tree")
        let bucket = Int(digest.bucket)
        buckets[bucket] &-= digest.rowHash
        tops[bucket >> 8] &-= digest.rowHash
        root &-= digest.rowHash
        count -= 1
    }

    /// The sum of the hashes of one bucket's rows.
    package func sum(bucket: UInt16) -> UInt128 { buckets[Int(bucket)] }

    /// Root and count of this moment.
    package var summary: TreeSummary { TreeSummary(root: root, count: UInt64(count)) }

    /// The 256 sums below the root, shortened to eight bytes.
    package var topSums: [UInt64] { tops.map { UInt64(truncatingIfNeeded: $0) } }

    /// The 256 bucket sums below `top`, shortened to eight bytes.
    package func bucketSums(top: UInt8) -> [UInt64] {
        let first = Int(top) << 8
        return buckets[first..<(first + Self.fanOut)].map { UInt64(truncatingIfNeeded: $0) }
    }
}
