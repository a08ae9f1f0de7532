internal import ACSReplicatedData
internal import Transport

/// Turns what other programs have written to the tables of collections into writes of this node.
extension Transaction {
    /// A step of the edits ends at this size. Records beyond twice as much are not broadcast: walks bring them to the peers.
    private static let editStepBytes: Int = 4 << 20

    /// Notes how many edits still wait.
    mutating func countEdits() throws(StoreError) { state.tableWork.editCount = try state.tables.log.count() }

    /// Takes over one part of the edits that wait, of one collection or of all. Returns the number of their entries.
    /// `wantedCount`: no further step begins after so many.
    @discardableResult
    mutating func takeNextEdits(of collection: String? = nil, wantedCount: Int = .max) throws(StoreError) -> Int {
        let isOver: () -> Bool = context.queue.beginPart()
        var count: Int = 0
        try writePart { (transaction) throws(StoreError) in
            transaction.changes.outside.invalidIDs += try transaction.state.tables.edits.setInvalidRowsAside(
                among: EditLog.nextPart(of: collection), transaction.database.connection)
            let stepCount: Int = try transaction.takeEdits(of: collection, inPart: true, until: isOver)
            count += stepCount
            return stepCount > 0 && count < wantedCount
        }
        if changes.outside.invalidIDs > 0 { changes.asideTables = try AsideTables.names(database.connection) }
        try countEdits()
        // Only deletes may use the last room.
        if isShortOfRoom, changes.outside.takenOver + changes.outside.edited > 0 { throw .diskFull(path: path) }
        return count
    }

    /// Takes over all edits, or only the oldest ones. Returns the number of their entries.
    @discardableResult
    mutating func takeEdits(of collection: String? = nil, inPart: Bool = false, until isOver: () -> Bool = { false })
        throws(StoreError) -> Int
    {
        let wall: WallReading = context.wallForEdits
        var bytes: Int = 0
        func takeOne(_ edit: WaitingEdits.Edit) throws(StoreError) -> Bool {
            bytes += try take(edit, at: wall, broadcasts: bytes <= 2 * Self.editStepBytes)
            return !inPart || bytes < min(Self.editStepBytes, bytesForLog) && !isOver()
        }
        let before: Range<Int>? = try state.tables.log.rowids()
        var count: Int = 0
        while case let part = try state.tables.edits.takeEdits(of: collection, takeOne), part > 0 {
            count += part
            if inPart { break }
        }
        if let before {
            state.tableWork.takenLength +=
                (try state.tables.log.rowids()?.lowerBound ?? before.upperBound) - before.lowerBound
        }
        return count
    }

    /// Whether another program has written the row, and its record does not have that yet.
    func hasWaitingEdit(of key: RowKey) throws(StoreError) -> Bool {
        guard state.tableWork.editCount > 0, key.kind == .record else { return false }
        return try state.tables.log.has(key.id, in: key.collection)
    }

    /// Takes over a waiting edit of one row. Call this before reading a record in order to change it.
    mutating func takeEdit(of key: RowKey) throws(StoreError) {
        guard state.tableWork.editCount > 0, context.configuration.takesEditFirst, try hasWaitingEdit(of: key),
            let edit = try state.tables.edits.takeEdit(of: key)
        else { return }
        _ = try take(edit, at: context.wallForEdits, broadcasts: true)
    }

    /// Returns the size of the record.
    private mutating func take(_ edit: WaitingEdits.Edit, at wall: WallReading, broadcasts: Bool) throws(StoreError)
        -> Int
    {
        let stored: StoredRow? = try row(edit.key)
        let old: UserRecord? = stored?.encoded.record
        guard let new = try record(after: edit, over: old, at: wall).map({ EncodedRow($0) }) else {
            // The row may differ from the record in its form alone.
            try state.tables.live[edit.key.collection]?.show(old, after: old, key: edit.key)
            return stored?.encoded.bytes.count ?? 0
        }
        try writeLocal(new, over: stored, broadcasts: broadcasts, isEdit: true)
        let count: WritableKeyPath<OutsideChanges, Int> =
            new.header.isDeleted ? \.removed : old?.isDeleted == false ? \.edited : \.takenOver
        changes.outside[keyPath: count] += 1
        return max(new.bytes.count, stored?.encoded.bytes.count ?? 0)
    }

