internal import ACSCluster
internal import struct Foundation.Data
package import ACSReplication
internal import ACSStore
internal import Transport

/// Tokens and write concern. The rules are those of the core.
extension Node {
    /// A text of at most 512 bytes that stands for all writes which this node has acknowledged so far. Any node of the
    /// cluster can ``wait(for:)`` it, and it is the `Sync-Token` of the REST API.
    ///
    /// - Parameter earlier: a token whose writes the new one covers too. This call waits for them first.
    public func syncToken(after earlier: String? = nil) async throws(NodeError) -> String {
        var token: SyncToken = try await awaited(earlier ?? "")
        _ = try await finishWrite(&token, [])
        return try text(of: token)
    }

    /// Waits until this node has the writes of a ``syncToken(after:)``, for at most 2 s. Later reads show those writes, or
    /// newer ones. An empty text waits for nothing.
    ///
    /// Throws ``NodeError/Code/behindToken`` when the time is over. After ``NodeError/Code/unusableToken``, go on without
    /// the token.
    public func wait(for token: String) async throws(NodeError) { _ = try await awaited(token) }

    /// The token of this text, once this node has its writes.
    package func awaited(_ text: String) async throws(NodeError) -> SyncToken {
        guard !text.isEmpty else { return SyncToken() }
        let store: Store = try servingStore
        let token: SyncToken
        do throws(SyncToken.Failure) {
            token = try SyncToken(Data(base64Encoded: text).map { [UInt8]($0) } ?? [], of: store.cluster)
        } catch {
            // The cluster of the token may turn out to be this node's own.
            if error == .otherCluster, await driver?.look({ core, _ in core.replication.knowsCluster }) == false {
                throw .behindToken
            }
            throw NodeError(error)
        }
        guard let driver else {
            guard token.heads.allSatisfy({ $0.stream.origin == store.nodeID }) else { throw .outdatedToken }
            return token
        }
        guard !driver.positions.holds(token, own: store.stream) else { return token }
        switch await driver.wait(.token(token)).cause {
        case .met: driver.positions.noteHeld(token)
        case .timedOut: throw .behindToken
        case .writerGone: throw .outdatedToken
        case .crowded: throw NodeError(StoreError.overloaded)
        }
        return token
    }

    /// Fetches all that the reachable replicas have stored by now, for at most 5 s. Returns the names of the replicas that
    /// are down, or whose data has not come by then. A node that has not met its cluster adds `Wait.unknownMembers`.
    package func catchUp() async throws(NodeError) -> [String] {
        let store: Store = try servingStore
        try await awaitEdits(of: store)
        guard !standsAlone else { return store.holdupsAlone.map(\.replica.name).sorted() }
        guard let driver else { throw NodeError(notReady: readiness) }
        let end: Wait.End = await driver.wait(.caughtUp)
        guard end.cause == .met || !end.notAsked.isEmpty else {
            throw NodeError(end.cause == .crowded ? StoreError.overloaded : StoreError.closed)
        }
        return end.notAsked
    }

    /// Waits up to 5 s until the records have the large writes of other programs.
    func awaitEdits(of store: Store) async throws(NodeError) {
        for _ in 0..<100 where store.waitingEditCount > 0 { try? await Task.sleep(for: .milliseconds(50)) }
        guard case let count = store.waitingEditCount, count > 0 else { return }
        throw NodeError(.unavailable, "the node is still taking over about \(count) writes by SQL; try again later")
    }

    /// The form of a token that `awaited` reads.
    package func text(of token: SyncToken) throws(NodeError) -> String {
        guard let store else { throw NodeError(notReady: readiness) }
        return Data(token.encoded(for: store.cluster)).base64EncodedString()
    }

    /// Call this after a write, with a token from `awaited`. Adds the write to the token, and waits for the replicas of
    /// the concerns. The result is `nil` without a concern.
    package func finishWrite(_ token: inout SyncToken, _ concerns: [ACSReplication.WriteConcern])
        async throws(NodeError)
        -> Wait.End?
    {
        guard let store, standsAlone || driver != nil else { throw NodeError(notReady: readiness) }
        guard let driver else {
            token.add(.init(stream: store.stream, head: 1), at: .zero + .nanoseconds(1))
            let isMet = concerns.allSatisfy { $0.isMet(by: 1, of: store.holdupsAlone.count + 1) }
            return concerns.isEmpty ? nil : Wait.End(isMet ? .met : .timedOut)
        }
        // Peers cannot confirm a stream without numbers.
        if !concerns.isEmpty, store.committedRowCount == 0 { await driver.skipFirstNumber() }
        guard let head = await driver.positions.head(covering: store.committedRowCount) else {
            throw NodeError(StoreError.closed)
        }
        token.add(.init(stream: store.stream, head: head), at: driver.now)
        return concerns.isEmpty ? nil : await driver.wait(.replicas(concerns, upTo: head))
    }
}

extension Store {
    fileprivate var stream: StreamID { StreamID(origin: nodeID, start: streamStart) }
}
