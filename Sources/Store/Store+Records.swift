package import ACSReplicatedData
package import ACSRuntime

/// The records of collections.
extension Store {
    /// Writes run in the order of their arrival, so users cannot take turns. Each gets a quarter of the writer's queue.
    static let maxWaitingWritesOfUser: Int = 4_096

    /// Number of records in all collections, declared or not, without tombstones and receipts. Read from memory.
    package var recordCount: Int {
        max(0, rows.shared.read { index, _ in index.recordCount } - rows.shared.receiptCount.value)
    }

    /// For each declared collection, the values that have another type than their field. Read from memory.
    package var mistypedCounts: [String: Int] { rows.shared.mistypedCounts }

    /// The first few tables in the file that keep rows of other programs which the node has set aside.
    package var asideTables: [String] { rows.shared.asideTables }

    /// The collections that have records here and no declaration, by name, among the first thousand. Read from memory.
    package var undeclaredCollections: [String] { rows.shared.undeclared.value }

    /// `nil`: there is no such record, or it has expired.
    package func record(_ key: RowKey) async throws(StoreError) -> EncodedRow? {
        let isTaken: Bool = try await takeWaitingEdit(of: key)
        let row = try await readers.read(.short) { [nodeID] (reader) throws(StoreError) in
            isTaken ? try reader.record(key) : try reader.editedRecord(key, origin: nodeID)
        }
        return row?.record?.isAlive(at: wallMilliseconds) == true ? row : nil
    }

    /// When the record was deleted or last written, in milliseconds since 1970; `nil`: it has neither row nor tombstone.
    package func lastWrite(of key: RowKey) async throws(StoreError) -> Int64? {
        try await chore { (core) throws(StoreError) in
            try core.database.rows.load(key)?.encoded.header.latestStamp.time.milliseconds
        }
    }

    /// One snapshot of a declared collection. Throws `cancelled` after `timeLimit`.
    package func page(_ query: RecordQuery, timeLimit: Duration) async throws(StoreError) -> RecordQuery.Page {
        try await read(query, QueryBudget(query, rowCount: query.limit)) { (reader, query) throws(StoreError) in
            try reader.page(query, timeLimit: timeLimit)
        }
    }

    /// The number of records that meet the query's conditions. Throws `cancelled` after `timeLimit`.
    package func count(_ query: RecordQuery, timeLimit: Duration) async throws(StoreError) -> Int {
        let count: Int = try await read(query, queryNotes.budget(toCount: query)) {
            (reader, query) throws(StoreError) in
            try reader.count(query, timeLimit: timeLimit)
        }
        queryNotes.note(count: count, of: query)
        return count
    }

    /// Runs a query for `ListCaller.current`, without the records that have expired. `body` may run twice. Throws
    /// `cancelled` if the caller has gone or the task is cancelled, and `overloaded` if no reader becomes free.
    func read<Value: Sendable>(
        _ query: RecordQuery, _ budget: QueryBudget,
        _ body: @escaping @Sendable (Reader, RecordQuery) throws(StoreError) -> Value
    ) async throws(StoreError) -> Value {
        let (query, isCancelled): (RecordQuery, AtomicFlag) = (hidingExpired(query), AtomicFlag())
        var caller: ListCaller = ListCaller.current ?? ListCaller()
        caller.isThere = { [isThere = caller.isThere] in !isCancelled.isSet && isThere() }
        let result: Result<Value, StoreError> = await withTaskCancellationHandler { [caller] in
            await readers.list(for: caller, budget: budget) { [queryNotes] (reader) throws(StoreError) in
                let start: ContinuousClock.Instant = .now
                defer { queryNotes.note(.now - start, of: query, on: reader) }
                return try body(reader, query)
            }
        } onCancel: {
            isCancelled.set()
        }
        if case .failure(.corrupt) = result { hasMetDamage.set() }
        return try result.get()
    }

    /// Carries out the writes in order, in one transaction.
    package func write(_ writes: [RecordWrite], mode: RecordWrite.Mode = .atomic) async throws(StoreError)
        -> [RecordOutcome]
    {
        try await write(.records(writes, mode: mode))
    }

    /// The same without a task. `reply` runs once, mostly on the writer's thread, and must return at once. It gets
    /// `overloaded` if `user` has too many writes waiting.
    package func submit(
        _ writes: [RecordWrite], mode: RecordWrite.Mode, key: IdempotencyKey? = nil, for user: UserID?,
        reply: @escaping @Sendable (Result<[RecordOutcome], StoreError>) -> Void
    ) {
        if let user, !waitingWrites.update({ $0.take(writes.count, for: user, limit: Self.maxWaitingWritesOfUser) }) {
            return reply(.failure(.overloaded))
        }
        let request: WriteRequest<[RecordOutcome]> = .records(writes, mode: mode, key: key)
        let first: FirstAnswer<[RecordOutcome]> = .init { [waitingWrites, count = writes.count] in
            if let user { waitingWrites.update { $0[user] -= count } }
            reply($0)
        }
        writer.queue.submit(
            LocalWrite(
                bytes: request.bytes, arrival: wallClock().milliseconds, needsRoom: request.needsRoom,
                reply: first.take, request.body))
    }
}
