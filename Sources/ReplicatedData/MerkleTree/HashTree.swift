/// 256 x 256 buckets over the rows of a replica, tombstones included. Equal roots prove equal data. Different roots
/// lead in two steps to the buckets that differ.
///
/// A bucket is the sum, modulo 2^128, of its rows' hashes. So a change costs one subtraction and one addition, however
/// many rows there are. A tree takes up to 1.1 MB.
package struct HashTree: Sendable {
    /// Sums below the root, and buckets below each of these sums.
    package static let fanOut = 256
    /// Number of all buckets.
    package static let bucketCount = fanOut * fanOut

    private var buckets = BucketArray<UInt128>(repeating: 0)
    private var tops = [UInt128](repeating: 0, count: HashTree.fanOut)
    /// The sum of the hashes of all rows, modulo 2^128.
    package private(set) var root: UInt128 = 0
    /// Rows in the tree, tombstones included.
    package private(set) var count = 0

    package init() {}

    /// Adds a row.
    package mutating func insert(_ digest: RowDigest) { add(digest.rowHash, ofRows: 1, to: digest.bucket) }

    /// Removes a row, which must be in the tree.
    package mutating func remove(_ digest: RowDigest) {
        precondition(count > 0, "removing a row from an empty tree")
        add(0 &- digest.rowHash, ofRows: -1, to: digest.bucket)
    }

    /// Adds several rows of one bucket by the sum of their hashes.
    package mutating func add(_ sum: UInt128, ofRows rowCount: Int, to bucket: UInt16) {
        buckets[bucket] &+= sum
        tops[Int(bucket >> 8)] &+= sum
        root &+= sum
        count += rowCount
    }

    /// The sum of the hashes of one bucket's rows.
    package func sum(bucket: UInt16) -> UInt128 { buckets[bucket] }

    /// Root and count of this moment.
    package var summary: TreeSummary { TreeSummary(root: root, count: UInt64(count)) }

    /// The 256 sums below the root, shortened to eight bytes.
    package var topSums: [UInt64] { tops.map { UInt64(truncatingIfNeeded: $0) } }

    /// The 256 bucket sums below `top`, shortened to eight bytes.
    package func bucketSums(top: UInt8) -> [UInt64] {
        (0...0xff).map { UInt64(truncatingIfNeeded: buckets[UInt16(top) << 8 | $0]) }
    }
}
