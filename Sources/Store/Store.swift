package import ACSMembership
package import ACSReplicatedData
internal import ACSRuntime
package import Transport

/// The todos and records of this node in one SQLite file. Every write is durable before it is acknowledged.
///
/// One thread writes, and shares each commit among all waiting requests. Other threads read, and never wait for the
/// writer. A write is carried out even if its task is cancelled. It is stamped with the time of its arrival.
package final class Store: Sendable {
    /// The random id of this database, which it has from the beginning. It is the origin in all stamps of this node.
    package let nodeID: NodeID
    /// The number of this start. It is greater at each start of this database.
    package let streamStart: UInt64
    /// The rows that local writes have changed, in the order of the commits. For one consumer. If it falls behind, the
    /// oldest rows are dropped, and walks repair that.
    package let committed: BatchQueue<EncodedRow>

    /// The path of the file: absolute and without symbolic links.
    package let path: String
    /// See `DatabaseLock.crashTimes`.
    package let crashTimes: [Int64]
    private let files: any FileSystem
    private let hasMembersOfOtherSeeds: Bool
    let wallClock: @Sendable () -> WallReading
    let rows: IndexedRows
    let writer: Writer
    let waitingWrites = LockedBox(UserCounts())
    let readers: ReaderPool
    let spool: ListSpool = ListSpool()
    let queryNotes: QueryNotes
    /// Where a shift of expiries that has failed goes on.
    let unfinishedShift: LockedBox<(shift: ExpiryShift, place: ExpiryPlace)?> = LockedBox(nil)
    /// See `suspectsDamage`.
    let hasMetDamage = AtomicFlag()

    init(_ opened: OpenedStore, _ configuration: StoreConfiguration, writer: Writer, readers: ReaderPool) {
        (path, nodeID, streamStart) = (opened.path, opened.nodeID, opened.streamStart)
        (committed, rows) = (opened.committed, opened.rows)
        (files, wallClock) = (configuration.files, configuration.wallClock)
        crashTimes = opened.lock.crashTimes
        hasMembersOfOtherSeeds = opened.hasMembersOfOtherSeeds
        queryNotes = QueryNotes(configuration)
        self.writer = writer
        self.readers = readers
    }

    /// Tells the threads to end, and does not wait for them as `close` does.
    deinit {
        readers.beginClose()
        writer.queue.close()
        committed.finish()
    }

    // MARK: Reading

    /// `nil`: there is no such todo.
    package func todo(_ address: TodoAddress) async throws(StoreError) -> Todo? {
        try await readers.read(.short) { (reader) throws(StoreError) in try reader.todo(address) }
    }

    /// At most `limit` todos after `cursor`, newest first; those of one moment by `ties`. `isCompleted`: only
    /// completed or only open ones. A page is one snapshot, and a todo that is created meanwhile never appears twice.
    package func page(
        after cursor: TodoCursor? = nil, limit: Int, isCompleted: Bool? = nil, ties: TodoCursor.Ties = .byID
    ) async throws(StoreError) -> [Todo] {
        try await readers.read(.list) { (reader) throws(StoreError) in
            try reader.todos(after: cursor, limit: limit, isCompleted: isCompleted, ties: ties)
        }
    }

    /// The rows that have entered `committed`. An acknowledged write is among them.
    package var committedRowCount: Int { rows.shared.committedRows.value }

    /// Number of todos, without tombstones. Read from memory.
    package var todoCount: Int { rows.shared.read { index, _ in index.todoCount } }

    /// Root and count of the hash tree, tombstones included. Read from memory.
    package var summary: TreeSummary { rows.shared.read { index, _ in index.tree.summary } }

    // MARK: Writing

    /// Only `Row.maxKeyBytes` and `Row.maxTextBytes` are checked here: REST checks its own limits. An update without values
    /// only reads.
    package func write(_ write: TodoWrite) async throws(StoreError) -> TodoOutcome {
        guard write.action == .update, write.text == nil, write.isCompleted == nil else {
            return try await self.write(.todo(write))
        }
        return try await todo(write.address).flatMap(write.idleOutcome) ?? .missing
    }

    /// Carries out the writes in order, in as many parts as they need. Returns the number of those that have changed a todo.
    package func write(_ writes: [TodoWrite]) async throws(StoreError) -> Int {
        var rest = BulkRest(writes)
        var count: Int = 0
        while let next = rest.next {
            let part: (doneCount: Int, writtenCount: Int) = try await write(.todos(next))
            rest.removeFirst(part.doneCount)
            count += part.writtenCount
        }
        return count
    }

    // MARK: Members, counters, end

    /// The cluster that this database belongs to. Read from memory.
    package var cluster: ClusterIdentity { rows.shared.cluster }

    /// The members that were saved last, for the start of a node, sorted by name. Rows with an unreadable address are left out.
    package func knownMembers() async throws(StoreError) -> [KnownMember] {
        guard !hasMembersOfOtherSeeds else { return [] }
        return try await readers.read(.walk) { (reader) throws(StoreError) in try reader.knownMembers() }
    }

    /// Replaces the saved members.
    package func saveKnownMembers(_ members: [KnownMember]) async throws(StoreError) {
        try await write(bytes: members.count * 64) { (transaction) throws(StoreError) in
            try transaction.database.connection.replaceKnownMembers(with: members)
        }
    }

    /// Rows that were not as this node wrote them, found while the store was being opened or since.
    package var outsideChanges: OutsideChanges { rows.shared.outsideChanges }

    /// Grows when all rows were read anew after damage, together with the change of `summary`. Zero after the opening.
    package var damageCount: Int { rows.shared.damageCount }

    /// Rows of `todos` that another program has spoilt, such as by a `created_at` that is no date; as of the last
    /// write. They are not replicated until a program corrects them.
    package var spoiltCount: Int { rows.shared.spoiltCount }

    /// Local writes and merges that wait for the writer now. Read from memory.
    package var waitingWriteCount: Int { writer.queue.waitingCount }

    /// Whether the writer has no work. All changes that a caller has seen before have then reached `onChanges`.
    package var isIdle: Bool { waitingEditCount == 0 && writer.queue.isIdle }

    /// Bytes of the database file and of the log beside it, as the file system tells; 0: there is no such file. Asks
    /// the disk, so do not read it from the cooperative pool.
    package var fileSizes: (database: Int64, log: Int64) { (files.size(of: path), files.size(of: path + "-wal")) }

    /// Answers all waiting requests, moves the log into the database, and closes the file. Later reads and writes throw
    /// `closed`. May be called more than once.
    package func close() async {
        // Readers end first, so that the writer can truncate the log.
        await readers.close()
        await writer.close()
        committed.finish()
    }

    func write<Value>(_ write: WriteRequest<Value>) async throws(StoreError) -> Value {
        try await self.write(
            bytes: write.bytes, arrival: wallClock().milliseconds, needsRoom: write.needsRoom, write.body)
    }

    /// Runs `body` in a transaction that it may share with other requests, and waits until that is durable. `bytes`:
    /// the size of the data in `body`, for the limit of waiting bytes. `arrival`: see `LocalRequest.arrival`.
    func write<Value: Sendable>(
        bytes: Int = 0, arrival: Int64? = nil, needsRoom: Bool = false,
        _ body: @escaping @Sendable (inout Transaction) throws(StoreError) -> Value
    ) async throws(StoreError) -> Value {
        try await answer {
            writer.queue.submit(LocalWrite(bytes: bytes, arrival: arrival, needsRoom: needsRoom, reply: $0, body))
        }
    }

    /// Runs `body` on the writer's thread, between two transactions.
    func chore<Value: Sendable>(
        _ body: @escaping @Sendable (WriterCore) throws(StoreError) -> Value
    ) async throws(StoreError) -> Value {
        try await answer { writer.queue.submit(chore: Chore(reply: $0, body)) }
    }

    private func answer<Value: Sendable>(to submit: (@escaping Reply<Value>) -> Void) async throws(StoreError) -> Value
    {
        let result: Result<Value, StoreError> = await withCheckedContinuation { submit(FirstAnswer($0).take) }
        return try result.get()
    }
}
