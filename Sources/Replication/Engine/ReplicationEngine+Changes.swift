package import ACSReplicatedData
package import Transport

/// Changes: those of this node go out, those of other nodes are merged and relayed.
extension ReplicationEngine {
    /// A heartbeat that has waited for longer behind a delta no longer shows its sender's clock.
    private static let maxFreshWait: Duration = .milliseconds(100)

    // MARK: Own commits

    /// Call this before each input. `commit`: a number for the one whose rows `committed` may get before the store has
    /// them; `nil`: there is none.
    package mutating func noteOpenCommit(_ commit: Int?, at now: EngineInstant) {
        guard own.note(openCommit: configuration.uses(.storedHead) ? commit : nil) else { return }
        ledger.unshared.noteOwnSync(at: now)
        // The heartbeat after the burst may have gone out during a slow sync, with the earlier head.
        own.heartbeats.hasten(to: now + configuration.tailHeartbeatDelay)
    }

    /// Clients have committed these rows here: sends them to all peers.
    package mutating func committed(_ rows: [EncodedRow], at now: EngineInstant) -> [Effect] {
        guard !rows.isEmpty else { return [] }
        var effects: [Effect] = []
        if store.gc.awaitsMeeting, rows.contains(where: store.gc.withholds) {
            // Only a reconciliation may bring an offline create.
            skipNumber()
        } else {
            let messages: [ChangesForms] = own.number(rows, maxBatchBytes: own.sender.maxBatchBytes(table))
            effects =
                table.star.showsViews
                ? sendToSites(messages) : messages.flatMap { broadcast($0, skipping: [], isOwn: true) }
        }
        stats.sentRows += rows.count
        if !rows.allSatisfy(\.isResent) {
            // A receipt belongs to the write beside it.
            let count: Int = rows.count { !$0.isResent && !Receipt.isKey($0.key) }
            ledger.unshared.noteCommit(
                rowCount: max(1, count), head: own.head, isStored: own.storedHead == own.head, at: now)
        }
        // A heartbeat tells the head soon, in case the last message of a burst is lost.
        own.heartbeats.hasten(to: now + configuration.tailHeartbeatDelay)
        return effects
    }

    /// Commits were dropped before `committed` got them. They take a number that no pull brings, so peers reconcile.
    package mutating func commitsDropped(at now: EngineInstant) {
        skipNumber()
        ledger.unshared.noteUncounted(at: now)
        own.heartbeats.hasten(to: now + configuration.tailHeartbeatDelay)
    }

    private mutating func skipNumber() {
        own.skipNumber()
        forwarding.noteGap(at: own.head)
    }

    private mutating func broadcast(_ forms: ChangesForms, skipping: [PeerAddress], isOwn: Bool) -> [Effect] {
        return own.sender.broadcast(
            forms, skipping: skipping, isOwn: isOwn, table, &stats, using: &generator)
    }

    // MARK: Arrivals

    /// Messages have come from the transport. All their rows go into one merge. `areFresh`: the messages have not
    /// waited in this process, so the clock readings in them are current.
    package mutating func receive(_ arrivals: [Arrival], areFresh: Bool = true, at now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        for var arrival in arrivals where !isDuplicate(arrival.message) {
            do throws(ReplicationMessage.Failure) {
                let message: ReplicationMessage? = try streams.decode(
                    &arrival, isFresh: areFresh, isDiscarding: awaitsDonor, at: now)
                if let message { effects += receive(message, in: arrival, isFresh: areFresh, at: now) }
            } catch { effects += note(error, from: arrival.sender) }
        }
        return effects.isEmpty ? continueArrivals(at: now) : effects + continueArrivals(at: now)
    }

    /// The next step for the last batch of arrivals. Call this when a merge of such a batch has ended.
    package mutating func continueArrivals(at now: EngineInstant) -> [Effect] { streams.nextStep(at: now) }

