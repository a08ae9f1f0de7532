internal import ACSReplication
internal import ACSRuntime

/// The state of the writer thread: the only connection that writes, and the way from requests to transactions.
///
/// For one thread at a time: `Store.open` makes it, then the writer thread takes it over.
final class WriterCore {
    /// What a transaction without requests does.
    enum Upkeep: Equatable {
        case readAll, saveTree, forgetTree, reconcile, endBulkLoad, trimHistory, takeAllEdits
        /// A part of `RowWriter.tableWork`.
        case advanceTables
        /// A part of the tables for the next declarations.
        case prepare([CollectionLayout])
    }

    enum Preparation { case underWay, complete }

    /// The rows that each `repair` reads for the audit: about 2 ms.
    private static let auditRowCount = 1_024
    /// So many tombstones take no time to copy.
    private static let fewTombstones: Int = 1_000

    private(set) var database: WriterConnection
    let rows: RowWriter
    /// The cluster, as committed.
    private var cluster: ClusterIdentity
    /// The cluster that the transaction under way takes over, and the rows as hashed with its key.
    private var adoption: (cluster: ClusterIdentity, loaded: Loader.Loaded?)?
    private var keeper: TreeKeeper
    private let hasAudit: Bool
    let news: CommitNews
    private let queue: WriteQueue
    private var recovery: FileRecovery
    var damageReadings = DamageReadings()
    /// Another program has written, and the rows could not be read since. No request can be carried out.
    private var isUnreadable = false
    /// Whether a collection whose name is taken is an error.
    var isStarting = false
    var isReconcileDue: Bool = false
    /// That of the tables for the next declarations.
    var preparation: Preparation?
    /// Whether SQLite's temporary data goes to files now.
    private var hasTemporaryFiles = false
    /// What the transaction under way does without, since it has failed before.
    private var suspects: ForeignSchema.Suspects?
    /// SQLite's count of changed rows when the disk last failed a write; `nil`: a write has succeeded since.
    private var changesAtFailure: Int32?
    /// How often all rows were read.
    private(set) var readingCount = 0

    init(
        _ database: WriterConnection, rows: RowWriter, cluster: ClusterIdentity, keeper: TreeKeeper, hasAudit: Bool,
        recovery: FileRecovery, news: CommitNews, queue: WriteQueue
    ) {
        self.queue = queue
        self.database = database
        self.rows = rows
        self.cluster = cluster
        (self.keeper, self.hasAudit) = (keeper, hasAudit)
        self.recovery = recovery
        self.news = news
        rows.oldestArrival = { queue.oldestArrival }
    }

    private var path: String { database.files.path }

    /// Takes over the identity of another cluster if this one gives way to it. Runs within the transaction under way,
    /// and hashes the rows that this has changed too.
    func adopt(_ other: ClusterIdentity) throws(StoreError) {
        let own = adoption?.cluster ?? cluster
        guard let other = own.taking(over: other) else { return }
        try ClusterRecord.write(other, database.connection)
        rows.noteAdoption(of: other, after: own)
        var loaded = adoption?.loaded
        if !own.isSameCluster(as: other) { loaded = try rows.rehash(for: other, database.connection, path: path) }
        adoption = (other, loaded)
    }

    /// Works until the queue is closed and empty, then leaves a database without a log.
    func run() {
        while let work = queue.next(maxCount: rows.room?.rowsPerTransaction ?? .max) { process(work) }
        finish()
    }

    /// The last step of a clean end.
    func finish() {
        recovery.forgetReaders()
        // This is the last moment at which a removed file can be read.
        try? recoverFiles()
        // Records of release 0.3.0 may have arrived since the triggers were made.
        if rows.hasManyColumns, !rows.wantsCheckViews, let item = try? transaction([], .reconcile) {
            news.publish(item)
        }
        saveTreeIfDue(isLast: true)
        // No time after `latest` was given out, so a restart need not skip ahead to the reserved bound. If one of these
        // two steps fails, nothing is lost.
        try? database.connection.transaction { () throws(StoreError) in
            try database.checkLogLength()
            try database.clockBound.store(rows.clock.latest)
        }
        database.checkpoint()
    }

