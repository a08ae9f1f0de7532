package import ACSReplicatedData
package import ACSStore
package import Transport

/// The rows of one node in memory, with the answers of a store in their simplest form. Tests compare the real
/// store with it, and simulated nodes use it as their database.
package struct MemoryReplica: Replica, Sendable {
    /// The rows that a request has changed, and whether it was answered as a repeat.
    typealias Written = (rows: [(old: EncodedRow?, new: EncodedRow)], isReplay: Bool)

    /// The node that its writes are stamped with.
    package internal(set) var nodeID: NodeID
    /// All rows by the text of their keys, tombstones included. No todo may have the text of a record's key.
    package private(set) var rows: [ByteString: EncodedRow] = [:]
    /// See `StoreConfiguration.compaction`.
    var compaction: Compaction = .standard
    /// Whether the process declares history.
    var keepsHistory: Bool = false
    var historyMilliseconds: Int64 = Things.historyMilliseconds
    private var shareWriter: UInt64
    private var replaced = ReplacedRegisters()
    private(set) var compactions = CompactionQueue()
    /// The records that merges and compactions have written, until they are taken for the broadcast.
    var writtenByMerges: [EncodedRow] = []
    /// The last copy of each record that a merge has rescued.
    private(set) var rescued: [RowKey: UserRecord] = [:]
    /// When the records with a time to live expire.
    private(set) var expiries: [RowKey: Int64] = [:]
    /// The hash tree over all rows.
    package private(set) var tree = HashTree()
    private(set) var siteTrees = SiteTrees()
    /// The clock for the stamps of writes.
    package private(set) var clock = HybridClock(bound: .zero)
    /// The bound of the clock that survives a restart.
    package private(set) var durableBound = HybridTime.zero
    /// The number of the last start: the wall time in milliseconds, or one more than the last number if that is
    /// greater.
    private var lastStart: UInt64 = 0
    private(set) var buckets: [UInt16: Set<RowKey>] = [:]
    /// The cluster's identity, with the key of the hash tree.
    package private(set) var cluster: ClusterIdentity
    private(set) var hasher: RowHasher
    /// Keeps collected rows out.
    package var gc = ReplicaGC()
    /// The keys of the deleted rows, with their numbers of arrival. As in SQLite, a number is free again once all later
    /// ones are.
    private(set) var tombstoneKeys: [RowKey: Int64] = [:]
    /// See `TopSums.resumeKey`.
    private(set) var resumeKey: RowKey?
    private var isBulkLoadOver: Bool = false
    /// See `RepeatCorrector`: the receipts of each record.
    var repeatLinks: [RowKey: [RowKey: RepeatLink]] = [:]
    var repeatNews = RepeatNews()
    var displacedRows: [DisplacedVersion.ID: EncodedRow] = [:]
    /// See `RepeatCorrector`.
    package var contestedMerges = ContestedMerges()
    /// That of the oldest write in the transaction or behind it.
    var oldestArrival: Int64?
    /// The wall time of the last write or merge.
    private(set) var correctionTime = WallReading(milliseconds: 0)
    /// Mechanisms that are switched off.
    let without: Set<Mechanism>

    package init(
        nodeID: NodeID, cluster: ClusterIdentity = ClusterIdentity(madeAt: 0, key0: 1, key1: 2),
        without: Set<Mechanism> = []
    ) {
        (self.nodeID, self.without) = (nodeID, without)
        self.cluster = cluster
        hasher = cluster.hasher
        shareWriter = nodeID.rawValue
    }

    private(set) subscript(key: RowKey) -> EncodedRow? {
        get { rows[key.text] }
        set {
            if Receipt.isKey(key) { repeatNews.note(receipt: key, from: rows[key.text]?.record, to: newValue?.record) }
            rows[key.text] = newValue
            if key.kind == .record { expiries[key] = newValue?.record?.expiresAtMilliseconds }
            let place = CompactionQueue.Place(of: newValue?.record, for: key, terms.compaction)
            compactions.note([place])
        }
    }

    /// Root and count of the hash tree.
    package var summary: TreeSummary { tree.summary }
    /// The parts of `summary` that belong to sites.
    package var siteSummaries: SiteSummaries { siteTrees.summaries }

    /// Starts a new process: the rows stay, and the clock continues from its durable bound, or from zero with
    /// `forgetsBound`. Gives the number of this start.
    package mutating func restart(_ wall: WallReading, shareWriter: UInt64, forgetsBound: Bool = false) -> UInt64 {
        clock = HybridClock(bound: forgetsBound ? .zero : durableBound)
        (gc, isBulkLoadOver) = (ReplicaGC(gc.state), false)
        self.shareWriter = shareWriter
        writtenByMerges = []
        compactions = CompactionQueue()
        replaced = ReplacedRegisters()
        contestedMerges = ContestedMerges()
        if without.contains(.durableLinks) { repeatLinks = [:] }
        let now: UInt64 = UInt64(clamping: wall.milliseconds)
        lastStart = now > lastStart ? now : lastStart + 2 + shareWriter % 1_021
        return lastStart
    }

    /// Makes the bound of the clock durable, as the store does in the transaction that needs it.
    package mutating func commit() {
        if let bound = clock.reserve() { durableBound = bound }
    }

    /// Creates a todo and gives its row; `nil` where the todo exists already.
    package mutating func create(_ key: ByteString, text: ByteString, at wall: WallReading) -> EncodedRow? {
        guard visible(key) == nil else { return nil }
        let earlier = max(rows[key]?.row.latestStamp.time ?? .zero, gc.timeBeforeCreate(by: nodeID, at: wall))
        let stamp: Stamp = nextStamp(after: earlier, at: wall)
        let row = Row.created(key: key, text: text, atMilliseconds: wall.milliseconds, stamp: stamp)
        noteWrite(of: EncodedRow(row), over: nil, at: wall)
        return put(EncodedRow(row))
    }

    /// Changes the given fields of a todo and gives its row; `nil` where the todo does not exist.
    package mutating func update(
        _ key: ByteString, text: ByteString? = nil, completed: Bool? = nil, at wall: WallReading
    ) -> EncodedRow? {
        guard var row = visible(key) else { return nil }
        guard text != nil || completed != nil else { return rows[key] }
        let stamp = nextStamp(after: row.latestStamp.time, at: wall)
        if let text { row.text = Register(text, stamp) }
        if let completed { row.completed = Register(completed, stamp) }
        return put(EncodedRow(row))
    }

    /// Deletes a todo and gives its tombstone; `nil` where the todo does not exist.
    package mutating func delete(_ key: ByteString, at wall: WallReading) -> EncodedRow? {
        guard let row = visible(key) else { return nil }
        gc.noteSuperseded(row.header, at: wall)
        return put(EncodedRow(row.deleted(at: nextStamp(after: row.latestStamp.time, at: wall))))
    }

    /// Carries out the writes as one batch, and gives the rows that have changed.
    mutating func write(_ writes: [RecordWrite], at wall: WallReading) -> [(old: EncodedRow?, new: EncodedRow)] {
        store(writes, key: nil, at: wall).rows
    }

    /// The same for a request that may have a key. Its receipt is the last of the rows.
    mutating func write(_ writes: [RecordWrite], key: IdempotencyKey?, at wall: WallReading) -> Written {
        let key: IdempotencyKey? = key?.writing(writes.map(\.key)) ?? key
        if without.contains(.completion), let key, self[key.receipt] != nil { return ([], true) }
        let written: Written = store(writes, key: key, at: wall)
        correctionTime = wall
        correctRepeats()
        return written
    }

    private mutating func store(_ writes: [RecordWrite], key: IdempotencyKey?, at wall: WallReading) -> Written {
        let writer = Planner(self, wall)
        if without.contains(.replay), let key { writer.rows[key.receipt.text] = nil }
        let mode: RecordWrite.Mode = without.contains(.batchStamp) && key == nil ? .separate : .atomic
        var plan: RecordPlan<EncodedRow>? = try? writer.plan(
            writes.compactMap { mutated($0, at: wall) }, mode: mode, key: key)
        if without.contains(.refusedBatch), let outcomes = plan?.outcomes, outcomes.last == .missing {
            plan = try? writer.plan([writes[outcomes.count - 1]], mode: mode)
        }
        let planned: [(old: EncodedRow?, new: EncodedRow)] = (plan?.rows ?? []).map { old, new in
            if without.contains(.replay), old == nil, let hidden = self[new.key] {
                return (hidden, hidden.merged(with: new))
            }
            return (old, without.contains(.shareTimes) ? new.withoutShareTimes : new)
        }
        (clock, writer.rows) = (writer.clock, [:])
        let full: [CompactionQueue.Place] = (plan?.outcomes ?? []).compactMap(\.compactable).map {
            CompactionQueue.Place(of: self[$0]?.record, for: $0, terms.compaction)
        }
        compactions.note(full)
        if gc.state.roster.hasReplica(besides: nodeID), !without.contains(.displacedVersions) {
            for version in plan?.displaced ?? [] { displacedRows[version.id] = version.row }
        }
        for (old, new) in planned {
            if let old, old.header.presenceStamp != new.header.presenceStamp { gc.noteSuperseded(old.header, at: wall) }
            noteWrite(of: new, over: old, at: wall)
            put(new)
        }
        return (planned.map { ($0.old, $0.new.withDelta(from: $0.old)) }, plan?.outcomes.replays.isEmpty == false)
    }

    /// See `Store.rebuild`.
    package func rebuild(_ request: Rebuilding) -> [EncodedRow?] {
        request.rows(stored: { self[$0] }, replaced: { replaced[$0] })
    }

    var terms: WriteTerms {
        WriteTerms(
            writer: shareWriter, collectedUpTo: gc.state.watermark.time,
            keepsHistory: keepsHistory,
            compaction: compaction.applied(to: gc.state.roster), limits: limits)
    }

    /// The write without the stamps of the mechanisms that are off.
    private func mutated(_ write: RecordWrite, at wall: WallReading) -> RecordWrite? {
        guard !without.isEmpty, let old = self[write.key]?.record else { return write }
        if without.contains(.hiddenDelete), write.action == .delete, !old.isAlive(at: wall.milliseconds) { return nil }
        var write: RecordWrite = write
        if without.contains(.neverStamp), write.timeToLive == .never, old.expiresAtMilliseconds == nil {
            write.renewal = .never
        }
        return write
    }

    /// Replaces the records that expired up to `time` by tombstones, and gives them. Then it compacts.
    mutating func sweep(upTo time: Int64, at wall: WallReading) -> [UserRecord] {
        let expired = expiries.filter { $0.value <= time }.keys.sorted().compactMap { self[$0]?.record }
        for record in expired {
            gc.noteSuperseded(record.header, at: wall)
            put(EncodedRow(record.swept(by: nodeID)))
        }
        for key in compactions.due(upTo: time) {
            let (place, new): (CompactionQueue.Place, UserRecord?) = CompactionQueue.sweep(
                self[key]?.record, for: key, upTo: time, terms.compaction)
            compactions.note([place])
            guard let new else { continue }
            let old: EncodedRow? = self[key]
            writtenByMerges.append(put(EncodedRow(new)).withDelta(from: old))
        }
        return expired
    }

    /// See `Store.shiftExpiries`. Gives the moved records.
    mutating func shiftExpiries(_ shift: ExpiryShift, at wall: WallReading) -> [EncodedRow] {
        let moved: [UserRecord] = expiries.keys.sorted().compactMap { key in
            self[key]?.record.flatMap { shift.applied(to: $0, by: nodeID, terms, at: wall) }
        }
        let rows: [EncodedRow] = moved.map { put(EncodedRow($0)) }
        writtenByMerges += rows
        return rows
    }

    /// Takes over the identity of another cluster where this one gives way to it. With another key all rows are hashed
    /// anew.
    package mutating func adopt(_ other: ClusterIdentity) {
        let ignoresBranch = without.contains(.branches) && cluster.key0 == other.key0 && cluster.givesWay(to: other)
        guard let other = ignoresBranch ? other : cluster.taking(over: other) else { return }
        let isSame = cluster.isSameCluster(as: other)
        if !without.contains(.floorDrop) { gc.noteAdoption(of: other, after: cluster, on: nodeID) }
        cluster = other
        guard !isSame else { return }
        hasher = other.hasher
        (tree, buckets) = (HashTree(), [:])
        siteTrees = SiteTrees()
        for row in rows.values { index(row) }
    }

    /// Merges rows. The outcome tells for each of them whether it changed anything.
    package mutating func merge(_ incoming: [EncodedRow], from floor: Watermark = Watermark(), at wall: WallReading)
        -> MergeOutcome
    {
        let trust = gc.trust(in: floor)
        correctionTime = wall
        var outcome = MergeOutcome(isNews: [])
        for row in incoming {
            let step: MergeOutcome.Step = merge(row, into: self[row.key], self[row.key], trust, at: wall)
            outcome.note(step, of: row.header, at: wall)
        }
        correctRepeats()
        return outcome
    }

    /// See `StoreQuestion.bulkLoad`.
    mutating func bulkLoad(_ incoming: [EncodedRow], from floor: Watermark, at wall: WallReading) -> MergeOutcome {
        if !isBulkLoadOver, let last = incoming.last { resumeKey = last.key }
        return merge(incoming, from: floor, at: wall)
    }

    mutating func endBulkLoad() { (resumeKey, isBulkLoadOver) = (nil, true) }

    mutating func noteWrite(of row: EncodedRow, over old: EncodedRow?, at wall: WallReading) {
        guard !without.contains(.offlineCreates), let tag = gc.tag(of: shareWriter, on: nodeID, at: wall) else {
            return
        }
        gc.noteWrite(of: row, over: old, by: nodeID, clock: clock.latest, tag: tag)
    }

    private mutating func nextStamp(after earlier: HybridTime, at wall: WallReading) -> Stamp {
        let tag: StartTag? = gc.tag(of: shareWriter, on: nodeID, at: wall)
        return Stamp(time: clock.next(wall, after: earlier, tag: tag), origin: nodeID)
    }

    @discardableResult
    mutating func put(_ row: EncodedRow) -> EncodedRow {
        if let old = self[row.key] {
            subtract(hasher.digest(old))
            replaced.note(old, replacedBy: row)
        }
        self[row.key] = row
        index(row)
        tombstoneKeys[row.key] = nil
        if row.header.isDeleted {
            let arrival: Int64 = lastArrival(of: row.key.kind) + 1
            tombstoneKeys[row.key] = arrival
            gc.noteTombstone(of: row.key.kind, arrival: arrival)
        }
        return row
    }

    private mutating func index(_ row: EncodedRow) {
        let digest = hasher.digest(row)
        tree.insert(digest)
        siteTrees.insert(digest)
        buckets[digest.bucket, default: []].insert(row.key)
    }

    private mutating func subtract(_ digest: RowDigest) {
        tree.remove(digest)
        siteTrees.remove(digest)
    }
}

