internal import ACSReplicatedData
internal import Transport

/// Applies local writes and merges to rows.
extension Transaction {
    func terms(for key: RowKey) -> WriteTerms {
        WriteTerms(
            writer: context.shareWriter,
            collectedUpTo: state.gc.collectedUpTo(key), keepsHistory: state.history.limits(of: key) != nil,
            compaction: compaction, limits: limits)
    }

    /// The row with this key, as the transaction sees it. See `RowStorage.load`.
    func row(_ key: RowKey) throws(StoreError) -> StoredRow? { try database.rows.load(key) }

    /// The present wall time.
    var wallReading: WallReading { context.wallReading }

    // MARK: Merges

    /// Merges one row. A spoilt row stays as it is: an operator has to repair it. `isNew`: the file is known to lack its key.
    mutating func merge(
        _ encoded: EncodedRow, _ trust: ResurrectionFilter.Trust, isNew: Bool = false, at wall: WallReading
    )
        throws(StoreError) -> MergeOutcome.Step
    {
        if !hasRoomForMerges, !encoded.header.isDeleted, try hasWaitingEdit(of: encoded.key) {
            return .lacksRoom
        }
        try takeEdit(of: encoded.key)
        let (header, storage): (RowHeader, any RowStorage) = (
            encoded.header, database.rows.storage(of: encoded.key.kind)
        )
        guard storage.canHold(encoded),
            let old = try ignoringInvalidRow({ () throws(StoreError) in isNew ? nil : try storage.load(header.key) })
        else { return .passedOver }
        return try merge(encoded, into: old, old?.encoded, trust, at: wall)
    }

    /// Whether `insert` takes this row of a peer, whose key the file lacks. If so, its merge is noted.
    mutating func admitNew(
        _ row: EncodedRow, _ header: RowHeader, _ trust: ResurrectionFilter.Trust, at wall: WallReading
    ) -> Bool {
        guard !header.isDeleted, database.rows.storage(of: header.key.kind).canHold(row),
            !state.gc.refuses(header, over: nil, trust),
            state.gc.judge(row, over: nil, in: row, trust, at: wall) == .merge
        else { return false }
        noteMerge(of: row, over: nil, trust, at: wall)
        return true
    }

    /// See `RowTables.matches`. A waiting edit makes a row differ from the stored one, so there is no result then.
    func matches(of rows: ArraySlice<EncodedRow>) throws(StoreError) -> [RowTables.Match]? {
        state.tableWork.editCount == 0 ? try database.rows.matches(of: rows) : nil
    }

    // MARK: Garbage collection

    mutating func collect(_ request: GCRequest) throws(StoreError) -> GCAnswer {
        var next: ReplicaGC = state.gc
        let endedCount: Int = changes.ended.count
        next.noteDisk(isNearlyFull: room?.admitsBuild(share: 0) == false, rowCount: room?.rowsPerTransaction ?? .max)
        let answer: GCAnswer = try next.carryOut(request, on: &self, at: wallReading)
        if case .enter = request, state.gc.hasMissedDeletes,
            next.state.watermark.time > state.gc.state.watermark.time
        {
            changes.drops.missedUpTo = next.state.watermark.time
        }
        // A removal first takes over the edit of its row, which may have ended a record's life.
        for ended in changes.ended.dropFirst(endedCount) { next.noteSuperseded(ended, at: wallReading) }
        state.gc = next
        return answer
    }

    /// See `CollectableRows`.
    mutating func remove(_ key: RowKey, where condition: (EncodedRow) -> Bool) throws(StoreError) -> RowHeader? {
        try takeEdit(of: key)
        guard case let stored?? = try ignoringInvalidRow({ () throws(StoreError) in try row(key) }),
            condition(stored.encoded)
        else { return nil }
        if stored.encoded.mayBeAlive(at: wallReading), !Conflict.isKey(key) { try rescue(stored) }
        try database.rows.remove(stored.reference)
        if let record = stored.item?.record { try show(nil, after: record, key: key, id: stored.reference.id) }
        try keepHistory(from: stored.encoded, to: nil, origin: nil)
        noteChange(from: stored, to: nil, origin: nil)
        return stored.encoded.header
    }

    mutating func rescue(_ row: StoredRow) throws(StoreError) {
        try database.rows.storage(of: row.reference.space.kind).rescue(row.reference)
        changes.hasRescuedChanged = true
    }

    // MARK: Rows

    /// Returns `nil` instead of throwing `invalidRow`.
    func ignoringInvalidRow<Value>(_ read: () throws(StoreError) -> Value) throws(StoreError) -> Value? {
        do throws(StoreError) { return try read() } catch .invalidRow { return nil }
    }

