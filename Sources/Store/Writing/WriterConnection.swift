internal import ACSReplicatedData
internal import ACSRuntime
internal import CACSSQLite
internal import Glibc

/// The only connection that writes, with the statements of a transaction. For the writer's thread.
final class WriterConnection {
    /// SQLite cuts the log down to this size when it reuses it. The log is usually a quarter as long.
    static let maxUsualLogBytes: Int64 = 64 << 20
    /// Beyond this size, writes wait for the node's own readers.
    static let maxLogBytes: Int64 = 96 << 20
    /// SQLite's page cache during a large job. It holds a key index of a million rows, and the rows of a request.
    private static let largeCacheBytes: Int = 64 << 20
    static let maxUsualRowCount: Int = 8_000
    /// A checkpoint of so many pages of the log takes about one `Pace.slice`.
    private static let earlyCheckpointPages: Int = 256
    /// About what the built-in tables and indexes take without any row.
    private static let emptyFileBytes: Int64 = 128 << 10
    /// Less than this is not worth writing the file anew.
    private static let minShrinkBytes: Int64 = 48 << 10

    let connection: Connection
    let vitals: WriterVitals
    let files: WatchedFiles
    let begin: Statement
    let commit: Statement
    let appendToTree: Statement
    let rows: RowTables
    private let readSchemaVersion: Statement
    var clockBound: ClockBound
    var dataVersion: DataVersion
    private let logPath: String
    private var isLogCut = false
    /// The size of the log at which `boundLog` has last failed; 0: it was emptied since.
    private var pinnedLogBytes: Int64 = 0
    private var gauge: DiskGauge = DiskGauge()
    /// See `StoreConfiguration.checkpointPages`.
    private let checkpointPages: Int
    private var overwritesFreedPages: Bool = true
    /// During a large job: the calls of `relax` that its settings still last for.
    private var largeWrites: Int?
    /// Both are `nil` for a simulated or frozen file.
    private let checkpointLock: CheckpointLock?
    private var sample: FileSample?

    /// `bound`: the durable bound of the clock. `dataVersion`: SQLite's data version when the rows were read.
    init(
        _ connection: consuming Connection, files: WatchedFiles, bound: HybridTime, dataVersion: Int64,
        checkpointPages: Int, vitals: WriterVitals
    ) throws(StoreError) {
        // SQLite ignores a failure when it syncs the directory of a new log.
        if files.system.vfsName == nil, !files.isFrozen { try SystemFiles().syncDirectory(of: files.path) }
        begin = try Statement("BEGIN IMMEDIATE", on: connection)
        commit = try Statement("COMMIT", on: connection)
        appendToTree = try Statement(SavedTree.appendPart, on: connection)
        rows = try RowTables(on: connection)
        readSchemaVersion = try Statement("PRAGMA schema_version", on: connection)
        clockBound = try ClockBound(bound, on: connection)
        self.dataVersion = try DataVersion(dataVersion, on: connection)
        let isShared: Bool = files.system.vfsName == nil && !files.isFrozen
        sample = isShared ? try FileSample(connection) : nil
        checkpointLock = isShared ? CheckpointLock(connection) : nil
        vitals.watch(connection)
        self.vitals = vitals
        self.connection = connection
        self.files = files
        self.checkpointPages = checkpointPages
        logPath = files.path + "-wal"
        watchContent()
    }

    deinit {
        checkpointLock?.release()
        vitals.letGo(connection)
    }

    /// What another program has done to the files. Unlike `files.fault`, this looks at their content too.
    func findFault() -> WatchedFiles.Fault? {
        watchContent()
        return files.fault
    }

    /// Moves the log into the open database, wherever that is now: the log alone may hold acknowledged writes. Returns
    /// whether the log is empty.
    @discardableResult
    func emptyLog(after fault: WatchedFiles.Fault) -> Bool {
        // A program that has opened the other file may have copied the log into that one.
        if case .replaced = fault, !files.isFrozen { connection.forgetCheckpoints() }
        return !isLogCut && (try? emptyLog()) == true
    }

    /// Copies the open database into a new file. If this throws, the caller has to remove the file.
    func copy(to path: String) throws(StoreError) {
        defer { connection.rollBack() }
        try connection.beginSnapshot()
        try connection.copy(to: path, vfsName: files.system.vfsName) {
            vitals.progress.add()
            return false
        }
    }

    func schemaVersion() throws(StoreError) -> Int64 {
        defer { readSchemaVersion.reset() }
        return try readSchemaVersion.step() ? readSchemaVersion.integer(0) : 0
    }

