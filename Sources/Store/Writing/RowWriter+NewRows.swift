internal import ACSReplication
internal import Transport

/// Writes many new rows together, for a bulk load and for an import. Any other row takes the usual way.
extension RowWriter {
    /// Creates the todos in their order, and returns the number of those that did not exist.
    func create(_ todos: [ImportedTodo], _ connection: borrowing Connection) throws(StoreError) -> Int {
        let earlierCount: Int = changes.local.count
        changes.local.reserveCapacity(earlierCount + todos.count)
        changes.todos.reserveCapacity(changes.todos.count + todos.count)
        changes.tree.reserveCapacity(changes.tree.count + todos.count)
        for start in stride(from: 0, to: todos.count, by: MultiRowStatement.rowsPerRun) {
            let part: ArraySlice<ImportedTodo> = todos[start...].prefix(MultiRowStatement.rowsPerRun)
            let keys: [ByteString] = part.map { ByteString($0.externID) }
            let areNew: Bool = try !table.hasAny(of: keys, connection) && Set(keys).count == keys.count
            let wall: WallReading = wallReading
            for (todo, key) in zip(part, keys) {
                let (text, time): (ByteString, Int64?) = (ByteString(todo.text), todo.createdAtMilliseconds)
                guard areNew else {
                    _ = try create(key, text, isCompleted: todo.isCompleted, atMilliseconds: time)
                    continue
                }
                let (shown, stamp): (Int64, Stamp) = try nextCreate(after: nil, atMilliseconds: time, at: wall)
                let row: Row = .created(
                    key: key, text: text, completed: todo.isCompleted, atMilliseconds: shown, stamp: stamp)
                changes.local.append(EncodedRow(row))
            }
            if areNew { try insertTodos(changes.local.suffix(part.count), areLocal: true, connection) }
        }
        return changes.local.count - earlierCount
    }

    /// Whether `insert` takes this row of a peer, whose key the file lacks. If so, its merge is noted.
    func admitNew(_ row: EncodedRow, _ header: RowHeader, _ trust: Fence.Trust, at wall: WallReading) -> Bool {
        guard !header.isDeleted, header.key.kind == .record || row.row.isValid, !fence.refuses(header, over: nil, trust)
        else { return false }
        noteMerge(of: header, over: nil, trust, at: wall)
        return true
    }

    /// Writes rows that `admitNew` has taken. They are of one kind, and in the order of their keys.
    func insert(_ rows: ArraySlice<EncodedRow>, _ connection: borrowing Connection) throws(StoreError) {
        switch rows.first?.key.kind {
        case .todo: try insertTodos(rows, areLocal: false, connection)
        case .record: try insertRecords(rows, connection)
        case nil: break
        }
    }

    private func insertTodos(_ rows: ArraySlice<EncodedRow>, areLocal: Bool, _ connection: borrowing Connection)
        throws(StoreError)
    {
        var id: Int64 = try table.insert(rows, connection)
        for encoded in rows {
            let row: Row = encoded.row
            changes.tree.append(RowChange(old: nil, new: entry(encoded, RowReference(.todos, id))))
            noteChange(from: nil, to: Todo(id: id, row: row), origin: areLocal ? nil : row.latestStamp.origin)
            id += 1
        }
    }

    private func insertRecords(_ rows: ArraySlice<EncodedRow>, _ connection: borrowing Connection) throws(StoreError) {
        var id: Int64 = try table.records.insert(rows, connection)
        let records: [UserRecord] = rows.compactMap(\.record)
        if try table.collections.show(new: records, connection) { changes.hasMistypedChanged = true }
        for (row, record) in zip(rows, records) {
            changes.tree.append(RowChange(old: nil, new: entry(row, RowReference(.records, id))))
            noteChange(from: nil, to: record, origin: record.latestStamp.origin, bytes: row.bytes.count)
            id += 1
        }
        changes.hasRecords = true
    }
}