    /// Writes `work` in one transaction, publishes the changes, and answers. If a part of the work causes a failure,
    /// the work is split into several transactions.
    func process(_ work: [WriteQueue.Work]) {
        if case .chore(let request) = work.first {
            do throws(StoreError) { try request.run(self) } catch { return request.fail(error) }
            return request.answer()
        }
        do throws(StoreError) {
            news.publish(try transactionWithRoom(work))
            if rows.room?.admitsWrites == false { noteFailure(.diskFull(path: path)) } else { noteSuccess() }
            for piece in work { piece.answer() }
            saveTreeIfDue()
            database.checkpointAfterAnswers()
        } catch {
            // One request must not make the others fail, nor cost each of them a transaction.
            if work.count > 1, !error.concernsAllRequests, !isUnreadable {
                process(Array(work.prefix(work.count / 2)))
                process(Array(work.dropFirst(work.count / 2)))
            } else {
                noteFailure(error)
                fail(work, with: error)
            }
        }
    }

    /// On a nearly full disk, deletes get another try without the writes that shared their transaction.
    private func fail(_ work: [WriteQueue.Work], with error: StoreError) {
        let retries: Bool = DiskFault(error) == .full && rows.room != nil && work.contains { $0.needsRoom }
        for piece in work where !retries || piece.needsRoom { piece.fail(error) }
        if retries, case let rest = work.filter({ !$0.needsRoom }), !rest.isEmpty { process(rest) }
    }

    private func noteFailure(_ error: StoreError) {
        guard let fault = DiskFault(error) else { return }
        changesAtFailure = database.connection.changeCount
        database.vitals.failure.value = fault
    }

    /// A transaction that has written nothing says nothing about the disk.
    private func noteSuccess() {
        guard let count = changesAtFailure, count != database.connection.changeCount else { return }
        changesAtFailure = nil
        database.vitals.failure.value = nil
    }

    /// Takes over the writes of other programs, and recovers removed files. Runs between transactions, and writes nothing
    /// if no other program has touched the files.
    func takeOutsideChanges() throws(StoreError) {
        try recoverFiles()
        let version = try database.dataVersion.current()
        guard database.seemsLogCut || version != database.dataVersion.known || hasDueEdits else { return }
        news.publish(try transaction([]))
    }

    private var hasDueEdits: Bool { rows.hasWaitingEdits && rows.admitsRecords }

    private func recoverFiles() throws(StoreError) {
        guard let (new, table) = try recovery.recover(database) else { return }
        (database, rows.table) = (new, table)
        news.publish(OutsideChanges(recoveredFiles: 1))
    }

    /// Compares buckets again that a reader has found to differ from the tree. A commit may have come between the
    /// reader's two looks; none can here. If a bucket still differs, all rows are read anew, which repairs the damage.
    /// Runs between transactions.
    func repair(buckets: [UInt16]) throws(StoreError) {
        try? database.relax()
        try repairRows(buckets: buckets)
        try endBulkLoadIfDue()
        // The next call tries again. Writes report a fault of the disk.
        if (try? excessHistory().isEmpty) == false, let item = try? transaction([], .trimHistory) { news.publish(item) }
    }

    private func excessHistory() throws(StoreError) -> [String: Int64] {
        let now: Int64 = rows.wallReading.milliseconds
        return try rows.table.records.history.excess(
            at: now, isHeld: now < news.shared.historyHeldUntil.value, database.connection)
    }

    private func repairRows(buckets: [UInt16]) throws(StoreError) {
        try takeOutsideChanges()
        saveTreeIfDue()
        database.trimLog()
        if hasAudit { try keeper.beginAuditIfDue(news.shared, database) }
        _ = try advance(\.audit, rowCount: Self.auditRowCount)
        guard !buckets.isEmpty else { return }
        let reader = try Reader(database.files)
        let count = try reader.snapshot { () throws(StoreError) in
            try buckets.count { (number) throws(StoreError) in try !reader.holds(news.shared.bucket(number)) }
        }
        // A write of another program is no damage. The next call takes it over.
        guard count > 0, try database.dataVersion.current() == database.dataVersion.known else { return }
        try readAnew(mismatchCount: count)
    }

    /// Makes a step of `TreeProof`, and reads all rows anew if the tree is wrong. Returns whether the tree is known to be
    /// right now. Runs between transactions.
    func prove(rowCount: Int) throws(StoreError) -> Bool { try advance(\.proof, rowCount: rowCount) }