    /// Changes have come by exchange, since they are too large for a broadcast. `error`: they cannot be decoded, and
    /// the sender must not be told that they are stored.
    package mutating func receive(_ push: ReconciliationMessage.Push, at now: EngineInstant)
        -> (effects: [Effect], error: ReconciliationError?)
    {
        let sender: PeerAddress? = table[push.sender]?.address
        do throws(ReplicationMessage.Failure) {
            guard case .changes(let changes) = try ReplicationMessage.decode(push.changes[...])
            else { throw .malformed }
            let delivery: Arrival.Delivery = .broadcast(reachedEveryone: push.reachedEveryone)
            take(changes, as: ChangesForms(whole: push.changes), delivery, from: sender, at: now)
        } catch { return (note(error, from: sender), ReconciliationError(error)) }
        return (streams.beginMerge(), nil)
    }

    /// Whether this node must stay empty, since no donor has answered it yet. A single stored row would make the first
    /// sync compare buckets, which delivers rows in random order and takes many times as long.
    @inline(__always)  // A call would copy the whole engine.
    var awaitsDonor: Bool {
        guard lifecycle.isBlank, store.summary.count == 0 else { return false }
        return !streams.followed.isAnswered && configuration.uses(.emptyStart)
    }

    private mutating func receive(
        _ message: ReplicationMessage, in arrival: Arrival, isFresh: Bool, at now: EngineInstant
    ) -> [Effect] {
        switch message {
        case .heartbeat(let heartbeat):
            return keepBehindBatch(heartbeat, isFresh: isFresh, at: now)
                ?? receive(heartbeat, isFresh: isFresh, arrivedAt: now, at: now)
        case .pull(let pull): return own.answer(pull, from: arrival.sender, table, &stats, at: now)
        case .question(let question): return waits.answer(question, storedHeads(at: now), table)
        case .answer(let answer):
            note(answer, at: now)
            return []
        case .changes(let changes) where awaitsDonor: discard(changes, at: now)
        case .changes(let changes):
            take(
                changes, as: ChangesForms(whole: arrival.message), arrival.delivery, from: arrival.sender,
                at: now)
        case .deltas(let deltas) where awaitsDonor: discard(deltas.changes, at: now)
        case .deltas(let deltas): if admit(deltas.changes) { stats.duplicateMessages += 1 }
        case .skip(let skip):
            let isMeant: Bool = skip.site == table.star.own?.heldSite && skip.stream.origin == table.star.hub?.nodeID
            guard isMeant, !awaitsDonor else { break }
            follow(skip.stream, from: skip.numbers.lowerBound - 1)
            streams.noteSkip(skip)
            reviewGap(of: skip.stream.origin, at: now)
        case .fragment: break
        }
        return []
    }

    /// Counts a message that cannot be decoded, and reports the first one of each unknown version.
    private mutating func note(_ failure: ReplicationMessage.Failure, from sender: PeerAddress?) -> [Effect] {
        stats.count(failure)
        guard case .unknownVersion(let version) = failure, table.versions.noteUnknown(version) else { return [] }
        return [.emit(.unknownVersion(version, from: sender))]
    }

    /// Whether a message is a change that is here already; its header tells. In a large cluster most are. Counts it.
    private mutating func isDuplicate(_ message: [UInt8]) -> Bool {
        guard let (id, sequence) = ReplicationMessage.number(of: message[...]) else { return false }
        let hasArrived: Bool = table.has(id.origin) && streams.followed.has(sequence, of: id)
        guard hasArrived || id.origin == table.id else { return false }
        stats.receivedMessages += 1
        stats.duplicateMessages += 1
        return true
    }

    /// Counts a message; `false`: it is of another cluster, or was meant for another site whose address this node has now.
    private mutating func admit(_ changes: ReplicationMessage.Changes) -> Bool {
        let isAdmitted: Bool =
            own.cluster.admits(changes.cluster, isMember: table.has(changes.stream.origin))
            && table.star.own?.heldSite.map { site in changes.rows.allSatisfy { $0.key.isVisible(at: site) } } ?? true
        stats.receivedMessages += 1
        if !isAdmitted { stats.foreignMessages += 1 }
        return isAdmitted
    }

