package import ACSReplicatedData
package import Transport

/// Changes: those of this node go out, those of other nodes are merged and relayed.
extension ReplicationEngine {
    /// Clients have committed these rows here: sends them to all peers.
    package mutating func committed(_ rows: [EncodedRow], at now: EngineInstant) -> [Effect] {
        guard !rows.isEmpty else { return [] }
        let effects = own.number(rows, maxBatchBytes: maxBatchBytes).flatMap { send($0, skipping: []) }
        stats.sentRows += rows.count
        // A receipt belongs to the write beside it.
        unshared.noteCommit(rowCount: max(1, rows.count { !Receipt.isKey($0.key) }), head: own.head, at: now)
        // A heartbeat tells the head soon, in case the last message of a burst is lost.
        own.hastenHeartbeat(to: now + configuration.tailHeartbeatDelay)
        return effects
    }

    /// Commits were dropped before `committed` got them. They take a number that no pull brings, so peers reconciliation.
    package mutating func commitsDropped(at now: EngineInstant) {
        own.skipNumber()
        unshared.noteUncounted(at: now)
        own.hastenHeartbeat(to: now + configuration.tailHeartbeatDelay)
    }

    /// Messages have come from the transport. All their rows go into one merge. `areFresh`: the messages have not
    /// waited in this process, so the clock readings in them are current.
    package mutating func receive(
        _ arrivals: [Arrival], areFresh: Bool = true, summary: TreeSummary, at now: EngineInstant
    ) -> [Effect] {
        var effects: [Effect] = []
        for arrival in arrivals where !isDuplicate(arrival.message) {
            do throws(ReplicationMessage.Failure) {
                effects += try receive(arrival, isFresh: areFresh, summary, at: now)
            } catch { effects += note(error, from: arrival.sender) }
        }
        return effects.isEmpty ? continueArrivals(at: now) : effects + continueArrivals(at: now)
    }

    private mutating func receive(
        _ arrival: Arrival, isFresh: Bool, _ summary: TreeSummary, at now: EngineInstant
    ) throws(ReplicationMessage.Failure) -> [Effect] {
        var arrival: Arrival = arrival
        var message: ReplicationMessage = try .decode(arrival.message[...], speaking: versions)
        if case .fragment(let fragment) = message {
            guard let whole = reassembly.add(fragment) else { return [] }
            arrival.message = whole
            message = try .decode(whole[...], speaking: versions)
            switch message {
            case .changes, .deltas: break
            case .heartbeat, .pull, .question, .answer, .fragment: throw .malformed
            }
        }
        let mustWait: Bool =
            switch message {
            case .deltas(let deltas): !awaitsDonor(summary) && !inbox.has(deltas.changes)
            case .changes, .heartbeat: inbox.isWaiting
            case .pull, .question, .answer, .fragment: false
            }
        guard mustWait else { return receive(message, in: arrival, isFresh: isFresh, summary, at: now) }
        inbox.append(DeltaInbox.Item(message: message, arrival: arrival, isFresh: isFresh, time: now))
        return []
    }

    mutating func receive(
        _ message: ReplicationMessage, in arrival: Arrival, isFresh: Bool, _ summary: TreeSummary, at now: EngineInstant
    ) -> [Effect] {
        switch message {
        case .heartbeat(let heartbeat): return receive(heartbeat, isFresh: isFresh, summary, at: now)
        case .pull(let pull): return receive(pull, from: arrival.sender, at: now)
        case .question(let heads): return receive(question: heads, at: now)
        case .answer(let heads):
            receive(answer: heads, at: now)
            return relay(heads, from: arrival.sender)
        case .changes(let changes) where awaitsDonor(summary): discard(changes, at: now)
        case .changes(let changes):
            let relayed: ChangesForms? = arrival.needsRelay ? ChangesForms(changes, whole: arrival.message) : nil
            collect(changes, relayed: relayed, from: arrival.sender, at: now)
        case .deltas(let deltas) where awaitsDonor(summary): discard(deltas.changes, at: now)
        case .deltas(let deltas): if admit(deltas.changes) { stats.duplicateMessages += 1 }
        case .fragment: break
        }
        return []
    }

    /// Changes have come by exchange, since they are too large for a broadcast. `error`: they cannot be decoded, and
    /// the sender must not be told that they are stored.
    package mutating func receive(
        _ push: ReconciliationMessage.Push, at now: EngineInstant
    ) -> (effects: [Effect], error: ReconciliationError?) {
        let sender = table[push.sender]?.address
        do throws(ReplicationMessage.Failure) {
            guard case .changes(let changes) = try ReplicationMessage.decode(push.changes[...], speaking: versions)
            else {
                throw .malformed
            }
            collect(
                changes, relayed: push.reachedEveryone ? nil : ChangesForms(changes, whole: push.changes), from: sender,
                at: now)
        } catch { return (note(error, from: sender), ReconciliationError(error)) }
        return (mergeBatch(), nil)
    }