    private func advance(_ proof: WritableKeyPath<TreeKeeper, TreeProof?>, rowCount: Int) throws(StoreError) -> Bool {
        guard keeper[keyPath: proof] != nil else { return true }
        try takeOutsideChanges()
        let spoilt = keeper.spoilt
        do {
            defer { database.connection.rollBack() }
            try database.connection.beginSnapshot()
            // A write of another program is no damage. The next call takes it over.
            guard try database.dataVersion.current() == database.dataVersion.known else { return false }
            try keeper[keyPath: proof]?.step(rowCount: rowCount, spoilt: spoilt, cluster.hasher, database.connection)
        }
        switch keeper[keyPath: proof]?.verdict {
        case .open: return false
        case .wrong: try readAnew(mismatchCount: 1)
        case .right, nil: keeper[keyPath: proof] = nil
        }
        return true
    }

    private func readAnew(mismatchCount: Int) throws(StoreError) {
        news.publish(OutsideChanges(mismatchedBuckets: mismatchCount))
        database.connection.dropCache()
        try readAfterDamage()
    }

    /// The saved tree goes first, in a transaction of its own. So the next start reads all rows even if they cannot be
    /// repaired now, and refuses the file. The tables of collections are filled anew too.
    func readAfterDamage() throws(StoreError) {
        if let item = try? transaction([], .forgetTree) { news.publish(item) }
        news.publish(try transaction([], .readAll))
    }

    /// See `Store.reportExpiries`. Returns whether more may follow. Runs between transactions.
    func reportExpiries() throws(StoreError) -> Bool {
        var changes: ItemChanges = ItemChanges()
        defer { if !changes.isEmpty { news.onChanges(changes) } }
        return try rows.takeExpiries(into: &changes)
    }

    /// See `WriterConnection.shrink`. Runs between transactions.
    func shrink(isRepeated: Bool) throws(StoreError) -> Bool {
        try takeOutsideChanges()
        // The collection of these asks for another try, which has less to copy while writes wait.
        let tombstoneCount: Int = news.shared.gc.tombstoneCount
        if !isRepeated, tombstoneCount > max(Self.fewTombstones, rowCount / 4) { return true }
        if keeper.isOutgrown(rowCount: rowCount) { saveTree() }
        return try database.shrink(isRepeated: isRepeated)
    }

    private var rowCount: Int { news.shared.read { index, _ in index.tree.count } }

    func saveTreeIfDue(isLast: Bool = false) {
        guard isLast || news.shared.resumeKey == nil || news.shared.isBulkLoadOver.isSet else { return }
        if keeper.takeDue(rowCount: rowCount, isLast: isLast) { saveTree() }
    }

    /// A save that fails loses nothing: the next start reads more rows.
    private func saveTree() {
        if let item = try? transaction([], .saveTree) { news.publish(item) }
    }

    /// On a full disk, the log itself may take the room. So it is moved into the database and
    /// truncated, and the work is tried again.
    func transactionWithRoom(_ work: [WriteQueue.Work], _ upkeep: Upkeep? = nil) throws(StoreError)
        -> CommitNews.Item
    {
        do throws(StoreError) {
            return try transaction(work, upkeep)
        } catch {
            switch error {
            case .diskFull:
                if rows.room == nil { database.checkpoint() } else { _ = database.emptyLogAfterQuickReads() }
                return try transaction(work, upkeep)
            case .corrupt, .rowChanged: return try transactionReadingAnew(work, upkeep, after: error)
            default: throw error
            }
        }
    }

    /// The work has met damage, perhaps only that of an index. Reading all rows repairs it,
    /// unless the file has other damage.
    private func transactionReadingAnew(
        _ work: [WriteQueue.Work], _ upkeep: Upkeep?, after damage: StoreError
    ) throws(StoreError) -> CommitNews.Item {
        var damage = damage
        if !isUnreadable, damageReadings.isDue() {
            do throws(StoreError) {
                // The repairs of this reading stay, even if the work fails again.
                try readAfterDamage()
                let item = try transaction(work, upkeep)
                damageReadings.noteSuccess()
                return item
            } catch { damage = error }
        }
        guard case .rowChanged(_, let id) = damage else { throw damage }
        throw .corrupt(path: path, reason: "the row \(id) is found damaged again and again")
    }