    /// Adds the rows of a message to the next merge. `forms`: the message as it came, in case this node passes it on.
    private mutating func take(
        _ changes: ReplicationMessage.Changes, as forms: @autoclosure () -> ChangesForms, _ delivery: Arrival.Delivery,
        from sender: PeerAddress?, at now: EngineInstant
    ) {
        let origin: NodeID = changes.stream.origin
        let needsRelay: Bool = delivery == .broadcast(reachedEveryone: false) && !table.star.isSeparate
        guard admit(changes) else { return }
        var isNew: Bool = origin != table.id
        // Streams of strangers would push those of members out, and a message of an earlier start is rare and late. Both
        // are merged whether they are duplicates or not, which does no harm.
        if table.has(origin), !streams.followed.isOfEarlierStart(changes.stream) {
            follow(changes.stream, from: changes.sequence - 1)
            isNew = streams.noteArrival(of: changes, isEpidemic: needsRelay, at: now)
            reviewGap(of: origin, at: now)
        }
        guard isNew else { return stats.duplicateMessages += 1 }
        stats.receivedRows += changes.rows.count
        let hub: ReplicationPeer? = table.star.isAttached ? table.star.hub : nil
        streams.enqueue(
            changes, relay: needsRelay ? (forms(), [sender, table[origin]?.address].compactMap(\.self)) : nil,
            forwarded: forwards(from: origin, isBroadcast: delivery != .unicast) ? forms() : nil,
            isOfBatch: hub.map { $0.address == sender && $0.nodeID != origin } ?? false, at: now)
    }

    /// Treats a change like one that was lost on the way, and that a heartbeat has told of. `false`: its stream is not
    /// followed.
    @discardableResult
    private mutating func discard(_ changes: ReplicationMessage.Changes, at now: EngineInstant) -> Bool {
        guard admit(changes), table.has(changes.stream.origin) else { return false }
        follow(changes.stream, from: changes.sequence - 1)
        guard !streams.followed.isOfEarlierStart(changes.stream) else { return false }
        streams.noteEnd(changes.sequence, of: changes.stream.origin)
        reviewGap(of: changes.stream.origin, at: now)
        return true
    }

    mutating func follow(_ id: StreamID, from head: UInt64) {
        guard let replaced = streams.follow(id, from: head, isOpen: lifecycle.isOpen) else { return }
        if !ledger.mayLackRows(of: id.origin) { waits.hold(replaced) }
    }

    // MARK: Answers of the store

    /// The store has answered `.rebuild`, with no rows if it could not read. A message with deltas becomes the whole message
    /// before any other part sees it. If that fails, it is a lost one.
    package mutating func rebuilt(_ rows: [EncodedRow?], at now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        var rest: ArraySlice<EncodedRow?> = rows[...]
        for item in streams.endRebuilding() {
            guard let message = item.deltas else {
                let isFresh: Bool = item.isFresh && now - item.time < Self.maxFreshWait
                effects += receive(item.message, in: item.arrival, isFresh: isFresh, at: now)
                continue
            }
            let rows: ArraySlice<EncodedRow?> = rest.prefix(message.deltas.count)
            rest = rest.dropFirst(rows.count)
            guard let changes = message.completed(with: rows) else {
                effects += park(item, message.changes, failedKeys: message.failedKeys(in: rows), at: now)
                continue
            }
            take(
                changes, as: ChangesForms(whole: changes.encoded(), deltas: item.arrival.message),
                item.arrival.delivery, from: item.arrival.sender, at: now)
        }
        return effects
            + (streams.merges.nextRows.isEmpty || streams.isInBatch ? streams.nextStep(at: now) : streams.beginMerge())
    }

