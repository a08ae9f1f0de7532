internal import CSQLite

/// The write-ahead log and its shared memory, which lie beside an open database.
///
/// SQLite keeps both files open, and does not notice if another program removes them. Commits would then go into files
/// without a name, and be lost when the process ends. While a connection is open, SQLite itself
/// neither removes nor replaces them.
struct LogFiles {
    private let paths: [String]
    private let identities: [FileIdentity]
    private let files: any FileSystem

    /// For a database that was opened and written to. A file that does not exist is not watched.
    init(database: String, in files: any FileSystem) {
        let all = ["-wal", "-shm"].map { database + $0 }
        paths = all.filter { files.identity(of: $0) != nil }
        identities = paths.compactMap { files.identity(of: $0) }
        self.files = files
    }

    /// The path of a file that was removed or replaced; `nil`: both are there. Takes about a microsecond.
    var missing: String? {
        for (path, identity) in zip(paths, identities) where files.identity(of: path) != identity { return path }
        return nil
    }

    /// SQLite's result code in a report about a page that could not be read; `nil`: the report tells of damage.
    private static func readFailure(_ report: String) -> Int32? {
        let words = "error code="
        guard let start = report.firstRange(of: words)?.upperBound,
            let code = Int32(report[start...].prefix { $0.isNumber })
        else { return nil }
        return [SQLITE_CORRUPT, SQLITE_NOTADB].contains(code & 0xff) ? nil : code
    }

    /// Checks the database if a log with content lies beside it. Then the last run has crashed, or the log is not this
    /// file's: someone has put a backup in the place of the database and left the log. SQLite cannot tell the
    /// difference, and writes pages of the one over those of the other. If the result is inconsistent, this throws and
    /// leaves file and log as they are. Takes about half a second per million rows. `false`: there was no such log,
    /// since the last end was clean.
    static func checkLeftLog(
        _ connection: borrowing Connection, path: String, in files: any FileSystem
    ) throws(StoreError) -> Bool {
        guard files.size(of: path + "-wal") > 0 else { return false }
        var reason = "it cannot be read"
        do throws(StoreError) { reason = try connection.text("PRAGMA quick_check(1)") } catch .corrupt {}
        if reason == "ok" { return true }
        acs_keep_wal_on_close(connection.handle)
        // The report tells in words that a read has failed. That says nothing about the log, which may hold all
        // acknowledged writes.
        if let code = readFailure(reason) { throw .ioError(path: path, reason: "code \(code)") }
        throw .corrupt(
            path: path,
            reason:
                "with the log \(path)-wal beside it: \(reason). If it was put there from a backup, remove \(path)-wal and "
                + "\(path)-shm, which belong to the file before it, and start again")
    }
}
