internal import CACSSQLite

/// The write-ahead log of a connection that writes. Its index is the file `-shm`: https://sqlite.org/walformat.html.
extension Connection {
    /// The offsets of `mxFrame` and `nBackfill` in the index (section 2.1).
    private static let frameCountOffset: Int = 16
    private static let copiedCountOffset: Int = 96

    /// The committed pages in the log, and those of them that no checkpoint has copied.
    var logPages: (count: Int, uncopiedCount: Int) {
        guard let index = logIndex else { return (0, 0) }
        let count = Int(index.load(fromByteOffset: Self.frameCountOffset, as: UInt32.self))
        return (count, count - Int(index.load(fromByteOffset: Self.copiedCountOffset, as: UInt32.self)))
    }

    /// Whether all commits can be read back from the log. A checkpoint copies pages without a look at their checksums.
    var isLogIntact: Bool {
        let log: UnsafeMutablePointer<sqlite3_file>? = file(SQLITE_FCNTL_JOURNAL_POINTER)
        let frames = LogFrames { Self.read($0, at: $1, of: log) }
        return frames.committedBytes >= committedLogBytes
    }

    /// The first bytes of the database file itself, whatever the log has; `nil`: they cannot be read. Closing a descriptor
    /// of our own would end the locks of the process's other connections.
    func beginningOfFile(count: Int) -> [UInt8]? { Self.read(count, at: 0, of: file(SQLITE_FCNTL_FILE_POINTER)) }

    /// Makes the commits so far durable.
    func syncLog() throws(StoreError) {
        let log: UnsafeMutablePointer<sqlite3_file>? = file(SQLITE_FCNTL_JOURNAL_POINTER)
        guard let methods = log?.pointee.pMethods, methods.pointee.xSync(log, SQLITE_SYNC_NORMAL) != SQLITE_OK else {
            return
        }
        var code: Int32 = 0
        _ = methods.pointee.xFileControl(log, SQLITE_FCNTL_LAST_ERRNO, &code)
        throw .ioError(path: path + "-wal", reason: "its sync has failed, errno \(code)")
    }

    /// Copies the log into the database. Returns `false` if another connection has kept it from emptying the log.
    func checkpoint(emptiesLog: Bool) throws(StoreError) -> Bool {
        let mode: Int32 = emptiesLog ? SQLITE_CHECKPOINT_TRUNCATE : SQLITE_CHECKPOINT_PASSIVE
        let code: Int32 = sqlite3_wal_checkpoint_v2(handle, "main", mode, nil, nil)
        guard code == SQLITE_OK || code & 0xff == SQLITE_BUSY else { throw StoreError(code: code, connection: handle) }
        return code == SQLITE_OK
    }

    /// Makes the next checkpoint copy the whole log, as after a crash.
    ///
    /// A checkpoint that stops at a reader does not sync the database. So a later sync that fails may lose pages which
    /// count as copied.
    func forgetCheckpoints() { logIndex?.storeBytes(of: 0, toByteOffset: Self.copiedCountOffset, as: UInt32.self) }

    private var logIndex: UnsafeMutableRawPointer? {
        let database: UnsafeMutablePointer<sqlite3_file>? = file(SQLITE_FCNTL_FILE_POINTER)
        var index: UnsafeMutableRawPointer?
        return database?.pointee.pMethods.pointee.xShmMap(database, 0, 32_768, 0, &index) == SQLITE_OK ? index : nil
    }

    func file(_ request: Int32) -> UnsafeMutablePointer<sqlite3_file>? {
        var file: UnsafeMutablePointer<sqlite3_file>?
        return sqlite3_file_control(handle, "main", request, &file) == SQLITE_OK ? file : nil
    }

    private static func read(_ count: Int, at offset: Int, of file: UnsafeMutablePointer<sqlite3_file>?) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: count)
        let code: Int32? = file?.pointee.pMethods?.pointee.xRead(file, &bytes, Int32(count), Int64(offset))
        return code == SQLITE_OK ? bytes : nil
    }
}
