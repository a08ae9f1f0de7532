internal import ACSReplicatedData

/// A pass that compares the hash tree with the tables, some buckets in each step. It finds damage in rows that no client
/// and no peer asks for. When a pass has ended, the next one begins.
package struct Scrub: Sendable {
    /// A step reads whole buckets until it has read this many rows: a few milliseconds.
    static let rowsPerStep = 256
    /// The page cache is emptied after this many rows. The rows of a step seldom share a page.
    private static let rowsPerCache = 16

    private var nextBucket = 0
    /// The buckets that differed in the last step. A commit during the step may be the cause.
    private(set) var suspects: [UInt16] = []
    /// Number of passes that have ended.
    package private(set) var passCount = 0

    /// The beginning of the first pass.
    package init() {}

    /// Compares the next buckets. A bucket that cannot be read is a suspect, so the pass goes on.
    mutating func step(_ shared: SharedIndex, _ reader: Reader) throws(StoreError) {
        suspects = []
        var (rowCount, nextDrop) = (0, 0)
        while rowCount < Self.rowsPerStep {
            if rowCount >= nextDrop {
                reader.connection.dropCache()
                nextDrop = rowCount + Self.rowsPerCache
            }
            guard let number = shared.read({ index, _ in index.firstUsedBucket(from: nextBucket) }) else {
                (nextBucket, passCount) = (0, passCount + 1)
                return
            }
            // Each bucket has its own snapshot, so that a commit seldom comes between the tree and the tables.
            let bucket = shared.bucket(number)
            if try reader.snapshot({ try? reader.holds(bucket) }) != true { suspects.append(number) }
            rowCount += bucket.references.count
            nextBucket = Int(number) + 1
        }
    }

    /// One bucket as the tree has it.
    struct Bucket {
        let references: [RowReference]
        let sum: UInt128
        let hasher: RowHasher
    }
}

extension SharedIndex {
    func bucket(_ number: UInt16) -> Scrub.Bucket {
        read { index, cluster in
            Scrub.Bucket(
                references: index.references(bucket: number), sum: index.tree.sum(bucket: number),
                hasher: cluster.hasher)
        }
    }
}

extension Reader {
    /// Whether the tables have the rows of the bucket, and each living one is found by its key.
    func holds(_ bucket: Scrub.Bucket) throws(StoreError) -> Bool {
        var sum: UInt128 = 0
        do throws(StoreError) {
            for reference in bucket.references {
                guard let row = try lookup.verifiedRow(reference) else { return false }
                if reference.space == .todos, try todo(.externID(row.key.text.string))?.id != reference.id {
                    return false
                }
                if reference.space == .records, try record(row.key) == nil { return false }
                sum &+= bucket.hasher.digest(row).rowHash
            }
        } catch .corrupt {
            return false
        }
        return sum == bucket.sum
    }
}
