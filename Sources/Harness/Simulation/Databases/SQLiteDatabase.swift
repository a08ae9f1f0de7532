internal import ACSMembership
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import CACSSQLite
internal import Transport

/// The store of the service, on a simulated disk. Each process of the node opens the same files.
final class SQLiteDatabase: NodeDatabase {
    /// Work that the store has got. It may answer more than once if the disk hangs.
    private final class Request {
        let work: DatabaseWork
        var isAnswered = false

        init(_ work: DatabaseWork) { self.work = work }
    }

    private let disk: VirtualDisk
    let nodeID: NodeID
    /// The identity that the first process gives the new database.
    private let firstCluster: ClusterIdentity
    private let clusterName: String
    private let wall = LockedBox(WallReading(milliseconds: 0))
    private let checkpointPages: Int
    let synchronous: StoreConfiguration.Synchronous
    /// The mechanisms that are off. Without `checksums`, each process finds the rows without them.
    private let without: Set<Mechanism>
    /// What the next process declares, and what the last one has made the table for.
    var declaration = (next: Things.Declaration.none, made: Things.Declaration.none)
    var historyMilliseconds: Int64 = Things.historyMilliseconds
    /// The time that a step of `NodeCore.Effect.takeEdits` takes on a quick disk.
    var editStepTime: Duration = .milliseconds(1)
    private var store: SteppedStore?
    private let told: LockedBox<Compaction> = LockedBox(.standard)
    private let shareWriter: LockedBox<UInt64> = LockedBox(0)
    /// The keys of the conflicts that the store has written or merged since the last look at its rows.
    private let conflictKeys: LockedBox<[ByteString]> = LockedBox([])
    /// Results of work, in the order in which the store gave them.
    private var results: [DatabaseResult] = []
    private var lastGC = (state: GCState(), tombstoneCount: 0)
    private var contents = DatabaseContents()
    /// Work was given up since the last commit.
    private var hasHung = false
    /// Writes of other programs that the store has not taken over, and its counts at their time; `nil`: the store of
    /// that time has ended.
    private var outside: (writes: [OutsideWrite], counts: OutsideChanges?) = ([], nil)
    private let none = BatchQueue<EncodedRow>(maxCount: 1)

    /// `nodeID` and `cluster` are those that the first process gives the new database, or those of the database on
    /// `disk`.
    init(
        nodeID: NodeID, cluster: ClusterIdentity, of clusterName: String, on disk: VirtualDisk, checkpointPages: Int,
        synchronous: StoreConfiguration.Synchronous = .full, without: Set<Mechanism> = []
    ) {
        self.synchronous = synchronous
        (firstCluster, self.clusterName) = (cluster, clusterName)
        self.without = without
        self.nodeID = nodeID
        self.disk = disk
        self.checkpointPages = checkpointPages
    }

    var faults: DiskFaults {
        get { disk.faults }
        set { disk.faults = newValue }
    }

    var stampBound: HybridTime { store?.stampBound ?? .zero }

    // MARK: Processes

    func open(_ wall: WallReading, shareWriter: UInt64, forgetsBound: Bool) throws(StoreError) -> UInt64 {
        self.shareWriter.value = shareWriter
        self.wall.value = wall
        contents.forget()
        contents.isKept = true
        (outside.counts, told.value) = (nil, .standard)
        if without.contains(.checksums) { forgetChecksums() }
        do throws(StoreError) {
            // A failed start may have changed the table.
            declaration.made = .none
            let store = try SteppedStore(configuration(disk))
            (self.store, declaration.made) = (store, declaration.next)
            return store.streamStart
        } catch {
            disk.endProcess()
            throw error
        }
    }

    /// A process begins to open the database, and dies after this many changes of files.
    func openAndDie(after changes: Int, _ wall: WallReading) {
        self.wall.value = wall
        contents.forget()
        disk.endProcess(after: changes)
        // The connections must not close first: SQLite would tidy up the files.
        withExtendedLifetime(try? SteppedStore(configuration(disk))) { disk.endProcess() }
    }

