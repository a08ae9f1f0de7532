internal import ACSReplicatedData
internal import Transport

/// A todo or its tombstone as the file has it.
struct StoredTodo {
    let reference: RowReference
    let row: Row
    let claim: RowClaim
}

/// Loads and stores replicated rows in `todos`, `stamps` and `tombstones`. For the thread of its connection. Writes run
/// within the caller's transaction. The other SQL on these tables stands in extensions of `RowTables`.
final class TodoTable: RowStorage {
    private let todoByKey: Statement
    private let todoByID: Statement
    private let tombstoneByKey: Statement
    private let insertTodo: Statement
    private let updateTodo: Statement
    private let updateText: Statement
    private let updateCompleted: Statement
    private let updateCreatedAt: Statement
    private let deleteTodo: Statement
    private let putStamps: Statement
    private let putChecksum: Statement
    private let putTombstoneChecksum: Statement
    private let deleteStamps: Statement
    private let putTombstone: Statement
    private let deleteTombstone: Statement
    let oldTombstones: RowScanner
    private let putRescued: Statement
    private let insertTodos: MultiRowStatement = .init(
        into: "todos", columns: ["extern_id", "todo", "completed", "created_at"])
    private let putManyStamps: MultiRowStatement = .init(columnCount: 8, sql: RowTables.replaceStamps)

    init(on connection: borrowing Connection) throws(StoreError) {
        todoByKey = try Statement(RowTables.todos + " WHERE t.extern_id = ?1", on: connection)
        todoByID = try Statement(RowTables.select(.id, in: .todos), on: connection)
        tombstoneByKey = try Statement(RowTables.tombstones + " WHERE extern_id = ?1", on: connection)
        insertTodo = try Statement(
            "INSERT INTO todos (extern_id, todo, completed, created_at) VALUES (?1, ?2, ?3, ?4)",
            on: connection)
        updateTodo = try Statement(
            "UPDATE todos SET todo = ?2, completed = ?3, created_at = ?4 WHERE id = ?1", on: connection)
        // If a statement names a column, SQLite rewrites its index entry, even if the value stays.
        updateText = try Statement("UPDATE todos SET todo = ?2 WHERE id = ?1", on: connection)
        updateCompleted = try Statement("UPDATE todos SET completed = ?2 WHERE id = ?1", on: connection)
        updateCreatedAt = try Statement("UPDATE todos SET created_at = ?2 WHERE id = ?1", on: connection)
        deleteTodo = try Statement("DELETE FROM todos WHERE id = ?1", on: connection)
        putStamps = try Statement(RowTables.replaceStamps("VALUES (?, ?, ?, ?, ?, ?, ?, ?)"), on: connection)
        putChecksum = try Statement("UPDATE stamps SET checksum = ?2, edits = 0 WHERE id = ?1", on: connection)
        putTombstoneChecksum = try Statement("UPDATE tombstones SET checksum = ?2 WHERE id = ?1", on: connection)
        deleteStamps = try Statement("DELETE FROM stamps WHERE id = ?1", on: connection)
        putTombstone = try Statement(
            """
            REPLACE INTO tombstones (id, extern_id, presence_time, presence_origin, todo, text_time, text_origin, completed,
            completed_time, completed_origin, checksum) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)
            """, on: connection)
        deleteTombstone = try Statement("DELETE FROM tombstones WHERE id = ?1", on: connection)
        oldTombstones = try RowScanner(.tombstones, .upToTime, on: connection)
        putRescued = try Statement(
            "REPLACE INTO rescued SELECT id, extern_id, todo, completed, created_at FROM todos WHERE id = ?1",
            on: connection)
    }

    func canHold(_ row: EncodedRow) -> Bool { row.row.isValid }

    // MARK: Loading. Throws `invalidRow` if another program has spoilt the requested row, and
    // `rowChanged` if the row is damaged.

    func load(_ key: RowKey) throws(StoreError) -> StoredRow? {
        if let live = try todo(key: key.text) { return live }
        return try tombstone(key: key.text)
    }