/// The replica as the rules for writes of records see it.
private final class Planner: RecordWriter {
    let wallReading: WallReading
    private(set) var clock: HybridClock
    var rows: [ByteString: EncodedRow]
    private let node: NodeID
    private let timeBeforeCreate: HybridTime
    private let terms: WriteTerms
    /// `nil` without `Mechanism.collectedKeys`.
    private let gc: ReplicaGC?
    /// Without `Mechanism.timelyBatch`: the greatest stamp so far. The clock seems to have passed it.
    private var greatest: HybridTime?

    init(_ replica: MemoryReplica, _ wall: WallReading) {
        (wallReading, clock, rows, node) = (wall, replica.clock, replica.rows, replica.nodeID)
        timeBeforeCreate = replica.gc.timeBeforeCreate(by: replica.nodeID, at: wall)
        (terms, gc) = (replica.terms, replica.without.contains(.collectedKeys) ? nil : replica.gc)
        greatest = replica.without.contains(.timelyBatch) ? .zero : nil
    }

    func terms(for key: RowKey) -> WriteTerms {
        var terms: WriteTerms = terms
        if key.isBookkeeping { terms.keepsHistory = false }
        if let gc { terms.collectedUpTo = gc.collectedUpTo(key) }
        return terms
    }

    func record(_ key: RowKey) throws(StoreError) -> (stored: EncodedRow, row: EncodedRow)? {
        rows[key.text].map { ($0, $0) }
    }