    private func forgetChecksums() {
        guard disk.take() else { return }
        defer { disk.giveBack(process: disk.process) }
        _ = run("UPDATE stamps SET checksum = NULL; UPDATE tombstones SET checksum = NULL")
    }

    // MARK: Other programs

    private func run(_ sql: String) -> Bool {
        disk.undisturbed {
            var connection: OpaquePointer?
            defer { sqlite3_close(connection) }
            sqlite3_open_v2(disk.path, &connection, SQLITE_OPEN_READWRITE, VirtualFileSystem.registeredName)
            return sqlite3_exec(connection, sql, nil, nil, nil) == SQLITE_OK
        }
    }

    /// Runs SQL as another program; `false`: it has failed. `milliseconds`: the machine's own clock; `nil`: as the store
    /// last read it.
    func runOutside(_ sql: String, at milliseconds: Int64? = nil, making writes: [OutsideWrite]) -> Bool {
        let time: Int64 = milliseconds ?? wall.value.milliseconds
        guard VirtualFileSystem.$wallMilliseconds.withValue(time, operation: { run(sql) }) else { return false }
        outside = (outside.writes + writes, store?.outsideChanges)
        if store == nil { contents.forget() }
        return true
    }

    var oldestOutsideWrite: OutsideWrite? { outside.writes.first }
    var hasOutsideWrites: Bool { !outside.writes.isEmpty }
    func hasOutsideWrite(to key: ByteString) -> Bool { outside.writes.contains { $0.key == key } }
    var readingCount: Int { store?.readingCount ?? 0 }

    /// The outside writes that the store has taken over since the last call.
    func takeStampedWrites() -> [OutsideWrite] {
        guard hasOutsideWrites, let store, store.outsideChanges != outside.counts else { return [] }
        for write in outside.writes { contents.noteChange(of: write.key) }
        defer { outside.writes = [] }
        return outside.writes
    }

    private func configuration(_ disk: VirtualDisk) -> StoreConfiguration {
        var configuration = StoreConfiguration(path: disk.path)
        let (wall, nodeID) = (wall, nodeID)
        configuration.files = VirtualFiles()
        configuration.wallClock = { wall.value }
        configuration.newNodeID = { nodeID }
        configuration.newCluster = { [firstCluster] _ in firstCluster }
        configuration.place = ClusterPlace(name: clusterName, leads: "")
        configuration.checkpointPages = checkpointPages
        configuration.synchronous = synchronous
        configuration.syncsPromises = !without.contains(.syncedPromises)
        configuration.collections = declaration.next.layouts(historyMilliseconds: historyMilliseconds)
        configuration.newShareWriter = { [shareWriter] in
            defer { shareWriter.update { $0 &+= 1 } }
            return shareWriter.value
        }
        configuration.compaction = { [told] in told.value }
        configuration.onChanges = { [conflictKeys] changes in
            let keys: [RowKey] = changes[.record]?.compactMap { ($0.new ?? $0.old)?.key }.filter(Conflict.isKey) ?? []
            conflictKeys.update { $0 += keys.map(\.text) }
        }
        configuration.earlySending.disabled = Set(without.compactMap { EarlySending.Switch(rawValue: $0.rawValue) })
        configuration.hasAudit = !without.contains(.audit)
        configuration.takesEditFirst = !without.contains(.editFirst)
        // The tree is saved often, so that crashes, full disks and flipped bits meet it.
        configuration.minUnsavedRows = checkpointPages / 2
        return configuration
    }

    func end(_ end: ProcessEnd, _ rest: LastCommit, at wall: WallReading) -> [DatabaseResult] {
        self.wall.value = wall
        contents.forget()
        if case .after(let changes) = rest { disk.endProcess(after: changes) }
        switch (end, rest) {
        case (.closed, _): store?.close()
        case (_, .notBegun) where openCommit == nil: break
        case (_, .notBegun):
            // Peers may have these writes, so the checkers have to learn of them.
            disk.endProcess(after: 0)
            store?.commitTransaction()
        case (_, .whole), (_, .after): store?.commitTransaction()
        }
        // The connections must not close first: SQLite would tidy up the files.
        if end == .powerCut { disk.cutPower() } else { disk.endProcess() }
        (lastGC, store) = (gc, nil)
        return takeResults()
    }