    func todo(key: ByteString) throws(StoreError) -> StoredRow? {
        defer { todoByKey.reset() }
        try todoByKey.bind(key.string, at: 1)
        guard try todoByKey.step() else { return nil }
        return try checked(try todoByKey.todoRow(), key, path: todoByKey.databasePath)
    }

    func todo(id: Int64) throws(StoreError) -> StoredRow? {
        defer { todoByID.reset() }
        try todoByID.bind(id, at: 1)
        guard try todoByID.step() else { return nil }
        return try checked(try todoByID.todoRow(), path: todoByID.databasePath)
    }

    func tombstone(key: ByteString) throws(StoreError) -> StoredRow? {
        defer { tombstoneByKey.reset() }
        try tombstoneByKey.bind(key.string, at: 1)
        guard try tombstoneByKey.step() else { return nil }
        return try checked(tombstoneByKey.tombstoneRow(), key, path: tombstoneByKey.databasePath)
    }

    /// Throws unless the row is as this program wrote it.
    private func checked(
        _ stored: StoredTodo, _ key: ByteString? = nil, path: @autoclosure () -> String
    ) throws(StoreError) -> StoredRow {
        if let key, stored.row.key != key {
            throw .corrupt(path: path(), reason: "an index leads to a row of another key")
        }
        let encoded: EncodedRow = EncodedRow(stored.row)
        switch stored.claim.finding(RowChecksum.of(encoded)) {
        case .asWritten: return StoredRow(reference: stored.reference, encoded: encoded)
        // Edits were made writes of this node before any other work, except those that no todo can hold.
        case .edited:
            throw .invalidRow(path: path(), id: stored.reference.id, reason: "it was changed by another program")
        case .damaged: throw .rowChanged(path: path(), id: stored.reference.id)
        }
    }

    // MARK: Storing

    func store(_ encoded: EncodedRow, replacing old: StoredRow?) throws(StoreError) -> RowReference {
        let row = encoded.row
        guard case .created(let milliseconds) = row.presence.value else {
            // A changed tombstone gets a new id: see `CollectableRows`.
            if let old { try remove(old.reference) }
            return try storeTombstone(encoded, id: nil)
        }
        if let old, old.reference.space == .todos {
            try update(old, to: row, createdAtMilliseconds: milliseconds)
            try insertStamps(of: encoded, id: old.reference.id)
            return old.reference
        }
        if let old { try remove(old.reference) }
        try insertTodo.bind(row.key.string, at: 1)
        try bindValues(insertTodo, row, milliseconds)
        let id = try insertTodo.insertedID()
        try insertStamps(of: encoded, id: id)
        return RowReference(.todos, id)
    }

    func insert(_ rows: ArraySlice<EncodedRow>, _ connection: borrowing Connection) throws(StoreError) -> Int64 {
        try insertTodos.run(rows.indices, on: connection) { (index, insert, first) throws(StoreError) in
            let row: Row = rows[index].row
            guard case .created(let milliseconds) = row.presence.value else {
                preconditionFailure("a deleted row for todos: \(row.presence)")
            }
            try insert.bind(row.key.string, at: first)
            try bindValues(insert, row, milliseconds, at: first + 1)
        }
        let firstID: Int64 = connection.firstInsertedID(of: rows.count)
        try putManyStamps.run(rows.indices, on: connection) { (index, put, first) throws(StoreError) in
            try bindStamps(put, of: rows[index], id: firstID + Int64(index - rows.startIndex), at: first)
        }
        return firstID
    }

    /// Writes only the columns that differ.
    private func update(
        _ old: StoredRow, to row: Row, createdAtMilliseconds milliseconds: Int64
    ) throws(StoreError) {
        let (id, oldRow) = (old.reference.id, old.encoded.row)
        let hasNewText = oldRow.text?.value != row.text?.value
        let hasNewCompleted = oldRow.completed?.value != row.completed?.value
        if oldRow.presence.value != row.presence.value || hasNewText && hasNewCompleted {
            try bindValues(updateTodo, row, milliseconds)
            try updateTodo.run(id)
        } else if hasNewText {
            try updateText.run(id, row.text?.value.string ?? "")
        } else if hasNewCompleted {
            try updateCompleted.run(id, row.completed?.value == true)
        }
    }

