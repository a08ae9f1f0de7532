internal import ACSReplicatedData
package import Transport

/// The two ends of a star: the hub forwards changes in batches, and an attached node relies on it. See DESIGN.md, "A hub".
extension ReplicationEngine {
    /// With whom this node talks, if the cluster has a hub.
    package var star: Star { table.star }

    /// See `Star.newsAddressees`.
    package var newsAddressees: [PeerAddress] { table.star.newsAddressees(among: table.peers) }

    // MARK: On the hub

    /// Whether the hub forwards a message that it has got in this way. In a small cluster a detached writer tells everyone itself.
    @inline(__always)  // A call would copy the whole engine.
    func forwards(from origin: NodeID, isBroadcast: Bool) -> Bool {
        guard table.star.hasSpokes, configuration.uses(.hubForwarding) else { return false }
        return !isBroadcast || table.star.isSeparate || table.isLarge || table[origin]?.place?.role == .attached
    }

    /// Sends the batches that are due.
    mutating func advanceOutboxes(at now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        for index in forwarding.feeds.indices
        where forwarding.feeds[index].outbox.isDue(isMerging: !streams.merges.isEmpty, at: now) {
            effects += sendBatch(ofFeed: index, at: now)
        }
        return effects
    }

    private mutating func sendBatch(ofFeed index: Int, at now: EngineInstant) -> [Effect] {
        let spokes: [ReplicationPeer] = forwarding.feeds[index].spokes
        var heartbeat: ReplicationMessage.Heartbeat = describeSelf(to: spokes[0], telling: [], at: now)
        guard let batch = forwarding.feeds[index].outbox.take(heartbeat, table, at: now) else { return [] }
        let writers: Set<NodeID> = Set(batch.entries.map(\.origin))
        var origins: [NodeID] = [writers, batch.earlierOrigins.subtracting(writers)].flatMap {
            $0.sorted().shuffled(using: &generator)
        }
        // A separate site follows no stream of another one.
        if table.star.isSeparate { origins.removeAll { origin in !spokes.contains { $0.nodeID == origin } } }
        heartbeat.others = streams.headsToTell(
            of: Array(origins.prefix(HubOutbox.maxHeads)), ledger, using: &generator, at: now)
        forwarding.noteTold(heartbeat.summary)
        forwarding.feeds[index].roots.note(heartbeat.summary)
        stats.relayedMessages += batch.entries.count
        return own.sender.forward(batch.entries, to: spokes, table)
            + [.addressedHeartbeat(heartbeat, to: spokes.map(\.address))]
    }

    /// The report on these peers; `nil`: this node is no hub, or vouches for nothing.
    func hubReport(on peers: [ReplicationPeer], at now: EngineInstant) -> HubReport? {
        guard table.star.isHub, lifecycle.isServing, lifecycle.isProved else { return nil }
        let doubted: [NodeID] =
            configuration.uses(.hubDoubts) ? table.unheard(among: peers, ledger, streams.followed, at: now) : []
        guard doubted.count <= HubReport.maxDoubted else { return nil }
        return HubReport(membersSum: table.membersSum(of: peers), doubted: doubted)
    }

    // MARK: On the other nodes

    /// Attaches this node or detaches it. Only a node with the cluster's data relies on the hub. Any other needs the word of
    /// each peer, for its proof or its return to the roster.
    mutating func reviewAttachment(at now: EngineInstant) -> [Effect] {
        guard table.star.hub != nil else { return [] }
        let wasAttached: Bool = table.star.isAttached
        let isMember: Bool = !lifecycle.admission.isOut && lifecycle.admission.past != .evictedUnproven
        table.reviewStar(mayAttach: lifecycle.isOpen && lifecycle.isProved && isMember, at: now)
        return noteAttachment(after: wasAttached, at: now)
    }

    mutating func noteAttachment(after wasAttached: Bool, at now: EngineInstant) -> [Effect] {
        guard table.star.isAttached != wasAttached else { return [] }
        // The other sites have not heard of this node's last writes.
        if wasAttached { hastenHeartbeat(at: now) }
        return [.emit(.attachmentChanged(isAttached: !wasAttached))]
    }

