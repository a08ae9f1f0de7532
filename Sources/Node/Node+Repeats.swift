package import ACSReplication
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
        guard outcomes.last?.isFailure != true else { return await cover(writes.map(\.key)) }
        await cover(zip(writes, outcomes).compactMap { if case .unchanged = $1 { $0.key } else { nil } })
    }
}
