internal import ACSMembership
internal import ACSReplicatedData
internal import Transport

/// The file of a node in which a check finds faults. It is only read. See DESIGN.md, "A damaged database".
package struct DamagedDatabase {
    /// What a new database has got from it.
    package struct Salvage {
        /// Living records.
        package fileprivate(set) var recordCount: Int = 0
        /// Living todos.
        package fileprivate(set) var todoCount: Int = 0
        /// Of records and todos.
        package fileprivate(set) var tombstoneCount: Int = 0
        /// Records and todos that are set aside, since their pages may have been free ones.
        package fileprivate(set) var rescuedCount: Int = 0
        /// Whether some rows are damaged, or may have lain on damaged pages.
        package fileprivate(set) var lacksRows: Bool = false
        /// Whether the file has writes by SQL that its node has not taken over. They have no stamps to merge by.
        package fileprivate(set) var lacksEdits: Bool = false
        /// Whether the identity of the cluster or its replica set is damaged.
        package fileprivate(set) var lacksCluster: Bool = false
    }

    /// No release will have such a version of the tables, so a header that states one is damaged.
    private static let leastAbsurdVersion: Int = 100

    private let file: CommittedFile
    /// Why SQLite cannot read the header or the schema.
    private var schemaFault: StoreError?

    private var path: String { file.path }

    /// `nil` for a sound file, for a backup, and for a file whose schema is not that of a node. If the schema cannot be
    /// read, only `salvage` can tell.
    package init?(_ name: String) {
        guard let path = SystemFiles.resolved(name), !Self.isSound(path), let file = try? CommittedFile(path) else {
            return nil
        }
        self.file = file
        do throws(StoreError) {
            guard try !Self.isBackup(file.path) else { return nil }
        } catch {
            guard Self.isDamage(error) else { return nil }
            schemaFault = error
        }
    }

    /// A function of its own, so that the check lets go of its `CommittedFile`.
    @inline(never)
    private static func isSound(_ path: String) -> Bool { (try? FileCheck(path))?.faults.isEmpty == true }

    private static func isDamage(_ error: StoreError) -> Bool {
        switch error {
        case .newerVersion(_, let found, _): found >= leastAbsurdVersion
        case .ioError, .failed: true
        default: error.isDamage
        }
    }

    private static func isBackup(_ path: String) throws(StoreError) -> Bool {
        try FileCheck.open(path, mayBeTruncated: true).kind(of: "acs_backup") == "table"
    }

    /// Makes a database of the same cluster in the empty file `target`, and merges all intact rows into it. Throws for a
    /// file without a readable schema if its pages show a backup, or have no row of a node.
    ///
    /// The floor stays behind. With it, the new database would take each row that it lacks for a deleted one.
    package func salvage(into target: String) throws(StoreError) -> Salvage {
        defer { extendLifetime(file) }
        let revision = FileRevision(of: path)
        let source: Connection = try open()
        var salvage = Salvage()
        var pages: DamagedPages?
        let hasClusterTables: Bool = (try? source.execute("SELECT 1 FROM cluster, members, collection LIMIT 0")) != nil
        // SQLite does not tell whether it has read the whole log.
        let hasLog: Bool = SystemFiles().size(of: path + "-wal") > 0
        if schemaFault != nil || !hasClusterTables || hasLog { pages = try DamagedPages(path) }
        if let schemaFault, pages?.isBackup == true { throw schemaFault }
        let store: SteppedStore
        if let found = pages?.used, !hasClusterTables {
            store = try Self.makeStore(at: target, inClusterOf: found.connection, &salvage)
            if try found.connection.integer("SELECT 1 FROM collection") == 0 { salvage.lacksCluster = true }
        } else {
            store = try Self.makeStore(at: target, inClusterOf: source, &salvage)
        }
        var brokenSpaces: [RowSpace] = []
        do {
            defer { Self.close(store, at: target) }
            for space in schemaFault == nil ? try RowSpace.all(in: source) : RowSpace.allCases {
                if try !merge(space, of: source, &pages, into: store, &salvage) { brokenSpaces.append(space) }
            }
        }
        if !brokenSpaces.isEmpty || pages?.hasLostCommits == true { salvage.lacksRows = true }
        salvage.rescuedCount = try pages?.rescueDoubtful(of: brokenSpaces, into: target) ?? 0
        for query in ["SELECT 1 FROM acs_edits WHERE collection <> ''", RowTables.findRemoval]
        where (try? source.integer(query)) == 1 {
            salvage.lacksEdits = true
        }
        try revision.confirm(readBy: source)
        let counts: [Int] = [salvage.recordCount, salvage.todoCount, salvage.tombstoneCount, salvage.rescuedCount]
        if let schemaFault, counts.allSatisfy({ $0 == 0 }) { throw schemaFault }
        return salvage
    }

    /// Merges the intact rows of one space. Returns `false` if others may lie on pages that are not known to be in use.
    /// `pages` are read when they are first needed.
    private func merge(
        _ space: RowSpace, of source: borrowing Connection, _ pages: inout DamagedPages?, into store: SteppedStore,
        _ salvage: inout Salvage
    ) throws(StoreError) -> Bool {
        let batch = Batch(of: space, into: store)
        let lackedEdits: Bool = salvage.lacksEdits
        // A scan passes over rows without an error if a page has a wrong number of cells. It may also meet deleted ones.
        let verdict: Connection.TableVerdict = source.verdict(on: space.tables)
        var isWhole: Bool = verdict == .sound ? try Self.read(space, of: source, &salvage, batch.add) : false
        if !isWhole {
            let found: DamagedPages = if let pages { pages } else { try DamagedPages(path) }
            pages = found
            var keys: IndexedKeys? = found.keys(of: space)
            var hasStrayRow: Bool = false
            func take(_ row: EncodedRow) throws(StoreError) {
                // A delete is safe to merge, wherever it lay.
                if keys?.noteFound(row.key) == false, !space.isDeleted {
                    hasStrayRow = true
                } else {
                    try batch.add(row)
                }
            }
            let isScanned: Bool = verdict != .sound ? try Self.read(space, of: source, &salvage, take) : false
            try found.used.scan(space, take)
            let hasSoundTrees: Bool = verdict != .miscounted && found.hasSoundTrees(space)
            isWhole = !hasStrayRow && (keys?.areAllFound ?? hasSoundTrees)
            // A todo whose stamps the scan has missed looks like one that another program has inserted.
            if keys?.areAllFound == true { salvage.lacksEdits = lackedEdits }
            if keys == nil, !isScanned { salvage.lacksRows = true }
            if !isWhole { try found.scanDoubtfulDeletes(space, batch.add) }
        }
        try pages?.scanLostDeletes(space, batch.add)
        try batch.finish(&salvage)
        return isWhole
    }

    /// An empty database stands in for a file that SQLite cannot open.
    private func open() throws(StoreError) -> Connection {
        guard schemaFault == nil else { return try Connection(path: ":memory:", mode: .readWrite) }
        return try FileCheck.open(path, mayBeTruncated: true)
    }

    private static func makeStore(at target: String, inClusterOf source: borrowing Connection, _ salvage: inout Salvage)
        throws(StoreError) -> SteppedStore
    {
        var configuration = StoreConfiguration(path: target)
        configuration.synchronous = .normal
        if let (place, identity) = try? ClusterRecord.read(source) {
            configuration.place = place
            configuration.newCluster = { _ in identity }
        } else {
            salvage.lacksCluster = true
        }
        let store = try SteppedStore(configuration)
        do throws(StoreError) {
            if let state = try? GCRecord.read(source) {
                for request in [
                    GCRequest.amend(state.roster, absences: state.absences), .noteSuperseded(state.superseded),
                    .keep(state.time),
                ] {
                    try store.commit { store.collect(request, then: $0) }
                }
            } else {
                salvage.lacksCluster = true
            }
            if let members = try? source.knownMembers() {
                try store.commit { store.saveKnownMembers(members, then: $0) }
            }
        } catch {
            close(store, at: target)
            throw error
        }
        return store
    }

    private static func close(_ store: SteppedStore, at target: String) {
        store.close()
        _ = Ballast.release(of: target, in: SystemFiles())
    }

    /// Takes the rows that SQLite can reach. Returns `false` if it has met damage, or a todo whose stamps may be lost.
    private static func read(
        _ space: RowSpace, of source: borrowing Connection, _ salvage: inout Salvage,
        _ take: (EncodedRow) throws(StoreError) -> Void
    ) throws(StoreError) -> Bool {
        var hasDamagedRow: Bool = false
        var lacksStamps: Bool = false
        let isWhole: Bool = try ReadableRows(space: space).scan(source) { (rows) throws(StoreError) in
            guard let row = rows.verifiedRow() else {
                switch rows.state(RowHasher(key0: 0, key1: 0)) {
                case .inserted: lacksStamps = true
                case .edited, .invalid: salvage.lacksEdits = true
                case .damaged, .verified: hasDamagedRow = true
                }
                return false
            }
            try take(row)
            return true
        }
        if lacksStamps { salvage.lacksEdits = true }
        if hasDamagedRow { salvage.lacksRows = true }
        return isWhole && !hasDamagedRow && !lacksStamps
    }

    /// Merges the rows of one space, some at a time, and counts them.
    private final class Batch {
        private static let maxBytes: Int = 1 << 20

        private let space: RowSpace
        private let store: SteppedStore
        private var rows: [EncodedRow] = []
        private var bytes: Int = 0
        private var mergedCount: Int = 0
        private var passedOverCount: Int = 0

        init(of space: RowSpace, into store: SteppedStore) {
            self.space = space
            self.store = store
        }

        func add(_ row: EncodedRow) throws(StoreError) {
            rows.append(row)
            bytes += row.bytes.count
            if bytes >= Self.maxBytes { try flush() }
        }

        func finish(_ salvage: inout Salvage) throws(StoreError) {
            try flush()
            if passedOverCount > 0 { salvage.lacksRows = true }
            switch space {
            case .records: salvage.recordCount += mergedCount
            case .todos: salvage.todoCount += mergedCount
            case .tombstones, .recordTombstones: salvage.tombstoneCount += mergedCount
            }
        }

        private func flush() throws(StoreError) {
            guard !rows.isEmpty else { return }
            let outcome: MergeOutcome = try store.commit { store.merge(rows, then: $0) }
            mergedCount += zip(rows, outcome.isNews).count { $1 && !$0.key.isBookkeeping }
            passedOverCount += outcome.passedOverCount
            rows = []
            bytes = 0
        }
    }
}

extension SteppedStore {
    /// Commits the request that `submit` makes, and returns its answer.
    @discardableResult
    fileprivate func commit<Value>(_ submit: (@escaping (Result<Value, StoreError>) -> Void) -> Void) throws(StoreError)
        -> Value
    {
        var result: Result<Value, StoreError> = .failure(.closed)
        submit { result = $0 }
        while beginTransaction() { commitTransaction() }
        return try result.get()
    }
}