    /// Call this before each transaction. `room`: as the last one has found it.
    func prepare(in room: DiskRoom?) throws(StoreError) {
        if let fault = findFault() {
            emptyLog(after: fault)
            throw files.error(fault)
        }
        if files.isFrozen { throw .diskFull(path: files.path) }
        // What is in the way now may be another fault than the one of that sync, such as a full disk.
        if vitals.syncFailure.value != nil, !seemsLogCut, try !emptyLog() { _ = emptyLogAfterQuickReads() }
        if let failure = vitals.syncFailure.value { throw failure }
        if let room { makeRoom(in: room) }
    }

    /// Ends a transaction that has failed.
    func rollBack(after error: StoreError) {
        connection.rollBack()
        // The cache must not keep a bad page after the disk has recovered.
        if error.isDamage { connection.dropCache() }
        if case .diskFull = error { noteFullDisk() }
    }

    /// Outside of a write transaction this is only a hint, since another program may be making a checkpoint.
    var seemsLogCut: Bool { isLogCut || measureLog() < connection.committedLogBytes }

    /// Throws if another program has truncated the log. SQLite would write behind the gap, and the next start would drop
    /// all of these commits. Call this within a write transaction.
    func checkLogLength() throws(StoreError) {
        // A log that was moved away has no size, but is whole. It may be back after the first look.
        isLogCut = isLogCut || seemsLogCut && files.fault == nil && seemsLogCut
        guard isLogCut else { return }
        connection.keepLogOnClose()
        throw .ioError(
            path: files.path, reason: "\(logPath) was truncated, and its writes are lost here; restart the node")
    }

    /// Writes the database anew if at least half of the pages for its rows are free. The copy is made in memory while
    /// writes wait. So a file with more than 32 MiB in use keeps its free pages for later writes.
    ///
    /// Returns `false` if a reader has kept the files from shrinking. Call it again later then, with `isRepeated`.
    func shrink(isRepeated: Bool) throws(StoreError) -> Bool {
        let pageBytes = try connection.integer("PRAGMA page_size")
        let free = try connection.integer("PRAGMA freelist_count") * pageBytes
        let used = try connection.integer("PRAGMA page_count") * pageBytes - free
        let isHalfEmpty: Bool = free >= max(used - Self.emptyFileBytes, Self.minShrinkBytes)
        let isDue = (isHalfEmpty || connection.hasLostPages) && used <= 32 << 20
        guard isDue || isRepeated, !isLogCut, !files.isFrozen else { return true }
        // A commit would outdate a `SavedCopy`.
        guard findFault() == nil else { return false }
        do throws(StoreError) {
            if isDue { try connection.execute("VACUUM; DROP TABLE IF EXISTS acs_lost_pages") }
        } catch {
            if case .diskFull = error { noteFullDisk() }
            // Only the program that has the function can build its index anew. The free pages stay for later writes.
            guard error.lacksFunction else { throw error }
        }
        return try emptyLog()
    }

    /// Sets the connection up for a write of so many rows. Each may change another page of an index, and pages that do not
    /// fit into the cache would be written to the log and read back again and again.
    func expect(rowCount: Int) throws(StoreError) {
        guard rowCount > Self.maxUsualRowCount else { return }
        guard exchange(&largeWrites, with: 3) == nil else { return }
        try connection.execute("PRAGMA cache_size = -\(Self.largeCacheBytes >> 10)")
    }

    /// Makes a checkpoint if the log is long. That of a large job waits for `checkpointAfterAnswers`.
    func checkpointAfterCommit() { if largeWrites == nil { copyLog(from: checkpointPages) } }

    /// The next request of a large job is prepared meanwhile.
    func checkpointAfterAnswers() { if largeWrites != nil { copyLog(from: checkpointPages) } }

    /// Makes a short checkpoint, so that only a busy writer gets to the long one after a commit. For the upkeep.
    func checkpointEarly() { if largeWrites == nil { copyLog(from: 0, uncopiedCount: Self.earlyCheckpointPages) } }

    /// Makes the commits so far durable. They stand after a failure too, but no further one follows them in this log.
    func syncLog() { do throws(StoreError) { try connection.syncLog() } catch { _ = noteFailedSync(error) } }

    /// Undoes `expect` when no large writes come any more. Call this about once a second.
    func relax() throws(StoreError) {
        largeWrites? -= 1
        guard let turnCount = largeWrites, turnCount <= 0 else { return }
        try connection.execute("PRAGMA cache_size = -\(OpenedStore.cacheBytes >> 10)")
        largeWrites = nil
        releaseMemory()
    }

