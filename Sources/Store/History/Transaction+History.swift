internal import ACSReplicatedData
internal import Transport

/// The traces of overwritten values: history and conflicts.
extension Transaction {
    /// How a write enters the history.
    enum HistoryStep {
        case ordinary
        /// A correction that brings a write of another node. Like a merge, it may hide one.
        case merging
        /// It belongs to the last step of its record.
        case continuing
    }

    /// The most conflicts of one collection that a node lists. Beyond that it rescues the records that lose.
    static let maxConflictCount: Int = 100_000

    /// Notes a change of a record. `origin`: `nil` for this node. Without `new`, the cluster has collected its delete.
    mutating func keepHistory(from old: EncodedRow?, to new: EncodedRow?, origin: NodeID?) throws(StoreError) {
        guard let key = (new ?? old)?.key, key.kind == .record, state.history.limits(of: key) != nil else { return }
        guard historyStep != .continuing else { return }
        var (before, after): (EncodedRow?, UserRecord?) = (
            old?.record?.isDeleted == false ? old : nil, new?.record?.isDeleted == false ? new?.record : nil
        )
        var tombstone: EncodedRow? = new?.header.isDeleted == true ? new : nil
        if let drop = try lastDrop(of: key.collection) {
            if before == nil, tombstone?.record?.isDropped(at: drop) == true { tombstone = nil }
            if before?.record?.isDropped(at: drop, by: new?.record) == true { (before, tombstone) = (nil, nil) }
            if after?.isDropped(at: drop) == true { after = nil }
        }
        guard before != nil || after != nil || tombstone != nil else {
            if old?.header.isDeleted == false || new?.header.isDeleted == false {
                try state.history.noteOmission(of: key)
            }
            return
        }
        // A longer time to live rewrites every record, and must not push the versions of users out.
        if let after, let old = before?.record, after.expiresAtMilliseconds != old.expiresAtMilliseconds,
            after.onlyExtends(old), try state.history.isHalfFull(for: key)
        {
            return try state.history.noteOmission(of: key)
        }
        let note: HistoryTables.Note = HistoryTables.Note(
            isOwn: origin == nil && new != nil && historyStep == .ordinary,
            caughtUp: context.configuration.caughtUpTo(), tombstone: tombstone,
            isNeeded: after == nil || origin == nodeID || historyStep == .merging)
        if after == nil { changes.hasDeleteInHistory = true }
        try state.history.note(replaced: before, of: key, by: origin ?? nodeID, at: wallReading.milliseconds, note)
    }

    /// Takes a change of any record; `nil`: it does not exist.
    mutating func noteForConflictIndex(from old: UserRecord?, to new: UserRecord?) {
        guard let key = (new ?? old)?.key, Conflict.isKey(key) else { return }
        if changes.conflicts == nil { changes.conflicts = [:] }
        if let entry = ConflictIndex.Entry(old) { changes.conflicts?[entry] = false }
        if let entry = ConflictIndex.Entry(new) { changes.conflicts?[entry] = true }
    }

    /// See `RowMerger`.
    mutating func keep(_ conflicts: [Conflict], of sides: [UserRecord], at wall: WallReading) throws(StoreError)
        -> [Conflict]
    {
        guard let name = sides.first?.key.collection else { return [] }
        // A node that does not declare the collection may be the only one that meets the conflict.
        let layout: CollectionLayout? = collections.first { $0.name == name }
        let life: Int64 = layout?.conflictMilliseconds ?? Conflict.defaultLifeMilliseconds
        let drop: HybridTime? = try lastDrop(of: name)
        let owners: [Ownership] = sides.filter { !$0.isDeleted }.map {
            Ownership(of: $0, owner: layout?.owner, team: layout?.team)
        }
        var unlisted: [Conflict] = []
        for var conflict in conflicts where layout?.automatic.contains(conflict.field) != true {
            guard drop.map({ conflict.stamp.time > $0 }) != false else { continue }
            if conflict.lost.bytes.count > FieldValue.maxBytes { unlisted.append(conflict) }
            let old: StoredRow? = try row(conflict.ownKey)
            guard old == nil || Conflict.isWithdrawn(old?.encoded.record) else { continue }
            guard try database.rows.records.takeRoom(forConflictOf: name, at: wallReading.milliseconds) else {
                changes.conflictCount += 1
                unlisted.append(conflict)
                continue
            }
            arrival = wall.stampMilliseconds
            defer { arrival = nil }
            conflict.ownership = owners.reduce(owners.first ?? Ownership()) { $0.intersection($1) }
            conflict.bindOwnership(owner: layout?.owner, team: layout?.team)
            if let row = try plan(conflict.create(forMilliseconds: life), over: old?.encoded).1 {
                try writeLocal(row, over: old)
            }
        }
        return unlisted
    }
}
