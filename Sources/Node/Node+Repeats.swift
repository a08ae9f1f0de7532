package import ACSReplicatedData
internal import ACSAPIValues
package import ACSRuntime
internal import ACSStore

/// Writes that change nothing, such as a repeated create or delete. See DESIGN.md, "Repeated writes".
extension Node {
    /// Sends the rows of these keys again, so that `confirmWrites` covers them, whoever has written them.
    package func cover(_ keys: [RowKey]) async {
        guard !keys.isEmpty, let store, let driver else { return }
        do { try await store.resend(keys) } catch { await driver.skipNumber() }
    }

    /// The same for the writes of one transaction that have changed nothing. After a failure these are all of them, and
    /// after a repeat its receipt too.
    func cover(_ outcomes: [RecordOutcome], of writes: [RecordWrite], key: IdempotencyKey?) async {
        if let key, case let replayed = outcomes.replays.map(\.key), !replayed.isEmpty {
            return await cover(replayed + [(key.writing(replayed) ?? key).receipt])
        }
        // A record that was found by its key may have another id than the write.
        if case .exists(let row)? = outcomes.last { return await cover(writes.map(\.key) + [row.key]) }
        guard outcomes.last?.isFailure != true else { return await cover(writes.map(\.key)) }
        await cover(outcomes.compactMap { if case .unchanged(let row) = $0 { row.key } else { nil } })
    }

    /// The outcomes of a request if this node has all of an earlier execution. It writes nothing, so it needs no room.
    ///
    /// - Parameter isWanted: gets the replays, or the rejection of the key, or no outcome. If it returns `false`, no row is
    ///   sent again, and the result is `nil`.
    package func replay(of key: IdempotencyKey, for user: UserID? = nil, if isWanted: ([RecordOutcome]) -> Bool)
        async throws(NodeError) -> Unconfirmed<[RecordOutcome]>?
    {
        let store: Store = try servingStore
        let result: Result<[RecordOutcome], StoreError> = await withUnsafeContinuation { task in
            store.submit([], mode: .dryRun, key: key, for: user) { task.resume(returning: $0) }
        }
        let outcomes: [RecordOutcome] = try result.mapError { NodeError($0) }.get()
        guard isWanted(outcomes) else { return nil }
        await cover(outcomes, of: [], key: key)
        return Unconfirmed(outcomes)
    }
}

extension NodeError {
    static let keyLocation: String = "header.Idempotency-Key"

    static let reusedKey = NodeError(faults: [
        RequestFault(message: "expected a new key, since another request has used this one", location: keyLocation)
    ])

    static let severalSites = NodeError(faults: [
        RequestFault(
            message: "expected records of one site at most; send a request with a key of its own for each site",
            location: keyLocation)
    ])

    static let incompleteRepeat = NodeError(
        .unavailable, "the first request with this key has succeeded, and only a part of it has reached this node")

    /// `nil` unless the key itself is the cause of a failure.
    init?(ofKeyIn outcomes: [RecordOutcome]) {
        guard case .rejected(let rejection)? = outcomes.last else { return nil }
        switch rejection.cause {
        case .reusedKey: self = .reusedKey
        case .incompleteRepeat: self = .incompleteRepeat
        case .severalSites: self = .severalSites
        default: return nil
        }
    }
}