    /// The `created_at` and the stamp of a new row. `earlier`: the latest time in its tombstone.
    func creation(after earlier: HybridTime?, atMilliseconds: Int64?) throws(StoreError) -> (Int64, Stamp) {
        let wall = wallReading
        let shown = min(
            max(atMilliseconds ?? wall.milliseconds, Row.createdRange.lowerBound), Row.createdRange.upperBound)
        return (shown, try stamp(after: max(earlier ?? .zero, state.gc.timeBeforeCreate(by: nodeID, at: wall))))
    }

    func stamp(after earlier: HybridTime) throws(StoreError) -> Stamp {
        let arrived: WallReading = wallReading.forWrite(arrivedAt: arrival)
        return try stamp(context.clock.next(arrived, after: earlier, tag: tag(at: arrived)))
    }

    /// See `ReplicaGC.tag`.
    func tag(at wall: WallReading) -> StartTag? { state.gc.tag(of: context.shareWriter, on: nodeID, at: wall) }

    /// The stamp of a write that another program has made at this time: see `EditTimes`.
    func stamp(ofEditAt milliseconds: Int64?, after earlier: HybridTime, at wall: WallReading) throws(StoreError)
        -> Stamp
    {
        try stamp(context.clock.time(ofEditAt: milliseconds, wall, after: earlier))
    }

    private func stamp(_ time: HybridTime) throws(StoreError) -> Stamp {
        guard time.milliseconds <= Stamp.maxMilliseconds else { throw .stampsUsedUp }
        return Stamp(time: time, origin: nodeID)
    }

    /// A write of this node. Without `broadcasts`, only walks bring it to the peers. `isEdit`: another program has written
    /// these values to the collection's table.
    @discardableResult
    mutating func writeLocal(_ row: EncodedRow, over old: StoredRow?, broadcasts: Bool = true, isEdit: Bool = false)
        throws(StoreError) -> RowReference
    {
        let reference: RowReference = try write(row, over: old, from: nil, isEdit: isEdit)
        if let old = old?.encoded.header, old.presenceStamp != row.header.presenceStamp {
            state.gc.noteSuperseded(old, at: wallReading)
            changes.ended.append(old)
        }
        noteWrite(of: row, over: old?.encoded)
        changes.writtenBytes += row.bytes.count
        if broadcasts {
            let sent: EncodedRow = maySendDelta(of: row) ? row.withDelta(from: old?.encoded) : row
            changes.local.append(changes.packsRows ? sent.packed : sent)
        }
        return reference
    }

    private mutating func noteWrite(of row: EncodedRow, over old: EncodedRow?) {
        guard let tag = tag(at: wallReading.forWrite(arrivedAt: arrival)) else { return }
        state.gc.noteWrite(of: row, over: old, by: nodeID, clock: context.clock.latest, tag: tag)
    }

    /// Where the rows of an `insert` come from. Those of a bulk load enter no history.
    enum NewRowSource { case client, peer, bulkLoad }

    /// Writes many new, living rows of one kind together.
    mutating func insert(_ rows: ArraySlice<EncodedRow>, from source: NewRowSource) throws(StoreError) {
        guard let kind = rows.first?.key.kind else { return }
        let areLocal: Bool = source == .client
        if kind == .record, source == .bulkLoad { try database.rows.records.noteGap() }
        let firstID: Int64 = try database.rows.storage(of: kind).insert(rows, database.connection)
        if kind == .record { try state.tables.show(new: rows.compactMap(\.record), database.connection) }
        for (row, id) in zip(rows, firstID...) {
            try state.search.show(row.record, after: nil, id: id, database.connection)
            let stored: StoredRow = StoredRow(
                reference: RowReference(RowSpace(kind, isDeleted: false), id), encoded: row)
            if areLocal { noteWrite(of: row, over: nil) }
            let origin: NodeID? = areLocal ? nil : row.writer
            if source != .bulkLoad { try keepHistory(from: nil, to: row, origin: origin) }
            noteChange(from: nil, to: stored, origin: origin)
        }
        if areLocal { changes.local += rows }
    }

    @discardableResult
    private mutating func write(_ row: EncodedRow, over old: StoredRow?, from origin: NodeID?, isEdit: Bool = false)
        throws(StoreError) -> RowReference
    {
        let reference: RowReference = try database.rows.storage(of: row.key.kind).store(row, replacing: old)
        if row.hasNotes, let before = old?.encoded.record, row.record?.isCompaction(of: before) == true {
            noteStored(StoredRow(reference: reference, encoded: row), over: old)
            return reference
        }
        if let record = row.record {
            let living: RowReference = record.isDeleted ? old?.reference ?? reference : reference
            try show(record, after: old?.encoded.record, key: record.key, id: living.id, isEdit: isEdit)
        }
        if let old { context.note(old.encoded, replacedBy: row) }
        try keepHistory(from: old?.encoded, to: row, origin: origin)
        noteChange(from: old, to: StoredRow(reference: reference, encoded: row), origin: origin)
        return reference
    }

