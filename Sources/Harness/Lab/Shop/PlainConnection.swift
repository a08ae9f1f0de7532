internal import ACSWorkloads
internal import CACSSQLite

/// A connection to an SQLite file with SQLite's defaults, as another program would open it.
final class PlainConnection {
    private var handle: OpaquePointer?

    /// Creates a missing file.
    init(_ path: String) throws(BenchmarkError) {
        let flags: Int32 = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX
        guard sqlite3_open_v2(path, &handle, flags, nil) == SQLITE_OK else { throw .failed("\(path) cannot be opened") }
        // Only the node may checkpoint its file.
        try run("PRAGMA busy_timeout = 600000; PRAGMA wal_autocheckpoint = 0")
    }

    deinit { sqlite3_close(handle) }

    /// Runs statements to their ends, and drops their rows.
    func run(_ sql: String) throws(BenchmarkError) {
        guard sqlite3_exec(handle, sql, nil, nil, nil) == SQLITE_OK else {
            throw .failed("SQL has failed: \(String(cString: sqlite3_errmsg(handle)))")
        }
    }
}