    func row(of stored: EncodedRow) -> EncodedRow { stored }

    func stamp(after earlier: HybridTime) throws(StoreError) -> Stamp {
        let least: HybridTime = max(earlier, greatest ?? .zero)
        let tag: StartTag? = gc?.tag(of: terms.writer, on: node, at: wallReading)
        let time: HybridTime = clock.next(wallReading, after: least, tag: tag)
        greatest = greatest.map { _ in time }
        return Stamp(time: time, origin: node)
    }

    func creation(after earlier: HybridTime?, atMilliseconds: Int64?) throws(StoreError) -> (Int64, Stamp) {
        (atMilliseconds ?? wallReading.milliseconds, try stamp(after: max(earlier ?? .zero, timeBeforeCreate)))
    }

    func tooLarge(bytes: Int, limit: Int) -> StoreError { .tooLarge(bytes: bytes, limit: limit) }
}

extension MemoryReplica: RowMerger {
    /// A full disk fails whole transactions instead.
    package var hasRoomForMerges: Bool { true }
    /// See `RowMerger`.
    package var limits: RecordLimits { compaction.limits }

    /// The plan without the mechanisms that are off.
    package func plan(
        merging row: EncodedRow, over stored: EncodedRow?, _ trust: ResurrectionFilter.Trust, at wall: WallReading
    )
        -> MergePlan
    {
        let met: EncodedRow? = without.contains(.unseenExpiry) ? nil : stored
        var plan = MergePlan(row.meeting(met, at: wall), over: stored, gc, trust, at: wall)
        if without.contains(.oldLives) { plan.verdict = .merge }
        if without.contains(.fieldDrop) { plan.merged = plan.merged.keepingFields(of: stored) }
        return plan
    }

