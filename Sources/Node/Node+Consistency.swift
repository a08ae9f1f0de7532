package import Replication
package import Store
internal import Transport

/// Tokens and write concern, for requests. The rules are those of the core.
extension Node {
    /// Waits until this node has the writes of the token.
    package func wait(for token: SyncToken) async throws(StoreError) -> Wait.End.Cause {
        guard let store else { throw .closed }
        guard let driver else {
            return token.heads.allSatisfy { $0.stream.origin == store.nodeID } ? .met : .writerGone
        }
        guard !driver.positions.holds(token, own: store.stream) else { return .met }
        let cause = await driver.wait(.token(token)).cause
        if cause == .met { driver.positions.noteHeld(token) }
        return cause
    }

    /// Call this after a write, with a token that `wait(for:)` has met. Adds the write to the token, and waits for the
    /// replicas of the concerns. The result is `nil` without a concern.
    package func finishWrite(_ token: inout SyncToken, _ concerns: [WriteConcern]) async throws(StoreError) -> Wait.End?
    {
        guard let store else { throw .closed }
        guard let driver else {
            token.add(.init(stream: store.stream, head: 1), at: .zero + .nanoseconds(1))
            let isMet = concerns.allSatisfy { if case .count(let count) = $0 { count <= 1 } else { true } }
            return concerns.isEmpty ? nil : Wait.End(isMet ? .met : .timedOut)
        }
        guard let head = await driver.positions.head(covering: store.committedRowCount) else { throw .closed }
        token.add(.init(stream: store.stream, head: head), at: driver.now)
        return concerns.isEmpty ? nil : await driver.wait(.replicas(concerns, upTo: head))
    }
}

extension Store {
    fileprivate var stream: StreamID { StreamID(origin: nodeID, start: streamStart) }
}
