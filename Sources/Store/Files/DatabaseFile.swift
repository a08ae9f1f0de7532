/// The database file on the disk, read without SQLite and without changing anything. A start, `check`, `restore` and the
/// commands that change a file all begin with its `content`, so they refuse the same headers.
struct DatabaseFile {
    enum Content: Equatable {
        /// No file, or an empty one.
        case nothing
        /// It has this program's mark.
        case own
        /// Only its tables can tell.
        case unmarked
        /// The header is blank, and SQLite will empty or mend the file by its journal.
        case unfinished
    }

    static let headerBytes = 100

    let path: String
    private let files: any FileSystem

    /// Throws `cannotOpen` unless the file can be opened or created for writing.
    init(_ name: String, in files: any FileSystem) throws(StoreError) {
        path = try files.resolve(name)
        self.files = files
    }

    /// For a file that is only read. `path` is canonical.
    init(readOnly path: String) {
        self.path = path
        files = SystemFiles()
    }

    /// The content, according to the header. The file must not be open in this process: see `FileLock`.
    func content() throws(StoreError) -> Content {
        try content(header: try files.beginning(of: path, count: Self.headerBytes))
    }

    /// Throws for a file that no node opens. `header`: the first bytes; `nil`: there is no file.
    func content(header: [UInt8]?) throws(StoreError) -> Content {
        guard let header else { return .nothing }
        guard !header.isEmpty else {
            // SQLite would remove the log, which may have the only copy of the last writes.
            guard hasCompanion("-wal") else { return .nothing }
            throw .corrupt(path: path, reason: "it is empty, but the log \(path)-wal beside it is not")
        }
        if header.allSatisfy({ $0 == 0 }), hasCompanion("-journal") { return .unfinished }
        // "The Database Header", sqlite.org/fileformat2.html §1.3: a write version over 2 at 18 forbids all writes. The
        // user version is at 60, and the application id at 68.
        guard header.count == Self.headerBytes, header.starts(with: "SQLite format 3\0".utf8), header[18] <= 2 else {
            throw .notADatabase(path: path)
        }
        guard Int32(truncatingIfNeeded: header.bigEndian(4, at: 68)) == Schema.applicationID else { return .unmarked }
        try Schema.checkVersion(Int32(truncatingIfNeeded: header.bigEndian(4, at: 60)), path: path)
        return .own
    }

    /// Whether a file with this suffix and some content lies beside the database. With a log, the database file alone
    /// does not show what the database holds.
    func hasCompanion(_ suffix: String) -> Bool { files.size(of: path + suffix) > 0 }

    func lock() throws(StoreError) -> any DatabaseLock { try files.lock(database: path) }
}
