internal import ACSReplication
internal import Transport

/// Local writes and merges of records. Each changes the record and its row in the collection's table.
extension RowWriter: RecordWriter {
    /// The records that the writes of one transaction touch. Beyond that it fails, and its requests are tried apart.
    private static let maxTransactionBytes = 128 << 20

    /// Carries out the writes in order. See `RecordWrite.maxTouchedBytes`.
    func write(_ writes: [RecordWrite], mode: RecordWrite.Mode) throws(StoreError) -> [RecordOutcome] {
        guard admitsRecords else { throw .recordsNotAdmitted }
        let plan: RecordPlan<StoredRecord> = try plan(writes, mode: mode)
        changes.touchedBytes += plan.touchedBytes
        guard changes.touchedBytes <= Self.maxTransactionBytes else {
            throw .tooLarge(bytes: changes.touchedBytes, limit: Self.maxTransactionBytes)
        }
        for (old, new) in plan.rows {
            try writeLocal(new, over: old)
            changes.local.append(new)
        }
        return plan.outcomes
    }

    func record(_ key: RowKey) throws(StoreError) -> (stored: StoredRecord, row: EncodedRow)? {
        try table.records.record(key: key).map { ($0, $0.encoded) }
    }

    func stamp(after earlier: HybridTime) throws(StoreError) -> Stamp { try nextStamp(after: earlier) }

    func creation(after earlier: HybridTime?, atMilliseconds: Int64?) throws(StoreError) -> (Int64, Stamp) {
        try nextCreate(after: earlier, atMilliseconds: atMilliseconds)
    }

    func tooLarge(bytes: Int, limit: Int) -> StoreError { .tooLarge(bytes: bytes, limit: limit) }

    // MARK: Merges

    func merge(
        _ record: UserRecord, _ encoded: EncodedRow, _ trust: Fence.Trust, isNew: Bool, at wall: WallReading
    ) throws(StoreError) -> Merged {
        // Another node has written a record, so the cluster admits them.
        if hasWaitingEdits { try takeEdits() }
        let (header, old) = (record.header, isNew ? nil : try table.records.record(key: record.key))
        let stored = old?.record.header
        guard !fence.refuses(header, over: stored, trust) else { return .refused }
        let merged = old?.record.merged(with: record) ?? record
        guard merged != old?.record else { return .known }
        noteMerge(of: header, over: stored, trust, at: wall)
        if let old, fence.rescues(old.record, endedBy: merged, on: nodeID, at: wall) { try rescue(old) }
        try write(
            old == nil || merged == record ? encoded : EncodedRow(merged), over: old, from: header.latestStamp.origin)
        return .news(over: stored?.latestStamp)
    }

    /// See `FencedRows`.
    func removeRecord(_ key: RowKey, where condition: (EncodedRow) -> Bool) throws(StoreError) -> RowHeader? {
        guard let stored = try table.records.record(key: key), condition(stored.encoded) else { return nil }
        if stored.record.mayBeAlive(at: wallReading) { try rescue(stored) }
        try table.records.remove(stored.reference)
        if !stored.record.isDeleted {
            if try table.collections.show(nil, after: stored.record, key: key) { changes.hasMistypedChanged = true }
            noteChange(from: stored.record, to: nil, origin: nil, bytes: stored.encoded.bytes.count)
        }
        changes.tree.append(RowChange(old: entry(stored.encoded, stored.reference), new: nil))
        return stored.record.header
    }

    private func rescue(_ stored: StoredRecord) throws(StoreError) {
        try table.records.rescue(stored.reference)
        noteRescuedChange()
    }

    // MARK: Rows

    func writeLocal(_ row: EncodedRow, over old: StoredRecord?) throws(StoreError) {
        try write(row, over: old, from: nil)
        if let old = old?.record.header, old.presenceStamp != row.header.presenceStamp { bury(old) }
    }

    private func write(_ row: EncodedRow, over old: StoredRecord?, from origin: NodeID?) throws(StoreError) {
        let (key, reference) = (row.key, try table.records.store(row, replacing: old?.reference))
        if try table.collections.show(row.record, after: old?.record, key: key) { changes.hasMistypedChanged = true }
        changes.tree.append(RowChange(old: old.map { entry($0.encoded, $0.reference) }, new: entry(row, reference)))
        noteChange(
            from: old?.record, to: row.record, origin: origin, bytes: row.bytes.count + (old?.encoded.bytes.count ?? 0))
        changes.hasRecords = true
    }
}
