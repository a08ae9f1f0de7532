internal import ACSNodeConfiguration
internal import ACSCluster
internal import struct Foundation.Data
internal import ACSReplicatedData
package import ACSReplication
internal import ACSStore
internal import CACSSodium
internal import Transport

/// Tokens and write concern. The rules are those of the core.
extension Node {
    /// A text of at most 512 bytes that stands for all writes which this node has acknowledged so far. Any node of the
    /// cluster can ``wait(for:)`` it, and it is the `Sync-Token` of the REST API.
    ///
    /// - Parameter earlier: a token whose writes the new one covers too. This call waits for them first.
    public func syncToken(after earlier: String? = nil) async throws(NodeError) -> String {
        let token: SyncToken = try await awaited(earlier ?? "")
        return try text(of: token, with: await confirmWrites([]))
    }

    /// Waits until this node has the writes of a ``syncToken(after:)``, for at most 2 s. Later reads show those writes, or
    /// newer ones. An empty text waits for nothing, and `latest` does what ``catchUp()`` does.
    ///
    /// Throws ``NodeError/Code/behindToken`` when the time is over. After ``NodeError/Code/unusableToken``, go on without
    /// the token.
    public func wait(for token: String) async throws(NodeError) { _ = try await awaited(token) }

    /// Fetches all that the replicas in reach have stored by now, as `Sync-Token: latest` does. Later reads show each batch
    /// whole that they had acknowledged before this call. Concurrent calls share the work.
    ///
    /// Throws ``NodeError/Code/behindToken`` if the fetching takes over 5 s. It goes on, so try again.
    ///
    /// - Returns: the sorted names of the replicas that could not be asked. A node that has not met its cluster adds
    ///   `unknown members`.
    @discardableResult
    public func catchUp() async throws(NodeError) -> [String] {
        let store: Store = try servingStore
        guard !standsAlone else { return store.holdupsAlone.map(\.replica.name).sorted() }
        guard let driver else { throw NodeError(notReady: readiness) }
        let end: Wait.End = await driver.wait(.latest)
        if end.cause == .met { return end.notAsked }
        guard !end.notAsked.isEmpty else {
            throw NodeError(end.cause == .crowded ? StoreError.overloaded : StoreError.closed)
        }
        let names: String = end.notAsked.prefix(10).joined(separator: ", ")
        if let fault = store.diskFault {
            throw NodeError(.behindToken, "this node cannot store the writes of \(names): \(fault.description)")
        }
        throw NodeError(.behindToken, "this node is still fetching the writes of \(names)")
    }

    /// The token that asks for `catchUp()`. No other token has so few characters.
    package static let latestToken: String = "latest"

    /// Call this when the listener has stopped accepting. Once it has returned, each write of a client that is committed has
    /// its result, and no further one is committed. That takes 1.5 s, or as long as a commit that has begun by then.
    package func finishWrites() async {
        await driver?.limitWaits(to: .seconds(1))
        guard (try? await Task.sleep(for: .milliseconds(1_500))) != nil else { return }
        await store?.refuseClients()
    }

