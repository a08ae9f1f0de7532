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

    /// The same for the writes of one transaction that have changed nothing. After a failure these are all of them.
    package func cover(_ writes: [RecordWrite], _ outcomes: [RecordOutcome]) async {
        // A record that was found by its key may have another id than the write.
        if case .exists(let row)? = outcomes.last { return await cover(writes.map(\.key) + [row.key]) }
        guard outcomes.last?.isFailure != true else { return await cover(writes.map(\.key)) }
        await cover(outcomes.compactMap { if case .unchanged(let row) = $0 { row.key } else { nil } })
    }

    /// The same for a request that an earlier execution has carried out.
    package func cover(_ replays: [Replay], of key: IdempotencyKey) async {
        await cover(replays.map(\.key) + [key.receipt])
    }

    /// The outcomes of a request if this node has all of an earlier execution. It writes nothing, so it needs no room.
    package func replay(of key: IdempotencyKey, for user: UserID? = nil) async throws(NodeError) -> [RecordOutcome] {
        let store: Store = try servingStore
        let result: Result<[RecordOutcome], StoreError> = await withUnsafeContinuation { task in
            store.submit([], mode: .dryRun, key: key, for: user) { task.resume(returning: $0) }
        }
        return try result.mapError { NodeError($0) }.get()
    }
}

extension NodeError {
    static let keyLocation: String = "header.Idempotency-Key"

    static let reusedKey = NodeError(faults: [
        RequestFault(message: "expected a new key, since another request has used this one", location: keyLocation)
    ])

    static let incompleteRepeat = NodeError(
        .unavailable, "the first request with this key has succeeded, and only a part of it has reached this node")

    /// `nil` unless the key itself is the cause of a failure.
    package init?(ofKeyIn outcomes: [RecordOutcome]) {
        guard case .rejected(let rejection)? = outcomes.last else { return nil }
        switch rejection.cause {
        case .reusedKey: self = .reusedKey
        case .incompleteRepeat: self = .incompleteRepeat
        default: return nil
        }
    }
}
