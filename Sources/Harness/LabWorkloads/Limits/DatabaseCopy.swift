package import ACSWorkloads
internal import CACSSQLite
internal import Glibc

/// Makes a database anew from the rows of another one, by SQLite alone: one transaction without a journal, the rows first,
/// and the indexes afterwards.
package enum DatabaseCopy {
    private static let sortInMemory: [String] = ["main.cache_size = -1000000", "temp_store = MEMORY"]
    /// SQLite sorts on several threads only in files.
    private static let sortOnThreads: [String] = ["main.cache_size = -8000", "temp_store = FILE", "threads = 2"]

    /// The seconds until a copy of `source` is on the disk, with the faster of the two ways to sort. Blocks.
    package static func seconds(of source: String) throws(BenchmarkError) -> Double {
        let target: String = source + "-copy"
        var least: Double = .infinity
        for settings in [sortInMemory, sortOnThreads] {
            defer { unlink(target) }
            let stopwatch: Stopwatch = Stopwatch()
            try make(target, from: source, orders: [:], settings: settings)
            least = min(least, stopwatch.seconds)
        }
        return least
    }

    /// `orders`: for some tables, the column in whose order the rows get new ids. The saved tree names the old ids, and is
    /// then left out. Blocks.
    static func make(_ target: String, from source: String, orders: [String: String], settings: [String] = sortInMemory)
        throws(BenchmarkError)
    {
        var connection: OpaquePointer?
        defer { sqlite3_close(connection) }
        sqlite3_open(target, &connection)
        func rows(_ sql: String) throws(BenchmarkError) -> [[String]] { try Self.rows(sql, on: connection) }
        _ = try rows("PRAGMA journal_mode = OFF")
        _ = try rows("ATTACH '\(source.replacing("'", with: "''"))' AS source")
        for setting in settings { _ = try rows("PRAGMA \(setting)") }
        _ = try rows("BEGIN")
        let objects: String = "FROM source.sqlite_schema WHERE name NOT GLOB 'sqlite_*'"
        for table in try rows("SELECT name, sql \(objects) AND type = 'table'") {
            _ = try rows(table[1])
            guard orders.isEmpty || table[0] != "tree" else { continue }
            // Without a condition SQLite would copy the stored bytes, and make no rows.
            var select: String = "* FROM source.\"\(table[0])\" WHERE true"
            if let order = orders[table[0]] {
                let others: [[String]] = try rows(
                    "SELECT name FROM pragma_table_info('\(table[0])') WHERE name <> 'id'")
                select = "NULL, \(others.joined().joined(separator: ", ")) FROM source.\(table[0]) ORDER BY \(order)"
            }
            _ = try rows("INSERT INTO main.\"\(table[0])\" SELECT \(select)")
        }
        for sql in try rows("SELECT sql \(objects) AND type <> 'table'").joined() { _ = try rows(sql) }
        for mark in ["application_id", "user_version"] {
            for value in try rows("PRAGMA source.\(mark)").joined() { _ = try rows("PRAGMA main.\(mark) = \(value)") }
        }
        _ = try rows("COMMIT")
    }

    private static func rows(_ sql: String, on connection: OpaquePointer?) throws(BenchmarkError) -> [[String]] {
        var statement: OpaquePointer?
        sqlite3_prepare_v2(connection, sql, -1, &statement, nil)
        var rows: [[String]] = []
        while sqlite3_step(statement) == SQLITE_ROW {
            let columns: Range<Int32> = 0..<sqlite3_column_count(statement)
            rows.append(columns.map { sqlite3_column_text(statement, $0).map { String(cString: $0) } ?? "" })
        }
        guard statement != nil, sqlite3_finalize(statement) == SQLITE_OK else {
            throw .failed("the copy of a database has failed: \(String(cString: sqlite3_errmsg(connection)))")
        }
        return rows
    }
}
