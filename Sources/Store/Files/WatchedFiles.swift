internal import ACSRuntime

/// The three files that SQLite has open for a database: the database, its write-ahead log, and the log's shared memory.
///
/// SQLite does not notice if another program removes them. Commits would then go into files without a name, and be lost
/// when the process ends. SQLite itself neither removes nor replaces them while a connection is open.
final class WatchedFiles: Sendable {
    static let logSuffixes = ["-wal", "-shm"]

    /// What another program has done to the files.
    enum Fault: Equatable {
        /// The file with this path is gone. The open connections still read it.
        case removed(String)
        /// The database has another name.
        case renamed
        /// Another file has the name of the database.
        case replaced(by: FileIdentity)
        /// Other bytes were written over the database, as by `cp`.
        case overwritten
    }

    let path: String
    let system: any FileSystem
    /// Whether the connections are `Connection.Mode.frozen`, since the start has found no room.
    let isFrozen: Bool
    /// The writer sets this: see `FileSample`.
    let isOverwritten = AtomicFlag()
    private let database: FileIdentity?
    private let isRemoved: @Sendable () -> Bool
    private let logs: [(path: String, identity: FileIdentity)]

    /// For a database that is open and was read. A log file that does not exist is not watched.
    init(database path: String, in system: any FileSystem, isFrozen: Bool = false) {
        self.path = path
        self.system = system
        self.isFrozen = isFrozen
        database = system.identity(of: path)
        isRemoved = system.watchRemoval(of: path)
        let used: [String] = !isFrozen ? Self.logSuffixes : system.size(of: path + "-wal") > 0 ? ["-wal"] : []
        logs = used.compactMap { suffix in system.identity(of: path + suffix).map { (path + suffix, $0) } }
    }

    /// `nil`: all files are in their places. Takes a few microseconds.
    var fault: Fault? {
        if isOverwritten.isSet { return .overwritten }
        guard let found = system.identity(of: path) else { return isRemoved() ? .removed(path) : .renamed }
        guard found == database else { return .replaced(by: found) }
        return logs.first { system.identity(of: $0.path) != $0.identity }.map { .removed($0.path) }
    }

    /// Takes the name from the log and its shared memory, so that no program applies them to another database. The open
    /// connections keep them. Other files with these names stay.
    func detachLog() throws(StoreError) {
        for log in logs where system.identity(of: log.path) == log.identity { try system.remove(log.path) }
    }

    /// The error that tells the operator of `fault`.
    func error(_ fault: Fault) -> StoreError { .ioError(path: path, reason: fault.reason) }
}

extension WatchedFiles.Fault {
    /// What has happened, and what the operator can do.
    var reason: String {
        switch self {
        case .removed(let file): "\(file) was removed or replaced"
        case .renamed: "the file was renamed; move it back"
        case .replaced: "another file has its name; take that one away"
        case .overwritten: "another program has overwritten the file; restart the node, which tells how to go on"
        }
    }
}
