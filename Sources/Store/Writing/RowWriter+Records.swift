internal import Replication
internal import Transport

/// Local writes and merges of records. Each changes the record and its row in the collection's table.
extension RowWriter {
    /// The records that the writes of one transaction touch. Beyond that it fails, and its requests are tried apart.
    private static let maxTransactionBytes = 128 << 20

    /// Carries out the writes in order. See `RecordWrite.maxTouchedBytes`.
    func write(_ writes: [RecordWrite], mode: RecordWrite.Mode) throws(StoreError) -> [RecordOutcome] {
        guard admitsRecords else { throw .recordsNotAdmitted }
        var outcomes: [RecordOutcome] = []
        var planned: [(old: StoredRecord?, new: EncodedRow)] = []
        var places: [RowKey: Int] = [:]
        var bytes = 0
        for write in writes {
            if bytes > RecordWrite.maxTouchedBytes {
                guard mode == .separate else { throw .tooLarge(bytes: bytes, limit: RecordWrite.maxTouchedBytes) }
                break
            }
            let place = places[write.key]
            let stored = place == nil ? try table.records.record(key: write.key) : nil
            let old = place.map { planned[$0].new } ?? stored?.encoded
            let (outcome, new) = try plan(write, over: old, isEdit: false)
            bytes += max(old?.bytes.count ?? 0, new?.bytes.count ?? 0)
            outcomes.append(outcome)
            if mode != .separate, outcome.isFailure { return outcomes }
            guard let new else { continue }
            if let place {
                planned[place].new = new
            } else {
                if writes.count > 1 { places[write.key] = planned.count }
                planned.append((stored, new))
            }
        }
        changes.touchedBytes += bytes
        guard changes.touchedBytes <= Self.maxTransactionBytes else {
            throw .tooLarge(bytes: changes.touchedBytes, limit: Self.maxTransactionBytes)
        }
        for (old, new) in planned where mode != .dryRun {
            try writeLocal(new, over: old)
            changes.local.append(new)
        }
        return outcomes
    }

    /// The outcome of a write, and the row that it makes. `isEdit`: another program has written, which sees expired rows.
    func plan(_ write: RecordWrite, over old: EncodedRow?, isEdit: Bool) throws(StoreError)
        -> (RecordOutcome, EncodedRow?)
    {
        let living = old?.record?.isAlive(at: isEdit ? .min : wallReading.milliseconds) == true ? old : nil
        if living == nil, write.action == .patch || write.action == .delete { return (.missing, nil) }
        guard write.condition?(living) != false else { return (.refused, nil) }
        guard let living, let record = living.record else {
            let row = try encoded(created(write, after: old?.record?.timeBeforeCreate))
            return (.created(row), row)
        }
        guard write.action != .create else { return (.exists(living), nil) }
        var values = write.valuesForRecord?(record) ?? write.values
        if write.action == .sync { values.removeAll { record[$0.name] == $0.value } }
        if !write.keepsExpiry, write.action != .sync || !values.isEmpty {
            values += expiry(of: write).filter { $0.value != .null || record[$0.name] != .null }
        }
        guard write.action == .delete || !values.isEmpty else { return (.unchanged(living), nil) }
        let stamp = try nextStamp(after: record.latestStamp.time)
        guard write.action != .delete else {
            return (.deleted, EncodedRow(UserRecord(key: write.key, presence: Register(.deleted, stamp))))
        }
        let row = try encoded(record.writing(values.map { .init(name: $0.name, value: $0.value, stamp: stamp) }))
        return (.updated(row), row)
    }

    private func expiry(of write: RecordWrite) -> [RecordWrite.Value] {
        write.timeToLive.map { [$0.field(at: wallReading, clock)] } ?? []
    }

    /// A field that a record lacks is null, so a create leaves such fields out.
    private func created(_ write: RecordWrite, after earlier: HybridTime?) throws(StoreError) -> UserRecord {
        let (shown, stamp) = try nextCreate(after: earlier, atMilliseconds: write.createdAtMilliseconds)
        let fields = (write.values + expiry(of: write)).filter { $0.value != .null }.map {
            UserRecord.Field(name: $0.name, value: $0.value, stamp: stamp)
        }
        return UserRecord(key: write.key, presence: Register(.created(atMilliseconds: shown), stamp), fields: fields)
    }

    private func encoded(_ record: UserRecord) throws(StoreError) -> EncodedRow {
        guard record.isValid else {
            throw .tooLarge(bytes: record.fields.map(\.value.bytes.count).max() ?? 0, limit: FieldValue.maxBytes)
        }
        return EncodedRow(record)
    }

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
        try write(
            old == nil || merged == record ? encoded : EncodedRow(merged), over: old, from: header.latestStamp.origin)
        return .news(over: stored?.latestStamp)
    }

    /// See `FencedRows`.
    func removeRecord(_ key: RowKey, where condition: (EncodedRow) -> Bool) throws(StoreError) -> RowHeader? {
        guard let stored = try table.records.record(key: key), condition(stored.encoded) else { return nil }
        if stored.record.isDeleted {
            try table.records.remove(stored.reference)
        } else {
            try table.records.rescue(stored.reference)
            if try table.collections.show(nil, after: stored.record, key: key) { changes.hasMistypedChanged = true }
            noteChange(from: stored.record, to: nil, origin: nil, bytes: stored.encoded.bytes.count)
            noteRescuedChange()
        }
        changes.tree.append(RowChange(old: entry(stored.encoded, stored.reference), new: nil))
        return stored.record.header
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
