internal import ACSReplicatedData
internal import ACSRuntime
internal import Transport

/// An open database with its tree, and with all that one writer and some readers need. It has no threads: `Store`
/// starts them, and `SteppedStore` is driven by its caller.
///
/// For one thread at a time.
struct OpenedStore {
    /// Limit of `committed`. Its consumer broadcasts the rows, and empties it at once.
    static let maxCommittedBytes = 16 << 20
    private static let maxCommittedRows = 65_536
    /// SQLite's page cache for the connection that writes.
    static let cacheBytes = 8_000 << 10

    let path: String
    let nodeID: NodeID
    let streamStart: UInt64
    /// See `HybridClock.bound`.
    let stampBound: HybridTime
    /// See `Opening`.
    let hasMembersOfOtherSeeds: Bool
    let rows: IndexedRows
    let committed: BatchQueue<EncodedRow>
    let core: WriterCore
    let readers: [ReaderSlot]
    let readerSource: ReaderSource
    let queue: WriteQueue
    /// Released only after the core's connection is closed.
    let lock: any DatabaseLock

    /// Opens, creates or takes over the database, and makes its tree. Without a saved tree that takes about a second per
    /// million rows.
    ///
    /// If this throws, the file is as it was, even if it is of an older version or the seed's. A file of another
    /// program was not even opened for writing. Without room the store is frozen: see DESIGN.md, "A start without room".
    init(_ configuration: StoreConfiguration, readerCount: Int) throws(StoreError) {
        let file = try DatabaseFile(configuration.path, in: configuration.files)
        let lock: any DatabaseLock = try file.lock()
        if configuration.files.vfsName == nil { try LeftCopy.check(beside: file) }
        try Self.checkForeign(file, configuration.files.vfsName, Cancellation(configuration.isCancelled))
        // A process that was killed may have left an unfinished copy, which takes the room for this start.
        try? configuration.files.remove(file.path + Snapshot.suffix)
        do throws(StoreError) {
            self = try Self(file.path, as: .readWrite, configuration, lock: lock, readerCount: readerCount)
        } catch .diskFull where configuration.files.vfsName == nil {
            do throws(StoreError) {
                self = try Self(file.path, as: .frozen, configuration, lock: lock, readerCount: readerCount)
            } catch .cannotOpen, .failed {
                throw .diskFull(path: file.path)
            }
        }
    }

    private init(
        _ path: String, as mode: Connection.Mode, _ configuration: StoreConfiguration, lock: any DatabaseLock,
        readerCount: Int
    ) throws(StoreError) {
        self.path = path
        self.lock = lock
        let hasLeftLog: Bool = configuration.files.size(of: path + "-wal") > 0
        let connection = try Connection(path: path, mode: mode, vfsName: configuration.files.vfsName)
        let opening: Opening = try Self.read(connection, configuration, path)
        nodeID = opening.nodeID
        hasMembersOfOtherSeeds = opening.hasMembersOfOtherSeeds
        try? configuration.files.remove(path + FileRecovery.suffix)
        let files = WatchedFiles(database: path, in: configuration.files, isFrozen: mode == .frozen)
        committed = BatchQueue<EncodedRow>(
            maxBytes: Self.maxCommittedBytes, maxCount: Self.maxCommittedRows, size: { $0.bytes.count })
        var stored: GCState = try GCRecord.read(connection)
        configuration.onSavedTime(stored.time, opening.clock.bound)
        // A frozen file still has them.
        if opening.loaded.changes.damaged > 0 { stored.forgetProofs() }
        var state = WriterState(
            cluster: opening.cluster, gc: ReplicaGC(stored),
            tree: opening.keeper,
            tables: try CollectionTables(on: connection))
        let source: String? = try connection.source()
        let sourced: [CollectionLayout]? = source.flatMap(configuration.layoutsOfSource)
        // Damage in these tables is no reason to refuse the file.
        var lives: DeclaredLives = (try? DeclaredLives.read(connection)) ?? DeclaredLives()
        let former: [String: FormerCollection] = (try? connection.formerCollections(lives)) ?? [:]
        state.tables.declared = sourced ?? configuration.layoutsOverFormer(former) ?? configuration.collections
        for layout in state.tables.declared where !layout.hasExpiry && former[layout.name]?.fields.last == .expiresAt {
            lives.noteRemoval(
                ofUnknown: layout.name, at: stored.time.confirmed, now: configuration.wallClock().milliseconds)
        }
        let shared = SharedIndex(
            opening.loaded, cluster: opening.cluster, replicaGC: state.gc,
            rescuedCount: try connection.rescuedCount())
        shared.lives.value = lives
        state.receiptCount = connection.receiptCount()
        shared.receiptCount.value = state.receiptCount
        shared.asideTables = try AsideTables.names(connection)
        // A damaged index is no reason to refuse the file. Its repair reads the names again.
        shared.undeclared.value = (try? connection.undeclaredCollections(besides: state.tables.declared)) ?? []
        shared.resumeKey = try BulkLoad.lastKey(connection)
        // A node that stands alone has no first sync to resume.
        shared.isBulkLoadOver.set(configuration.place == nil && shared.resumeKey != nil)
        let pool: ReaderSource = ReaderSource(files)
        readerSource = pool
        queue = WriteQueue(
            maxRequests: configuration.maxWaitingRequests, maxBytes: configuration.maxWaitingBytes,
            vitals: WriterVitals())
        core = WriterCore(
            try WriterConnection(
                connection, files: files, bound: opening.clock.bound, dataVersion: opening.dataVersion,
                checkpointPages: configuration.checkpointPages, vitals: queue.vitals),
            state: state,
            WriterContext(
                nodeID: nodeID, configuration, queue: queue, clock: opening.clock, replaced: shared.replaced,
                lives: shared.lives),
            recovery: FileRecovery(
                configuration, lock: lock, readers: pool, shared: shared, streamStart: opening.streamStart),
            news: CommitNews(
                shared: shared, committed: committed, onCommit: configuration.onCommit,
                onChanges: configuration.onChanges,
                onOutsideChanges: configuration.onOutsideChanges))
        self.rows = IndexedRows(shared: shared)
        streamStart = opening.streamStart
        stampBound = opening.clock.bound
        shared.noteWork(
            expiry: try? core.database.rows.records.nextExpiry(), compaction: core.context.compactions.earliest)
        if files.isFrozen {
            try core.showCollectionsAsTheyAre()
        } else {
            if hasLeftLog {
                // A sync of the last run may have failed, and the system tells no later process.
                core.database.checkpoint()
                core.database.syncLog()
            }
            try core.declareCollections(source: sourced == nil ? nil : source)
        }
        try? core.endBulkLoadIfDue()
        // Each reader parses the schema. That is final now, and the writer has freed the memory of its comparison.
        readers = try (0..<readerCount).map { (_) throws(StoreError) in try pool.open() }
    }

