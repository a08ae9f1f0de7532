/// What replication asks of the rows of one node. A reconciliation is without I/O, so its driver puts the question to
/// the store. `Store` answers with SQLite, the simulator's model from memory. Both pass the same tests.
///
/// The first five change the store, and are durable before the answer.
package enum StoreQuestion: Hashable, Sendable {
    /// Rows, and the watermark of their sender: see `ResurrectionFilter.trust`. After a failure some rows may be merged.
    case merge([EncodedRow], from: Watermark)
    /// Like `merge`, and answered like it, for rows in key order. The store begins a bulk load or goes on with it: it keeps
    /// no indexes for lists, and notes the last key. After the end of a bulk load this is a `merge` until the next start.
    case bulkLoad([EncodedRow], from: Watermark)
    /// The same for a node that has data, and may serve clients. Histories stay complete, and the file gets no mark. A
    /// collection that gains many records does without its indexes for lists until the last batch, which may be empty.
    case backfill([EncodedRow], from: Watermark, isLast: Bool)
    case collect(GCRequest)
    /// Take over this identity if the store's own gives way to it. With another key all rows are hashed anew.
    case adopt(ClusterIdentity)
    case topSums
    /// The 256 bucket sums below each of these tops.
    case bucketSums(tops: [UInt8])
    /// This question and the next two are answered for the first few buckets: at least one, and as many as the limit allows.
    case digests(buckets: [UInt16], ReadLimit)
    /// How the rows here differ from a peer's digests.
    case compare([BucketDigests], ReadLimit)
    /// The rows that a peer wants, without those that are gone.
    case rows([BucketWant], ReadLimit)
    /// The first of the rows that did not fit into an earlier answer, at least one, without those that have gone or moved.
    case rest([RowPlace], ReadLimit)
    /// Rows of one moment in key order, tombstones among them: at least one row, and no more than `maxBytes` otherwise.
    case page(after: RowKey?, maxBytes: Int)
    /// One of the questions from `topSums` on, answered as if the store had only the shared rows and those of this site.
    /// Rows of other sites that the store has to read may count against the `ReadLimit`.
    indirect case inView(SiteID, StoreQuestion)

    /// Whether it asks for a `page`, in whatever view.
    package var isPage: Bool {
        if case .inView(_, let question) = self { return question.isPage }
        if case .page = self { return true }
        return false
    }
}

/// The answer to the question of the same name.
package enum StoreAnswer: Hashable, Sendable {
    case merge(MergeOutcome)
    case collect(GCAnswer)
    case adopted
    case topSums(TopSums)
    case bucketSums([[UInt64]])
    case digests([BucketDigests])
    case compare(Comparison)
    case rows(RowBatch)
    case rest(RowBatch)
    case page(RowPage)
}
