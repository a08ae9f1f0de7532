internal import CACSSQLite
internal import Glibc

/// One SQLite connection, which is closed when this value ends. For one thread at a time,
/// since SQLite's own mutexes are off.
struct Connection: ~Copyable {
    enum Mode: Equatable {
        case readWrite
        case readOnly
        /// Reads a file that may belong to another program, without changing it or its log. `isImmutable`: no log with
        /// content lies beside the file, so SQLite need not create its shared memory.
        case inspection(isImmutable: Bool)
        /// Reads the file and its log as they are at the first read, and needs no byte of the disk. SQLite keeps the index of
        /// the log in private memory, as for an exclusive lock (https://sqlite.org/wal.html#noshm). But the lock is only
        /// shared, so other programs can work, and leave the log when they close. Any checkpoint of later commits makes the
        /// results wrong, and this connection must make none.
        case frozen
    }

    let handle: OpaquePointer
    let mode: Mode

    /// `path` must be absolute: SQLite takes a name that begins with `file:` for a URI. `vfsName`: see `FileSystem`.
    init(path: String, mode: Mode, vfsName: String? = nil) throws(StoreError) {
        var name = path
        var flags = SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE
        switch mode {
        case .readWrite:
            flags |= SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
            if vfsName == nil { Self.createForOwner(path) }
        case .readOnly, .frozen: flags |= SQLITE_OPEN_READONLY
        case .inspection(let isImmutable):
            flags |= SQLITE_OPEN_READONLY
            if isImmutable {
                flags |= SQLITE_OPEN_URI
                name = "file:\(Self.percentEncoded(path))?immutable=1"
            }
        }
        var opened: OpaquePointer?
        let code = sqlite3_open_v2(name, &opened, flags, vfsName)
        guard let opened else { throw .failed(path: path, code: code, reason: "out of memory") }
        guard code == SQLITE_OK else {
            defer { sqlite3_close_v2(opened) }
            throw StoreError(code: code, connection: opened)
        }
        handle = opened
        self.mode = mode
        if mode == .frozen { Self.freeze(opened) }
        sqlite3_busy_timeout(handle, 5_000)
        if case .inspection = mode { acs_keep_wal_on_close(handle) }
        // The file's triggers are for the writes of other programs: see `Schema`.
        acs_disable_triggers(handle)
        if case .readWrite = mode { IndexSums.register(on: handle) }
    }

    deinit { sqlite3_close_v2(handle) }

    /// See `Mode.frozen`.
    private static func freeze(_ handle: OpaquePointer) {
        acs_share_exclusive_lock(handle)
        acs_keep_wal_on_close(handle)
        sqlite3_exec(handle, "PRAGMA locking_mode = EXCLUSIVE", nil, nil, nil)
    }

    /// SQLite would create a file that every user can read, unless the process has a strict umask. Its log gets the
    /// mode of the file. SQLite reports a failure, since it meets the same one.
    static func createForOwner(_ path: String) {
        guard path.utf8.first == UInt8(ascii: "/") else { return }
        let descriptor: Int32 = Glibc.open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        if descriptor >= 0 { Glibc.close(descriptor) }
    }

    /// Runs statements and ignores their rows.
    func execute(_ sql: String) throws(StoreError) {
        let code = sqlite3_exec(handle, sql, nil, nil, nil)
        guard code == SQLITE_OK else { throw StoreError(code: code, connection: handle) }
    }

    /// The first column of the first row; 0 without a row.
    func integer(_ sql: String) throws(StoreError) -> Int64 {
        let statement = try Statement(sql, on: self)
        return try statement.step() ? statement.integer(0) : 0
    }

    /// The first column of the first row; empty without a row.
    func text(_ sql: String) throws(StoreError) -> String {
        let statement = try Statement(sql, on: self)
        return try statement.step() ? statement.text(0) : ""
    }

    /// The first column of all rows.
    func texts(_ sql: String) throws(StoreError) -> [String] {
        let statement = try Statement(sql, on: self)
        var texts: [String] = []
        while try statement.step() { texts.append(statement.text(0)) }
        return texts
    }