    private static func read(_ connection: borrowing Connection, _ configuration: StoreConfiguration, _ path: String)
        throws(StoreError) -> Opening
    {
        let cancellation = Cancellation(configuration.isCancelled)
        cancellation.watch(connection)
        defer { cancellation.letGo(connection) }
        guard connection.mode != .frozen else {
            _ = try LeftLog.check(connection, path: path, in: configuration.files, cancellation)
            return try Opening(frozen: connection, configuration, path: path)
        }
        do throws(StoreError) {
            let hasLog = try prepare(connection, configuration, path, cancellation)
            if hasLog,
                try DiskRoom(of: WatchedFiles(database: path, in: configuration.files), connection)?.admitsWrites
                    == false
            {
                // The log of the last run may have the room that this start needs.
                do throws(StoreError) { _ = try connection.checkpoint(emptiesLog: true) } catch .diskFull {}
            }
            return try connection.withTemporaryFiles(in: configuration.files) {
                () throws(StoreError) in try Opening(connection, configuration, path: path, checksIndexes: hasLog)
            }
        } catch {
            // Moving a long log into the database takes long, and this log may not have been checked.
            if case .cancelled = error { connection.keepLogOnClose() }
            throw error
        }
    }

    /// Throws for a file that is neither this program's nor can be taken over. Leaves the file and its log as they are.
    private static func checkForeign(
        _ file: DatabaseFile, _ vfsName: String?, _ cancellation: Cancellation
    ) throws(StoreError) {
        switch try file.content() {
        case .nothing where file.hasCompanion(FileRecovery.suffix):
            throw .cannotOpen(
                path: file.path,
                reason:
                    "it was removed, and \(file.path + FileRecovery.suffix) may hold its data. Give that file this "
                    + "name if 'auto-cluster-sync check' finds it sound; otherwise remove it")
        case .nothing, .unfinished, .own: return
        case .unmarked: break
        }
        // A log beside the file is part of the database. Reading it takes shared memory, the file `-shm`, which stays:
        // another program that has opened the database meanwhile would go on with an unlinked file.
        let committed = try CommittedFile(file.path)
        defer { extendLifetime(committed) }
        let isImmutable = !file.hasCompanion("-journal") && !file.hasCompanion("-wal")
        try inspect(committed.path, as: .inspection(isImmutable: isImmutable), of: file, vfsName, cancellation)
    }

    /// `path`: that of the file, or of its copy. A function of its own, so that the connection closes at the end.
    private static func inspect(
        _ path: String, as mode: Connection.Mode, of file: DatabaseFile, _ vfsName: String?,
        _ cancellation: Cancellation
    ) throws(StoreError) {
        let connection = try Connection(path: path, mode: mode, vfsName: vfsName)
        cancellation.watch(connection)
        guard try Schema.version(of: connection, path: file.path) == nil else { return }
        switch try SeedDatabase.classify(connection) {
        case .blank: break
        case .seed: try SeedDatabase.checkRows(of: connection, path: file.path)
        case .foreign(let found): throw .foreign(path: file.path, found: found)
        }
    }

    /// Sets up the connection, and checks the file with its log before anything is written.
    /// Returns whether a log was left.
    private static func prepare(
        _ connection: borrowing Connection, _ configuration: StoreConfiguration, _ path: String,
        _ cancellation: Cancellation
    ) throws(StoreError) -> Bool {
        try connection.prepareForWriting(configuration, path: path)
        // The second check is of the file with its log, which SQLite has now replayed or rolled back.
        if try connection.integer("PRAGMA application_id") != Int64(Schema.applicationID),
            try Schema.version(of: connection, path: path) == nil,
            case .foreign(let found) = try SeedDatabase.classify(connection)
        {
            throw .foreign(path: path, found: found)
        }
        return try LeftLog.check(connection, path: path, in: configuration.files, cancellation)
    }
}
