internal import ACSReplicatedData
internal import ACSRuntime

/// The writer thread's way from requests to transactions. Each kind of upkeep is an extension in its feature's folder,
/// and runs between two transactions of requests.
///
/// For one thread at a time: `Store.open` makes it, then the writer thread takes it over.
final class WriterCore {
    /// An open transaction whose rows have gone to the peers. It is a class, since each look at such a value would copy it.
    private final class Sent {
        var transaction: Transaction
        var news: CommitNews.Item

        init(_ transaction: Transaction, _ news: CommitNews.Item) {
            self.transaction = transaction
            self.news = news
        }
    }

    private(set) var database: WriterConnection
    let context: WriterContext
    let news: CommitNews
    /// As committed.
    var state: WriterState
    /// As the latest transaction has found it; `nil`: the disk has ample room.
    private(set) var room: DiskRoom?
    var damageReadings = DamageReadings()
    /// Another program has written, and the rows could not be read since. No request can be carried out.
    private(set) var isUnreadable = false
    /// Until `commitSent`.
    private var sent: Sent?
    private var recovery: FileRecovery
    /// SQLite's count of changed rows, and the disk space, at the disk's last fault; `nil`: that fault is over.
    private var atFailure: (changeCount: Int32, level: DiskSpace.Level)?

    init(
        _ database: WriterConnection, state: WriterState, _ context: WriterContext, recovery: FileRecovery,
        news: CommitNews
    ) {
        self.database = database
        self.state = state
        self.context = context
        self.recovery = recovery
        self.news = news
    }

    var path: String { database.files.path }
    /// Whether `commitSent` is due.
    var hasSent: Bool { sent != nil }

    /// The stages of each transaction. Returns `nil` if it has to run again, and read all rows. Unless it returns a value,
    /// nothing has changed, except the clock after a disk error. Only `transact` calls this. It leaves a transaction
    /// open whose rows it has sent early.
    func attempt<Value>(_ options: Transaction.Options, _ body: (inout Transaction) throws(StoreError) -> Value)
        throws(StoreError) -> Value?
    {
        try database.prepare(in: room)
        try recovery.discardCopy()
        // Otherwise a write that runs again would be stamped after the later writes and merges of its first try.
        let clock: HybridClock = context.clock
        do throws(StoreError) {
            let committed: WriterState = state
            var transaction = try Transaction(on: database, from: committed, context, options)
            defer { room = transaction.room }
            try transaction.giveUpBuildsWithoutRoom()
            isUnreadable = transaction.followsOutsideWrite
            if isUnreadable { database.vitals.outsideCommits.add() }
            try transaction.rebuildDerivedData()
            guard try transaction.absorbOutsideWrites(news.shared) else {
                database.connection.rollBack()
                context.clock = clock
                return nil
            }
            isUnreadable = false
            let value: Value = try body(&transaction)
            try transaction.finishDerivedData(news.shared)
            try transaction.restoreForeignIndexes()
            var item: CommitNews.Item = try transaction.prepareCommit(over: committed, news.shared)
            if options.allowsEarlySending, transaction.maySendEarly(over: committed) {
                news.sendEarly(&item)
                sent = Sent(transaction, item)
            } else {
                try commit(&transaction, &item)
            }
            return value
        } catch {
            database.rollBack(after: error)
            // Nothing runs again on a failing disk, and it may have kept the commit with its stamps.
            if DiskFault(error) != .failing { context.clock = clock }
            throw error
        }
    }

    private func commit(_ transaction: inout Transaction, _ item: inout CommitNews.Item) throws(StoreError) {
        try transaction.commit(&item, over: state, news.shared)
        // An assignment would copy the state once more.
        swap(&state, &transaction.state)
        news.publish(item)
        database.checkpointAfterCommit()
    }

    /// Works until the queue is closed and empty, then leaves a database without a log.
    func run() {
        while let work = context.queue.next(maxCount: room?.rowsPerTransaction ?? .max) {
            process(work)
            database.boundLog()
        }
        finish()
    }

    /// The last step of a clean end.
    func finish() {
        recovery.forgetReaders()
        // This is the last moment at which a removed file can be read.
        try? recoverFiles()
        // The name of the log may belong to another file by now.
        guard database.files.fault == nil else { return database.connection.keepLogOnClose() }
        saveTreeIfDue(isLast: true)
        // No time after `latest` was given out, so a restart need not skip ahead to the reserved bound. If one of these
        // two steps fails, nothing is lost.
        try? database.connection.transaction { () throws(StoreError) in
            try database.checkLogLength()
            try database.clockBound.store(context.clock.latest)
        }
        database.checkpoint()
        if database.files.fault != nil { try? recoverFiles() }
    }

    /// Writes `work` in one transaction, publishes the changes, and answers. If a part of the work causes a failure,
    /// the work is split into several transactions.
    func process(_ work: [WriteQueue.Work]) {
        processUntilSent(work)
        commitSent(work)
    }

