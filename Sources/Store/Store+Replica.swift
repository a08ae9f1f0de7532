package import ACSReplicatedData
internal import ACSRuntime

extension Store {
    /// What the engines know of the store.
    package struct ReplicaState: Sendable {
        /// See `Store.summary`.
        package let summary: TreeSummary
        /// The parts of `summary` that belong to sites.
        package let siteSummaries: SiteSummaries
        /// See `Store.cluster`.
        package let cluster: ClusterIdentity
        /// See `Store.gc`.
        package let gc: GCState
        /// See `Store.gc`.
        package let tombstoneCount: Int
        /// See `Store.rescuedCount`.
        package let rescuedCount: Int
        /// See `Store.damageCount`.
        package let damageCount: Int
        /// See `Store.nextSweep`.
        package let nextSweep: Int64?
        /// See `Store.extendLives`.
        package let lifeExtension: LifeExtension
        /// A number for the commit whose rows have entered `Store.committed`, and are not stored yet: see `EarlySending`.
        package let openCommit: Int?
    }

    /// Read from memory in one step. An older root with a newer `damageCount` would pass for the repair of the damage.
    package var replicaState: ReplicaState { rows.shared.replicaState }

    /// A transaction takes up to 16,000 rows or 4 MiB, and ends within 2,000 rows when a client's write arrives. If the
    /// merge fails, some of its transactions may be committed. Merging the rows again is harmless.
    package func merge(_ rows: [EncodedRow], from floor: Watermark = Watermark(), mode: MergeMode = .ordinary)
        async throws(StoreError)
        -> MergeOutcome
    {
        if case .backfill = mode { self.rows.shared.isBackfillAbandoned.set(false) }
        let result: Result<MergeOutcome, StoreError> = await withCheckedContinuation { continuation in
            writer.queue.submit(
                MergeRequest(rows: rows, from: floor, mode: mode, reply: FirstAnswer(continuation).take))
        }
        return try result.get()
    }

    /// Whether the file lacks its indexes for lists.
    package var isBulkLoading: Bool { rows.shared.resumeKey != nil }

    /// Builds the indexes that a bulk load or an unfinished backfill has left out. Writes wait meanwhile, for a second or
    /// two per million rows. If this throws, each `repair` tries again.
    package func endBulkLoad() async throws(StoreError) {
        rows.shared.isBulkLoadOver.set(true)
        rows.shared.isBackfillAbandoned.set(true)
        try await chore { (core) throws(StoreError) in try core.buildMissingIndexes() }
    }

    /// See `StoreQuestion.adopt`. Writes wait meanwhile, for a second per million rows. Readers do not.
    package func adopt(_ cluster: ClusterIdentity) async throws(StoreError) {
        try await write { (transaction) throws(StoreError) in try transaction.adopt(cluster) }
    }

    /// Sums come from memory, and rows from the readers' threads.
    package func answer(_ question: StoreQuestion) async throws(StoreError) -> StoreAnswer {
        try await answer(question, in: nil)
    }

    private func answer(_ question: StoreQuestion, in view: SiteID?) async throws(StoreError) -> StoreAnswer {
        switch question {
        case .inView(let site, let question): return try await answer(question, in: site)
        case .merge(let rows, let floor): return .merge(try await merge(rows, from: floor))
        case .bulkLoad(let rows, let floor): return .merge(try await merge(rows, from: floor, mode: .bulkLoad))
        case .backfill(let rows, let floor, let isLast):
            return .merge(try await merge(rows, from: floor, mode: .backfill(isLast: isLast)))
        case .collect(let request): return .collect(try await collect(request))
        case .adopt(let cluster):
            try await adopt(cluster)
            return .adopted
        case .topSums where !rows.mayHaveLeadingRow: return .topSums(rows.shared.topSums(in: view))
        case .bucketSums(let tops): return .bucketSums(rows.bucketSums(tops: tops, in: view))
        case .page(let after, let maxBytes):
            return try await readers.read(.walk) { (reader) throws(StoreError) in
                // On a slow disk a whole page would outlast the peer's patience.
                let start: ContinuousClock.Instant = .now
                return .page(
                    try reader.page(after: after, in: view, maxBytes: maxBytes) { (.now - start) / .seconds(1) })
            }
        case .topSums, .digests, .compare, .rows, .rest:
            return try await readers.read(.walk) { [rows] (reader) throws(StoreError) in
                try rows.answer(question, in: view, reader)
            }
        }
    }
}