    /// Empties the page cache, and returns the free memory of the process to the system.
    func releaseMemory() {
        connection.dropCache()
        acs_trim_heap()
    }

    /// Moves the log into the database and empties it, as far as that is possible now.
    func checkpoint() { if !isLogCut { _ = try? emptyLog() } }

    /// Empties a log that a reader has let grow, if that reader is gone. Notes whether the log stays that large.
    func trimLog() {
        // One large write may fill more than the usual log.
        let limit: Int64 = Self.maxUsualLogBytes * (largeWrites == nil ? 1 : 8)
        var isOversized: Bool { measureLog() > limit }
        guard isOversized else { return vitals.isLogOversized.set(false) }
        checkpoint()
        vitals.isLogOversized.set(isOversized)
    }

    /// Empties the log, and waits about 50 ms at most for its readers. Nothing is committed meanwhile, so reads that begin
    /// after the log was copied do not need it. Returns `false` if a longer read is in the way.
    func emptyLogAfterQuickReads() -> Bool {
        let deadline: ContinuousClock.Instant = .now + .milliseconds(50)
        var tryCount: Int = 0
        // The first tries may use up that time for copying.
        while tryCount < 4 || ContinuousClock.now < deadline, !seemsLogCut, let isEmptied = try? emptyLog() {
            if isEmptied {
                trimLog()
                return true
            }
            tryCount += 1
            usleep(4_000)
        }
        return false
    }

    /// Empties a log that has outgrown `maxLogBytes`, and waits for the reads in the way. Call this between transactions.
    ///
    /// Reads that begin during the first wait still need the log. Later ones find it copied, and do not.
    /// Only a backup, another program or a very long query outlasts all waits. The next try then comes at twice the size.
    func boundLog() {
        let bytes: Int64 = connection.committedLogBytes
        if bytes < pinnedLogBytes { pinnedLogBytes = 0 }
        guard bytes > max(Self.maxLogBytes * (largeWrites == nil ? 1 : 8), 2 * pinnedLogBytes), !seemsLogCut,
            let awaitReads = vitals.awaitReads.value
        else { return }
        for _ in 0..<3 {
            guard awaitReads(), !seemsLogCut, let isEmptied = try? emptyLog() else { break }
            if isEmptied { return trimLog() }
        }
        pinnedLogBytes = bytes
    }

    /// As the transaction under way sees it; `nil`: there is ample room.
    func room() throws(StoreError) -> DiskRoom? {
        guard let capacity = gauge.capacity(for: files) else { return nil }
        return try DiskRoom(capacity: capacity, connection)
    }

    /// Each page that is overwritten passes through the log. Without that, SQLite clears only the pages that stay in use.
    func overwriteFreedPages(_ isWanted: Bool) throws(StoreError) {
        guard isWanted != overwritesFreedPages else { return }
        try connection.execute("PRAGMA secure_delete = \(isWanted ? "ON" : "FAST")")
        overwritesFreedPages = isWanted
    }

    /// Lets the next call of `room` ask the system.
    func forgetRoom() { gauge = DiskGauge() }

    /// Empties a log that takes much of the remaining room. Call this between transactions.
    private func makeRoom(in room: DiskRoom) {
        guard room.isCrowded(byLog: max(vitals.logBytes.value, connection.committedLogBytes)), !seemsLogCut else {
            return
        }
        dropUncommittedLog()
        if (try? emptyLog()) == false { vitals.logClaims.add() }
    }

    /// Throws `diskFull` if the commit would leave no room for a checkpoint. Only a checkpoint frees the room of the log, so
    /// the node could never write again. `old`, `logBytes`: as the transaction began.
    func checkRoomForCommit(after old: DiskRoom, logBytes: Int64) throws(StoreError) {
        guard let new = try room(), !new.allowsCheckpoint(ofLog: vitals.logBytes.value + Int64(Self.largeCacheBytes))
        else { return }
        // The size of the log tells nothing while changed pages are in the cache.
        let code: Int32 = sqlite3_db_cacheflush(connection.handle)
        guard code == SQLITE_OK else { throw StoreError(code: code, connection: connection.handle) }
        let bytes: Int64 = measureLog()
        guard bytes > logBytes || new.fileBytes > old.fileBytes, !new.allowsCheckpoint(ofLog: bytes) else { return }
        if new.fileBytes > files.system.size(of: files.path) { throw .diskFull(path: files.path) }
    }

