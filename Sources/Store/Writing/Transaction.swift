internal import ACSReplicatedData
internal import ACSRuntime
internal import Transport

/// One write transaction, with all state that is not committed yet. A rollback drops this value, and restores nothing.
///
/// `WriterCore.attempt` runs its stages. Each feature adds its writes in an extension. For the writer's thread.
struct Transaction {
    /// How a transaction prepares the file for its body. Most of these are remedies for an earlier failure.
    struct Options {
        var readsAllRows: Bool = false
        /// For building indexes. SQLite chooses the place of temporary data when a transaction begins.
        var sortsInFiles: Bool = false
        /// The objects of other programs that the transaction does without.
        var suspects: ForeignSchema.Suspects?
        /// See `isShortOfRoom`.
        var savesRoom: Bool = false
        /// Whether the body is tried again and again while it lacks room. It interrupts no reader of the log for that.
        var isPatient: Bool = false
        var rebuilt: [DerivedPart] = []
        /// Whether the transaction repairs damage. Further damage then starts no other repair.
        var isRepair: Bool = false
        /// Whether the caller can do without a second try, and calls `WriterCore.commitSent`.
        var allowsEarlySending: Bool = false
    }

    /// The file as the transaction has found it.
    struct Start {
        let time: ContinuousClock.Instant
        let dataVersion: Int64
        let logBytes: Int64
    }

    let database: WriterConnection
    let context: WriterContext
    var options: Options
    let start: Start
    /// As the body begins; `nil`: the disk has ample room.
    var room: DiskRoom?
    var state: WriterState
    var changes = Changes()
    var repeats = RepeatNews()
    var displacedVersions: [DisplacedVersion] = []
    /// Of the running write.
    var historyStep: HistoryStep = .ordinary
    /// The wall time at which the running request arrived: see `WallReading.forWrite`.
    var arrival: Int64?

    /// Begins the transaction. If this or any later stage throws, the caller rolls the connection back.
    init(on database: WriterConnection, from committed: WriterState, _ context: WriterContext, _ options: Options)
        throws(StoreError)
    {
        try database.begin.run()
        // A large transaction writes pages before its commit, which would make a truncated log long again.
        try database.checkLogLength()
        // The time starts only now, since BEGIN waits for other programs that have locked the database.
        let time: ContinuousClock.Instant = .now
        let dataVersion: Int64 = try database.dataVersion.current()
        let room: DiskRoom? = try database.room()
        try database.overwriteFreedPages(room?.admitsWrites != false && !options.savesRoom)
        start = Start(time: time, dataVersion: dataVersion, logBytes: database.vitals.logBytes.value)
        self.room = room
        state = committed
        self.database = database
        self.context = context
        self.options = options
    }

    var path: String { database.files.path }
    var nodeID: NodeID { context.nodeID }
    var collections: [CollectionLayout] { state.tables.declared }

    /// Brings histories and derived data into line with the rows that the body has written.
    mutating func finishDerivedData(_ shared: SharedIndex) throws(StoreError) {
        try keepDisplacedVersions()
        try correctRepeats()
        if !changes.shortLived.isEmpty { try extendShortLives() }
        try finishDrops()
        try makeRoomForDeletes()
        try state.search.flush(database.connection)
        // Otherwise a repair is about to follow, and an index may be damaged.
        if state.tree.isWhole { try state.tables.live.gatherStatistics(database.connection) }
        if shared.isBulkLoadOver.isSet { changes.lastBulkKey = nil }
        if let key = changes.lastBulkKey { try BulkLoad.note(key, database.connection) }
        state.tableWork.hasBuilds = hasBuilds
    }

    /// Stores what differs from the `committed` state. Only `commit` remains.
    mutating func prepareCommit(over committed: WriterState, _ shared: SharedIndex) throws(StoreError)
        -> CommitNews.Item
    {
        try state.tree.note(changes.tree, of: state.cluster, database)
        try GCRecord.write(state.gc.state, over: committed.gc.state, database.connection)
        let news: CommitNews.Item = try news(shared)
        _ = context.clock.reserve()
        let bound: HybridTime = context.clock.bound
        if bound != database.clockBound.durable || options.readsAllRows { try database.clockBound.store(bound) }
        try database.checkLogLength()
        if let room { try database.checkRoomForCommit(after: room, logBytes: start.logBytes) }
        return news
    }

    /// Makes the transaction durable, and completes its `news`.
    func commit(_ news: inout CommitNews.Item, over committed: WriterState, _ shared: SharedIndex) throws(StoreError) {
        changes.conflicts?.forEach { if $1 { shared.conflictIndex.insert($0) } }
        try database.commit.run()
        changes.conflicts?.forEach { if !$1 { shared.conflictIndex.remove($0) } }
        if changes.reloaded != nil { shared.conflictIndex.readAnew() }
        if context.configuration.needsSyncOfPromises, makesPromise(over: committed) { database.syncLog() }
        database.clockBound.durable = context.clock.bound
        database.dataVersion.known = start.dataVersion
        context.compactions.note(changes.compactions)
        if state.receiptCount != committed.receiptCount { shared.receiptCount.value = state.receiptCount }
        news.nextCompaction = context.compactions.earliest
        news.duration = .now - start.time
    }

    /// Whether peers will rely on more than the rows: that no stamp is given again, or on what a round was told.
    func makesPromise(over committed: WriterState) -> Bool {
        context.clock.bound != database.clockBound.durable || state.cluster != committed.cluster
            || GCState.Part.allCases.contains {
                // That part goes back together with the deletes that it stands for.
                $0 != .superseded && state.gc.state.differs(from: committed.gc.state, in: $0)
            }
    }

    /// Reads the figures that may have changed.
    private mutating func news(_ shared: SharedIndex) throws(StoreError) -> CommitNews.Item {
        let isReloaded: Bool = changes.reloaded != nil
        if isReloaded { state.receiptCount = database.connection.receiptCount() }
        var mistypedCounts: [String: Int]?
        if state.tables.takeChangeOfFigures() {
            mistypedCounts = try database.connection.mistypedCounts()
            changes.undeclared = try database.connection.undeclaredCollections(besides: collections)
        }
        return CommitNews.Item(
            cluster: state.cluster, gc: state.gc, tableWork: state.tableWork,
            rescuedCount: changes.hasRescuedChanged || isReloaded ? try database.connection.rescuedCount() : nil,
            mistypedCounts: mistypedCounts,
            nextExpiry: changes.hasExpiryChanged || isReloaded
                ? try database.rows.records.nextExpiry() : shared.nextExpiry,
            spoiltCount: state.tree.spoilt.count, changes: changes)
    }
}