    /// Counts a message that cannot be decoded, and reports the first one of each unknown version.
    private mutating func note(_ failure: ReplicationMessage.Failure, from sender: PeerAddress?) -> [Effect] {
        stats.malformedMessages += 1
        switch failure {
        case .malformed, .unknownKind: break
        case .unknownRecord: stats.unknownRecords += 1
        case .unknownVersion(let version):
            stats.unknownVersions += 1
            if table.versions.noteUnknown(version) { return [.emit(.unknownVersion(version, from: sender))] }
        }
        return []
    }

    /// The store has finished the merge that `.merge` asked for.
    package mutating func merged(_ token: MergeToken, _ outcome: MergeOutcome, at now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        let messages = merges.end(token)
        guard !messages.isEmpty else { return [] }
        if outcome.passedOverCount > 0 { waits.passedOverAt = now }
        stats.fencedRows += outcome.refused.count
        // The fence also refuses todos that nobody has deleted, if their writer was evicted. A reconciliation tells which they are.
        let hasRefused: Bool = outcome.postponedCount > 0 || outcome.refused.contains { !$0.isDeleted }
        for message in messages where message.rows.upperBound <= outcome.isNews.count {
            let newsCount = outcome.isNews[message.rows].count { $0 }
            if hasRefused, newsCount < message.rows.count { noteLost(message, at: now) }
            stats.mergedRows += newsCount
            if message.isAwaited { inbox.isRetryDue = true }
            if newsCount > 0, let relay = message.relay {
                stats.relayedMessages += 1
                effects += send(relay.message, skipping: relay.skipping)
            }
        }
        if outcome.aheadCount > 0, let furthest = outcome.furthestAhead {
            stats.aheadRows += outcome.aheadCount
            effects.append(.emit(.clockAhead(count: outcome.aheadCount, furthest: furthest)))
        }
        return effects
    }

    /// The store could not merge and has changed nothing. A reconciliation has to bring the rows again.
    package mutating func mergeFailed(_ token: MergeToken, at now: EngineInstant) -> [Effect] {
        stats.failedMerges += 1
        for message in merges.end(token) { noteLost(message, at: now) }
        return []
    }

    private mutating func noteLost(_ message: MergeLedger.Message, at now: EngineInstant) {
        streams.update(message.stream.origin) { $0.noteLost() }
        noteGap(message.stream.origin, at: now)
    }

    /// Whether a message is a change that is here already; its header tells. In a large cluster most are. Counts it.
    private mutating func isDuplicate(_ message: [UInt8]) -> Bool {
        guard let (id, sequence) = ReplicationMessage.number(of: message[...]) else { return false }
        guard id.origin == own.id.origin || (table.has(id.origin) && streams.has(sequence, of: id)) else {
            return false
        }
        stats.receivedMessages += 1
        stats.duplicateMessages += 1
        return true
    }

    mutating func mergeBatch() -> [Effect] {
        merges.begin().map { [.merge($0.token, $0.rows)] } ?? []
    }

    /// Counts a message; `false`: it is of another cluster.
    private mutating func admit(_ changes: ReplicationMessage.Changes) -> Bool {
        stats.receivedMessages += 1
        // An address may now belong to another cluster, without the sender knowing it yet.
        let isForeign =
            changes.cluster.isForeign(to: own.cluster)
            || own.isStrange(changes.cluster, isMember: table.has(changes.stream.origin))
        if isForeign { stats.foreignMessages += 1 }
        return !isForeign
    }

    /// Treats a change like one that was lost on the way, and that a heartbeat has told of. `false`: its stream is not
    /// followed.
    @discardableResult
    mutating func discard(_ changes: ReplicationMessage.Changes, at now: EngineInstant) -> Bool {
        let origin = changes.stream.origin
        guard admit(changes), table.has(origin) else { return false }
        openStream(changes.stream, head: changes.sequence - 1)
        guard !streams.isOfEarlierStart(changes.stream) else { return false }
        streams.update(origin) { $0.noteEnd(changes.sequence) }
        noteGap(origin, at: now)
        return true
    }