    /// Makes table and search index follow a record that has, or had, this id in `acs_records`.
    private mutating func show(_ new: UserRecord?, after old: UserRecord?, key: RowKey, id: Int64, isEdit: Bool = false)
        throws(StoreError)
    {
        try state.tables.show(new, after: old, key: key, isEdit: isEdit)
        guard state.search.covers(key) else { return }
        if let old, !old.isDeleted, old.presence.stamp != new?.presence.stamp {
            changes.deletedInSearch.insert(key.collection)
            // The purge empties the whole index at the end of the transaction.
            if let drop = try lastDrop(of: key.collection), old.isDropped(at: drop, by: new) {
                changes.drops.purged.insert(key.collection)
                return
            }
        }
        try state.search.show(new, after: old, id: id, database.connection)
    }

    /// Notes a change for the tree and the sweep.
    private mutating func noteStored(_ new: StoredRow?, over old: StoredRow?) {
        func entry(_ row: StoredRow) -> TreeIndex.Entry {
            TreeIndex.Entry(digest: state.cluster.hasher.digest(row.encoded), reference: row.reference)
        }
        changes.tree.append(RowChange(old: old.map(entry), new: new.map(entry)))
        if let place = new?.reference, place.space.isDeleted {
            state.gc.noteTombstone(of: place.space.kind, arrival: place.id)
        }
        if let record = new?.encoded.record, mayNeedSweep(record) {
            noteForSweep(record, for: record.key)
        } else if let old, old.encoded.hasNotes {
            noteForSweep(new?.encoded.record, for: old.encoded.key)
        }
    }

    /// The same for a change that readers may see. These know a record until its expiry was reported.
    private mutating func noteChange(from old: StoredRow?, to new: StoredRow?, origin: NodeID?) {
        noteStored(new, over: old)
        guard !noteForRepeats(from: old?.encoded, to: new?.encoded, isMerged: origin != nil) else {
            // No reader sees a receipt.
            changes.hasExpiryChanged = true
            return
        }
        if let record = new?.encoded.record {
            if old == nil, !record.isDeleted, Conflict.isKey(record.key) { changes.conflictCount += 1 }
            if record.isDeleted { changes.drops.note(record) }
        }
        var (before, after): (Item?, Item?) = (old?.item, new?.item)
        if before?.record?.expiresAtMilliseconds ?? after?.record?.expiresAtMilliseconds != nil {
            changes.hasExpiryChanged = true
            // Each conflict expires, so records without a time to live are spared this test.
            noteForConflictIndex(from: before?.record, to: after?.record)
            if let record = after?.record, log(for: record.key)?.amendment(for: record) != nil {
                changes.shortLived.append(record.key)
            }
            if before?.record?.isAlive(at: context.reportedExpiry.milliseconds - 1) == false { before = nil }
            if after?.record?.isAlive(at: max(context.reportedExpiry.milliseconds, wallReading.milliseconds)) == false {
                after = nil
            }
        }
        let bytes: Int = (old?.encoded.bytes.count ?? 0) + (new?.encoded.bytes.count ?? 0)
        let entryCount: Int = (before?.record?.entries.count ?? 0) + (after?.record?.entries.count ?? 0)
        let entryBytes: Int = entryCount * MemoryLayout<UserRecord.Field>.stride
        changes.visible.note(from: before, to: after, origin: origin, bytes: bytes + entryBytes)
        let fieldCount: Int = (before?.record?.fields.count ?? 0) + (after?.record?.fields.count ?? 0)
        changes.heldBytes += 256 + bytes + entryBytes + fieldCount * MemoryLayout<UserRecord.Field>.stride
    }
}

/// See the protocol.
extension Transaction: RowMerger {
    var gc: ReplicaGC {
        get { state.gc }
        _modify { yield &state.gc }
    }

    var hasRoomForMerges: Bool { room?.admitsMerges != false }

    func note(_ version: EncodedRow, replacedBy result: EncodedRow) { context.note(version, replacedBy: result) }

    var appliedCompaction: Compaction { compaction }

    mutating func note(_ merge: ContestedMerges.Merge, of key: RowKey, isDue: Bool) {
        if context.contestedMerges.append(merge) || isDue || state.mayHaveRepeats { repeats.note(due: key) }
    }

    func observe(_ time: HybridTime, at wall: WallReading) { context.clock.observe(time, at: wall) }

    func rewrite(_ entries: [UserRecord.Field], in record: UserRecord) throws(StoreError) -> UserRecord {
        record.rewriting(entries, at: try stamp(after: record.latestStamp.time), writer: context.shareWriter)
    }

    mutating func store(merged: EncodedRow, over old: StoredRow?, from origin: NodeID, broadcasts: Bool)
        throws(StoreError)
    {
        try write(merged, over: old, from: origin)
        if broadcasts { changes.local.append(merged) }
    }
}