    /// Keeps the hub's heartbeat back until the batch before it is merged; `nil`: it need not wait.
    mutating func keepBehindBatch(_ heartbeat: ReplicationMessage.Heartbeat, isFresh: Bool, at now: EngineInstant)
        -> [Effect]?
    {
        guard table.star.isAttached, heartbeat.stream.origin == table.star.hub?.nodeID else { return nil }
        streams.endBatch()
        forwarding.waiting = nil
        guard !streams.merges.isEmpty || !streams.merges.nextRows.isEmpty else { return nil }
        var late: ReplicationMessage.Heartbeat = heartbeat
        late.wallMilliseconds = 0
        forwarding.waiting = Forwarding.Arrived(heartbeat: late, isFresh: isFresh, at: now)
        return isFresh && heartbeat.wallMilliseconds > 0 ? [.clockRead(heartbeat)] : []
    }

    /// Handles that heartbeat, if the store has answered.
    mutating func receiveWaitingHeartbeat(at now: EngineInstant) -> [Effect] {
        guard forwarding.waiting != nil, streams.merges.isEmpty, let waiting = forwarding.waiting.take() else {
            return []
        }
        return receive(waiting.heartbeat, isFresh: waiting.isFresh, arrivedAt: waiting.at, at: now)
    }

    /// Begins the merge of a batch whose heartbeat has not come in time. Call this before each `advance`.
    package mutating func mergeOverdueBatch(at now: EngineInstant) -> [Effect] {
        streams.endOverdueBatch(at: now) ? continueArrivals(at: now) : []
    }

    /// A heartbeat of the hub has been noted. `isEqual`: it has this node's root.
    mutating func followHub(_ heartbeat: ReplicationMessage.Heartbeat, isEqual: Bool, at now: EngineInstant) -> [Effect]
    {
        if let report = heartbeat.report, report.membersSum == table.membersSum, !report.doubted.contains(table.id) {
            let hub: NodeID = heartbeat.stream.origin
            let covered: EngineInstant? = isEqual ? now : ledger.coveredUntil(hub)
            let vouched: [NodeID] = table.noteVouched(by: hub, except: report.doubted, covered: covered, at: now)
            if table.star.isAttached, let until = table.vouchedUntilByHub(ledger) {
                for node in vouched { ledger.note(.vouched(until: until), from: node) }
            }
        } else {
            table.noteUnvouched()
        }
        guard table.star.isAttached else { return reviewAttachment(at: now) }
        forwarding.noteBatch(heartbeat.summary, table, at: now)
        compareWithHub(at: now)
        for told in heartbeat.others where told.stream == own.id {
            forwarding.noteForwarded(upTo: min(told.head, own.head))
        }
        guard isEqual else { return [] }
        for origin in streams.noteCovered(upTo: heartbeat.others, table) { reviewGap(of: origin, at: now) }
        // The hub can cover this node only by a root that it has had itself, and the next write here ends that.
        if let idleInterval = table.idleInterval, now - forwarding.agreedAt >= idleInterval - table.batchInterval / 2 {
            own.heartbeats.hasten(to: now)
        }
        return []
    }

    /// Reconciles with the hub if a batch is overdue, or if no write of this node explains its other root. The hub forwards no
    /// rows that a reconciliation has brought it, and its next heartbeat may be 10 s away.
    mutating func compareWithHub(at now: EngineInstant) {
        guard table.star.isAttached, let hub = table.star.hub?.nodeID else { return }
        let differsSince: EngineInstant? = ledger.unshared.count == 0 ? table[report: hub].differsSince : nil
        let times: [EngineInstant?] = [forwarding.batchDue, differsSince.map { $0 + configuration.pullTimeout }]
        guard let due = times.compactMap(\.self).min() else { return }
        guard now >= due else { return reconciliations.wake(at: due) }
        forwarding.forgetBatch()
        enqueue(.gap, with: hub, at: now)
    }

    // MARK: Requests that wait for no batch

    /// Pulls the writes of a token from their writers at other sites.
    mutating func pullFromDistant(for token: SyncToken, at now: EngineInstant) {
        for head in token.heads where table.star.isDistant(head.stream.origin) && configuration.uses(.hubBypass) {
            if streams.noteTold(head) { reviewGap(of: head.stream.origin, at: now) }
        }
    }

    /// Sends this node's stream up to `head` to the other sites, since a write waits for their confirmations.
    mutating func sendToDistant(upTo head: UInt64) -> [Effect] {
        guard configuration.uses(.hubBypass), let numbers = forwarding.takeUnsent(upTo: head) else { return [] }
        return own.resend(numbers, to: table.peers.filter { table.star.isDistant($0.nodeID) }.map(\.address), table)
    }
}
