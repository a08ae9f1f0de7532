internal import ACSReplicatedData
internal import ACSRuntime
internal import Glibc

/// Writes the database anew after another program has removed one of its files. The open connection still reads the
/// removed files, so no write is lost. For the writer's thread.
///
/// The result is a new file, also if only the log was removed. So readers can finish their work on the old files.
///
/// A database that was renamed, replaced or overwritten gets a `SavedCopy` instead.
///
/// A frozen store gets its real connections in the same way, once the disk has room.
struct FileRecovery {
    /// The new file has this suffix until it is complete.
    static let suffix = "-acs-recovery"

    private let configuration: StoreConfiguration
    private let lock: any DatabaseLock
    private let readers: ReaderSource
    private let shared: SharedIndex
    private let streamStart: UInt64
    /// The file that an earlier attempt has put in place, and could not open.
    private var placed: FileIdentity?
    private var saved = SavedCopy()

    init(
        _ configuration: StoreConfiguration, lock: any DatabaseLock, readers: ReaderSource, shared: SharedIndex,
        streamStart: UInt64
    ) {
        self.shared = shared
        self.configuration = configuration
        self.lock = lock
        self.readers = readers
        self.streamStart = streamStart
    }

    /// Call this when the readers have ended. The writer's connection must be the last one, so that it removes the log.
    func forgetReaders() { readers.close() }

    /// Call this before a transaction that has found the files in their places.
    mutating func discardCopy() throws(StoreError) { if saved.exists { try saved.discard() } }

    /// Saves a database that was displaced, without waiting for the next `recover`. Only that one tries again.
    mutating func saveAtOnce(_ database: WriterConnection) {
        guard !saved.exists, let fault = database.files.fault, !isPlaced(database.files) else { return }
        if case .removed = fault { return }
        _ = save(database, after: fault)
    }

    /// Returns a connection to the new or thawed file; `nil`: `old` stays. Throws if the database was renamed or
    /// replaced, since the operator may want to keep either file. After an error `old` stays usable, and a retry can help.
    mutating func recover(_ old: WriterConnection, moving state: inout WriterState) throws(StoreError)
        -> WriterConnection?
    {
        guard let fault = old.findFault() else {
            try discardCopy()
            try lock.renew()
            return old.files.isFrozen ? try thaw(old, moving: &state) : nil
        }
        let (path, system) = (old.files.path, old.files.system)
        if isPlaced(old.files) {
            try lock.renew()
            old.connection.keepLogOnClose()
        } else {
            guard case .removed = fault else { throw save(old, after: fault) }
            old.emptyLog(after: fault)
            do throws(StoreError) { try replaceFile(old, after: fault) } catch {
                // If only the log is gone, the database is still in its place.
                guard let now = old.files.fault, now == .removed(path) || now != fault, !isPlaced(old.files) else {
                    throw error
                }
                throw save(old, after: now)
            }
        }
        // The log goes only now. If the machine stops earlier, the log repeats pages that the new file has already.
        for suffix in WatchedFiles.logSuffixes { try system.remove(path + suffix) }
        // No file has this data version. So the writer reads all rows, and finds the writes of other programs.
        let new: WriterConnection = try reopen(old, dataVersion: .min, moving: &state)
        placed = nil
        // The next transaction tries again.
        try? discardCopy()
        return new
    }

    /// Whether the path leads to a whole copy that this run has made. The operator may have moved the saved one there.
    private func isPlaced(_ files: WatchedFiles) -> Bool {
        guard let found = files.system.identity(of: files.path) else { return false }
        return found == placed || found == saved.identity
    }

    /// Makes the `SavedCopy`, and keeps the log from a file that has taken the database's place. Returns the error that
    /// tells the operator of all that.
    private mutating func save(_ database: WriterConnection, after fault: WatchedFiles.Fault) -> StoreError {
        let files: WatchedFiles = database.files
        let isLogEmpty: Bool = database.emptyLog(after: fault)
        guard files.system.vfsName == nil else { return files.error(fault) }
        let hasOtherFile: Bool
        switch fault {
        case .replaced, .overwritten: hasOtherFile = true
        case .removed, .renamed: hasOtherFile = false
        }
        if hasOtherFile, isLogEmpty { try? files.detachLog() }
        let outcome: String
        do throws(StoreError) {
            let root: String? = fault == .overwritten ? shared.read { index, _ in index.tree.summary }.fingerprint : nil
            let copy: (path: String, isWhole: Bool) = try saved.save(database, verifying: root)
            if hasOtherFile { try? files.detachLog() }
            outcome = "The node has saved \(copy.isWhole ? "its data" : "what is left of its data") in \(copy.path)"
        } catch {
            outcome = "The node cannot save its data, so keep it running until it has: \(error)"
        }
        return .ioError(path: files.path, reason: "\(fault.reason). \(outcome)")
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
        _ = try system.resolve(path)
        try lock.renew()
        let copy = path + Self.suffix
        try system.remove(copy)
        defer { try? system.remove(copy) }
        try old.copy(to: copy)
        // A copy takes time. The operator may have brought another file meanwhile.
        if let now = old.findFault(), now != fault { throw old.files.error(now) }
        // The name of the log belongs to the new file from now on.
        old.connection.keepLogOnClose()
        placed = system.identity(of: copy)
        try system.rename(copy, to: path)
    }
}
