package import Replication

extension Store {
    /// Writes more than 2,000 rows or 4 MiB in several transactions, so that other writes need not wait for all of
    /// them. If it fails, some of these may be committed. Merging the rows again is harmless.
    package func merge(_ rows: [EncodedRow], from floor: Floor = Floor()) async throws(StoreError) -> MergeOutcome {
        let result: Result<MergeOutcome, StoreError> = await withCheckedContinuation { continuation in
            writer.queue.submit(MergeRequest(rows: rows, from: floor, reply: FirstAnswer(continuation).take))
        }
        return try result.get()
    }

    /// See `ReplicaStore`. Writes wait meanwhile, readers do not.
    package func adopt(_ cluster: ClusterIdentity) async throws(StoreError) {
        try await write { (core) throws(StoreError) in try core.adopt(cluster) }
    }

    /// See `ReplicaStore`. Answered from memory.
    package func topSums() -> TopSums { rows.shared.topSums }

    /// See `ReplicaStore`. Answered from memory.
    package func bucketSums(tops: [UInt8]) -> [[UInt64]] { rows.bucketSums(tops: tops) }

    /// See `ReplicaStore`. Reads on the reader threads, as do the functions below.
    package func digests(buckets: [UInt16], limit: WalkLimit) async throws(StoreError) -> [BucketDigests] {
        let rows = rows
        return try await readers.read(.walk) { (reader) throws(StoreError) in try rows.digests(buckets, limit, reader) }
    }

    /// See `ReplicaStore`.
    package func compare(_ theirs: [BucketDigests], limit: WalkLimit) async throws(StoreError) -> Comparison {
        let rows = rows
        return try await readers.read(.walk) { (reader) throws(StoreError) in try rows.compare(theirs, limit, reader) }
    }

    /// See `ReplicaStore`.
    package func rows(_ wants: [BucketWant], limit: WalkLimit) async throws(StoreError) -> RowBatch {
        let rows = rows
        return try await readers.read(.walk) { (reader) throws(StoreError) in try rows.rows(wants, limit, reader) }
    }

    /// See `ReplicaStore`.
    package func rows(at places: [RowPlace], limit: WalkLimit) async throws(StoreError) -> RowBatch {
        let rows = rows
        return try await readers.read(.walk) { (reader) throws(StoreError) in try rows.rows(at: places, limit, reader) }
    }

    /// See `ReplicaStore`.
    package func page(after: ByteString?, maxBytes: Int) async throws(StoreError) -> RowPage {
        try await readers.read(.walk) { (reader) throws(StoreError) in
            try reader.page(after: after, maxBytes: maxBytes)
        }
    }
}
