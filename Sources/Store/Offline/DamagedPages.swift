internal import ACSReplicatedData
internal import ACSRuntime

/// What the pages of a damaged file hold beyond the reach of SQLite: below a destroyed inner page, or without a schema.
struct DamagedPages {
    private let file: PageFile
    private let survey: PageSurvey
    /// The rows on the pages that are known to be in use.
    let used: FoundRows

    /// Reads the whole file twice. Throws if it changes meanwhile.
    init(_ path: String) throws(StoreError) {
        let revisions: [FileRevision] = [FileRevision(of: path), FileRevision(of: path + "-wal")]
        file = try PageFile(path)
        survey = PageSurvey(file, tables: FoundRows.tables)
        used = try FoundRows(on: survey.used, of: file)
        for revision in revisions { try revision.confirm() }
    }

    var isBackup: Bool { survey.roots["acs_backup"] != nil }

    func hasSoundTrees(_ space: RowSpace) -> Bool { survey.sound.isSuperset(of: space.tables) }

    /// Whether damage in the log has cut commits off.
    var hasLostCommits: Bool { !file.lostPages.isEmpty }

    /// The keys that the space had at the last commit; `nil`: their index is damaged.
    func keys(of space: RowSpace) -> IndexedKeys? {
        survey.pages(ofIndex: space.keyIndex, in: file).flatMap { IndexedKeys(on: $0, of: file) }
    }

    /// Calls `take` on the tombstones in the commits that the log has lost. The rows that they end are still in the file.
    func scanLostDeletes(_ space: RowSpace, _ take: (EncodedRow) throws(StoreError) -> Void) throws(StoreError) {
        if space.isDeleted, hasLostCommits { try FoundRows(on: file.lostPages, of: file).scan(space, take) }
    }

    /// Calls `take` on the tombstones of this space that may lie on free pages.
    ///
    /// An outdated tombstone loses against each later life of its key, as one in an old backup does. It is left out if
    /// the file shows such a life, so that `rescueDoubtful` does not take the key for a known one. So is a tombstone
    /// from the future: it may be from before a restamping, and would then beat later lives.
    func scanDoubtfulDeletes(_ space: RowSpace, _ take: (EncodedRow) throws(StoreError) -> Void) throws(StoreError) {
        guard space.isDeleted, !survey.doubtful.isEmpty else { return }
        let found = try FoundRows(on: survey.used + survey.doubtful, of: file)
        let living = RowSpace(space.kind, isDeleted: false)
        var deletes: [RowKey: Stamp] = [:]
        try found.scan(space) { row in
            deletes[row.key] = max(deletes[row.key] ?? row.header.presenceStamp, row.header.presenceStamp)
        }
        try found.scan(living) { row in
            if let delete = deletes[row.key], delete < row.header.presenceStamp { deletes[row.key] = nil }
        }
        // The clock of this machine may be slow.
        var now: Int64 = WallClock.milliseconds()
        try used.scan(living) { row in
            deletes[row.key] = nil
            now = max(now, row.header.latestStamp.time.milliseconds)
        }
        let wall = WallReading(milliseconds: now)
        try found.scan(space) { (row) throws(StoreError) in
            if deletes[row.key] != nil, !wall.isAhead(row.header.latestStamp.time) { try take(row) }
        }
    }

    /// Adds the records and todos that may be deleted ones to the rescued rows of `target`, unless it knows their keys.
    /// Returns their number. No store may have `target` open.
    func rescueDoubtful(of broken: [RowSpace], into target: String) throws(StoreError) -> Int {
        let spaces: [RowSpace] = RowSpace.allCases.filter { broken.contains(RowSpace($0.kind, isDeleted: false)) }
        guard !spaces.isEmpty else { return 0 }
        let found = try FoundRows(on: survey.used + survey.doubtful, of: file)
        let connection = try Connection(path: target, mode: .readWrite)
        return try connection.transaction { () throws(StoreError) in
            let tables = try RowTables(on: connection)
            // The latest version of each key waits in the tables of rows.
            var waiting: Set<RowKey> = []
            for space in spaces {
                try found.scan(space) { (row) throws(StoreError) in
                    guard !row.key.isBookkeeping else { return }
                    let known: StoredRow? = try tables.load(row.key)
                    if let stamp = known?.encoded.header.latestStamp {
                        guard waiting.contains(row.key), stamp < row.header.latestStamp else { return }
                    }
                    _ = try tables.storage(of: space.kind).store(row, replacing: known)
                    waiting.insert(row.key)
                }
            }
            try RecordTable.markFormat(hasSites: waiting.contains { $0.site != nil }, connection)
            for key in waiting {
                guard let row = try tables.load(key) else { continue }
                if !row.encoded.header.isDeleted { try tables.storage(of: key.kind).rescue(row.reference) }
                try tables.remove(row.reference)
            }
            return try connection.rescuedCount()
        }
    }
}

extension RowSpace {
    /// The tables that its rows are read from.
    var tables: [String] { self == .todos ? [rawValue, "stamps"] : [rawValue] }

    fileprivate var keyIndex: String { self == .todos ? "idx_todos_extern_id" : "sqlite_autoindex_\(rawValue)_1" }
}