    /// The first step of `process`. It is the only one unless `hasSent`.
    func processUntilSent(_ work: [WriteQueue.Work]) {
        if case .chore(let chore) = work.first { return chore.run(self) }
        lookForRoom(for: work)
        do throws(StoreError) {
            try transact(Transaction.Options(allowsEarlySending: true)) { (transaction) throws(StoreError) in
                for piece in work { try piece.run(&transaction) }
            }
            // The commit stands, but it may lie behind a gap in the log.
            if context.configuration.synchronous == .normal, let error = database.vitals.syncFailure.value {
                throw error
            }
            if !hasSent { answer(work) }
        } catch {
            // One request must not make the others fail, nor cost each of them a transaction.
            if work.count > 1, !error.concernsAllRequests, !isUnreadable {
                process(Array(work.prefix(work.count / 2)))
                process(Array(work.dropFirst(work.count / 2)))
            } else {
                recovery.saveAtOnce(database)
                noteFailure(error)
                fail(work, with: error)
            }
        }
    }

    /// The second step of `process`. Nothing runs again after a failure, since it could get other stamps or be refused. The
    /// clock keeps the stamps that peers have.
    func commitSent(_ work: [WriteQueue.Work]) {
        guard let open: Sent = sent.take() else { return }
        do throws(StoreError) { try commit(&open.transaction, &open.news) } catch {
            database.rollBack(after: error)
            news.shared.endEarlyCommit()
            recovery.saveAtOnce(database)
            noteFailure(error)
            let told: StoreError = context.configuration.earlySending.error(afterSending: error, path: path)
            for piece in work { piece.fail(told) }
            return
        }
        answer(work)
    }

    private func answer(_ work: [WriteQueue.Work]) {
        if room?.admitsWrites == false { noteFailure(.diskFull(path: path)) } else { noteSuccess() }
        for piece in work {
            // The rows are stored whatever happens here, and each repair tries again.
            if case .merge(let request, _) = piece, request.endsBackfill { try? endBackfillIfDue() }
            piece.answer()
        }
        saveTreeIfDue()
        database.checkpointAfterAnswers()
    }

    /// No write is refused because the disk was full a moment ago.
    private func lookForRoom(for work: [WriteQueue.Work]) {
        guard database.files.isFrozen || room?.admitsWrites == false, work.contains(where: \.needsRoom) else { return }
        database.forgetRoom()
        if database.files.isFrozen { try? recoverFiles() }
    }

    /// On a nearly full disk, deletes get another try without the writes that shared their transaction. If that does not
    /// help, those of clients get the `Ballast`.
    private func fail(_ work: [WriteQueue.Work], with error: StoreError) {
        var retries: Bool = false
        if DiskFault(error) == .full {
            if work.contains(where: \.needsRoom) {
                retries = room != nil || database.files.isFrozen
            } else if work.contains(where: { $0.arrival != nil }), Ballast.release(of: path, in: database.files.system)
            {
                retries = true
                try? recoverFiles()
            }
        }
        for piece in work where !retries || piece.needsRoom { piece.fail(error) }
        if retries, case let rest = work.filter({ !$0.needsRoom }), !rest.isEmpty { process(rest) }
    }

    private func noteFailure(_ error: StoreError) {
        guard let fault = DiskFault(error) else { return }
        let isFull: Bool = database.files.isFrozen || room?.admitsWrites == false
        let level: DiskSpace.Level = isFull ? .full : room == nil ? .ample : .low
        atFailure = (database.connection.changeCount, level)
        database.vitals.failure.value = fault
    }

    /// A transaction that has written nothing says nothing about the disk.
    private func noteSuccess() {
        guard let count = atFailure?.changeCount, count != database.connection.changeCount else { return }
        atFailure = nil
        database.vitals.failure.value = nil
    }

    /// Lets the fault `failing` end without a client's write, since a load balancer sends none to such a node. Call this
    /// between transactions.
    func probeDisk() {
        guard database.vitals.fault == .failing else { return }
        do throws(StoreError) {
            // SQLite writes the first page for this, though nothing changes.
            try transact { (transaction) throws(StoreError) in
                let version: Int64 = try database.connection.integer("PRAGMA user_version")
                try database.connection.execute("PRAGMA user_version = \(version)")
            }
        } catch { return noteFailure(error) }
        database.syncLog()
        atFailure = nil
        database.vitals.failure.value = nil
    }

    /// Lets the fault `full` begin and end without a write, and keeps the `Ballast`. Call this between transactions.
    ///
    /// A write that has failed on an ample disk has met a quota. Only another write shows the end of that.
    func measureSpace() {
        Ballast.keep(beside: database.files)
        let space: DiskSpace? = DiskSpace(of: database.files, database.connection)
        database.vitals.space.value = space
        guard let level = database.files.isFrozen ? .full : space?.level, database.vitals.failure.value != .failing
        else { return }
        if level == .full {
            atFailure = (database.connection.changeCount, level)
            database.vitals.failure.value = .full
        } else if let former = atFailure?.level, former != .ample {
            atFailure = nil
            database.vitals.failure.value = nil
        }
    }

    /// See `FileRecovery`.
    func recoverFiles() throws(StoreError) {
        let recovered: WriterConnection?
        do { recovered = try recovery.recover(database, moving: &state) } catch {
            // An idle node tells of it too. A simulated one meets it in its writes.
            if database.files.system.vfsName == nil, database.files.fault != nil { noteFailure(error) }
            throw error
        }
        guard let new = recovered else { return }
        let wasRemoved: Bool = !database.files.isFrozen || database.files.fault != nil
        database = new
        database.vitals.syncFailure.value = nil
        database.vitals.isOverwritten.set(false)
        if wasRemoved { news.publish(OutsideChanges(recoveredFiles: 1)) }
    }
}
