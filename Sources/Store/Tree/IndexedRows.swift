internal import Replication

/// Answers questions of the replication engine from the index in memory, and reads rows through a reader.
struct IndexedRows: Sendable {
    let shared: SharedIndex

    func bucketSums(tops: [UInt8]) -> [[UInt64]] {
        shared.read { index, _ in tops.map { index.tree.bucketSums(top: $0) } }
    }

    func digests(
        _ numbers: [UInt16], _ limit: WalkLimit, _ reader: Reader
    ) throws(StoreError) -> [BucketDigests] {
        let (buckets, hasher) = buckets(numbers, limit)
        return try reader.digests(buckets, limit, hasher)
    }

    func compare(
        _ theirs: [BucketDigests], _ limit: WalkLimit, _ reader: Reader
    ) throws(StoreError) -> Comparison {
        let (buckets, hasher) = buckets(theirs.map(\.bucket), limit)
        return try reader.compare(theirs, buckets, limit, hasher)
    }

    func rows(_ wants: [BucketWant], _ limit: WalkLimit, _ reader: Reader) throws(StoreError) -> RowBatch {
        let (buckets, hasher) = buckets(wants.map(\.bucket), limit)
        return try reader.rows(wants, buckets, limit, hasher)
    }

    func rows(at places: [RowPlace], _ limit: WalkLimit, _ reader: Reader) throws(StoreError) -> RowBatch {
        try reader.rows(at: places, limit, shared.cluster.hasher)
    }

    /// The first few of these buckets: at least one, and further ones until they hold `maxRows` rows together.
    private func buckets(_ numbers: [UInt16], _ limit: WalkLimit) -> ([Reader.Bucket], RowHasher) {
        shared.read { index, cluster in
            var (buckets, rowCount) = ([Reader.Bucket](), 0)
            for number in numbers where buckets.isEmpty || rowCount < limit.maxRows {
                buckets.append(Reader.Bucket(number: number, references: index.references(bucket: number)))
                rowCount += buckets[buckets.count - 1].references.count
            }
            return (buckets, cluster.hasher)
        }
    }
}
