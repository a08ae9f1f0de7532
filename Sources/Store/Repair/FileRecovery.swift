internal import ACSRuntime

/// Writes the database anew after another program has removed one of its files. The open connection still reads the
/// removed files, so no write is lost. For the writer's thread.
///
/// The result is a new file, also if only the log was removed. So readers can finish their work on the old files.
struct FileRecovery {
    /// The new file has this suffix until it is complete.
    static let suffix = "-acs-recovery"

    private let configuration: StoreConfiguration
    private let lock: any DatabaseLock
    private let readers: ReaderSource
    /// The file that an earlier attempt has put in place, and could not open.
    private var placed: FileIdentity?

    init(_ configuration: StoreConfiguration, lock: any DatabaseLock, readers: ReaderSource) {
        self.configuration = configuration
        self.lock = lock
        self.readers = readers
    }

    /// Call this when the readers have ended. The writer's connection must be the last one, so that it removes the log.
    func forgetReaders() { readers.close() }

    /// Returns a connection to the new file; `nil`: all files are in their places. Throws if the database was renamed or
    /// replaced, since the operator may want to keep either file. After an error `old` stays usable, and a retry can help.
    mutating func recover(_ old: WriterConnection, moving state: inout WriterState) throws(StoreError)
        -> WriterConnection?
    {
        guard let fault = old.files.fault else {
            try lock.renew()
            return nil
        }
        old.checkpoint()
        switch fault {
        case .removed: try replaceFile(old, after: fault)
        case .replaced(let other) where other == placed: break
        case .renamed, .replaced: throw old.files.error(fault)
        }
        let (path, system) = (old.files.path, old.files.system)
        // The log goes only now. If the machine stops earlier, the log repeats pages that the new file has already.
        for suffix in WatchedFiles.logSuffixes { try system.remove(path + suffix) }
        let connection = try Connection(path: path, mode: .readWrite, vfsName: system.vfsName)
        try connection.prepareForWriting(configuration, path: path)
        // No file has this data version. So the writer reads all rows, and finds the writes of other programs.
        let new = try WriterConnection(
            connection, files: WatchedFiles(database: path, in: system), bound: old.clockBound.durable,
            dataVersion: .min, vitals: old.vitals)
        var moved: WriterState = state
        try moved.move(to: new.connection)
        try readers.move(to: new.files)
        state = moved
        placed = nil
        return new
    }

    private mutating func replaceFile(_ old: WriterConnection, after fault: WatchedFiles.Fault) throws(StoreError) {
        let (path, system) = (old.files.path, old.files.system)
        do throws(StoreError) { _ = try system.resolve(path) } catch {
            throw .ioError(
                path: path, reason: "it was removed; give it a writable directory again. A stop would discard its data"
            )
        }
        try lock.renew()
        let copy = path + Self.suffix
        try system.remove(copy)
        defer {
            old.connection.rollBack()
            try? system.remove(copy)
        }
        try old.connection.beginSnapshot()
        try old.connection.copy(to: copy, vfsName: system.vfsName) {
            old.vitals.progress.add()
            return false
        }
        // A copy takes time. The operator may have brought another file meanwhile.
        if let now = old.files.fault, now != fault { throw old.files.error(now) }
        // The name of the log belongs to the new file from now on.
        old.connection.keepLogOnClose()
        placed = system.identity(of: copy)
        try system.rename(copy, to: path)
    }
}