    /// The token of this text, once this node has its writes.
    package func awaited(_ text: String) async throws(NodeError) -> SyncToken {
        if text == Self.latestToken { try await catchUp() }
        guard !text.isEmpty, text != Self.latestToken else { return SyncToken() }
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
    ///
    /// First this node takes over the writes by SQL to `collection`, and names itself if it cannot. Pass `nil` before a write
    /// that takes over the edits of its own records.
    package func catchUp(on collection: String?) async throws(NodeError) -> [String] {
        let store: Store = try servingStore
        var hasEdits: Bool = true
        if let collection {
            hasEdits = try await awaitEdits(of: store) { () throws(StoreError) in
                try await store.takeWaitingEdits(of: collection)
            }
        }
        let own: [String] = hasEdits ? [] : [configuration.nodeName]
        guard !standsAlone else { return (store.holdupsAlone.map(\.replica.name) + own).sorted() }
        guard let driver else { throw NodeError(notReady: readiness) }
        let end: Wait.End = await driver.wait(.caughtUpWithPeers)
        guard end.cause == .met || !end.notAsked.isEmpty else {
            throw NodeError(end.cause == .crowded ? StoreError.overloaded : StoreError.closed)
        }
        return own + end.notAsked
    }

    /// `catchUp(on:)` for the later pages of a command. It asks only if a replica is known to be away, since a comparison
    /// would wait for the command's own rows, and so take a slow replica for an absent one.
    package func catchUpIfApart(on collection: String?) async throws(NodeError) -> [String] {
        let isHeldUp: Bool? = await look { core, moment in !core.replication.holdups(at: moment.time).isEmpty }
        return isHeldUp == false && missingReplicas.isEmpty ? [] : try await catchUp(on: collection)
    }

    /// Gives `take` up to 5 s for what other programs have written so far, and returns its result. A full disk is no reason
    /// to refuse, and gives `false`.
    @discardableResult
    func awaitEdits(of store: Store, by take: @escaping @Sendable () async throws(StoreError) -> Bool)
        async throws(NodeError) -> Bool
    {
        let result: Result<Bool, StoreError>? = await withTaskGroup(of: Result<Bool, StoreError>.self) { group in
            group.addTask {
                do throws(StoreError) { return .success(try await take()) } catch { return .failure(error) }
            }
            group.addTask {
                try? await Task.sleep(for: .seconds(5))
                return .failure(.cancelled)
            }
            defer { group.cancelAll() }
            return await group.next()
        }
        if case .success(let isDone) = result { return isDone }
        guard case let count = store.waitingEditCount, count > 0 else { return true }
        if case .failure(.diskFull) = result { return false }
        throw NodeError(.unavailable, "the node is still taking over about \(count) writes by SQL; try again later")
    }

    /// The text that `awaited` reads, for one of its tokens and a later write.
    package func text(of token: consuming SyncToken, with write: Confirmation) throws(NodeError) -> String {
        guard let store else { throw NodeError(notReady: readiness) }
        token.add(.init(stream: store.stream, head: write.head), at: driver?.now ?? .zero + .nanoseconds(1))
        return token.encoded(for: store.cluster).base64
    }

    /// Waits until the replicas of the concerns have all that this node has written so far.
    package func confirmWrites(_ concerns: [ACSReplication.WriteConcern]) async throws(NodeError) -> Confirmation {
        guard let store else { throw NodeError(notReady: readiness) }
        // Peers cannot confirm a stream without numbers.
        if !concerns.isEmpty, store.committedRowCount == 0 { await driver?.skipFirstNumber() }
        let confirmation: Confirmation? = await withCheckedContinuation { continuation in
            confirmWrites(in: store, concerns) { continuation.resume(returning: $0) }
        }
        guard let confirmation else { throw NodeError(StoreError.closed) }
        return confirmation
    }

    /// The same after a commit with rows, for any thread.
    func confirmWrites(in store: Store, _ concerns: [ACSReplication.WriteConcern], reply: @escaping CommitWaits.Reply) {
        if let driver { return driver.commitWaits.add(rowCount: store.committedRowCount, concerns, reply: reply) }
        let isMet: Bool = concerns.allSatisfy { $0.isMet(by: 1, of: store.holdupsAlone.count + 1) }
        reply(
            standsAlone ? Confirmation(head: 1, end: concerns.isEmpty ? nil : Wait.End(isMet ? .met : .timedOut)) : nil)
    }
}

extension [UInt8] {
    /// With padding. Each write has a token, and Foundation would copy the bytes twice.
    fileprivate var base64: String {
        let length: Int = (count + 2) / 3 * 4
        return String(unsafeUninitializedCapacity: length + 1) { text in
            text.withMemoryRebound(to: CChar.self) { text in
                guard let start = text.baseAddress else { return 0 }
                sodium_bin2base64(start, length + 1, self, count, sodium_base64_VARIANT_ORIGINAL)
                return length
            }
        }
    }
}

extension Store {
    fileprivate var stream: StreamID { StreamID(origin: nodeID, start: streamStart) }
}