    /// Returns `false` if all rows have to be read instead.
    private func takeLoggedWrites(_ keeper: inout TreeKeeper) throws(StoreError) -> Bool {
        // Only this connection writes the bound. Another one shows that a backup was restored over the file.
        let bound = HybridTime(
            rawValue: UInt64(bitPattern: try database.connection.integer("SELECT clock_bound FROM node")))
        guard bound == database.clockBound.durable, database.dataVersion.known != .min,
            let spoilt = try rows.takeLoggedWrites(
                database.connection, path: path, waitingSince: queue.oldestArrival, rowCount: rowCount,
                spoilt: keeper.spoilt)
        else { return false }
        try keeper.noteLoggedWrites(spoilt: spoilt, cluster, database.connection)
        return true
    }

    private func readAll() throws(StoreError) -> Loader.Loaded {
        readingCount += 1
        rows.changes.recordVersion = try RecordTable.recordVersion(database.connection)
        if rows.changes.recordVersion < rows.recordVersion {
            try RecordTable.noteRecords(of: rows.recordVersion, database.connection)
        }
        rows.shareWriter.noteLoss(at: rows.wallReading)
        return try rows.reload(database.connection, path: path, waitingSince: queue.oldestArrival)
    }

    /// Reading all rows may rebuild an index. SQLite chooses the place of temporary data when a transaction begins.
    func transactionWithTemporaryFiles(_ work: [WriteQueue.Work], _ upkeep: Upkeep?) throws(StoreError)
        -> CommitNews.Item
    {
        database.connection.rollBack()
        hasTemporaryFiles = true
        defer { hasTemporaryFiles = false }
        let database = database
        return try database.connection.withTemporaryFiles(in: database.files.system) {
            () throws(StoreError) in try transaction(work, upkeep)
        }
    }

    /// Runs the work in one durable transaction. If it throws, nothing has changed except the clock, which does not go
    /// back. SQLite does not tell whether an index of another program has failed, so the work is tried without those.
    private func transaction(
        _ work: [WriteQueue.Work], _ upkeep: Upkeep? = nil
    ) throws(StoreError) -> CommitNews.Item {
        do throws(StoreError) { return try attempt(work, upkeep) } catch {
            guard case .failed = error, suspects == nil, (try? ForeignSchema.hasSuspects(database.connection)) == true
            else { throw error }
            defer { suspects = nil }
            for each in ForeignSchema.Suspects.allCases {
                suspects = each
                do throws(StoreError) {
                    return hasTemporaryFiles
                        ? try attempt(work, upkeep) : try transactionWithTemporaryFiles(work, upkeep)
                } catch .failed {
                    continue
                }
            }
            throw error
        }
    }

    /// Drops what other programs have put in the way of the transaction. The indexes come back at its end, if they can.
    private func clearSchema(isChanged: Bool) throws(StoreError) -> (indexes: [ForeignSchema.Object], dropped: [String])
    {
        var dropped: [String] = []
        if isChanged { dropped = try ForeignSchema.dropUnusable(database.connection) }
        guard let suspects else { return ([], dropped) }
        let suspended = try ForeignSchema.suspend(suspects, database.connection)
        return (suspended.indexes, dropped + suspended.dropped)
    }

