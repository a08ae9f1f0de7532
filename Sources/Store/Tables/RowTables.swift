internal import ACSReplicatedData

/// The statements for all replicated rows. They hold no state of a transaction, and touch no derived data. For the thread of
/// their connection.
final class RowTables {
    /// What the file has under the key of a row.
    enum Match {
        case absent
        /// A record with the same encoding. A merge with it would change nothing.
        case equal
        case other
    }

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

    /// Compares the rows with the file in one scan, so that only those with the match `other` need a look-up. `nil` unless
    /// the rows are of one kind and in ascending order, and the file has at most as many keys in their range.
    func matches(of rows: ArraySlice<EncodedRow>) throws(StoreError) -> [Match]? {
        let keys: [RowKey] = rows.map(\.key)
        guard let first = keys.first, let last = keys.last, first.kind == last.kind,
            keys.indices.dropFirst().allSatisfy({ keys[$0 - 1] < keys[$0] })
        else { return nil }
        func scan(_ select: borrowing Statement) throws(StoreError) -> [Match]? {
            defer { select.reset() }
            try select.bind([first.text.string, last.text.string])
            var matches: [Match] = Array(repeating: .absent, count: keys.count)
            var place: Int = 0
            var storedCount: Int = 0
            func order() -> Int32 {
                var text: String = keys[place].text.string
                return text.withUTF8 { select.order(of: UnsafeRawBufferPointer($0), to: 0) }
            }
            while try select.step() {
                storedCount += 1
                guard storedCount <= keys.count else { return nil }
                var found: Int32 = order()
                while found < 0, place + 1 < keys.count {
                    place += 1
                    found = order()
                }
                guard found == 0 else { continue }
                let isEqual: Bool = rows[rows.startIndex + place].bytes.withUnsafeBytes {
                    select.order(of: $0, to: 1) == 0
                }
                // After damage, a living row and a tombstone may have one key.
                matches[place] = isEqual && matches[place] == .absent ? .equal : .other
            }
            return matches
        }
        return first.kind == .todo ? try scan(todoKeys) : try scan(recordKeys)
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