    /// Adds the rows of a message to the next merge. `relayed`: the message as it came, if its sender did not reach everyone.
    mutating func collect(
        _ changes: ReplicationMessage.Changes, relayed: ChangesForms?, from sender: PeerAddress?, at now: EngineInstant
    ) {
        guard admit(changes) else { return }
        guard changes.stream.origin != own.id.origin,
            follow(changes.stream, sequence: changes.sequence, isEpidemic: relayed != nil, at: now)
        else { return stats.duplicateMessages += 1 }
        stats.receivedRows += changes.rows.count
        // The relay leaves out the sender and the origin.
        merges.batch.append(
            changes,
            relay: relayed.map { ($0, [sender, table[changes.stream.origin]?.address].compactMap { $0 }) },
            isAwaited: inbox.awaits(changes.rows))
    }

    /// Notes an arrival in its stream; `false`: a duplicate. `isEpidemic`: the sender did not reach everyone.
    private mutating func follow(_ id: StreamID, sequence: UInt64, isEpidemic: Bool, at now: EngineInstant) -> Bool {
        // Only streams of members are followed: streams of strangers would push them out. Merging twice does no harm.
        guard table.has(id.origin) else { return true }
        // A message of an earlier start of the origin is rare and late, and is merged whether it is a duplicate or not.
        if streams.isOfEarlierStart(id) { return true }
        openStream(id, head: sequence - 1)
        let arrival = streams.update(id.origin) { $0.insert(sequence) }
        if arrival?.hasMoved == true { streams.noteMoved(id.origin, isEpidemic: isEpidemic, at: now) }
        noteGap(id.origin, at: now)
        return arrival?.isNew ?? true
    }

    /// Follows the stream if it is not followed yet. Before the first sync has begun, it is followed from `head` on,
    /// until the donor tells how far its answer goes. On a node that opened without a donor it
    /// is followed from its beginning.
    mutating func openStream(_ id: StreamID, head: UInt64) {
        keepHead(before: id)
        streams.open(id, head: head, isSyncing: !isReady)
    }

    private mutating func send(_ forms: ChangesForms, skipping: [PeerAddress]) -> [Effect] {
        // There is no receiver. A node that joins later begins with a reconciliation.
        guard !table.isEmpty else { return [] }
        let message: [UInt8] = forms.whole
        var short: [[UInt8]]?
        if let deltas = forms.deltas, sendsDeltas { short = pieces(of: deltas) }
        if let pieces = short ?? pieces(of: message) {
            stats.sentMessages += 1
            // Repetitions would multiply the bytes of large changes. A pull brings what is lost.
            var options = BroadcastOptions(skipping: skipping, isRepeated: pieces.count == 1)
            if pieces.count == 1 {
                options.forListeners = forms.forListeners(
                    besideDeltas: short != nil, maxBytes: own.maxMessageBytes)
            }
            return pieces.map { .broadcast($0, options) }
        }
        var targets = peers.map(\.address).filter { !skipping.contains($0) }
        // In a large cluster a push goes to some peers, and they relay it.
        let reachesEveryone = targets.count <= ClusterSize.maxDirectPeers
        if !reachesEveryone {
            targets.shuffle(using: &generator)
            targets = Array(targets.prefix(Self.fanOut(targets.count)))
        }
        guard !targets.isEmpty else { return [] }
        stats.pushedMessages += 1
        return [push(message, reachesEveryone: reachesEveryone, to: targets)]
    }

    /// In a large cluster each fragment would go to other peers, and few would get all.
    private var sendsFragments: Bool { peers.count <= ClusterSize.maxDirectPeers && uses(.fragments) }

    /// The largest broadcast. An exchange could carry more, but later broadcasts would overtake it, and listeners miss it.
    private var maxBatchBytes: Int {
        guard uses(.wholeBatches) else { return 0 }
        return max(own.maxMessageBytes, sendsFragments ? Fragment.capacity(maxBytes: own.maxMessageBytes) : 0)
    }

    /// A changes message as messages of the transport; `nil`: it needs an exchange.
    func pieces(of message: [UInt8]) -> [[UInt8]]? {
        if message.count <= own.maxMessageBytes { return [message] }
        guard sendsFragments else { return nil }
        return Fragment.split(message, maxBytes: own.maxMessageBytes)?.map { $0.encoded() }
    }

    func push(_ message: [UInt8], reachesEveryone: Bool, to targets: [PeerAddress]) -> Effect {
        let push = ReconciliationMessage.Push(reachedEveryone: reachesEveryone, sender: own.id.origin, changes: message)
        return .push(ReconciliationMessage.push(push).encoded(), to: targets)
    }

    /// max(4, ceil(ln n) + 2). That many random targets reach nearly all of n peers if each
    /// one relays what is news to it.
    private static func fanOut(_ count: Int) -> Int {
        var logarithm = 0
        var power = 1.0
        while power < Double(count) {
            power *= 2.718281828
            logarithm += 1
        }
        return max(4, logarithm + 2)
    }
}

extension Arrival {
    var needsRelay: Bool { delivery == .broadcast(reachedEveryone: false) }
}