    /// Runs `body` between `begin` and COMMIT. If anything throws, the transaction is rolled back.
    func transaction<Value>(
        _ begin: String = "BEGIN IMMEDIATE", _ body: () throws(StoreError) -> Value
    ) throws(StoreError) -> Value {
        try execute(begin)
        do throws(StoreError) {
            let value = try body()
            try execute("COMMIT")
            return value
        } catch {
            rollBack()
            throw error
        }
    }

    /// Ends the transaction, if there is one: SQLite itself ends some that have failed (disk full).
    func rollBack() {
        if sqlite3_get_autocommit(handle) == 0 { sqlite3_exec(handle, "ROLLBACK", nil, nil, nil) }
    }

    var path: String { sqlite3_db_filename(handle, "main").map { String(cString: $0) } ?? "" }

    var isReadOnly: Bool { sqlite3_db_readonly(handle, "main") == 1 }

    /// The rows that this connection has written, rolled back or not. The count wraps.
    var changeCount: Int32 { sqlite3_total_changes(handle) }

    /// The id of the first of the last `count` inserted rows, if SQLite has chosen their ids in one table.
    func firstInsertedID(of count: Int) -> Int64 { sqlite3_last_insert_rowid(handle) - Int64(count - 1) }

    /// The size of the committed part of the log. Valid within a write transaction.
    var committedLogBytes: Int64 { acs_least_wal_bytes(handle) }

    /// Empties SQLite's page cache, so that later reads see what the file holds.
    func dropCache() { sqlite3_db_release_memory(handle) }

    /// Closing this connection will neither move the log into the database nor remove it.
    func keepLogOnClose() { acs_keep_wal_on_close(handle) }

    /// See https://sqlite.org/uri.html, section 3.1.
    private static func percentEncoded(_ path: String) -> String {
        path.unicodeScalars.map { ["%": "%25", "?": "%3f", "#": "%23"][$0] ?? String($0) }.joined()
    }
}

extension StoreError {
    /// The only place where SQLite's result codes become errors.
    init(code: Int32, connection: OpaquePointer) {
        let path = sqlite3_db_filename(connection, "main").map { String(cString: $0) } ?? "the database"
        let message = String(cString: sqlite3_errmsg(connection))
        let systemError = sqlite3_system_errno(connection)
        switch code & 0xff {
        case SQLITE_BUSY, SQLITE_LOCKED: self = .busy(path: path)
        case SQLITE_FULL: self = .diskFull(path: path)
        // SQLITE_IOERR_SHMSIZE: the file `-shm` cannot grow.
        case SQLITE_IOERR where code >> 8 == 19: self = .diskFull(path: path)
        // SQLITE_IOERR_GETTEMPPATH.
        case SQLITE_IOERR where code >> 8 == 25:
            self = .ioError(path: "a temporary file", reason: "no directory is writable; set TMPDIR")
        // Not SQLITE_IOERR_FSYNC: a thin volume fails a sync with ENOSPC, and has lost the pages like any other disk.
        case SQLITE_IOERR where code >> 8 != 4 && (systemError == ENOSPC || systemError == EDQUOT):
            self = .diskFull(path: path)
        case SQLITE_IOERR: self = .ioError(path: path, reason: "\(message), code \(code), errno \(systemError)")
        case SQLITE_CORRUPT: self = .corrupt(path: path, reason: message)
        // The header names a format of the schema that no SQLite has.
        case SQLITE_ERROR where message == "unsupported file format": self = .corrupt(path: path, reason: message)
        case SQLITE_NOTADB: self = .notADatabase(path: path)
        case SQLITE_INTERRUPT: self = .cancelled
        case SQLITE_CANTOPEN, SQLITE_PERM, SQLITE_AUTH, SQLITE_READONLY:
            self = .cannotOpen(path: path, reason: message)
        default: self = .failed(path: path, code: code, reason: message)
        }
    }
}
