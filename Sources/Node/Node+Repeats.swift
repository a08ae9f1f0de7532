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
        // A record that was found by its key may have another id than the write.
        if case .exists(let row)? = outcomes.last { return await cover(writes.map(\.key) + [row.key]) }
        guard outcomes.last?.isFailure != true else { return await cover(writes.map(\.key)) }
        await cover(outcomes.compactMap { if case .unchanged(let row) = $0 { row.key } else { nil } })
    }
}
