internal import ACSMembership
internal import ACSReplicatedData
internal import ACSStore
internal import DequeModule
internal import Transport

/// A database that is a dictionary in memory, for large runs.
final class MemoryDatabase: NodeDatabase {
    private static let maxWaiting = 1_024
    /// The limits of the store's queue.
    private static let maxCommittedBytes = 16 << 20
    private static let maxCommittedRows = 65_536

    private(set) var replica: MemoryReplica
    private(set) var committed = makeQueue()
    var faults = DiskFaults()
    private var members: [KnownMember] = []
    private var locals = Deque<DatabaseWork>()
    /// Without a limit: every caller waits for its merge, so there are few. Each with the number of writes that were
    /// queued before it, which it must not overtake.
    private var merges = Deque<(work: DatabaseWork, localsBefore: Int)>()
    private var localCount = 0
    private var batch: [DatabaseWork] = []
    private var stall = StallWatch()

    init(_ replica: MemoryReplica) { self.replica = replica }

    var nodeID: NodeID { replica.nodeID }
    var cluster: ClusterIdentity { replica.cluster }
    var gc: (state: GCState, tombstoneCount: Int) { (replica.gc.state, replica.tombstoneKeys.count) }
    var rows: [ByteString: EncodedRow] { replica.rows }
    var summary: TreeSummary { replica.summary }
    var siteSummaries: SiteSummaries { replica.siteSummaries }

    func open(_ wall: WallReading, shareWriter: UInt64, forgetsBound: Bool) -> UInt64 {
        committed = Self.makeQueue()
        replica.compaction = .standard
        replica.keepsHistory = true
        return replica.restart(wall, shareWriter: shareWriter, forgetsBound: forgetsBound)
    }

    var damageCount: Int { 0 }
    var compaction: Compaction {
        get { replica.compaction }
        set { replica.compaction = newValue }
    }
    var historyMilliseconds: Int64 {
        get { replica.historyMilliseconds }
        set { replica.historyMilliseconds = newValue }
    }
    var nextExpiry: Int64? { [replica.expiries.values.min(), replica.compactions.earliest].compactMap { $0 }.min() }

    var isBulkLoading: Bool { replica.resumeKey != nil }

    func knownMembers() -> [KnownMember] { members }

    func answer(_ question: StoreQuestion, at wall: WallReading) -> StoreAnswer { replica.answer(question, at: wall) }

    func read(_ key: ByteString) -> FoundRow? { FoundRow(row: replica.rows[key]) }

    func rebuild(_ request: Rebuilding) -> [EncodedRow?] { replica.rebuild(request) }

    func rescued(_ key: RowKey) -> UserRecord? { replica.rescued[key] }

    var stampBound: HybridTime { replica.clock.bound }

    var rescuedCount: Int { replica.rescued.count }

    func submit(_ work: DatabaseWork) -> DatabaseResult? {
        guard !stall.isStalled else { return DatabaseResult(work: work, outcome: .failed(.diskHangs)) }
        switch work {
        case .write:
            guard locals.count < Self.maxWaiting else {
                return DatabaseResult(work: work, outcome: .failed(.overloaded))
            }
            locals.append(work)
            localCount += 1
        // Like the members, the time is saved at once. The real store takes a commit for it.
        case .collect(.keep(let time), _) where !faults.isFull:
            _ = replica.collect(.keep(time), at: WallReading(milliseconds: time.confirmed))
        case .save(let members): self.members = members
        case .merge, .walkMerge, .adopt, .collect, .sweep, .shift, .endBulkLoad: merges.append((work, localCount))
        }
        return nil
    }

    var isBusy: Bool { !locals.isEmpty || !merges.isEmpty || !batch.isEmpty }

    func beginTransaction(_ size: TransactionSize) -> Bool {
        guard batch.isEmpty else { return false }
        while batch.count < size.localRequests, let work = locals.popFirst() { batch.append(work) }
        while let first = merges.first, first.localsBefore <= localCount - locals.count {
            batch.append(merges.removeFirst().work)
        }
        return !batch.isEmpty
    }

    func watchDisk() -> [DatabaseResult] {
        guard !stall.isStalled else { return [] }
        stall.look(progress: batch.isEmpty ? nil : 0)
        guard stall.isStalled else { return [] }
        defer { (locals, merges) = ([], []) }
        let failed = batch.filter(Self.isGivenUpWhenBegun) + Array(locals) + merges.map(\.work)
        return failed.map { DatabaseResult(work: $0, outcome: .failed(.diskHangs)) }
    }

