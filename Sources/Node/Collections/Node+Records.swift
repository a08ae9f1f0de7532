internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSReplicatedData
package import ACSReplication
package import ACSRuntime
package import ACSStore

/// Reads and writes of records. The REST API and the library both use these calls, and no others.
extension Node {
    /// A write keeps records of this size while it waits for replicas. No limit of the server counts them, and a short
    /// request can change records of many megabytes.
    private static let maxWaitingBytes: Int = 64 << 10

    /// SQLite may work this long for one page, or for one count.
    private var queryTimeLimit: Duration { configuration.database.queryTimeout }
    /// The same for sorting a whole list, whose first page has kept that limit.
    private var sortTimeLimit: Duration { max(.seconds(30), queryTimeLimit) }

    /// The store, while callers may use it.
    var servingStore: Store {
        get throws(NodeError) {
            guard isServing, !life.hasEnded, let store else {
                guard let reason = life.reasonNotToRun else { throw NodeError(notReady: readiness) }
                throw NodeError(.notReady, readiness == .starting || life.hasEnded ? reason : readiness.message)
            }
            return store
        }
    }

    /// `nil`: there is no such record, or it has expired.
    package func row(_ key: RowKey) async throws(NodeError) -> EncodedRow? {
        let store: Store = try servingStore
        do { return try await store.record(key) } catch { throw NodeError(error) }
    }

    /// One page, of one moment. A list that has begun may go on while the node does not serve.
    package func page(_ query: RecordQuery) async throws(NodeError) -> RecordQuery.Page {
        let store: Store = if let store, query.cursor != nil { store } else { try servingStore }
        do { return try await store.page(query, timeLimit: queryTimeLimit) } catch {
            throw NodeError(error, of: query)
        }
    }

    /// All records of the query, of one moment.
    func list(_ query: RecordQuery) async throws(NodeError) -> SpooledList {
        let store: Store = try servingStore
        let limit: Duration = query.isComputed ? queryTimeLimit : sortTimeLimit
        do { return try await store.list(query, timeLimit: limit) } catch {
            guard case .diskFull = error else { throw NodeError(error, of: query) }
            throw NodeError(
                .unavailable,
                "there is no disk space for a copy of this list; read it in pages, or in the order of the ids")
        }
    }

    /// About `maxBytes` of a collection's records after this id, by id. Empty at the end.
    func records(of collection: String, after id: String?, maxBytes: Int) async throws(NodeError) -> [Item] {
        let (store, last): (Store, RowKey?) = (
            try servingStore, id.map { RowKey(.record, ByteString("\(collection)/\($0)")) }
        )
        do { return try await store.items(of: .collection(collection), after: last, maxBytes: maxBytes) } catch {
            throw NodeError(error)
        }
    }

    /// The number of records that meet the query's conditions.
    package func count(_ query: RecordQuery) async throws(NodeError) -> Int {
        let store: Store = try servingStore
        do { return try await store.count(query, timeLimit: queryTimeLimit) } catch {
            throw NodeError(error, of: query)
        }
    }

    /// Reads the record that a long cursor names.
    package func completeCursor(of selection: inout RecordSelection) async throws(NodeError) {
        guard let (id, _) = selection.cursorRecord else { return }
        guard let key = RowKey(collection: selection.layout.name, id: id) else { throw .noSuchRecord }
        try selection.completeCursor(from: await row(key)?.record)
    }

    /// Carries out the writes in one transaction. Returns when they are on this node's disk, and `confirm` gives out their
    /// outcomes. Throws if the key was used for another request, or only a part of its first execution is here.
    ///
    /// - Parameters:
    ///   - key: for atomic writes that the client may repeat.
    ///   - concerns: those that the caller expects to pass to `confirm`. They only save time: the task of a usual write then
    ///     suspends once for both the disk and the replicas. `nil`: the caller will wait for nothing.
    ///   - user: one who has only a share of the writer's queue.
    ///   - refusal: returns an error for outcomes that need no replicas. This call throws it, and sends no row again.
    package func write(
        _ writes: [RecordWrite], _ mode: RecordWrite.Mode, key: IdempotencyKey? = nil,
        expecting concerns: [ACSReplication.WriteConcern]?, for user: UserID? = nil,
        refusal: ([RecordOutcome]) -> NodeError? = { _ in nil }
    ) async throws(NodeError) -> Unconfirmed<[RecordOutcome]> {
        let (outcomes, confirmation) = try await submit(writes, mode, key: key, concerns: concerns, for: user)
        if let concerns, let confirmation { return Unconfirmed(outcomes, earlyWait: (concerns, confirmation)) }
        if let error = NodeError(ofKeyIn: outcomes) ?? refusal(outcomes) { throw error }
        await cover(outcomes, of: writes, key: key)
        return Unconfirmed(outcomes)
    }

