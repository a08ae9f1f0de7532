internal import Replication

/// The state of the writer thread: the only connection that writes, and the way from requests to transactions.
///
/// For one thread at a time: `Store.open` makes it, then the writer thread takes it over.
final class WriterCore {
    let connection: Connection
    let rows: RowWriter
    private let path: String
    /// The cluster, as committed.
    private var cluster: ClusterIdentity
    /// The cluster that the transaction under way takes over, and the rows as hashed with its key.
    private var adoption: (cluster: ClusterIdentity, loaded: Loader.Loaded?)?
    private let begin: Statement
    private let commit: Statement
    private var clockBound: ClockBound
    private var dataVersion: DataVersion
    private let news: CommitNews
    private let logFiles: LogFiles
    private var damageReadings = DamageReadings()
    /// Another program has written, and the rows could not be read since. No request can be carried out.
    private var isUnreadable = false
    /// How often all rows were read.
    private(set) var readingCount = 0

    /// `dataVersion`: SQLite's data version when the rows were read. `bound`: the durable bound of the clock.
    init(
        path: String, connection: consuming Connection, rows: RowWriter, bound: HybridTime, dataVersion: Int64,
        cluster: ClusterIdentity, logFiles: LogFiles, news: CommitNews
    ) throws(StoreError) {
        self.path = path
        self.cluster = cluster
        self.rows = rows
        begin = try Statement("BEGIN IMMEDIATE", on: connection)
        commit = try Statement("COMMIT", on: connection)
        clockBound = try ClockBound(bound, on: connection)
        self.dataVersion = try DataVersion(dataVersion, on: connection)
        self.connection = connection
        self.news = news
        self.logFiles = logFiles
    }

    /// Takes over the identity of another cluster if this one gives way to it. Runs within the transaction under way,
    /// and hashes the rows that this has changed too.
    func adopt(_ other: ClusterIdentity) throws(StoreError) {
        let own = adoption?.cluster ?? cluster
        guard let other = own.taking(over: other) else { return }
        try ClusterRecord.write(other, connection)
        var loaded = adoption?.loaded
        if !own.isSameCluster(as: other) { loaded = try rows.rehash(for: other, connection, path: path) }
        adoption = (other, loaded)
    }

    /// Works until the queue is closed and empty, then leaves a database without a log.
    func run(_ queue: WriteQueue) {
        while let work = queue.next() { process(work) }
        finish()
    }

    /// The last step of a clean end.
    func finish() {
        // No time after `latest` was given out, so a restart need not skip ahead to the reserved bound. If one of these
        // two steps fails, nothing is lost.
        try? clockBound.store(rows.clock.latest)
        try? connection.execute("PRAGMA wal_checkpoint(TRUNCATE)")
    }

    /// Writes `work` in one transaction, publishes the changes, and answers. If a part of the work causes a failure,
    /// the work is split into several transactions.
    func process(_ work: [WriteQueue.Work]) {
        do throws(StoreError) {
            news.publish(try transactionWithRoom(work))
            for piece in work { piece.answer() }
        } catch {
            // One request must not make the others fail, nor cost each of them a transaction.
            if work.count > 1, !error.concernsAllRequests, !isUnreadable {
                process(Array(work.prefix(work.count / 2)))
                process(Array(work.dropFirst(work.count / 2)))
            } else {
                for piece in work { piece.fail(error) }
            }
        }
    }

    /// On a full disk, the log itself may take the room. So it is moved into the database and
    /// truncated, and the work is tried again.
    private func transactionWithRoom(_ work: [WriteQueue.Work]) throws(StoreError) -> CommitNews.Item {
        do throws(StoreError) {
            return try transaction(work)
        } catch {
            switch error {
            case .diskFull:
                try? connection.execute("PRAGMA wal_checkpoint(TRUNCATE)")
                return try transaction(work)
            case .corrupt, .rowChanged: return try transactionReadingAnew(work, after: error)
            default: throw error
            }
        }
    }

    /// The work has met damage, perhaps only that of an index. Reading all rows repairs it,
    /// unless the file has other damage.
    private func transactionReadingAnew(
        _ work: [WriteQueue.Work], after damage: StoreError
    ) throws(StoreError) -> CommitNews.Item {
        var damage = damage
        if !isUnreadable, damageReadings.isDue() {
            do throws(StoreError) {
                // The repairs of this reading stay, even if the work fails again.
                news.publish(try transaction([], readsAnew: true))
                let item = try transaction(work)
                damageReadings.noteSuccess()
                return item
            } catch { damage = error }
        }
        guard case .rowChanged(_, let id) = damage else { throw damage }
        throw .corrupt(path: path, reason: "the row \(id) is found damaged again and again")
    }

    private func readAll() throws(StoreError) -> Loader.Loaded {
        readingCount += 1
        return try rows.reload(connection, path: path)
    }

    /// Runs the work in one durable transaction. If it throws, nothing has changed except the
    /// clock, which does not go back.
    private func transaction(
        _ work: [WriteQueue.Work], readsAnew: Bool = false
    ) throws(StoreError) -> CommitNews.Item {
        guard !connection.hasMoved else { throw .ioError(path: path, reason: "the file was removed or renamed") }
        if let missing = logFiles.missing {
            // That log alone may hold acknowledged writes.
            try? connection.execute("PRAGMA wal_checkpoint(TRUNCATE)")
            throw .ioError(path: path, reason: "\(missing) was removed or replaced; restart the node")
        }
        try begin.run()
        // The time starts only now, since BEGIN waits for other programs that have locked the database.
        let start = ContinuousClock.now
        do throws(StoreError) {
            let version = try dataVersion.current()
            // Another program has written while this one runs. It should not, but the tree has to stay right even then.
            isUnreadable = version != dataVersion.known
            var reloaded = isUnreadable || readsAnew ? try readAll() : nil
            isUnreadable = false
            for piece in work { try piece.run(self) }
            if let rehashed = adoption?.loaded {
                let changes = reloaded?.changes ?? OutsideChanges()
                reloaded = rehashed
                reloaded?.changes += changes
            }
            let bound = rows.reserveTime()
            if bound != clockBound.durable { try clockBound.store(bound) }
            try commit.run()
            clockBound.durable = bound
            dataVersion.known = version
            cluster = adoption?.cluster ?? cluster
            adoption = nil
            return CommitNews.Item(
                reloaded: reloaded, cluster: cluster, changes: rows.takeChanges(), duration: .now - start)
        } catch {
            connection.rollBack()
            _ = rows.takeChanges()
            rows.hash(for: cluster)
            adoption = nil
            throw error
        }
    }
}
