internal import ACSReplication
internal import Transport

/// The tables of collections, and what other programs have written to them.
extension RowWriter {
    /// The edits of other programs beyond this size are not broadcast. Walks bring them to the peers.
    private static let maxBroadcastEditBytes = 8 << 20
    /// Checks within the triggers take about 40 MiB for so many columns, in all connections together.
    private static let manyColumns: Int = 1_000

    var hasManyColumns: Bool { collections.reduce(0) { $0 + $1.fields.count + 2 } > Self.manyColumns }

    /// A file whose records are all of release 0.3.0 may go back to it, and so keeps the triggers of that release.
    var wantsCheckViews: Bool {
        hasManyColumns && max(recordVersion, changes.recordVersion) != ReplicationMessage.recordsVersion
    }

    /// Takes over what other programs have written to the tables of collections, and then makes these tables those of the
    /// declarations. Call this before any other work on records, so that no merge overwrites an edit unseen.
    /// `isStart`: a taken name throws `nameTaken`. Later it must not stop the node's writes. `waitingSince`: as in
    /// `takeLoggedWrites`. `fills`: as in `CollectionTables.reconcile`.
    func reconcileCollections(_ connection: borrowing Connection, isStart: Bool, fills: Bool, waitingSince: Int64?)
        throws(StoreError)
    {
        try table.records.history.reconcile(with: collections, at: wallReading.milliseconds, connection)
        try table.collections.open(connection, declared: collections)
        changes.outside.invalidIDs += try table.collections.setInvalidRowsAside(connection)
        if admitsRecords { try takeEdits(waitingSince: waitingSince) }
        changes.outside += try table.collections.reconcile(
            with: collections, fills: fills, withViews: wantsCheckViews, connection)
        if isStart, let taken = collections.first(where: { table.collections.tables[$0.name] == nil }) {
            throw .nameTaken(path: try connection.text("SELECT file FROM pragma_database_list"), name: taken.name)
        }
        (hasWaitingEdits, table.collections.haveFiguresChanged) = (try table.collections.hasEdits(), true)
        changes.asideTables = try AsideTables.names(connection)
    }

    func takeEdits(waitingSince: Int64? = nil) throws(StoreError) {
        let wall: WallReading = wallReading.forWrite(arrivedAt: waitingSince)
        var bytes = 0
        try table.collections.takeEdits { (edit) throws(StoreError) in
            let stored: StoredRow? = try row(edit.key)
            let old: UserRecord? = stored?.encoded.record
            guard let new = try record(after: edit, over: old, at: wall).map({ EncodedRow($0) }) else {
                // The row may differ from the record in its form alone.
                try table.collections.tables[edit.key.collection]?.show(old, id: edit.key.id)
                return
            }
            bytes += new.bytes.count
            try writeLocal(new, over: stored, broadcasts: bytes <= Self.maxBroadcastEditBytes)
            let count: WritableKeyPath<OutsideChanges, Int> =
                new.header.isDeleted ? \.removed : old?.isDeleted == false ? \.edited : \.takenOver
            changes.outside[keyPath: count] += 1
        }
        hasWaitingEdits = false
    }

    /// The record that shows what its row has; `nil`: `old` does. Only changed columns count, so a value that the table
    /// hides stays. Each gets the time of its own change. Other programs see expired rows, so these count as living.
    private func record(after edit: CollectionTables.Edit, over old: UserRecord?, at wall: WallReading)
        throws(StoreError) -> UserRecord?
    {
        let living: UserRecord? = old?.isDeleted == false ? old : nil
        let terms: WriteTerms = terms(for: edit.key)
        guard let row = edit.row else {
            guard let living else { return nil }
            return living.deleted(
                at: try stamp(ofEditAt: edit.times.deleted, after: living.latestStamp.time, at: wall), terms)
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
            if terms.hasLives, column.kind == .counter, let start = edit.times.starts[place] {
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
            let isNamed: Bool = isUpdated || isNew && terms.hasLives && column == .expiresAt
            guard isNamed || !written.isSameValue(as: shown) else { continue }
            let value: FieldValue = FieldValue(written.compacted)
            // The triggers refuse larger values, unless bytes that are no UTF-8 have grown.
            guard value.bytes.count <= FieldValue.maxBytes, isNamed || value != FieldValue(shown) else { continue }
            // The values of a plain insert share its stamp.
            var stamp: Stamp = record.presence.stamp
            if living != nil || isUpdated {
                stamp = try self.stamp(ofEditAt: edit.times.of(column: place), after: record.latestStamp.time, at: wall)
            }
            let plain: FieldChanges = FieldChanges([(column.storedName, value)])
            var merging: FieldChanges = plain
            if column.kind == .set { merging.sets = [column.storedName] }
            if column.kind == .counter, terms.hasLives, !isNew, edit.times.inserted == nil, given != .null,
                case (let amount, false) = value.count.subtractingReportingOverflow(FieldValue(shown).count)
            {
                (merging.values, merging.operations) = ([], [(column.storedName, .add(amount, within: .min ... .max))])
            }
            // The other program has its answer already. So a full record takes the whole value.
            new = (try? new.applying(merging, at: stamp, terms)) ?? (try? new.applying(plain, at: stamp, terms)) ?? new
        }
        return new == old ? nil : new
    }

    /// The record that an insert begins, before it has the row's values. A row that was deleted and inserted again keeps
    /// the values that the table hides, since `REPLACE` does just that if recursive triggers are on.
    private func created(
        by edit: CollectionTables.Edit, over old: UserRecord?, at wall: WallReading, _ terms: WriteTerms
    )
        throws(StoreError) -> UserRecord
    {
        let earlier: HybridTime = max(old?.timeBeforeCreate ?? .zero, fence.timeBeforeCreate(by: nodeID, at: wall))
        let stamp: Stamp = try stamp(ofEditAt: edit.times.inserted, after: earlier, at: wall)
        let shown: Int64 =
            edit.row?.createdAt ?? old?.createdAtMilliseconds
            ?? min(wall.shownMilliseconds, stamp.time.milliseconds)
        let createdAt: Int64 = min(max(shown, Row.createdRange.lowerBound), Row.createdRange.upperBound)
        let kept: [RecordWrite.Value] =
            old?.isDeleted == false ? old?.values.filter { $0.value.bytes.count <= FieldValue.maxBytes } ?? [] : []
        let empty: UserRecord = UserRecord(creating: edit.key, atMilliseconds: createdAt, over: old, at: stamp, terms)
        return (try? empty.applying(FieldChanges(kept), at: stamp, terms)) ?? empty
    }
}

extension UserRecord {
    /// Sets a counter, and adds the rest of `total` as an increment. An inserted value that the record shows already is no
    /// write. `nil`: the record cannot take the increment.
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
