internal import ACSReplicatedData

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

    /// Adds the records and todos that may be deleted ones to the rescued rows of `target`, unless it knows their keys.
    /// Returns their number. No store may have `target` open.
    func rescueDoubtful(of kinds: Set<RowKey.Kind>, into target: String) throws(StoreError) -> Int {
        let spaces: [RowSpace] = RowSpace.allCases.filter { kinds.contains($0.kind) && !isComplete($0.kind) }
        guard !spaces.isEmpty else { return 0 }
        let found = try FoundRows(on: survey.used + survey.doubtful, of: file)
        let connection = try Connection(path: target, mode: .readWrite)
        return try connection.transaction { () throws(StoreError) in
            let tables = try RowTables(on: connection)
            // The latest version of each key waits in the tables of rows.
            var waiting: Set<RowKey> = []
            var recordVersion: UInt8 = try RecordTable.recordVersion(connection)
            for space in spaces {
                try found.scan(space) { (row) throws(StoreError) in
                    guard !row.key.isBookkeeping else { return }
                    let known: StoredRow? = try tables.load(row.key)
                    if let stamp = known?.encoded.header.latestStamp {
                        guard waiting.contains(row.key), stamp < row.header.latestStamp else { return }
                    }
                    _ = try tables.storage(of: space.kind).store(row, replacing: known)
                    waiting.insert(row.key)
                    if space.kind == .record { recordVersion = max(recordVersion, row.wireVersion) }
                }
            }
            if recordVersion > 0 { try RecordTable.noteRecords(of: recordVersion, connection) }
            for key in waiting {
                guard let row = try tables.load(key) else { continue }
                if !row.encoded.header.isDeleted { try tables.storage(of: key.kind).rescue(row.reference) }
                try tables.remove(row.reference)
            }
            return try connection.rescuedCount()
        }
    }

    private func isComplete(_ kind: RowKey.Kind) -> Bool {
        survey.complete.isSuperset(of: kind == .todo ? ["todos", "stamps"] : [RowSpace.records.rawValue])
    }
}
