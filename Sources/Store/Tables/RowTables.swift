internal import ACSReplicatedData

/// The statements for all replicated rows. They hold no state of a transaction, and touch no derived data. For the thread of
/// their connection.
final class RowTables {
    let todos: TodoTable
    let records: RecordTable
    private let todoKeys: Statement
    private let recordKeys: Statement
    private let anyTodoKey: MultiRowStatement = .init(columnCount: 1) { RowTables.anyKey(of: .todo, $0) }
    private let anyRecordKey: MultiRowStatement = .init(columnCount: 1) { RowTables.anyKey(of: .record, $0) }

    init(on connection: borrowing Connection) throws(StoreError) {
        todos = try TodoTable(on: connection)
        records = try RecordTable(on: connection)
        todoKeys = try Statement(Self.keysInRange(of: .todo), on: connection)
        recordKeys = try Statement(Self.keysInRange(of: .record), on: connection)
    }

    func storage(of kind: RowKey.Kind) -> any RowStorage { kind == .todo ? todos : records }

    /// See `RowStorage.load`.
    func load(_ key: RowKey) throws(StoreError) -> StoredRow? { try storage(of: key.kind).load(key) }

    func remove(_ row: RowReference) throws(StoreError) { try storage(of: row.space.kind).remove(row) }

    /// Writes all of a row, which stays in its space.
    func rewrite(_ row: EncodedRow, at reference: RowReference) throws(StoreError) {
        guard reference.space.kind == .todo else { return _ = try records.store(row, at: reference) }
        try todos.rewrite(row, at: reference)
    }

    /// The keys of living and deleted rows in this range; `nil`: there are more than `limit`.
    func keys(of kind: RowKey.Kind, in range: ClosedRange<ByteString>, limit: Int)
        throws(StoreError) -> Set<ByteString>?
    {
        func read(_ select: borrowing Statement) throws(StoreError) -> Set<ByteString>? {
            defer { select.reset() }
            try select.bind([range.lowerBound.string, range.upperBound.string])
            var keys: Set<ByteString> = []
            while keys.count <= limit, try select.step() { keys.insert(ByteString(select.text(0))) }
            return keys.count <= limit ? keys : nil
        }
        return kind == .todo ? try read(todoKeys) : try read(recordKeys)
    }

    /// Whether these keys of one kind differ, and neither a row nor a tombstone has one of them.
    func areNew(_ keys: [RowKey], _ connection: borrowing Connection) throws(StoreError) -> Bool {
        let anyKey: MultiRowStatement = keys.first?.kind == .todo ? anyTodoKey : anyRecordKey
        guard Set(keys).count == keys.count else { return false }
        return try !anyKey.run(keys.indices, on: connection) { (index, select, first) throws(StoreError) in
            try select.bind(keys[index].text.string, at: first)
        }
    }

    /// See `CollectableRows`. A tombstone's id is its number of arrival. Damaged ones are left out.
    func tombstones(
        of kind: RowKey.Kind, upTo time: HybridTime, ids: ClosedRange<Int64>, _ take: (EncodedRow, Int64) -> Bool
    ) throws(StoreError) {
        let rows: RowScanner = kind == .todo ? todos.oldTombstones : records.oldTombstones
        defer { rows.statement.reset() }
        try rows.statement.bind(Int64(clamping: time.rawValue), at: 1)
        try rows.statement.bind(ids.lowerBound, at: 2)
        try rows.statement.bind(ids.upperBound, at: 3)
        while try rows.next() {
            guard let row = rows.verifiedRow(), row.header.latestStamp.time <= time else { continue }
            guard take(row, rows.id) else { return }
        }
    }
}
