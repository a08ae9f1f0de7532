internal import ACSReplicatedData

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
    private let insertMany: MultiRowStatement
    private let delete: Statement
    /// These four grow with the columns, and so are prepared at their first use.
    private var insert: PreparedQuery?
    private var replace: PreparedQuery?
    private var madeReader: TableReader?
    private var lookUp: (columns: [CollectionLayout.Column], query: PreparedQuery)?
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
        insertMany = MultiRowStatement(columnCount: layout.columns.count) { Self.insert(or: "IGNORE", in: layout, $0) }
        delete = try Statement("DELETE FROM \(layout.quoted) WHERE id = ?1", on: connection)
    }

    /// `REPLACE` copies each page that it changes to a statement journal, so a new row tries `IGNORE` first.
    private static func insert(or resolution: String, in layout: CollectionLayout, _ values: String) -> String {
        "INSERT OR \(resolution) INTO \(layout.quoted) (\(layout.columns.map(\.quoted).joined(separator: ", "))) \(values)"
    }

    func reader() throws(StoreError) -> TableReader {
        if let madeReader { return madeReader }
        let reader: TableReader = try TableReader(layout, beside: delete)
        madeReader = reader
        return reader
    }

    private func preparedInsert(or resolution: String) throws(StoreError) -> PreparedQuery {
        let parameters: String = columns.map { _ in "?" }.joined(separator: ", ")
        return try PreparedQuery(Self.insert(or: resolution, in: layout, "VALUES (\(parameters))"), beside: delete)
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

    /// Returns whether there is a statement, and it has written the row.
    @discardableResult
    private func write(_ record: UserRecord, with query: PreparedQuery?) throws(StoreError) -> Bool {
        guard let query else { return false }
        try bind(record, to: query.statement, at: 1)
        return try query.statement.updatedCount() == 1
    }

    private func replaceRow(with record: UserRecord) throws(StoreError) {
        if replace == nil { replace = try preparedInsert(or: "REPLACE") }
        try write(record, with: replace)
    }

    /// Makes the row with this key show the record. `nil` and a tombstone remove it. `old`: what the row probably shows.
    func show(_ record: UserRecord?, after old: UserRecord? = nil, key: RowKey) throws(StoreError) {
        statistics.changeCount += 1
        guard let record, !record.isDeleted else { return _ = try delete.run(key.id) }
        if let old, !old.isDeleted {
            let kept: [Int] =
                old === record
                ? indexed : indexed.filter { old.content(of: columns[$0]) == record.content(of: columns[$0]) }
            if try write(record, with: preparedUpdate(keeping: kept)) { return }
        } else {
            if insert == nil { insert = try preparedInsert(or: "IGNORE") }
            if try write(record, with: insert) { return }
        }
        try replaceRow(with: record)
    }

    /// Makes the table show these living records, which it probably lacks.
    func show(_ records: ArraySlice<UserRecord>, _ connection: borrowing Connection) throws(StoreError) {
        statistics.changeCount += records.count
        let before: Int32 = connection.changeCount
        try insertMany.run(records.indices, on: connection) { (index, insert, first) throws(StoreError) in
            try bind(records[index], to: insert, at: first)
        }
        guard Int(connection.changeCount &- before) != records.count else { return }
        for record in records { try replaceRow(with: record) }
    }

    private func bind(_ record: UserRecord, to put: borrowing Statement, at first: Int32) throws(StoreError) {
        try put.bind(ColumnValue.id(record.key), at: first)
        try put.bind(record.createdAtMilliseconds.map(Timestamp.format), at: first + 1)
        for place in layout.fields.indices {
            try put.bind(ColumnValue(layout.fields[place], of: record), at: first + 2 + Int32(place))
        }
    }

    /// The least ids of the living rows with these values; `nil`: the table lacks one of their fields.
    func ids(with values: [RecordWrite.Value], aliveAt milliseconds: Int64, upTo limit: Int) throws(StoreError)
        -> [String]?
    {
        let wanted: [CollectionLayout.Column] = values.compactMap { name, _ in
            layout.fields.first { $0.storedName == name }
        }
        guard wanted.count == values.count else { return nil }
        if lookUp?.columns != wanted {
            let alive: [String] = layout.hasExpiry ? ["coalesce(expires_at > ?, 1)"] : []
            let condition: String = (wanted.map { "\($0.quoted) = ?" } + alive).joined(separator: " AND ")
            let sql: String = "SELECT id FROM \(layout.quoted) WHERE \(condition) ORDER BY id"
            lookUp = (wanted, try PreparedQuery(sql, beside: delete))
        }
        guard let query = lookUp?.query else { return nil }
        defer { query.statement.reset() }
        var arguments: [any SQLValue] = zip(wanted, values).map { $0.content(of: $1.value) }
        if layout.hasExpiry { arguments.append(Timestamp.format(milliseconds)) }
        try query.statement.bind(arguments)
        var ids: [String] = []
        while ids.count < limit, try query.statement.step() { ids.append(query.statement.text(0)) }
        return ids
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
        return layout.fields.indices.count {
            let name: ArraySlice<UInt8> = layout.fields[$0].storedName
            // The value of a set or a counter takes long to compute, and mostly has the right type.
            let hasRightType: Bool =
                switch layout.fields[$0].kind {
                case .plain: false
                case .counter: record.showsInteger(of: name)
                case .set: record.showsElements(of: name)
                }
            return !hasRightType && layout.fields[$0].hides(record[name])
        }
    }

    /// Reads records of about `maxBytes` from the key `start` on, and adds the wanted ones. Damaged ones are left out; their
    /// repair fills the table again.
    func fill(
        from start: String? = nil, upTo maxBytes: Int = .max, until isOver: () -> Bool = { false },
        where isWanted: (UserRecord) -> Bool = { _ in true },
        _ connection: borrowing Connection
    ) throws(StoreError) -> Filled {
        var (filled, bytes): (Filled, Int) = (Filled(), 0)
        let records = try RowScanner(.records, .fromKey, on: connection)
        let prefix = layout.name + "/"
        try records.statement.bind(start ?? prefix, at: 1)
        while try records.next(), records.statement.withRawBytes(1, { $0.starts(with: prefix.utf8) }) {
            guard let row = records.verifiedRow(), let record = row.record else { continue }
            guard bytes < maxBytes, bytes == 0 || !isOver() else {
                filled.next = record.key.text.string
                break
            }
            filled.mistypedCount += mistypedCount(in: record)
            bytes += row.bytes.count + 256
            guard isWanted(record) else { continue }
            try show(record, key: record.key)
            filled.rowCount += 1
        }
        return filled
    }
}
