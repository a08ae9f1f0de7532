/// A write-ahead log that lies beside a database which no node has open.
enum LeftLog {
    /// Checks the database if a log with content lies beside it. Then the last run has crashed, or the log is not this
    /// file's: someone has put a backup in the place of the database and left the log. SQLite cannot tell the
    /// difference, and writes pages of the one over those of the other. If the result is inconsistent, this throws and
    /// leaves file and log as they are. Takes about half a second per million rows. `false`: there was no such log,
    /// since the last end was clean.
    static func check(
        _ connection: borrowing Connection, path: String, in files: any FileSystem, _ cancellation: Cancellation? = nil
    ) throws(StoreError) -> Bool {
        guard files.size(of: path + "-wal") > 0 else { return false }
        var reason = "it cannot be read"
        do throws(StoreError) {
            // The upkeep rebuilds derived data, and so does a write that meets its damage.
            var fault: String? = misfit(connection, in: files)
            if fault == nil { fault = try PageCheck(connection, cancellation).fault }
            guard let fault else { return true }
            reason = fault
        } catch .corrupt {
        } catch {
            // A read that has failed says nothing about the log, which may hold all acknowledged writes.
            connection.keepLogOnClose()
            throw error
        }
        connection.keepLogOnClose()
        throw .corrupt(
            path: path,
            reason:
                "with the log \(path)-wal beside it: \(reason). If it was put there from a backup, remove \(path)-wal and "
                + "\(path)-shm, which belong to the file before it, and start again")
    }

    /// A file says in its header that it uses a log, before it gets one. A backup does not: its write version is 1.
    private static func misfit(_ connection: borrowing Connection, in files: any FileSystem) -> String? {
        files.vfsName == nil && connection.beginningOfFile(count: 19)?.last == 1 ? "the log is of another file" : nil
    }
}
