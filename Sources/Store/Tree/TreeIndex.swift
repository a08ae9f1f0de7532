internal import Replication

/// The hash tree over all rows, and the references of the rows in each bucket. The store keeps it in memory: about 2
/// MB, and 11 bytes per row. A value: do not keep a copy for longer than one read.
struct TreeIndex {
    /// A row in the tree: its digest, and its reference (see `StoredRow`).
    struct Entry {
        let digest: RowDigest
        let reference: Int64
    }

    private(set) var tree = HashTree()
    /// References by bucket, in no order.
    private var buckets = [[Int64]](repeating: [], count: HashTree.bucketCount)
    /// Number of todos, without tombstones.
    private(set) var todoCount = 0

    mutating func insert(_ entry: Entry) {
        tree.insert(entry.digest)
        buckets[Int(entry.digest.bucket)].append(entry.reference)
        if entry.reference > 0 { todoCount += 1 }
    }

    /// `entry` must be in the tree.
    mutating func remove(_ entry: Entry) {
        let bucket = Int(entry.digest.bucket)
        guard let position = buckets[bucket].firstIndex(of: entry.reference) else {
            preconditionFailure("row \(entry.reference) is not in bucket \(bucket) of the tree")
        }
        tree.remove(entry.digest)
        let last = buckets[bucket].removeLast()
        if position < buckets[bucket].count { buckets[bucket][position] = last }
        if buckets[bucket].isEmpty { buckets[bucket] = [] }
        if entry.reference > 0 { todoCount -= 1 }
    }

    /// The first bucket from `start` on that has rows.
    func firstUsedBucket(from start: Int) -> UInt16? {
        tree.count == 0 ? nil : buckets[start...].firstIndex { !$0.isEmpty }.map { UInt16($0) }
    }

    /// In no order.
    func references(bucket: UInt16) -> [Int64] { buckets[Int(bucket)] }
}
