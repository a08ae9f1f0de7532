internal import ACSRuntime
internal import Glibc

/// Writes the database anew after another program has removed one of its files. The open connection still reads the
/// removed files, so no write is lost. For the writer's thread.
///
/// The result is a new file, also if only the log was removed. So readers can finish their work on the old files.
///
/// A frozen store gets its real connections in the same way, once the disk has room.
struct FileRecovery {
    /// The new file has this suffix until it is complete.
    static let suffix = "-acs-recovery"

    private let configuration: StoreConfiguration
    private let lock: any DatabaseLock
    private let readers: ReaderSource
    private let streamStart: UInt64
    /// The file that an earlier attempt has put in place, and could not open.
    private var placed: FileIdentity?

    init(_ configuration: StoreConfiguration, lock: any DatabaseLock, readers: ReaderSource, streamStart: UInt64) {
        self.configuration = configuration
        self.lock = lock
        self.readers = readers
        self.streamStart = streamStart
    }

    /// Call this when the readers have ended. The writer's connection must be the last one, so that it removes the log.
    func forgetReaders() { readers.close() }

    /// Returns a connection to the new or thawed file; `nil`: `old` stays. Throws if the database was renamed or
    /// replaced, since the operator may want to keep either file. After an error `old` stays usable, and a retry can help.
    mutating func recover(_ old: WriterConnection, moving state: inout WriterState) throws(StoreError)
        -> WriterConnection?
    {
        guard let fault = old.files.fault else {
            try lock.renew()
            return old.files.isFrozen ? try thaw(old, moving: &state) : nil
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
        // No file has this data version. So the writer reads all rows, and finds the writes of other programs.
        let new: WriterConnection = try reopen(old, dataVersion: .min, moving: &state)
        placed = nil
        return new
    }

    /// `nil`: there is no room yet.
    private func thaw(_ old: WriterConnection, moving state: inout WriterState) throws(StoreError) -> WriterConnection?
    {
        guard DiskGauge.sizes(old.files)?.free ?? .max >= DiskRoom.leastLogBytes else { return nil }
        let new: WriterConnection
        do throws(StoreError) {
            // No file has the data version -1 either. The writer then takes over only the logged writes.
            new = try reopen(old, dataVersion: old.dataVersion.known == .min ? .min : -1, moving: &state)
        } catch .diskFull {
            return nil
        }
        // A checkpoint would change the pages under these reads, which all have a time limit.
        while readers.hasFrozenReads {
            old.vitals.progress.add()
            usleep(1_000)
        }
        return new
    }

    private func reopen(_ old: WriterConnection, dataVersion: Int64, moving state: inout WriterState) throws(StoreError)
        -> WriterConnection
    {
        let (path, system) = (old.files.path, old.files.system)
        let connection = try Connection(path: path, mode: .readWrite, vfsName: system.vfsName)
        try connection.prepareForWriting(configuration, path: path)
        if old.files.isFrozen {
            try Opening.complete(streamStart: streamStart, of: state.cluster, connection, configuration)
        }
        let new = try WriterConnection(
            connection, files: WatchedFiles(database: path, in: system), bound: old.clockBound.durable,
            dataVersion: dataVersion, checkpointPages: configuration.checkpointPages, vitals: old.vitals)
        var moved: WriterState = state
        try moved.move(to: new.connection)
        try readers.move(to: new.files)
        state = moved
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
