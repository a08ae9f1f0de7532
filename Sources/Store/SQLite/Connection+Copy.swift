internal import CACSSQLite

extension Connection {
    /// Copies the database page by page into a new file, and syncs that file (https://sqlite.org/backup.html).
    ///
    /// Call this within a transaction that has read something. The copy is that snapshot, and other connections write
    /// meanwhile. If this throws, the caller has to remove the file. `isCancelled` runs before each part.
    func copy(to path: String, vfsName: String? = nil, isCancelled: () throws(StoreError) -> Bool = { false })
        throws(StoreError)
    {
        let target = try Connection(path: path, mode: .readWrite, vfsName: vfsName)
        try target.execute("PRAGMA journal_mode = OFF; PRAGMA synchronous = FULL")
        let pageCount = Int32(Int64(BackupFile.partBytes) / (try integer("PRAGMA page_size")))
        guard let backup = sqlite3_backup_init(target.handle, "main", handle, "main") else {
            throw StoreError(code: sqlite3_extended_errcode(target.handle), connection: target.handle)
        }
        var code = SQLITE_OK
        do {
            // The result repeats that of the last step.
            defer { sqlite3_backup_finish(backup) }
            while code == SQLITE_OK, try !isCancelled() { code = sqlite3_backup_step(backup, pageCount) }
        }
        guard code != SQLITE_OK else { throw .cancelled }
        guard code == SQLITE_DONE else { throw StoreError(code: code, connection: target.handle) }
    }

    /// Begins a transaction that sees the database as it is now.
    func beginSnapshot() throws(StoreError) { try execute("BEGIN; PRAGMA user_version") }
}
