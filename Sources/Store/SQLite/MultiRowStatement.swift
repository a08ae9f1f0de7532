/// A statement with a `VALUES` list, for any number of rows. Rows that share one run share SQLite's cursors, which halves
/// the cost of an insert. It is prepared at its first use, so always pass the same connection.
final class MultiRowStatement {
    /// With the widest collection, a run stays far below SQLite's 32,766 parameters.
    static let rowsPerRun: Int = 32

    private let columnCount: Int
    private let sql: (_ values: String) -> String
    private var many: PreparedQuery?
    private var one: PreparedQuery?

    init(columnCount: Int, sql: @escaping (_ values: String) -> String) {
        (self.columnCount, self.sql) = (columnCount, sql)
    }

    /// An insert. After an error the caller must roll its transaction back: `OR FAIL` spares SQLite the statement journal.
    convenience init(into table: String, columns: [String]) {
        self.init(columnCount: columns.count) {
            "INSERT OR FAIL INTO \(table) (\(columns.joined(separator: ", "))) \($0)"
        }
    }

    /// Takes the rows in order. `bind` gets the index of a row and its first parameter. Returns whether any run had a
    /// result.
    @discardableResult
    func run(
        _ rows: Range<Int>, on connection: borrowing Connection,
        bind: (_ row: Int, borrowing Statement, _ first: Int32) throws(StoreError) -> Void
    ) throws(StoreError) -> Bool {
        var (rest, hasResult): (Range<Int>, Bool) = (rows, false)
        while !rest.isEmpty {
            let count: Int = rest.count < Self.rowsPerRun ? 1 : Self.rowsPerRun
            let query: PreparedQuery = try prepared(rowCount: count, connection)
            defer { query.statement.clearBindings() }
            for offset in 0..<count {
                try bind(rest.lowerBound + offset, query.statement, Int32(offset * columnCount + 1))
            }
            if try query.statement.run() { hasResult = true }
            rest.removeFirst(count)
        }
        return hasResult
    }

    private func prepared(rowCount: Int, _ connection: borrowing Connection) throws(StoreError) -> PreparedQuery {
        if let known = rowCount == 1 ? one : many { return known }
        let row: String = "(\(repeatElement("?", count: columnCount).joined(separator: ", ")))"
        let values: String = "VALUES " + repeatElement(row, count: rowCount).joined(separator: ", ")
        let query: PreparedQuery = try PreparedQuery(sql(values), on: connection)
        if rowCount == 1 { one = query } else { many = query }
        return query
    }
}