    /// Writes the stamps and the checksum of a row of `todos`, in place of earlier ones if there are any.
    func insertStamps(of encoded: EncodedRow, id: Int64) throws(StoreError) {
        try bindStamps(putStamps, of: encoded, id: id, at: 1)
        try putStamps.run()
    }

    private func bindStamps(_ put: borrowing Statement, of encoded: EncodedRow, id: Int64, at first: Int32)
        throws(StoreError)
    {
        let row = encoded.row
        try put.bind(id, at: first)
        try put.bind(row.presence.stamp, at: first + 1)
        try put.bind(row.text?.stamp == row.presence.stamp ? nil : row.text?.stamp, at: first + 3)
        try put.bind(row.completed?.stamp == row.presence.stamp ? nil : row.completed?.stamp, at: first + 5)
        try put.bind(RowChecksum.of(encoded), at: first + 7)
    }

    /// Writes all columns and stamps of a row, which stays in its space.
    func rewrite(_ encoded: EncodedRow, at reference: RowReference) throws(StoreError) {
        let id = reference.id
        guard reference.space == .todos else { return _ = try storeTombstone(encoded, id: id) }
        guard case .created(let milliseconds) = encoded.row.presence.value else {
            preconditionFailure("a deleted row in todos: \(encoded.row.presence)")
        }
        try bindValues(updateTodo, encoded.row, milliseconds)
        try updateTodo.run(id)
        try insertStamps(of: encoded, id: id)
    }

    func normalize(_ row: RowNormalization) throws(StoreError) {
        let id = row.reference.id
        if let checksum = row.checksum {
            switch row.reference.space {
            case .todos: try putChecksum.run(id, checksum)
            case .tombstones: try putTombstoneChecksum.run(id, checksum)
            case .records, .recordTombstones: break
            }
        }
        if let milliseconds = row.createdAtMilliseconds { try setCreatedAt(milliseconds, id: id) }
    }

    func setCreatedAt(_ milliseconds: Int64, id: Int64) throws(StoreError) {
        try updateCreatedAt.run(id, Timestamp.format(milliseconds))
    }

    func remove(_ row: RowReference) throws(StoreError) {
        guard row.space == .todos else { return _ = try deleteTombstone.run(row.id) }
        try deleteTodo.run(row.id)
        try deleteStamps.run(row.id)
    }

    func rescue(_ row: RowReference) throws(StoreError) { try putRescued.run(row.id) }

    /// Returns the reference. `id`: that of the tombstone that this one replaces; `nil`: there is none.
    func storeTombstone(_ encoded: EncodedRow, id: Int64?) throws(StoreError) -> RowReference {
        let row = encoded.row
        try putTombstone.bind(id, at: 1)
        try putTombstone.bind(row.key.string, at: 2)
        try putTombstone.bind(row.presence.stamp, at: 3)
        try putTombstone.bind(row.text?.value.string, at: 5)
        try putTombstone.bind(row.text?.stamp, at: 6)
        try putTombstone.bind(row.completed?.value, at: 8)
        try putTombstone.bind(row.completed?.stamp, at: 9)
        try putTombstone.bind(RowChecksum.of(encoded), at: 11)
        return RowReference(.tombstones, try putTombstone.insertedID())
    }

    /// Binds todo, completed and created_at, from the parameter `first` on.
    private func bindValues(
        _ statement: borrowing Statement, _ row: Row, _ milliseconds: Int64, at first: Int32 = 2
    ) throws(StoreError) {
        guard let text = row.text, let completed = row.completed else {
            preconditionFailure("a created row without text or completed: \(row.presence)")
        }
        try statement.bind(text.value.string, at: first)
        try statement.bind(completed.value, at: first + 1)
        try statement.bind(Timestamp.format(milliseconds), at: first + 2)
    }
}

extension Statement {
    /// Binds the time at `index`, and the origin after it.
    borrowing func bind(_ stamp: Stamp?, at index: Int32) throws(StoreError) {
        try bind(stamp?.time.rawValue, at: index)
        try bind(stamp?.origin.rawValue, at: index + 1)
    }
}