    package mutating func keep(_ conflicts: [Conflict], of _: [UserRecord], at wall: WallReading) -> [Conflict] {
        for conflict in conflicts where !without.contains(.conflicts) {
            guard self[conflict.ownKey].map({ Conflict.isWithdrawn($0.record) }) != false else { continue }
            if conflict.isAssignment, without.contains(.assignmentConflicts) { continue }
            writtenByMerges += write([conflict.create(forMilliseconds: historyMilliseconds)], at: wall).map(\.new)
            if let record = self[conflict.ownKey]?.record, !repeatLinks.isEmpty { repeatNews.note(conflict: record) }
        }
        return []
    }

    /// See `RowMerger`.
    package var appliedCompaction: Compaction { terms.compaction }

    /// See `RowMerger`.
    package func remerge(_ ours: UserRecord, _ theirs: UserRecord, in merged: UserRecord) -> Remerge? {
        let remerge: Remerge? = Remerge(ours, theirs, in: merged)
        return without.contains(remerge?.hasRepeats == true ? .keptEdits : .joinedOffsets) ? nil : remerge
    }

    package mutating func note(_ merge: ContestedMerges.Merge, of key: RowKey, isDue: Bool) {
        guard without.isDisjoint(with: [.keptEdits, .joinedOffsets, .contestedMerges]) else { return }
        if contestedMerges.append(merge) || isDue || !repeatLinks.isEmpty { repeatNews.note(due: key) }
    }