    /// As in the store's queue.
    private static func isGivenUpWhenBegun(_ work: DatabaseWork) -> Bool {
        switch work {
        case .write, .merge, .walkMerge: true
        case .collect, .save, .adopt, .sweep, .shift, .endBulkLoad: false
        }
    }

    func commitTransaction(at wall: WallReading) -> [DatabaseResult] {
        replica.oldestArrival = (batch + locals.prefix(1)).compactMap { (work: DatabaseWork) -> Int64? in
            if case .write(let write) = work { write.arrival } else { nil }
        }.min()
        let requests: [[DatabaseResult]] = batch.map { work in
            (faults.isFull ? [.failed(.diskFull(path: ""))] : applyAll(work, wall)).map {
                DatabaseResult(work: work, outcome: $0, isLate: stall.isStalled && Self.isGivenUpWhenBegun(work))
            }
        }
        let results: [DatabaseResult] = requests.flatMap(\.self)
        (batch, stall) = ([], StallWatch())
        if faults.isFull { return results }
        replica.commit()
        if !replica.writtenByMerges.isEmpty { committed.append(replica.writtenByMerges) }
        replica.writtenByMerges = []
        for request in requests {
            var rows: [EncodedRow] = []
            for result in request {
                if case .written(let row, _) = result.outcome { rows.append(row) }
                if case .swept(let records) = result.outcome {
                    rows += records.map { EncodedRow($0.swept(by: nodeID)) }
                }
            }
            rows.joinRows(from: 0)
            committed.append(rows)
        }
        // No client sees a receipt.
        return results.filter { if case .written(let row, _) = $0.outcome { !Receipt.isKey(row.key) } else { true } }
    }

    func end(_ end: ProcessEnd, _ rest: LastCommit, at wall: WallReading) -> [DatabaseResult] {
        defer { (batch, locals, merges, stall) = ([], [], [], StallWatch()) }
        guard case .whole = rest else { return [] }
        return commitTransaction(at: wall)
    }

    func copy(seed: UInt64) -> any NodeDatabase { MemoryDatabase(replica) }

    func restored(as id: NodeID, seed: UInt64) -> any NodeDatabase {
        let copy = MemoryDatabase(replica)
        copy.replica.nodeID = id
        copy.members = members
        return copy
    }

    /// A batch has an outcome for each of its records.
    private func applyAll(_ work: DatabaseWork, _ wall: WallReading) -> [DatabaseResult.Outcome] {
        guard case .write(let write) = work, Things.key(write.key).kind == .record else { return [apply(work, wall)] }
        let (rows, isReplay) = replica.write(
            write.recordWrites, key: write.keyed?.key, at: wall.forWrite(arrivedAt: write.arrival))
        if rows.isEmpty, isReplay { return [.replayed] }
        return rows.isEmpty ? [.refused(replica.rows[write.key])] : rows.map { .written($0.new, before: $0.old?.todo) }
    }

    private func apply(_ work: DatabaseWork, _ wall: WallReading) -> DatabaseResult.Outcome {
        switch work {
        case .write(let write):
            let before = replica.rows[write.key]?.todo
            guard let row = apply(write, wall.forWrite(arrivedAt: write.arrival)) else {
                return .refused(replica.rows[write.key])
            }
            return .written(row, before: before)
        case .walkMerge(_, let rows, let floor, mode: .bulkLoad):
            return .merged(replica.bulkLoad(rows, from: floor, at: wall))
        case .merge(_, let rows, let floor), .walkMerge(_, let rows, let floor, _):
            return .merged(replica.merge(rows, from: floor, at: wall))
        case .endBulkLoad:
            replica.endBulkLoad()
            return .indexed
        case .collect(let request, _): return .collected(replica.collect(request, at: wall))
        case .save: return .saved
        case .sweep(let time): return .swept(replica.sweep(upTo: time, at: wall))
        case .shift(let shift): return .shifted(replica.shiftExpiries(shift, at: wall))
        case .adopt(let cluster, _):
            replica.adopt(cluster)
            return .adopted
        }
    }

    private func apply(_ write: ClientWrite, _ wall: WallReading) -> EncodedRow? {
        switch write.kind {
        case .create(let text): replica.create(write.key, text: ByteString(text), at: wall)
        case .update(let text, let completed):
            replica.update(write.key, text: text.map { ByteString($0) }, completed: completed, at: wall)
        case .delete: replica.delete(write.key, at: wall)
        }
    }

    private static func makeQueue() -> BatchQueue<EncodedRow> {
        BatchQueue(maxBytes: maxCommittedBytes, maxCount: maxCommittedRows, size: { $0.bytes.count })
    }
}
