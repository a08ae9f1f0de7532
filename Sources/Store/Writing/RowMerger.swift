package import ACSReplicatedData
package import Transport

/// What the steps of a merge need of a store, within one transaction. The simulator's model is such a store too.
///
/// The compiler specialises these steps only within their module.
package protocol RowMerger {
    /// A row as the store has it.
    associatedtype Stored
    associatedtype Failure: Error

    var nodeID: NodeID { get }
    var gc: ReplicaGC { get set }
    var limits: RecordLimits { get }
    /// See `WriteTerms.compaction`.
    var appliedCompaction: Compaction { get }
    /// `false` while the disk is so full that it takes only deletes.
    var hasRoomForMerges: Bool { get }

    /// Only the simulator replaces this, to switch mechanisms off. It is mutating, so that the store is not copied.
    mutating func plan(
        merging row: EncodedRow, over stored: EncodedRow?, _ trust: ResurrectionFilter.Trust, at wall: WallReading
    )
        -> MergePlan
    /// The same for a merge in which a write loses unseen.
    mutating func remerge(_ ours: UserRecord, _ theirs: UserRecord, in merged: UserRecord) -> Remerge?
    /// Adds to the `ContestedMerges`. `isDue`: the record needs a correction, with or without a receipt.
    mutating func note(_ merge: ContestedMerges.Merge, of key: RowKey, isDue: Bool)
    /// Writes those of one record's conflicts that have no record yet, or a withdrawn one. `sides`: the two versions. Returns those
    /// whose lost values the list has no room for.
    mutating func keep(_ conflicts: [Conflict], of sides: [UserRecord], at wall: WallReading) throws(Failure)
        -> [Conflict]
    /// See `ReplacedRegisters.note`.
    mutating func note(_ version: EncodedRow, replacedBy result: EncodedRow)
    /// See `HybridClock.observe`.
    mutating func observe(_ time: HybridTime, at wall: WallReading)
    /// The record with these entries written again: see `UserRecord.rewriting`.
    mutating func rewrite(_ entries: [UserRecord.Field], in record: UserRecord) throws(Failure) -> UserRecord
    /// Keeps a rescued copy.
    mutating func rescue(_ row: Stored) throws(Failure)
    /// Stores the result of a merge with a row whose latest write is from `origin`.
    mutating func store(merged: EncodedRow, over old: Stored?, from origin: NodeID, broadcasts: Bool) throws(Failure)
}

/// What a peer's row would make of the stored one.
package struct MergePlan {
    fileprivate let theirs: EncodedRow
    fileprivate let isWritten: Bool
    /// The merge of both rows.
    package var merged: EncodedRow
    /// Whether the filter admits that.
    package var verdict: ResurrectionFilter.Verdict

    /// `meeting`: see `EncodedRow.meeting`.
    package init(
        _ meeting: (row: EncodedRow, isWritten: Bool), over stored: EncodedRow?, _ gc: ReplicaGC,
        _ trust: ResurrectionFilter.Trust,
        at wall: WallReading
    ) {
        (theirs, isWritten) = meeting
        merged = stored.map { [theirs] in $0 == theirs ? $0 : $0.merged(with: theirs) } ?? theirs
        verdict = gc.judge(theirs, over: stored, in: merged, trust, at: wall)
    }
}

extension RowMerger {
    @inline(__always)
    package mutating func plan(
        merging row: EncodedRow, over stored: EncodedRow?, _ trust: ResurrectionFilter.Trust, at wall: WallReading
    )
        -> MergePlan
    {
        MergePlan(row.meeting(stored, at: wall), over: stored, gc, trust, at: wall)
    }

    package mutating func remerge(_ ours: UserRecord, _ theirs: UserRecord, in merged: UserRecord) -> Remerge? {
        Remerge(ours, theirs, in: merged)
    }

    /// Merges a peer's row with the one that the store has under its key: `old`, which encodes as `stored`.
    @inline(__always)
    package mutating func merge(
        _ row: EncodedRow, into old: Stored?, _ stored: EncodedRow?, _ trust: ResurrectionFilter.Trust,
        at wall: WallReading
    ) throws(Failure) -> MergeOutcome.Step {
        let header: RowHeader = row.header
        guard !gc.refuses(header, over: stored?.header, trust) else { return .refused }
        let plan: MergePlan = plan(merging: row, over: stored, trust, at: wall)
        guard plan.verdict == .merge else { return plan.verdict == .refuse ? .refused : .postponed }
        var merged: EncodedRow = plan.merged
        guard limits.admits(merged, over: stored) else { return .passedOver }
        var isNews: Bool = merged != stored
        // A full node goes on serving reads, so it has to learn of a withdrawn right.
        if isNews, !hasRoomForMerges, !merged.header.isDeleted, header.key != .sharedDeclarations { return .lacksRoom }
        var isWritten: Bool = plan.isWritten
        if isNews, gc.hasOfflineWrites, let record = merged.record,
            case let endangered = gc.endangeredEntries(of: stored, in: merged, on: nodeID), !endangered.isEmpty
        {
            // Only a reconciliation tells whether the image's original has delivered these entries.
            guard !trust.isBroadcast else { return .postponed }
            merged = EncodedRow(try rewrite(endangered, in: record))
            isWritten = true
        }
        var losesUnlisted: Bool = false
        if let stored, let ours = stored.record, let theirs = plan.theirs.record, let both = merged.record,
            var found = ours.contest(with: theirs, in: both, gc.state.watermark, missed: gc.pendingWatermark)
        {
            // A new life is left to the end of the transaction.
            let remerge: Remerge? = remerge(ours, theirs, in: both)
            let changesLife: Bool = remerge?.changesLife == true
            if let remerge, !changesLife, case let corrected = remerge.record(appliedCompaction), corrected != both {
                guard hasRoomForMerges else { return .lacksRoom }
                merged = EncodedRow(corrected)
                isNews = true
                isWritten = true
            }
            if let remerge, !changesLife { found = remerge.conflicts }
            note(
                ContestedMerges.Merge([stored, plan.theirs], listed: found, at: wall), of: ours.key, isDue: changesLife)
            if !found.isEmpty {
                // A stamp of now would advance the clock before the writes that wait behind this merge.
                let arrived: WallReading = wall.forWrite(arrivedAt: both.latestStamp.time.milliseconds)
                losesUnlisted = try keep(found, of: [ours, theirs], at: arrived).contains { ours[$0.field] != $0.kept }
            }
        }
        note(row, replacedBy: merged)
        let isOutlived: Bool = gc.isOutlived(row, by: stored, trust)
        guard isNews else { return isOutlived ? .outlived(isNews: false) : .known }
        noteMerge(of: row, over: stored, trust, at: wall)
        if let old, let stored,
            losesUnlisted || gc.rescues(stored, endedBy: plan.theirs, in: merged, on: nodeID, at: wall)
        {
            try rescue(old)
        }
        try store(merged: merged, over: old, from: row.writer, broadcasts: isWritten)
        return isOutlived ? .outlived(isNews: true) : .news(over: stored?.header.latestStamp)
    }

    /// Tells garbage collection and clock that a merge of `row` changes the stored one.
    @inline(__always)
    package mutating func noteMerge(
        of row: EncodedRow, over stored: EncodedRow?, _ trust: ResurrectionFilter.Trust, at wall: WallReading
    ) {
        gc.noteMerge(of: row, over: stored, trust, at: wall)
        observe(row.header.latestStamp.time, at: wall)
    }
}