    package mutating func note(_ version: EncodedRow, replacedBy result: EncodedRow) {
        replaced.note(version, replacedBy: result)
    }

    package mutating func observe(_ time: HybridTime, at wall: WallReading) { clock.observe(time, at: wall) }

    package mutating func rewrite(_ entries: [UserRecord.Field], in record: UserRecord) -> UserRecord {
        guard !without.contains(.offlineEntries) else { return record }
        let stamp: Stamp = nextStamp(after: record.latestStamp.time, at: correctionTime)
        return record.rewriting(entries, at: stamp, writer: shareWriter)
    }

    package mutating func rescue(_ row: EncodedRow) {
        if !without.contains(.presumedEnds) { rescued[row.key] = row.record }
    }

    /// A new row gets bytes of its own, so that it does not keep its message alive.
    package mutating func store(merged: EncodedRow, over old: EncodedRow?, from _: NodeID, broadcasts: Bool) {
        put(old == nil ? merged.compacted : merged)
        if let record = merged.record, !Receipt.isKey(merged.key) {
            let before: UserRecord? = without.contains(.keptEdits) ? nil : old?.record
            repeatNews.note(merged: record, over: before, mayHaveLinks: !repeatLinks.isEmpty)
        }
        if broadcasts { writtenByMerges.append(merged) }
    }
}

extension MemoryReplica: CollectableRows {
    /// Carries out a request of garbage collection.
    package mutating func collect(_ request: GCRequest, at wall: WallReading) -> GCAnswer {
        var gc = gc
        defer { self.gc = gc }
        return gc.carryOut(request, on: &self, at: wall)
    }

    package func tombstones(
        of kind: RowKey.Kind, upTo time: HybridTime, arrivals: ClosedRange<Int64>, _ take: (EncodedRow, Int64) -> Bool
    ) {
        let listed: [RowKey: Int64] = tombstoneKeys.filter { $0.kind == kind && arrivals.contains($1) }
        for (key, arrival) in listed.sorted(by: { $0.value < $1.value }) {
            guard let row = self[key], row.header.latestStamp.time <= time else { continue }
            guard take(row, arrival) else { return }
        }
    }

    package func lastArrival(of kind: RowKey.Kind) -> Int64 {
        tombstoneKeys.reduce(0) { $1.key.kind == kind ? max($0, $1.value) : $0 }
    }

    /// Keeps no rescued todos: the checkers get them from the answer.
    package mutating func remove(_ key: RowKey, where condition: (EncodedRow) -> Bool) -> RowHeader? {
        guard let row = self[key], condition(row) else { return nil }
        let digest = hasher.digest(row)
        subtract(digest)
        buckets[digest.bucket]?.remove(key)
        if buckets[digest.bucket]?.isEmpty == true { buckets[digest.bucket] = nil }
        tombstoneKeys[key] = nil
        self[key] = nil
        return row.header
    }
}
