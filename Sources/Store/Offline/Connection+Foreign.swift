internal import CACSSQLite
internal import Glibc

extension Connection {
    private static let pauseMicroseconds: UInt32 = 1_000
    /// About five seconds, as for any other lock.
    private static let maxLockAttemptCount: Int = 5_000
    private static let maxLogAttemptCount: Int = 1_000

    /// One snapshot of another program's database in WAL mode. That program may connect and write at any time.
    ///
    /// A read-only connection would create a missing log and leave it behind. If the log then belongs to another user,
    /// the program cannot write any more. `isOwn`: a new log would belong to the owner of the file.
    static func snapshot(ofWAL path: String, isOwn: Bool) throws(StoreError) -> Connection {
        // Under this lock no program removes a log, and without a log no program changes the file.
        let lock = try Connection(path: path, mode: .inspection(isImmutable: true))
        defer { extendLifetime(lock) }
        try lock.takeSharedLock(path: path)
        let (log, directory): (String, String) = (path + "-wal", String(path.reversed().drop { $0 != "/" }.reversed()))
        if access(log, F_OK) != 0 {
            if isOwn, access(path, W_OK) == 0, access(directory, W_OK) == 0 {
                // Such a connection removes the log if it is the last one.
                return try snapshot(of: path, mode: .readWrite)
            }
            do throws(StoreError) {
                let copied: Connection = try temporaryCopy(of: path)
                if access(log, F_OK) != 0 { return copied }
            } catch {
                if access(log, F_OK) != 0 { throw error }
            }
        }
        for _ in 0..<maxLogAttemptCount {
            do throws(StoreError) {
                return try snapshot(of: path, mode: .inspection(isImmutable: false))
            } catch {
                // The program may have created the log, but not yet its index.
                guard case .cannotOpen = error else { throw error }
                usleep(pauseMicroseconds)
            }
        }
        throw .cannotOpen(
            path: path,
            reason: "its log cannot be read here. Stop its program, and copy it with \(log) to a directory of yours")
    }

    /// A connection within a transaction that can only read.
    static func snapshot(of path: String, mode: Mode) throws(StoreError) -> Connection {
        let connection: Connection = try Connection(path: path, mode: mode)
        try connection.execute("PRAGMA query_only = ON")
        try connection.beginSnapshot()
        return connection
    }

    /// Holds the lock until the connection closes. It goes through SQLite, since closing a descriptor of our own would
    /// release all locks of the process on that file.
    private func takeSharedLock(path: String) throws(StoreError) {
        var file: UnsafeMutablePointer<sqlite3_file>?
        var code: Int32 = sqlite3_file_control(handle, "main", SQLITE_FCNTL_FILE_POINTER, &file)
        for _ in 0..<Self.maxLockAttemptCount {
            code = file?.pointee.pMethods?.pointee.xLock?(file, SQLITE_LOCK_SHARED) ?? SQLITE_IOERR
            guard code == SQLITE_BUSY else { break }
            usleep(Self.pauseMicroseconds)
        }
        guard code != SQLITE_BUSY else { throw .busy(path: path) }
        guard code == SQLITE_OK else {
            throw .cannotOpen(path: path, reason: "it cannot be locked. Stop its program, and copy it to a local disk")
        }
    }

    /// A copy in a file without a name.
    ///
    /// Call it under the lock. An immutable connection keeps the size that the file had when it was opened, so the one
    /// that has waited for the lock cannot read the file.
    private static func temporaryCopy(of path: String) throws(StoreError) -> Connection {
        let revision = FileRevision(of: path)
        let source = try Connection(path: path, mode: .inspection(isImmutable: true))
        let target: Connection = try Connection(path: Connection.temporaryPath, mode: .readWrite)
        guard let backup = sqlite3_backup_init(target.handle, "main", source.handle, "main") else {
            throw StoreError(code: sqlite3_extended_errcode(target.handle), connection: target.handle)
        }
        let code: Int32 = sqlite3_backup_step(backup, -1)
        sqlite3_backup_finish(backup)
        // On a shared folder, the lock may not reach the other program.
        try revision.confirm(readBy: source)
        guard code == SQLITE_DONE else {
            let lacksRoom: Bool = code == SQLITE_FULL || source.temporaryDirectory == nil
            let advice: String = lacksRoom ? ". Set TMPDIR to a directory with enough disk space" : ""
            let cause: String = String(cString: sqlite3_errstr(code))
            throw .cannotOpen(path: path, reason: "no temporary copy was made: \(cause)\(advice)")
        }
        return target
    }
}