    func copy(seed: UInt64) -> any NodeDatabase {
        SQLiteDatabase(
            nodeID: nodeID, cluster: firstCluster, of: clusterName, on: disk.copy(seed: seed),
            checkpointPages: checkpointPages, synchronous: synchronous, without: without)
    }

    func restored(as id: NodeID, seed: UInt64) -> any NodeDatabase {
        let copy = SQLiteDatabase(
            nodeID: id, cluster: firstCluster, of: clusterName, on: disk.copy(seed: seed),
            checkpointPages: checkpointPages, synchronous: synchronous, without: without)
        let isDone: Bool = copy.disk.take() && copy.run("UPDATE node SET node_id = \(Int64(bitPattern: id.rawValue))")
        precondition(isDone, "the copy of \(nodeID) does not take a new id")
        copy.disk.endProcess()
        return copy
    }

    /// Declares a time to live for the records, until the process ends.
    func note(_ life: TimeToLive, at time: Int64) { store?.note(life, of: Things.name, at: time) }

    // MARK: Reading

    var cluster: ClusterIdentity { store?.cluster ?? firstCluster }

    var gc: (state: GCState, tombstoneCount: Int) { store?.gc ?? lastGC }

    var damageCount: Int { store?.damageCount ?? 0 }

    var nextExpiry: Int64? { store?.nextSweep }
    var lifeExtension: LifeExtension { store?.lifeExtension ?? .ofNoRecords }
    var isBulkLoading: Bool { store?.isBulkLoading == true }
    var isLogLost: Bool { store?.isLogLost == true }
    /// See `Moment.openCommit`.
    var openCommit: Int? { store?.openCommit }
    /// See `VirtualDisk.contents`.
    var fileContents: [[UInt8]] { disk.contents }
    /// See `VirtualDisk.writtenBytes`.
    var writtenBytes: Int { disk.writtenBytes }

    var compaction: Compaction {
        get { told.value }
        set { told.value = newValue }
    }

    /// Whether the running process has a table of `Things` with other rows than its records.
    func tableDiffers() -> Bool {
        guard let store, let layout = declaration.made.layouts().first else { return false }
        var query = RecordQuery(layout)
        (query.columns, query.limit) = ([.id] + layout.fields, .max - 1)
        let expected = sortedRows.compactMap(\.record).filter { !$0.isDeleted && $0.key.collection == layout.name }.map
        { record in
            [.string(record.key.id)] + layout.fields.map(record.content)
        }
        return disk.undisturbed { try? store.page(query).rows } != expected
    }

    func knownMembers() -> [KnownMember] { (try? store?.knownMembers()) ?? [] }

    func answer(_ question: StoreQuestion, at wall: WallReading) throws(StoreError) -> StoreAnswer {
        guard let store else { throw .closed }
        return try store.answer(question)
    }

    func read(_ key: ByteString) -> FoundRow? {
        guard let store, !hasOutsideWrite(to: key) else { return nil }
        do throws(StoreError) { return FoundRow(row: try store.row(Things.key(key))) } catch {
            return nil
        }
    }

    func rebuild(_ request: Rebuilding) -> [EncodedRow?] { store?.rebuild(request) ?? [] }

    func rescued(_ key: RowKey) -> UserRecord? { disk.undisturbed { try? store?.rescued(key) } }

    var rescuedCount: Int { store?.rescuedCount ?? 0 }

    var committed: BatchQueue<EncodedRow> { store?.committed ?? none }

    /// The rows in the file, whether or not a process runs. Where the file cannot be read, the rows of the last time.
    var rows: [ByteString: EncodedRow] {
        disk.undisturbed {
            for key in conflictKeys.exchange([]) { contents.noteChange(of: key) }
            // Rows count as they were until the store has stamped their outside writes.
            if let store, hasOutsideWrites, store.outsideChanges == outside.counts { return contents.rows }
            if store != nil || contents.isRead && contents.isKept {
                contents.refresh(store)
            } else {
                // A second store reads a copy, so that this look changes nothing on the node's disk.
                let copy = disk.copy(seed: 0)
                withExtendedLifetime(copy) { contents.refresh(try? SteppedStore(configuration(copy))) }
            }
            return contents.rows
        }
    }