    private mutating func park(
        _ item: DeltaInbox.Item, _ changes: ReplicationMessage.Changes, failedKeys: Set<RowKey>, at now: EngineInstant
    ) -> [Effect] {
        if item.isFirstAttempt, !discard(changes, at: now) { return [] }
        guard let writer = table[changes.stream.origin],
            streams.park(item, changes, failedKeys: failedKeys, mayPull: lifecycle.isOpen, at: now)
        else { return [] }
        stats.sentPulls += 1
        return [.pull([changes.sequence...changes.sequence], of: changes.stream, from: writer)]
    }

    /// The store has finished the merge that `.merge` asked for.
    package mutating func merged(_ token: MergeToken, _ outcome: MergeOutcome, at now: EngineInstant) -> [Effect] {
        let messages: [PendingMerges.Message] = streams.endMerge(token)
        guard !messages.isEmpty else { return [] }
        if outcome.passedOverCount > 0 { ledger.notePassedOver(at: now) }
        stats.fencedRows += outcome.refused.count
        // The resurrection filter also refuses rows that nobody has deleted, if their writer was evicted. Such a row counts
        // as missing, so that nobody confirms it. A reconciliation tells which they are.
        let hasRefused: Bool = outcome.postponedCount > 0 || outcome.refused.contains { !$0.isDeleted }
        var effects: [Effect] = []
        for message in messages where message.rows.upperBound <= outcome.isNews.count {
            let newsCount: Int = outcome.isNews[message.rows].count { $0 }
            if hasRefused, newsCount < message.rows.count {
                noteLost(message, at: now)
            } else if let forms = message.forwarded, table.star.hasSpokes {
                forwarding.append(forms, of: message.stream.origin, table, at: now)
            }
            stats.mergedRows += newsCount
            streams.noteMerged(message)
            guard newsCount > 0, let relay = message.relay else { continue }
            stats.relayedMessages += 1
            effects += broadcast(relay.message, skipping: relay.skipping, isOwn: false)
        }
        if outcome.aheadCount > 0, let furthest = outcome.furthestAhead {
            stats.aheadRows += outcome.aheadCount
            effects.append(.emit(.clockAhead(count: outcome.aheadCount, furthest: furthest)))
        }
        guard table.star.isComplete else { return effects }
        return effects + receiveWaitingHeartbeat(at: now) + advanceOutboxes(at: now)
    }

    /// The store could not merge and has changed nothing. A reconciliation has to bring the rows again.
    package mutating func mergeFailed(_ token: MergeToken, at now: EngineInstant) {
        stats.failedMerges += 1
        for message in streams.endMerge(token) { noteLost(message, at: now) }
    }

    private mutating func noteLost(_ message: PendingMerges.Message, at now: EngineInstant) {
        streams.noteLost(message)
        reviewGap(of: message.stream.origin, at: now)
    }

    // MARK: Gaps

    /// Call this whenever the gap in this origin's stream may have opened or closed, or may need its timer again.
    mutating func reviewGap(of origin: NodeID, at now: EngineInstant) {
        let mayRepair: Bool = table.has(origin) && !reconciliations.isActive(with: origin)
        streams.reviewGap(of: origin, mayRepair: mayRepair, &stats, using: &generator, at: now)
    }

    mutating func advanceGaps(at now: EngineInstant) -> [Effect] {
        let due: [NodeID] = streams.takeDueGaps(at: now)
        // A node that awaits its donor would discard the answer to a pull.
        guard !awaitsDonor else { return [] }
        var effects: [Effect] = []
        for peer in due.compactMap({ table[$0] }) {
            switch streams.advanceGap(of: peer, isReconciling: reconciliations.isActive(with: peer.nodeID), at: now) {
            case .wait: break
            case .pull(let effect):
                stats.sentPulls += 1
                effects.append(effect)
            case .review: reviewGap(of: peer.nodeID, at: now)
            case .reconcile: enqueue(.gap, with: peer.nodeID, at: now)
            }
        }
        return effects
    }
}