    /// Also waits for the concerns if each write has changed its record, and these are small.
    private func submit(
        _ writes: [RecordWrite], _ mode: RecordWrite.Mode, key: IdempotencyKey? = nil,
        concerns: [ACSReplication.WriteConcern]? = nil, for user: UserID? = nil
    ) async throws(NodeError) -> (outcomes: [RecordOutcome], confirmation: Confirmation?) {
        guard !writes.isEmpty else { return ([], nil) }
        let store: Store = try servingStore
        let (result, confirmation): (Result<[RecordOutcome], StoreError>, Confirmation?) = await withUnsafeContinuation
        { task in
            store.submit(writes, mode: mode, key: key, for: user) { [self] result in
                guard let concerns, Self.mayWaitAtOnce(after: result, mode) else {
                    return task.resume(returning: (result, nil))
                }
                confirmWrites(in: store, concerns) { task.resume(returning: (result, $0)) }
            }
        }
        var outcomes: [RecordOutcome] = try result.mapError { NodeError(ofWrite: $0) }.get()
        if outcomes.contains(where: { $0.compactable != nil }) {
            do throws(NodeError) { try await retryCompacting(writes, mode, key, &outcomes, for: user) } catch {
                // The caller has to learn which of its separate writes are stored.
                guard mode == .separate else { throw error }
            }
        }
        noteCrowding(in: outcomes)
        return (outcomes, confirmation)
    }

    /// Whether the commit has put all rows of the outcomes into the stream, and they may stay in memory during a wait.
    private static func mayWaitAtOnce(after result: Result<[RecordOutcome], StoreError>, _ mode: RecordWrite.Mode)
        -> Bool
    {
        guard mode != .dryRun, case .success(let outcomes) = result else { return false }
        return outcomes.allSatisfy { $0.isChange }
            && outcomes.reduce(0) { $0 + ($1.row?.bytes.count ?? 0) } <= maxWaitingBytes
    }

    /// Carries out any number of writes to one collection, each by itself. Throws at the first that a record rejects.
    ///
    /// For bulk work such as an import, which promises only this node's disk. A write that changes nothing does not enter
    /// the stream, so a later token or concern covers only the changes.
    package func writeLocally(each writes: [RecordWrite], by rules: RecordRules) async throws(NodeError)
        -> [RecordOutcome]
    {
        var outcomes: [RecordOutcome] = []
        var rest = BulkRest(writes)
        while let next = rest.next {
            let part: [RecordOutcome] = try await submit(Array(next), .separate).outcomes
            for (index, outcome) in zip(next.indices, part) {
                guard case .rejected(let rejection) = outcome else { continue }
                let error: NodeError = rules.error(for: rejection)
                throw NodeError(error.code, "the record \(next[index].key.id.debugDescription): \(error)")
            }
            rest.removeFirst(part.count)
            outcomes += part
        }
        return outcomes
    }
}

extension RecordOutcome {
    fileprivate var isChange: Bool {
        switch self {
        case .created, .updated, .deleted: true
        case .unchanged, .replayed, .exists, .missing, .refused, .rejected: false
        }
    }
}

extension NodeError {
    init(ofWrite error: StoreError) {
        switch error {
        case .tooLarge(_, FieldValue.maxBytes):
            let message: String = "expected at most \(FieldValue.maxBytes) bytes in a patched value"
            self.init(faults: [RequestFault(message: message, location: "body")])
        case .tooLarge:
            let size: Int = RecordWrite.maxTouchedBytes >> 20
            self.init(.tooLarge, "the records of the batch have over \(size) MiB; send fewer at once")
        default: self.init(error)
        }
    }

    fileprivate init(_ error: StoreError, of query: RecordQuery) {
        // SQLITE_ERROR and SQLITE_TOOBIG: a sum beyond 64 bits, or a function of a view that cannot take a value.
        if query.isComputed, case .failed(_, let code, let reason) = error, [1, 18].contains(code) {
            self.init(.invalid, "the query has failed: \(reason)")
            return
        }
        guard error == .cancelled else {
            self.init(error)
            return
        }
        if Task.isCancelled {
            self = .cancelled
        } else if ListCaller.current?.isThere() == false {
            self.init(.cancelled, "the list is no longer wanted")
        } else {
            self.init(.slowQuery, "the query took too long; \(query.advice)")
        }
    }
}