    var summary: TreeSummary {
        if let store { return store.summary }
        _ = rows
        return contents.summary
    }

    var siteSummaries: SiteSummaries {
        if let store { return store.siteSummaries }
        _ = rows
        return contents.siteSummaries
    }

    /// Flips one bit of the files. `false` where they are empty.
    func flipBit() -> Bool {
        contents.isKept = false
        return disk.flipBit()
    }

    /// Flips one bit in the text of a todo. `false` where the files do not hold the text.
    func flipBit(ofText key: ByteString) -> Bool {
        guard let text = rows[key]?.todo.text?.value else { return false }
        contents.isKept = false
        return disk.flipLastBit(of: Array(text.utf8))
    }

    /// Lets the store of the running process do upkeep, which may repair rows.
    func keepUp(at wall: WallReading, _ body: (SteppedStore) throws(StoreError) -> Void) throws(StoreError) {
        guard let store else { return }
        precondition(openCommit == nil, "upkeep runs within a commit")
        self.wall.value = wall
        let before = store.summary
        defer { if store.summary != before || !contents.isKept { contents.forget() } }
        try body(store)
    }

    /// Damage in the files of the running process; `nil` for none.
    func integrityFault() -> String? {
        disk.undisturbed {
            contents.forget()
            do throws(StoreError) { return try store?.integrityFault() } catch {
                return VirtualDisk.unnumbered(error.description)
            }
        }
    }

    // MARK: Writing

    var isBusy: Bool { store?.isBusy == true }

    func beginTransaction(_ size: TransactionSize) -> Bool {
        store?.beginTransaction(maxLocalRequests: size.localRequests, maxMergeRows: size.mergeRows) ?? false
    }

    func commitTransaction(at wall: WallReading) -> [DatabaseResult] {
        self.wall.value = wall
        store?.commitTransaction(pausesAfterSending: true)
        guard openCommit == nil else { return [] }
        // A part of a merge that was given up has no answer that names its rows.
        if hasHung { contents.forget() }
        hasHung = false
        return takeResults()
    }

    func watchDisk() -> [DatabaseResult] {
        store?.watchDisk()
        hasHung = hasHung || !results.isEmpty
        return takeResults()
    }

    func submit(_ work: DatabaseWork) -> DatabaseResult? {
        guard let store else { return DatabaseResult(work: work, outcome: .failed(.closed)) }
        let request = Request(work)
        switch work {
        case .write(let write): submit(write, as: request, to: store)
        case .collect(let gc, _):
            store.collect(gc) { [unowned self] result in
                var removed: [RowHeader] = (try? result.get().removed) ?? []
                if case .success(.closed(let page?, _)) = result { removed = page.tombstones.map(\.header) }
                for row in removed { contents.noteChange(of: row.key.text) }
                note(request, result) { .collected($0) }
            }
        case .endBulkLoad: store.endBulkLoad { [unowned self] result in note(request, result) { _ in .indexed } }
        case .merge(_, let rows, let floor), .walkMerge(_, let rows, let floor, _):
            let mode: MergeMode = if case .walkMerge(_, _, _, let mode) = work { mode } else { .ordinary }
            store.merge(rows, from: floor, mode: mode) { [unowned self] result in
                for row in rows { contents.noteChange(of: row.todo.key) }
                note(request, result) { .merged($0) }
            }
        case .adopt(let cluster, _):
            store.adopt(cluster) { [unowned self] result in
                contents.forget()
                note(request, result) { _ in .adopted }
            }
        case .sweep(let time):
            store.sweep(upTo: time) { [unowned self] result, attempts in
                for row in attempts.compactMap(\.after) { contents.noteChange(of: row.key.text) }
                switch result {
                case .success: note(request, .swept(attempts.compactMap { $0.before?.record }))
                case .failure(let error): note(request, .failed(error), attempts.filter { $0.before != nil })
                }
            }
        case .shift(let shift):
            store.shiftExpiries(shift) { [unowned self] result, attempts in
                let rows: [EncodedRow] = attempts.compactMap(\.after)
                for row in rows { contents.noteChange(of: row.key.text) }
                note(request, result) { _ in .shifted(rows) }
            }
        case .save(let members):
            store.saveKnownMembers(members) { [unowned self] result in note(request, result) { _ in .saved } }
        }
        // A result at this moment can only be a refusal: accepted work has to wait for its commit.
        return takeResults().first
    }

