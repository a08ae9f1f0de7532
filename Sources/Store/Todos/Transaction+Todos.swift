internal import ACSReplicatedData
internal import Transport

/// What a client's writes make of todos. `RecordWriter` has the same for records.
extension Transaction {
    mutating func write(_ write: TodoWrite) throws(StoreError) -> TodoOutcome {
        let found: StoredRow?? = try ignoringInvalidRow { () throws(StoreError) in
            switch write.address {
            case .id(let id): try database.rows.todos.todo(id: id)
            case .externID(let key) where write.action == .create:
                try database.rows.load(RowKey(.todo, ByteString(key)))
            case .externID(let key): try database.rows.todos.todo(key: ByteString(key))
            }
        }
        // A spoilt row counts as absent, as in `Reader`, but still occupies its key.
        guard let old = found else { return write.action == .create ? .exists(nil) : .missing }
        guard let old, case .todo(let todo)? = old.item else {
            guard let new = try created(by: write, over: old?.encoded.row) else { return .missing }
            return Todo(id: try writeLocal(new, over: old).id, row: new.row).map(TodoOutcome.created) ?? .missing
        }
        if let outcome = write.idleOutcome(for: todo) { return outcome }
        var new: Row = old.encoded.row
        let stamp: Stamp = try stamp(after: new.latestStamp.time)
        if let text = write.newText(for: todo) { new.text = Register(ByteString(text), stamp) }
        if let isCompleted = write.newCompleted(for: todo) { new.completed = Register(isCompleted, stamp) }
        if write.action == .delete { new = old.encoded.row.deleted(at: stamp) }
        return Todo(id: try writeLocal(EncodedRow(new), over: old).id, row: new).map(TodoOutcome.updated) ?? .deleted
    }

    /// Carries out the first writes of an import in their order, as one part. Returns their number, and that of the todos
    /// that they have written.
    mutating func write(_ writes: ArraySlice<TodoWrite>) throws(StoreError) -> (doneCount: Int, writtenCount: Int) {
        let earlierCount: Int = changes.local.count
        var rest: ArraySlice<TodoWrite> = writes
        try writePart { (transaction) throws(StoreError) in
            let run: ArraySlice<TodoWrite> = rest.prefix(MultiRowStatement.rowsPerRun)
            try transaction.write(run: run)
            rest.removeFirst(run.count)
            return !rest.isEmpty
        }
        return (writes.count - rest.count, changes.local.count - earlierCount)
    }

    private mutating func write(run: ArraySlice<TodoWrite>) throws(StoreError) {
        let keys: [RowKey] = run.compactMap(\.key)
        if keys.count == run.count, try database.rows.areNew(keys, database.connection) {
            let rows: [EncodedRow?] = try run.map { (write) throws(StoreError) in try created(by: write, over: nil) }
            try insert(rows.compactMap(\.self)[...], from: .client)
        } else {
            for each in run { _ = try write(each) }
        }
    }

    /// `nil` unless the write is a create.
    private func created(by write: TodoWrite, over tombstone: Row?) throws(StoreError) -> EncodedRow? {
        guard write.action == .create, let key = write.key else { return nil }
        let (shown, stamp) = try creation(
            after: tombstone?.latestStamp.time, atMilliseconds: write.createdAtMilliseconds)
        let row: Row = .created(
            key: key.text, text: ByteString(write.text ?? ""), completed: write.isCompleted == true,
            atMilliseconds: shown, stamp: stamp)
        return EncodedRow(row)
    }
}