    /// The record that shows what its row has; `nil`: `old` does. Only changed columns count, so a value that the table
    /// hides stays. Each gets the time of its own change. Other programs see expired rows, so these count as living.
    private func record(after edit: WaitingEdits.Edit, over old: UserRecord?, at wall: WallReading)
        throws(StoreError) -> UserRecord?
    {
        let living: UserRecord? = old?.isDeleted == false ? old : nil
        var terms: WriteTerms = terms(for: edit.key)
        // The other program has its answer already, so no limit may refuse its write.
        terms.limits = terms.limits.lifted(to: .max)
        guard let row = edit.row else {
            guard let living else { return nil }
            return living.deleted(at: try stamp(ofEditAt: edit.times.deleted, after: living.latestStamp.time, at: wall))
        }
        let record: UserRecord
        if let living, edit.times.deleted == nil {
            record = living
        } else {
            record = try created(by: edit, over: old, at: wall, terms)
        }
        let isNew: Bool = record.presence.stamp != living?.presence.stamp
        var new: UserRecord = record
        for (place, column, given) in row.fields {
            let shown: FieldValue.Content = record.content(of: column)
            let written: FieldValue.Content = column.kind == .plain ? given : column.content(of: FieldValue(given))
            if column.kind == .counter, let start = edit.times.starts[place] {
                let total: Int64 = FieldValue(written).count
                let first: Stamp =
                    living == nil && start.isInsert
                    ? record.presence.stamp
                    : try self.stamp(ofEditAt: start.at, after: record.latestStamp.time, at: wall)
                let last: Stamp =
                    total == start.count
                    ? first : try self.stamp(ofEditAt: edit.times.of(column: place), after: first.time, at: wall)
                if let counted = new.counting(column.storedName, from: start, at: first, to: total, at: last, terms) {
                    new = counted
                    continue
                }
            }
            // A value that was changed back is a write too. The triggers cannot tell that from a new spelling.
            let hasOneSpelling: Bool = column.type != .json && column.type != .timestamp
            let isUpdated: Bool = edit.times.updated[place] != nil && (isNew || hasOneSpelling)
            // A new row without an end must not get that of a concurrent create.
            let isNamed: Bool = isUpdated || isNew && column == .expiresAt
            guard isNamed || !written.isSameValue(as: shown) else { continue }
            let value: FieldValue = FieldValue(written.compacted)
            // The triggers refuse larger values, unless bytes that are no UTF-8 have grown.
            guard value.bytes.count <= FieldValue.maxBytes, isNamed || value != FieldValue(shown) else { continue }
            // The values of a plain insert share its stamp.
            var stamp: Stamp = record.presence.stamp
            if living != nil || isUpdated {
                stamp = try self.stamp(ofEditAt: edit.times.of(column: place), after: record.latestStamp.time, at: wall)
            }
            let note: [RecordWrite.Value] = column == .expiresAt && value != .null ? [ExpiryNote.chosen.register] : []
            let plain: FieldChanges = FieldChanges([(column.storedName, value)] + note)
            var merging: FieldChanges = plain
            if column.kind == .set { merging.sets = [column.storedName] }
            if column.kind == .counter, !isNew, edit.times.inserted == nil, given != .null,
                case (let amount, false) = value.count.subtractingReportingOverflow(FieldValue(shown).count)
            {
                (merging.values, merging.operations) = ([], [(column.storedName, .add(amount, within: .min ... .max))])
            }
            // Only an increment beyond 64 bits fails, and sets the counter instead.
            new = (try? new.applying(merging, at: stamp, terms)) ?? (try? new.applying(plain, at: stamp, terms)) ?? new
        }
        return new == old ? nil : new
    }

    /// The record that an insert begins, before it has the row's values. A row that was deleted and inserted again keeps
    /// the values that the table hides, since `REPLACE` does just that if recursive triggers are on.
    private func created(
        by edit: WaitingEdits.Edit, over old: UserRecord?, at wall: WallReading, _ terms: WriteTerms
    )
        throws(StoreError) -> UserRecord
    {
        let earlier: HybridTime = max(
            old?.timeBeforeCreate ?? .zero, state.gc.timeBeforeCreate(by: nodeID, at: wall))
        let stamp: Stamp = try stamp(ofEditAt: edit.times.inserted, after: earlier, at: wall)
        let shown: Int64 =
            edit.row?.createdAt ?? old?.createdAtMilliseconds
            ?? min(wall.milliseconds, stamp.time.milliseconds)
        let createdAt: Int64 = min(max(shown, Row.createdRange.lowerBound), Row.createdRange.upperBound)
        let kept: [RecordWrite.Value] =
            old?.isDeleted == false
            ? old?.values.filter { $0.value.bytes.count <= FieldValue.maxBytes } ?? [] : []
        let empty: UserRecord = UserRecord(creating: edit.key, atMilliseconds: createdAt, over: old, at: stamp, terms)
        let new: UserRecord = (try? empty.applying(FieldChanges(kept), at: stamp, terms)) ?? empty
        return new.noting(old?.emptied ?? [], isNew: true) ?? new
    }
}

extension UserRecord {
    /// Sets a counter, and adds the rest of `total` as an increment. An inserted value that the record shows already is no
    /// write. `nil`: the increment exceeds 64 bits.
    fileprivate func counting(
        _ name: ArraySlice<UInt8>, from start: EditTimes.Start, at first: Stamp, to total: Int64, at last: Stamp,
        _ terms: WriteTerms
    ) -> UserRecord? {
        guard case (let amount, false) = total.subtractingReportingOverflow(start.count) else { return nil }
        var record: UserRecord? = self
        if !start.isInsert || start.count != self[name].count {
            record = try? applying(FieldChanges([(name, FieldValue(.integer(start.count)))]), at: first, terms)
        }
        guard amount != 0 else { return record }
        var increment: FieldChanges = FieldChanges()
        increment.operations = [(name, .add(amount, within: .min ... .max))]
        return try? record?.applying(increment, at: last, terms)
    }
}
