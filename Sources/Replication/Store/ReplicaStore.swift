/// What replication asks of the rows of one node. `Store` answers with SQLite, tests with a replica in memory. Both
/// pass the same tests.
package protocol ReplicaStore: Sendable {
    /// Merges these rows, durable before the answer. Many rows may take several transactions. The store's clock does
    /// not follow stamps that are ahead of the wall. A failure leaves the store as it was, except for rows of a large
    /// merge that are already committed; merging them again does no harm. `floor`: see `Fence.trust(in:)`.
    func merge(_ rows: [EncodedRow], from floor: Floor) async throws -> MergeOutcome

    /// Carries out a request of collection in one transaction, durable before the answer.
    func collect(_ request: CollectionRequest) async throws -> CollectionAnswer
    /// Takes over the identity of another cluster if this one gives way to it, durable before the answer. With another
    /// key the store hashes all rows anew, which takes a second per million.
    func adopt(_ cluster: ClusterIdentity) async throws
    /// Root, count and the 256 sums below the root, all of one moment.
    func topSums() async throws -> TopSums
    /// The 256 bucket sums below each of these tops.
    func bucketSums(tops: [UInt8]) async throws -> [[UInt64]]
    /// Digests of all rows in the first few of these buckets: in at least one, and in as many as `limit` allows.
    func digests(buckets: [UInt16], limit: WalkLimit) async throws -> [BucketDigests]
    /// Compares a peer's digests with the rows of the same buckets here: of the first few buckets, as for `digests`.
    func compare(_ theirs: [BucketDigests], limit: WalkLimit) async throws -> Comparison
    /// The rows that a peer wants, of the first few of these buckets, as for `digests`. Rows
    /// that are gone by now are left out.
    func rows(_ wants: [BucketWant], limit: WalkLimit) async throws -> RowBatch
    /// The first of the rows that did not fit into an earlier answer, at least one. Rows that have
    /// gone or moved since are left out.
    func rows(at places: [RowPlace], limit: WalkLimit) async throws -> RowBatch
    /// Rows with keys after `after`, in key order, tombstones among them: at least one row, and no more than `maxBytes`
    /// otherwise. All rows of a page are of one moment.
    func page(after: ByteString?, maxBytes: Int) async throws -> RowPage
}