    /// Call this after the rollback of a transaction that found no room.
    private func noteFullDisk() {
        forgetRoom()
        dropUncommittedLog()
    }

    /// SQLite leaves the pages of a failed transaction in the log, where they take the room that a checkpoint needs. No
    /// connection reads beyond the last commit, and the transaction here keeps other writers out.
    private func dropUncommittedLog() {
        guard files.system.vfsName == nil, files.fault == nil, !isLogCut else { return }
        try? connection.transaction { () throws(StoreError) in
            let bytes: Int64 = connection.committedLogBytes
            // A log without commits is only measured, so that the next `prepare` empties it.
            if measureLog() > bytes, bytes > 0 { _ = Glibc.truncate(logPath, off_t(bytes)) }
        }
    }

    private func measureLog() -> Int64 {
        let bytes: Int64 = files.system.size(of: logPath)
        vitals.logBytes.value = bytes
        return bytes
    }

    /// Returns `false` if a reader is in the way. SQLite would wait for the reader, and all writes with it.
    private func emptyLog() throws(StoreError) -> Bool {
        guard !files.isFrozen else { throw .diskFull(path: files.path) }
        vitals.letGo(connection)
        defer { vitals.watch(connection) }
        guard vitals.syncFailure.value != nil else { return try copyLog(emptiesLog: true) }
        vitals.isLogLost.set(!connection.isLogIntact)
        guard !vitals.isLogLost.isSet else {
            connection.keepLogOnClose()
            let error: StoreError = .ioError(
                path: logPath, reason: "it cannot be read back; restart the node once the disk works")
            vitals.unreportedFailure.value = error
            throw error
        }
        guard try copyLog(emptiesLog: true) else { return false }
        // A power cut must not bring the old log back. Its pages before the gap would replace newer ones.
        do throws(StoreError) { try connection.syncLog() } catch { throw noteFailedSync(error) }
        vitals.syncFailure.value = nil
        return true
    }

    private func copyLog(from pageCount: Int, uncopiedCount: Int = 1) {
        let pages: (count: Int, uncopiedCount: Int) = connection.logPages
        guard pages.count >= pageCount, pages.uncopiedCount >= uncopiedCount, vitals.syncFailure.value == nil,
            !seemsLogCut
        else { return }
        _ = try? copyLog(emptiesLog: false)
    }

    /// Every checkpoint goes through here, so its callers may drop the error.
    private func copyLog(emptiesLog: Bool) throws(StoreError) -> Bool {
        watchContent()
        guard !files.isOverwritten.isSet else { throw files.error(.overwritten) }
        defer { if checkpointLock?.isHeld == true { sample?.renew() } }
        do throws(StoreError) {
            guard let checkpointLock else { return try connection.checkpoint(emptiesLog: emptiesLog) }
            return try checkpointLock.checkpoint(connection, emptiesLog: emptiesLog)
        } catch {
            throw DiskFault(error) == .failing ? noteFailedSync(error) : error
        }
    }

    /// Once the writer has the `CheckpointLock`, no other connection changes the database file.
    private func watchContent() {
        guard let checkpointLock else { return }
        if !checkpointLock.isHeld {
            if checkpointLock.take() { sample?.renew() }
        } else if sample?.hasChanged == true {
            files.isOverwritten.set(true)
            vitals.isOverwritten.set(true)
            connection.keepLogOnClose()
        }
    }

    /// See DESIGN.md, "A failed sync".
    private func noteFailedSync(_ error: StoreError) -> StoreError {
        connection.forgetCheckpoints()
        vitals.syncFailure.value = error
        vitals.unreportedFailure.value = error
        return error
    }
}

extension Connection {
    /// Applies the settings of the writer. Throws `cannotOpen` for a file that is read-only. The writer makes its own
    /// checkpoints, since SQLite hides the errors of automatic ones.
    func prepareForWriting(_ configuration: StoreConfiguration, path: String) throws(StoreError) {
        guard !isReadOnly else { throw .cannotOpen(path: path, reason: "the file is read-only") }
        try execute(
            """
            PRAGMA synchronous = \(configuration.synchronous.rawValue.uppercased());
            PRAGMA cache_size = -\(OpenedStore.cacheBytes >> 10);
            PRAGMA temp_store = MEMORY;
            PRAGMA secure_delete = ON;
            PRAGMA wal_autocheckpoint = 0;
            PRAGMA journal_size_limit = \(WriterConnection.maxUsualLogBytes);
            """)
    }
}
