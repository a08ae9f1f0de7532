internal import ACSReplication

/// The ordinary table of one collection: a row for each living record, and a column for each declared field. For the
/// thread of its connection. Writes run within the caller's transaction.
final class CollectionTable {
    /// The result of `fill`.
    struct Filled {
        /// The key from which to go on; `nil` at the end.
        var next: String?
        var rowCount: Int = 0
        /// Of all records that were read.
        var mistypedCount: Int = 0
    }

    /// Further kinds of updates replace their rows.
    private static let maxUpdateCount: Int = 8

    let layout: CollectionLayout
    var statistics: TableStatistics = .init()
    private let putMany: MultiRowStatement
    private let delete: Statement
    /// These two grow with the columns, and so are prepared at their first use.
    private var put: PreparedQuery?
    private var madeReader: TableReader?
    private let columns: [CollectionLayout.Column]
    /// The places of the columns that some index has, without the id.
    private let indexed: [Int]
    /// By the places of the indexed columns that they leave alone.
    private var updates: [[Int]: PreparedQuery] = [:]

    init(_ layout: CollectionLayout, on connection: borrowing Connection) throws(StoreError) {
        self.layout = layout
        columns = layout.columns
        let keys: Set<CollectionLayout.Column> = Set(layout.allIndexes.joined())
        indexed = columns.enumerated().dropFirst().filter { keys.contains($1) }.map { $0.offset }
        putMany = MultiRowStatement(columnCount: layout.columns.count) { Self.replace(in: layout, $0) }
        delete = try Statement("DELETE FROM \(layout.quoted) WHERE id = ?1", on: connection)
    }

    private static func replace(in layout: CollectionLayout, _ values: String) -> String {
        "REPLACE INTO \(layout.quoted) (\(layout.columns.map(\.quoted).joined(separator: ", "))) \(values)"
    }

    func reader() throws(StoreError) -> TableReader {
        if let madeReader { return madeReader }
        let reader: TableReader = try TableReader(layout, beside: delete)
        madeReader = reader
        return reader
    }

    private func preparedPut() throws(StoreError) -> PreparedQuery {
        if let put { return put }
        let parameters: String = layout.columns.map { _ in "?" }.joined(separator: ", ")
        let new: PreparedQuery = try PreparedQuery(Self.replace(in: layout, "VALUES (\(parameters))"), beside: delete)
        put = new
        return new
    }

    /// SQLite rewrites each index that has an assigned column, so the columns in `kept` are only compared. The statement
    /// then misses a row that another program has changed there, or that the table lacks.
    private func preparedUpdate(keeping kept: [Int]) throws(StoreError) -> PreparedQuery? {
        if let update = updates[kept] { return update }
        let names: [String] = columns.map(\.quoted)
        let assigned: [String] = names.indices.dropFirst().filter { !kept.contains($0) }.map {
            "\(names[$0]) = ?\($0 + 1)"
        }
        guard !assigned.isEmpty, updates.count < Self.maxUpdateCount else { return nil }
        let sql: String =
            "UPDATE OR REPLACE \(layout.quoted) SET \(assigned.joined(separator: ", ")) WHERE id = ?1"
            + kept.map { " AND +\(names[$0]) IS ?\($0 + 1)" }.joined()
        updates[kept] = try PreparedQuery(sql, beside: delete)
        return updates[kept]
    }

    /// Writes the row without the indexes whose columns are the same in both records. Returns whether it has.
    private func update(from old: UserRecord, to new: UserRecord, id: String) throws(StoreError) -> Bool {
        let kept: [Int] = indexed.filter { old.content(of: columns[$0]) == new.content(of: columns[$0]) }
        guard let update = try preparedUpdate(keeping: kept) else { return false }
        try bind(new, id: id, to: update.statement, at: 1)
        return try update.statement.updatedCount() == 1
    }

    /// Makes the row with this id show the record. `nil` and a tombstone remove it. `old`: what the row probably shows.
    func show(_ record: UserRecord?, after old: UserRecord? = nil, id: String) throws(StoreError) {
        statistics.changeCount += 1
        guard let record, !record.isDeleted else { return _ = try delete.run(id) }
        if let old, !old.isDeleted, try update(from: old, to: record, id: id) { return }
        let put: PreparedQuery = try preparedPut()
        try bind(record, id: id, to: put.statement, at: 1)
        try put.statement.run()
    }

    /// Makes the table show these living records.
    func show(_ records: ArraySlice<UserRecord>, _ connection: borrowing Connection) throws(StoreError) {
        statistics.changeCount += records.count
        try putMany.run(records.indices, on: connection) { (index, put, first) throws(StoreError) in
            try bind(records[index], id: records[index].key.id, to: put, at: first)
        }
    }

    private func bind(_ record: UserRecord, id: String, to put: borrowing Statement, at first: Int32) throws(StoreError)
    {
        try put.bind(id, at: first)
        try put.bind(record.createdAtMilliseconds.map(Timestamp.format), at: first + 1)
        for (field, index) in zip(layout.fields, (first + 2)...) {
            try put.bind(record.content(of: field), at: index)
        }
    }

    /// Whether the table has the row that `show` writes for this living record.
    func shows(_ record: UserRecord) throws(StoreError) -> Bool {
        guard let row = try reader().row(id: record.key.id), row.createdAt == record.createdAtMilliseconds else {
            return false
        }
        return row.fields.allSatisfy { record.content(of: $0.column) == $0.content }
    }

    /// The number of the record's values that the table hides, since they have another type than their column.
    func mistypedCount(in record: UserRecord?) -> Int {
        guard let record, !record.isDeleted else { return 0 }
        return layout.fields.count { $0.hides(record[$0.storedName]) }
    }

    /// Reads records of about `maxBytes` from the key `start` on, and adds the wanted ones. Damaged ones are left out; their
    /// repair fills the table again.
    func fill(
        from start: String? = nil, upTo maxBytes: Int = .max, where isWanted: (UserRecord) -> Bool = { _ in true },
        _ connection: borrowing Connection
    ) throws(StoreError) -> Filled {
        var (filled, bytes): (Filled, Int) = (Filled(), 0)
        let records = try RowScanner(.records, .fromKey, on: connection)
        let prefix = layout.name + "/"
        try records.statement.bind(start ?? prefix, at: 1)
        while try records.next(), records.statement.withRawBytes(1, { $0.starts(with: prefix.utf8) }) {
            guard let row = records.verifiedRow(), let record = row.record else { continue }
            guard bytes < maxBytes else {
                filled.next = record.key.text.string
                break
            }
            filled.mistypedCount += mistypedCount(in: record)
            bytes += row.bytes.count + 256
            guard isWanted(record) else { continue }
            try show(record, id: record.key.id)
            filled.rowCount += 1
        }
        return filled
    }
}