    /// Calls the store in the same way as the REST API.
    private func submit(_ write: ClientWrite, as request: Request, to store: SteppedStore) {
        let (address, arrival): (TodoAddress, Int64?) = (.externID(write.key.string), write.arrival)
        guard Things.key(write.key).kind == .todo else {
            return store.write(write.recordWrites, key: write.keyed?.key, arrival: arrival) {
                [unowned self] result, attempts in
                for key in write.batch { contents.noteChange(of: key) }
                if let key = write.keyed?.key.writing(write.recordWrites.map(\.key)) {
                    contents.noteChange(of: key.receipt.text)
                }
                if case .success(let outcomes) = result, !outcomes.replays.isEmpty,
                    attempts.suffix(outcomes.count).allSatisfy({ $0.after == nil })
                {
                    contents.noteChange(of: write.key)
                    return note(request, .replayed, attempts)
                }
                note(request, write.key, result.map { _ in }, attempts)
            }
        }
        var todo: TodoWrite =
            switch write.kind {
            case .create(let text): TodoWrite(.create, address, text: text)
            case .update(let text, let completed): TodoWrite(.update, address, text: text, isCompleted: completed)
            case .delete: TodoWrite(.delete, address)
            }
        if todo.action != .create, write.isConditional, let read = try? store.todo(externID: write.key.string) {
            todo.condition = { $0 == read }
        }
        store.write(todo, arrival: arrival) { [unowned self] result, attempts in
            guard case .success(.refused) = result else {
                return note(request, write.key, result.map { _ in }, attempts)
            }
            contents.noteChange(of: write.key)
            note(request, .refused(nil), attempts.dropLast())
        }
    }

    private func note<Value>(
        _ request: Request, _ result: Result<Value, StoreError>, _ outcome: (Value) -> DatabaseResult.Outcome
    ) {
        switch result {
        case .success(let value): note(request, outcome(value))
        case .failure(let error): note(request, .failed(error))
        }
    }

    private func note(
        _ request: Request, _ key: ByteString, _ result: Result<Void, StoreError>, _ attempts: [SteppedStore.Attempt]
    ) {
        contents.noteChange(of: key)
        switch result {
        case .success:
            // The last attempts are those of the transaction that was committed, one for each row.
            let count: Int = if case .write(let write) = request.work { max(write.batch.count, 1) } else { 1 }
            let (wasAnswered, written) = (request.isAnswered, attempts.suffix(count).filter { $0.after != nil })
            guard !written.isEmpty else {
                return note(request, .refused(attempts.suffix(count).first?.before), attempts)
            }
            for (index, attempt) in written.enumerated() {
                request.isAnswered = wasAnswered
                guard let after = attempt.after else { continue }
                note(request, .written(after, before: attempt.before?.todo), index == 0 ? attempts.dropLast(count) : [])
            }
        case .failure(let error): note(request, .failed(error), attempts)
        }
    }

    private func note(
        _ request: Request, _ outcome: DatabaseResult.Outcome, _ attempts: some Collection<SteppedStore.Attempt> = []
    ) {
        results.append(
            DatabaseResult(
                work: request.work, outcome: outcome,
                attempts: attempts.compactMap { attempt in attempt.after.map { ($0, attempt.before?.todo) } },
                isLate: request.isAnswered))
        request.isAnswered = true
    }

    private func takeResults() -> [DatabaseResult] {
        defer { results = [] }
        return results
    }
}