    private func attempt(_ work: [WriteQueue.Work], _ upkeep: Upkeep?) throws(StoreError) -> CommitNews.Item {
        if let fault = database.files.fault {
            // The log alone may hold acknowledged writes.
            database.checkpoint()
            throw database.files.error(fault)
        }
        if let room = rows.room { database.makeRoom(in: room) }
        try database.begin.run()
        // The time starts only now, since BEGIN waits for other programs that have locked the database.
        let (start, fence) = (ContinuousClock.now, rows.fence)
        do throws(StoreError) {
            // A large transaction writes pages before its commit, which would make a truncated log long again.
            try database.checkLogLength()
            let logBytes: Int64 = database.vitals.logBytes.value
            rows.room = try database.room()
            let version = try database.dataVersion.current()
            var keeper = keeper
            isUnreadable = version != database.dataVersion.known
            var readsAll = upkeep == .readAll
            if isUnreadable, try !RecordTable.isInstalled(database.connection) {
                // A backup may have been restored over the file.
                try RecordTable.install(database.connection)
                readsAll = true
            }
            let foreign = try clearSchema(isChanged: isUnreadable)
            if isUnreadable, !readsAll { readsAll = try !takeLoggedWrites(&keeper) }
            if readsAll, !hasTemporaryFiles { return try transactionWithTemporaryFiles(work, .readAll) }
            var reloaded = readsAll ? try readAll() : nil
            if upkeep == .endBulkLoad { try BulkLoad.end(database.connection) }
            if isUnreadable || readsAll || isReconcileDue || hasDueEdits
                || upkeep == .reconcile || upkeep == .endBulkLoad
            {
                do throws(StoreError) {
                    try rows.reconcileCollections(database.connection, isStart: isStarting)
                } catch .rowChanged where !readsAll {
                    // Another program has edited the row of a damaged record.
                    database.connection.rollBack()
                    rows.rollBack(to: cluster, fence, news.shared.tableWork.value)
                    return try transaction(work, .readAll)
                }
                // The header names the version of the schema.
                if !readsAll { try keeper.renewHeader(cluster, database.connection) }
            } else if rows.table.collections.isInDoubt {
                try rows.table.collections.open(database.connection)
            }
            isUnreadable = false
            for piece in work { try piece.run(self) }
            try rows.finishDrops(database.connection)
            if let bytes = rows.room?.historyBytesToFree, bytes > 0, !work.isEmpty, rows.changes.hasDeleteInHistory {
                try rows.table.records.history.trimOldest(bytes: bytes, database.connection)
            }
            // The header names the version of the schema.
            if try finishTables(upkeep), !readsAll { try keeper.renewHeader(cluster, database.connection) }
            rows.changes.outside.dropped += foreign.dropped
            if suspects != nil {
                rows.changes.outside.dropped += try ForeignSchema.restore(foreign.indexes, database.connection)
                try keeper.renewHeader(cluster, database.connection)
            }
            if news.shared.isBulkLoadOver.isSet { rows.changes.lastBulkKey = nil }
            if let key = rows.changes.lastBulkKey, try BulkLoad.note(key, database.connection) {
                try keeper.renewHeader(cluster, database.connection)
            }
            if rows.changes.recordVersion > rows.recordVersion {
                try RecordTable.noteRecords(of: rows.changes.recordVersion, database.connection)
            }
            if upkeep == .trimHistory { try rows.table.records.history.trim(try excessHistory(), database.connection) }
            if let rehashed = adoption?.loaded {
                let changes = reloaded?.changes ?? OutsideChanges()
                reloaded = rehashed
                reloaded?.changes += changes
            }
            if let reloaded {
                try keeper.begin(with: reloaded, database.connection)
            } else if upkeep == .saveTree, rows.changes.tree.isEmpty {
                try keeper.save(news.shared, database.connection)
            } else if upkeep == .forgetTree {
                try keeper.forget(database.connection)
                try rows.table.records.noteRepair()
            }
            try keeper.note(rows.changes.tree, database)
            try GCRecord.write(rows.fence.state, over: fence.state, database.connection)
            let rescuedCount =
                rows.changes.hasRescuedChanged || reloaded != nil ? try database.connection.rescuedCount() : nil
            var mistypedCounts: [String: Int]?
            if rows.table.collections.haveFiguresChanged {
                mistypedCounts = try database.connection.mistypedCounts()
                rows.changes.undeclared = try database.connection.undeclaredCollections(besides: rows.collections)
            }
            let nextExpiry =
                rows.changes.hasExpiryChanged || reloaded != nil
                ? try rows.table.records.nextExpiry() : news.shared.nextExpiry
            let bound = rows.reserveTime()
            if bound != database.clockBound.durable || readsAll { try database.clockBound.store(bound) }
            try database.checkLogLength()
            if let room = rows.room, !isStarting { try database.checkRoomForCommit(after: room, logBytes: logBytes) }
            try database.commit.run()
            database.clockBound.durable = bound
            database.dataVersion.known = version
            (self.keeper, isReconcileDue, news.shared.tableWork.value) = (keeper, false, rows.tableWork)
            rows.table.records.endTransaction(isCommitted: true)
            rows.recordVersion = max(rows.recordVersion, rows.changes.recordVersion)
            cluster = adoption?.cluster ?? cluster
            adoption = nil
            return CommitNews.Item(
                reloaded: reloaded, cluster: cluster, fence: rows.fence, rescuedCount: rescuedCount,
                mistypedCounts: mistypedCounts, nextExpiry: nextExpiry, spoiltCount: keeper.spoilt.count,
                changes: rows.takeChanges(), duration: .now - start)
        } catch {
            database.connection.rollBack()
            // The cache must not keep a bad page after the disk has recovered.
            if error.isDamage { database.connection.dropCache() }
            if case .diskFull = error { database.noteFullDisk() }
            rows.rollBack(to: cluster, fence, news.shared.tableWork.value)
            adoption = nil
            throw error
        }
    }
}
