internal import Replication

/// The tables of collections, and what other programs have written to them.
extension RowWriter {
    /// The edits of other programs beyond this size are not broadcast. Walks bring them to the peers.
    private static let maxBroadcastEditBytes = 8 << 20

    /// Takes over what other programs have written to the tables of collections, and then makes these tables those of the
    /// declarations. Call this before any other work on records, so that no merge overwrites an edit unseen.
    /// `isStart`: a taken name throws `nameTaken`. Later it must not stop the node's writes.
    func reconcileCollections(_ connection: borrowing Connection, isStart: Bool) throws(StoreError) {
        try table.collections.open(connection)
        if admitsRecords { try takeEdits() }
        changes.outside.alteredTables += try table.collections.reconcile(with: collections, connection)
        if isStart, let taken = collections.first(where: { table.collections.tables[$0.name] == nil }) {
            throw .nameTaken(path: try connection.text("SELECT file FROM pragma_database_list"), name: taken.name)
        }
        (hasWaitingEdits, changes.hasMistypedChanged) = (try table.collections.hasEdits(), true)
    }

    func takeEdits() throws(StoreError) {
        var bytes = 0
        try table.collections.takeEdits { (collection, id) throws(StoreError) in
            guard let key = RowKey(collection: collection.layout.name, id: id) else { return }
            let old = try table.records.record(key: key)
            guard let new = try plan(edit(of: key, in: collection, old?.record), over: old?.encoded, isEdit: true).1
            else {
                // The row may differ from the record in its form alone.
                return try collection.show(old?.record, id: id)
            }
            try writeLocal(new, over: old)
            let count: WritableKeyPath<OutsideChanges, Int> =
                new.header.isDeleted ? \.removed : old?.record.isDeleted == false ? \.edited : \.takenOver
            changes.outside[keyPath: count] += 1
            bytes += new.bytes.count
            if bytes <= Self.maxBroadcastEditBytes { changes.local.append(new) }
        }
        hasWaitingEdits = false
    }

    /// The write that makes the record show what its row has. Only columns that differ count, so a value that the table
    /// hides stays.
    private func edit(of key: RowKey, in collection: CollectionTable, _ old: UserRecord?) throws(StoreError)
        -> RecordWrite
    {
        guard let row = try collection.row(id: key.id) else { return RecordWrite(.delete, key) }
        var values: [RecordWrite.Value] = []
        for (field, content) in zip(collection.layout.fields, row.values) {
            let value = FieldValue(content)
            let shown = old?.isDeleted == false ? old?[field.storedName].content(as: field.type) : nil
            // The triggers refuse larger values, unless bytes that are no UTF-8 have grown.
            if value != FieldValue(shown ?? .null), value.bytes.count <= FieldValue.maxBytes {
                values.append((field.storedName, value))
            }
        }
        var write = RecordWrite(.put, key, values)
        write.createdAtMilliseconds = row.createdAt
        return write
    }
}
