package import ACSMembership
package import ACSReplicatedData
internal import ACSRuntime
package import Transport

/// The store without threads, for simulations. Its caller acts as the writer and the reader. The caller decides when a
/// transaction begins, how much goes into it, and when it is made, so that a seed can determine all of this.
///
/// For one thread at a time. To release a store without `close` simulates the crash of its process.
package final class SteppedStore {
    /// What a write did, or tried to do, to its todo.
    package struct Attempt: Sendable {
        /// The row before the write; `nil`: there was none.
        package var before: EncodedRow?
        /// The row that was written; `nil`: nothing was written, since the todo was missing, existed already, or did
        /// not meet the condition.
        package var after: EncodedRow?
    }

    private let opened: OpenedStore
    /// The work of the transaction under way.
    private var batch: [WriteQueue.Work] = []

    /// Blocks like `Store.open`, and throws the same errors.
    package init(_ configuration: StoreConfiguration) throws(StoreError) {
        opened = try OpenedStore(configuration, readerCount: 1)
    }

    private var reader: Reader { opened.readers[0].reader }

    /// See `Store.nodeID`.
    package var nodeID: NodeID { opened.nodeID }
    /// See `Store.streamStart`.
    package var streamStart: UInt64 { opened.streamStart }
    /// See `StoreConfiguration.onSavedTime`.
    package var stampBound: HybridTime { opened.stampBound }
    /// See `Store.damageCount`.
    package var damageCount: Int { opened.rows.shared.damageCount }
    /// See `Store.rescuedCount`.
    package var rescuedCount: Int { opened.rows.shared.rescuedCount }
    /// See `Store.nextSweep`.
    package var nextSweep: Int64? { opened.rows.shared.nextSweep }
    /// See `Store.ReplicaState`.
    package var lifeExtension: LifeExtension { opened.rows.shared.lives.update { $0.lifeExtension } }
    /// See `Store.isBulkLoading`.
    package var isBulkLoading: Bool { opened.rows.shared.resumeKey != nil }
    /// See `Store.outsideChanges`.
    package var outsideChanges: OutsideChanges { opened.rows.shared.outsideChanges }
    /// How often the writer has read all rows since the opening, other than for a new key of the tree.
    package var readingCount: Int { opened.core.context.readingCount }
    /// See `Store.summary`.
    package var summary: TreeSummary { opened.rows.shared.read { index, _ in index.tree.summary } }
    /// See `Store.ReplicaState.siteSummaries`.
    package var siteSummaries: SiteSummaries { opened.rows.shared.read { index, _ in index.sites.summaries } }
    /// See `Store.cluster`.
    package var cluster: ClusterIdentity { opened.rows.shared.cluster }
    /// See `Store.gc`.
    package var gc: (state: GCState, tombstoneCount: Int) { opened.rows.shared.gc }
    /// See `Store.ReplicaState`.
    package var openCommit: Int? { opened.rows.shared.replicaState.openCommit }
    /// Whether the log cannot be read back after a failed sync, so that only a restart helps.
    package var isLogLost: Bool { opened.queue.vitals.isLogLost.isSet }
    /// See `Store.committed`.
    package var committed: BatchQueue<EncodedRow> { opened.committed }

    // MARK: Reading

    /// See `Store.todo`.
    package func todo(externID: String) throws(StoreError) -> Todo? { try reader.todo(.externID(externID)) }

    /// See `Store.knownMembers()`.
    package func knownMembers() throws(StoreError) -> [KnownMember] { try reader.knownMembers() }

    /// A row as the database has it, which may be a tombstone. Not to be called while a transaction is being made.
    package func row(_ key: RowKey) throws(StoreError) -> EncodedRow? {
        // The writer's connection would show the rows of its open commit.
        let rows: RowTables = opened.core.hasSent ? try RowTables(on: reader.connection) : opened.core.database.rows
        return try rows.load(key)?.encoded
    }

    /// See `Store.rebuild`.
    package func rebuild(_ request: Rebuilding) -> [EncodedRow?] { reader.rebuild(request, opened.rows.shared) }

    /// The rescued copy of the record with this key.
    package func rescued(_ key: RowKey) throws(StoreError) -> UserRecord? {
        try opened.core.database.connection.rescued(.record, from: key.text.string, maxBytes: 1)
            .first { $0.key == key }?.record
    }

    /// See `Store.page(_:timeLimit:)`.
    package func page(_ query: RecordQuery) throws(StoreError) -> RecordQuery.Page {
        try reader.page(query, timeLimit: .seconds(3_600))
    }

    /// Answers a question of a walk that changes nothing. The others are requests of their own.
    package func answer(_ question: StoreQuestion) throws(StoreError) -> StoreAnswer {
        try opened.rows.answer(question, reader)
    }

    /// The first fault that SQLite finds in the database (https://sqlite.org/pragma.html#pragma_integrity_check);
    /// `nil`: there is none.
    package func integrityFault() throws(StoreError) -> String? {
        let report = try opened.core.database.connection.text("PRAGMA integrity_check(1)")
        return report == "ok" ? nil : report
    }

    // MARK: Writing. Each request waits for a transaction, or fails at once with `overloaded` or `tooLarge`.
    // A request that `watchDisk` has given up may get further answers.

    /// See `Store.write`. `reply` also gets the attempts, one for each transaction that tried the write.
    /// `arrival`: the wall time in milliseconds at which the write has arrived; `nil`: that of its commit counts.
    package func write(
        _ write: TodoWrite, arrival: Int64? = nil,
        then reply: @escaping (Result<TodoOutcome, StoreError>, [Attempt]) -> Void
    ) {
        submit(write.key.map { [$0] } ?? [], arrival, reply) { () throws(StoreError) in try .todo(write) }
    }

    /// The same for records. Each transaction has an attempt for each write.
    package func write(
        _ writes: [RecordWrite], key: IdempotencyKey? = nil, arrival: Int64? = nil,
        then reply: @escaping (Result<[RecordOutcome], StoreError>, [Attempt]) -> Void
    ) {
        submit(writes.map(\.key), arrival, reply) { .records(writes, mode: .atomic, key: key) }
    }

    /// See `Store.merge`.
    package func merge(
        _ rows: [EncodedRow], from floor: Watermark = Watermark(), mode: MergeMode = .ordinary,
        then reply: @escaping (Result<MergeOutcome, StoreError>) -> Void
    ) {
        if case .backfill = mode { opened.rows.shared.isBackfillAbandoned.set(false) }
        opened.queue.submit(MergeRequest(rows: rows, from: floor, mode: mode, reply: reply))
    }

    /// See `Store.endBulkLoad`.
    package func endBulkLoad(then reply: @escaping (Result<Void, StoreError>) -> Void) {
        opened.rows.shared.isBulkLoadOver.set(true)
        opened.rows.shared.isBackfillAbandoned.set(true)
        opened.queue.submit(
            chore: Chore(reply: reply) { (core) throws(StoreError) in try core.buildMissingIndexes() })
    }

    /// See `Store.collect`.
    package func collect(
        _ request: GCRequest, then reply: @escaping (Result<GCAnswer, StoreError>) -> Void
    ) {
        opened.queue.submit(
            LocalWrite(bytes: 0, reply: reply) { (transaction) throws(StoreError) in try transaction.collect(request) })
    }

    /// The first step of `Store.sweep`. `reply` also gets the records that it has tried to replace.
    package func sweep(upTo time: Int64, then reply: @escaping (Result<Void, StoreError>, [Attempt]) -> Void) {
        var attempts: [Attempt] = []
        opened.queue.submit(
            LocalWrite(bytes: 0, reply: { reply($0, attempts) }) {
                (transaction: inout Transaction) throws(StoreError) in
                let start = ExpiryPlace(milliseconds: .min)
                let before = try transaction.database.rows.records.expiring(after: start, upTo: time).compactMap(
                    \.record)
                let count = transaction.changes.local.count
                _ = try transaction.sweep(after: start, upTo: time)
                attempts += transaction.changes.local[count...].map { row in
                    Attempt(before: before.first { $0.encoded.key == row.key }?.encoded, after: row)
                }
                let sweptCount: Int = transaction.changes.local.count
                _ = try transaction.compact(transaction.context.compactions.due(upTo: time)[...], upTo: time)
                attempts += transaction.changes.local[sweptCount...].map { Attempt(before: nil, after: $0) }
            })
    }

    /// See `Store.note(timesToLive:wanted:changedAt:)`. No pass over the stored records follows.
    package func note(_ life: TimeToLive, of collection: String, at time: Int64) {
        opened.rows.shared.lives.update { $0.change(collection, to: life, at: time, now: time) }
    }

    /// `Store.shiftExpiries` in one transaction. `reply` also gets the records that it has tried to write.
    package func shiftExpiries(
        _ shift: ExpiryShift, then reply: @escaping (Result<Void, StoreError>, [Attempt]) -> Void
    ) {
        var attempts: [Attempt] = []
        opened.queue.submit(
            LocalWrite(bytes: 0, reply: { reply($0, attempts) }) {
                (transaction: inout Transaction) throws(StoreError) in
                let count: Int = transaction.changes.local.count
                var place: ExpiryPlace? = ExpiryPlace(milliseconds: .max)
                while let start = place { place = try transaction.shiftExpiries(shift, after: start) }
                attempts += transaction.changes.local[count...].map { Attempt(before: nil, after: $0) }
            })
    }

    /// See `Store.adopt`.
    package func adopt(_ cluster: ClusterIdentity, then reply: @escaping (Result<Void, StoreError>) -> Void) {
        opened.queue.submit(
            LocalWrite(bytes: 0, reply: reply) { (transaction) throws(StoreError) in try transaction.adopt(cluster) })
    }

    /// See `Store.saveKnownMembers`.
    package func saveKnownMembers(
        _ members: [KnownMember], then reply: @escaping (Result<Void, StoreError>) -> Void
    ) {
        opened.queue.submit(
            LocalWrite(bytes: 0, reply: reply) { (transaction) throws(StoreError) in
                try transaction.database.connection.replaceKnownMembers(with: members)
            })
    }

    /// Submits the write, and notes the rows before and after it. The attempts of failed transactions are reported too:
    /// after an `ioError` their writes may be in the file.
    private func submit<Value: Sendable>(
        _ keys: [RowKey], _ arrival: Int64?, _ reply: @escaping (Result<Value, StoreError>, [Attempt]) -> Void,
        _ make: () throws(StoreError) -> WriteRequest<Value>
    ) {
        let write: WriteRequest<Value>
        do throws(StoreError) { write = try make() } catch { return reply(.failure(error), []) }
        var attempts: [Attempt] = []
        let request = LocalWrite(bytes: write.bytes, arrival: arrival ?? .max, reply: { reply($0, attempts) }) {
            (transaction: inout Transaction) throws(StoreError) -> Value in
            let before: [EncodedRow?] = try keys.map { (key) throws(StoreError) in try transaction.row(key)?.encoded }
            let count = transaction.changes.local.count
            let value = try write.body(&transaction)
            for (key, before) in zip(keys, before) {
                attempts.append(
                    Attempt(before: before, after: transaction.changes.local[count...].last { $0.key == key }))
            }
            return value
        }
        opened.queue.submit(request)
    }

    // MARK: Upkeep. Not to be called while a transaction is being made, or is an `openCommit`.

    /// See `Store.upkeepStatus`. A simulation lasts minutes, so its scrub never rests.
    package var upkeepStatus: UpkeepSchedule.Status {
        var status: UpkeepSchedule.Status = opened.rows.shared.upkeepStatus
        status.rowCount = 0
        return status
    }

    /// See `Store.perform`. A step of the proof reads 16 rows, so that commits come between its steps. A round of
    /// garbage collection commits the requests that wait before it.
    package func perform(
        _ job: UpkeepSchedule.Job, _ scrub: inout Scrub
    ) throws(StoreError) -> UpkeepSchedule.Outcome {
        var isDone = true
        switch job {
        case .prove: isDone = try opened.core.prove(rowCount: 16)
        case .advanceTables: isDone = try !opened.core.advanceTables()
        case .scrub:
            let passCount: Int = scrub.passCount
            try scrub.step(opened.rows.shared, reader)
            // A simulation lasts minutes, so it verifies after every tenth pass.
            if scrub.passCount > passCount, passCount.isMultiple(of: 10) { try opened.core.verifyDerivedData() }
        case .repair(let isAfterScrub): try opened.core.repair(buckets: isAfterScrub ? scrub.suspects : [])
        case .shrink(let isRepeated): isDone = try opened.core.shrink(isRepeated: isRepeated)
        case .collect(let age):
            var hasMore = Result<Bool, StoreError>.failure(.closed)
            opened.queue.submit(
                LocalWrite(bytes: 0, reply: { hasMore = $0 }) { [nodeID] (transaction) throws(StoreError) in
                    try transaction.collectAlone(age: age, as: nodeID)
                })
            repeat { commitTransaction() } while beginTransaction()
            isDone = try !hasMore.get()
        }
        return isDone ? .done : .unfinished
    }

    /// A step of `Store.takeWaitingEdits`, with its result; `nil`: more steps follow. `mark` is `nil` before the first one.
    package func takeWaitingEdits(before mark: inout Int?) throws(StoreError) -> Bool? {
        let end: Int = if let mark { mark } else { try opened.core.markEdits() }
        mark = end
        return try opened.core.takeEdits(before: end) ? nil : true
    }

    /// Makes a whole pass of the scrub, with its repairs: see `Store.repair`.
    package func scrub() throws(StoreError) {
        var scrub = Scrub()
        while scrub.passCount == 0 {
            try scrub.step(opened.rows.shared, reader)
            try opened.core.repair(buckets: scrub.suspects)
        }
        try opened.core.verifyDerivedData()
    }

    // MARK: Transactions

    /// Whether a request waits, or a transaction is under way.
    package var isBusy: Bool { !batch.isEmpty || opened.queue.waitingCount > 0 || opened.queue.hasChores }

    /// Begins a transaction with the first of the waiting requests, up to these limits; `false`: none waits, or a
    /// transaction is under way.
    package func beginTransaction(maxLocalRequests: Int = .max, maxMergeRows: Int = .max) -> Bool {
        guard batch.isEmpty else { return false }
        batch = opened.queue.takeNow(maxLocalRequests: maxLocalRequests, maxMergeRows: maxMergeRows)
        return !batch.isEmpty
    }

    /// Makes the transaction under way durable. Its requests are answered within this call.
    ///
    /// With `pausesAfterSending`, one that sends its rows early stays the `openCommit`, and needs a second call.
    package func commitTransaction(pausesAfterSending: Bool = false) {
        let work = batch
        if !work.isEmpty, !opened.core.hasSent {
            opened.core.processUntilSent(work)
            if pausesAfterSending, opened.core.hasSent { return }
        }
        batch = []
        opened.core.commitSent(work)
        opened.queue.noteFinished()
    }

    /// See `Store.watchDisk`. The disk hangs while the caller does not commit the transaction under way.
    package func watchDisk() { opened.queue.watch() }

    /// Ends cleanly: writes the waiting requests, and moves the log into the database.
    package func close() {
        opened.queue.close()
        repeat { commitTransaction() } while beginTransaction()
        opened.core.finish()
        committed.finish()
    }

    deinit { opened.lock.release() }
}
