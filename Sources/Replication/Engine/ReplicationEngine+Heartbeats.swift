internal import ACSReplicatedData
internal import Transport

/// Heartbeats: each one tells the head of its sender's stream, the root of its tree, and its state.
extension ReplicationEngine {
    // MARK: Sending

    /// Peers need to hear of a change soon. Changes within a moment share one heartbeat.
    mutating func hastenHeartbeat(at now: EngineInstant) {
        own.heartbeats.hasten(to: now + configuration.connectHeartbeatDelay)
    }

    /// A heartbeat for all peers that this node talks to. Those that are attached to it get theirs with the next batch.
    mutating func heartbeat(at now: EngineInstant) -> [Effect] {
        compareWithSilent(at: now)
        return broadcast(describeSelf(at: now), at: now)
    }

    /// The heartbeat that is due, unless `HeartbeatTimer` leaves it out.
    mutating func regularHeartbeat(at now: EngineInstant) -> [Effect] {
        compareWithSilent(at: now)
        let new: ReplicationMessage.Heartbeat = describeSelf(at: now)
        guard lifecycle.isOpen, let unequal = own.heartbeats.leaveOut(new, ledger, table, at: now) else {
            return broadcast(new, at: now)
        }
        return unequal.map { heartbeat(for: $0, at: now) }
    }

    /// Where no node is synced, one must hear from all others. In a large cluster that would take many rounds of random
    /// heartbeats. So each open node without a proof also sends its heartbeat to the node with the lowest id.
    mutating func tellFirstPeer(at now: EngineInstant) -> [Effect] {
        let seeksProof: Bool = lifecycle.isOpen && !lifecycle.isProved
        guard seeksProof, table.isLarge else { return [] }
        let first: ReplicationPeer = table.peers[0]
        return first.nodeID < table.id && configuration.uses(.firstPeer) ? [heartbeat(for: first, at: now)] : []
    }

    private mutating func broadcast(_ heartbeat: ReplicationMessage.Heartbeat, at now: EngineInstant) -> [Effect] {
        own.heartbeats.noteBroadcast(heartbeat, configuration, at: now)
        if table.star.isAttached, let hub = table.star.hub {
            forwarding.noteTold(heartbeat.summary)
            if heartbeat.summary == table[report: hub.nodeID].summary { forwarding.agreedAt = now }
        }
        if table.star.showsViews {
            forwarding.hastenBatches(at: now) { $0.spokes.contains { $0.place?.role != .attached } }
            return advanceOutboxes(at: now)
        }
        if table.star.isSeparate { return [.addressedHeartbeat(heartbeat, to: peers.map(\.address))] }
        let addressees: [PeerAddress] = table.star.addressees
        guard !addressees.isEmpty else { return [.heartbeat(heartbeat)] }
        return [.heartbeat(heartbeat), .addressedHeartbeat(heartbeat, to: addressees)]
    }

    /// A heartbeat for one peer. It carries no clock reading.
    private mutating func heartbeat(for peer: ReplicationPeer, at now: EngineInstant) -> Effect {
        .send(ReplicationMessage.encode(describeSelf(to: peer, at: now)), to: peer.address)
    }

    private mutating func describeSelf(to peer: ReplicationPeer? = nil, at now: EngineInstant)
        -> ReplicationMessage.Heartbeat
    {
        guard !table.star.showsViews else { return describeSelf(to: peer, telling: [], at: now) }
        var others: [ReplicationMessage.StreamHead] = streams.headsToTell(of: nil, ledger, using: &generator, at: now)
        // The hub tells the heads of other sites.
        if table.star.isAttached { others.removeAll { table.star.isDistant($0.stream.origin) } }
        if table.star.isHub { others = Array(others.prefix(HubOutbox.maxHeads)) }
        return describeSelf(to: peer, telling: others, at: now)
    }

    /// Only the hub of separate sites tells its peers different things.
    func describeSelf(to peer: ReplicationPeer?, telling others: [ReplicationMessage.StreamHead], at now: EngineInstant)
        -> ReplicationMessage.Heartbeat
    {
        let view: SiteID? = peer.flatMap(table.star.view(of:))
        let feed: HubFeed? = table.star.showsViews ? forwarding.feeds.first { $0.view == view } : nil
        let isWitness: Bool = !table.star.showsViews && isWitness(at: now)
        return ReplicationMessage.Heartbeat(
            stream: own.id, head: min(own.storedHead, feed?.head ?? .max), summary: store.summary(in: view),
            isReady: lifecycle.isActive, isSynced: isSynced(for: view), isBlank: lifecycle.isBlank,
            missesNodes: !lifecycle.isProved && ledger.misses(.unreached) || isIncomplete(for: view),
            replicaSum: toldReplicaSum, witness: isWitness ? table.membersSum : nil, cluster: own.cluster.unfounded,
            others: others, gcDigest: store.gc.shortDigest(for: view),
            report: hubReport(on: feed?.spokes ?? peers, at: now))
    }

    /// While all replicas run, each one sees for itself who they are.
    private var toldReplicaSum: UInt64? {
        store.gc.hasKnownCluster && ledger.replicas.count > table.count ? ledger.replicaSum : nil
    }

    func isWitness(at now: EngineInstant) -> Bool { isSynced && table.hearsAll(ledger, streams.followed, at: now) }

    /// Asks for a reconciliation with each peer whose heartbeats do not arrive. Messages may be lost on a way that
    /// exchanges do not take.
    private mutating func compareWithSilent(at now: EngineInstant) {
        for peer in peers where table.isQuiet(peer.nodeID, at: now) { enqueue(.comparison, with: peer.nodeID, at: now) }
    }

    // MARK: Receiving

    /// `isFresh`: the heartbeat has not waited behind a merge, or through a pause. Otherwise it says nothing about the
    /// peer's present data or clock. `arrivedAt`: see `Forwarding.waiting`.
    mutating func receive(
        _ heartbeat: ReplicationMessage.Heartbeat, isFresh: Bool, arrivedAt: EngineInstant, at now: EngineInstant
    ) -> [Effect] {
        let node: NodeID = heartbeat.stream.origin
        // Only heartbeats of members count. Those of other nodes would fill the memory.
        guard let peer = table[node] else { return [] }
        let view: SiteID? = table.star.view(of: peer)
        let summary: TreeSummary = store.summary(in: view)
        let isEqual: Bool = heartbeat.summary == summary
        // An attached peer has the root of the last batch, while this node may have gone on.
        let isHere: Bool = isEqual || forwarding.hasHad(heartbeat.summary, like: peer, table.star)
        table.noteSign(at: now)
        ledger.unshared.note(heartbeat, isEqual: isEqual, own: own.id, at: now)
        var effects: [Effect] = agreeOnCluster(with: peer, heartbeat, at: now)
        let hasUncomparedStarts: Bool = waits.noteStart(heartbeat.stream, isEqual: isHere)
        let mayCompare: Bool = heartbeat.isReady && !table.isLarge
        if hasUncomparedStarts, mayCompare { enqueue(.comparison, with: node, at: now) }
        guard followStream(of: heartbeat, isEqual: isHere, at: now) else { return effects }
        if isFresh, heartbeat.wallMilliseconds > 0 { effects.append(.clockRead(heartbeat)) }
        for told in heartbeat.others.prefix(configuration.maxHeads) where table.has(told.stream.origin) {
            if streams.noteTold(told) { reviewGap(of: told.stream.origin, at: now) }
        }

        let before: PeerReport = table[report: node]
        greet(after: before, heartbeat, at: now)
        let isUpToDate: Bool = streams[node]?.window.head == heartbeat.head && streams.merges.isEmpty
        table.note(heartbeat, own: isHere ? heartbeat.summary : summary, isUpToDate: isUpToDate, at: now)
        ledger.note(.missesNodes(heartbeat.missesNodes), from: node)
        let covers: Bool = isFresh && isHere
        if covers {
            ledger.note(.coverage(until: arrivedAt), from: node)
            table.noteCovered(node)
        }
        if node == table.star.hub?.nodeID { effects += followHub(heartbeat, isEqual: isEqual, at: now) }
        // A hub vouches only for peers that it has covered.
        let needsCoverage: Bool = table.star.isHub && heartbeat.isReady && ledger.coveredUntil(node) == nil
        let hasUnfetchedSite: Bool = heartbeat.isSynced && !covers && !store.hasFetched(peer.place?.siteID, table)
        if needsCoverage || hasUnfetchedSite || table.hasDifferedForLong(peer, at: now) {
            enqueue(.comparison, with: node, at: now)
        }
        lifecycle.noteHeartbeat(of: node, ledger, table)

        effects += noteWatermark(in: heartbeat) + lookAgain(at: node, at: now)
        let coversSyncedPeer: Bool = covers && heartbeat.isSynced
        if coversSyncedPeer { ledger.note(.syncedCoverage(until: arrivedAt), from: node) }
        if coversSyncedPeer, lifecycle.isOpen { effects += proveBySyncedPeer(since: arrivedAt) }
        effects += judgeProof()
        let hasOpened: Bool = heartbeat.isReady && !before.isReady
        if hasOpened, !table.isLarge { effects += advanceComparisons(at: now) }
        // The first sync may have waited for this heartbeat.
        effects += advanceFirstSync(at: now) + reconcileRoster(with: peer, heartbeat, at: now)
        return effects + advanceHandOver(at: now)
    }

    /// Nodes that begin together take over one identity by their heartbeats alone.
    private mutating func agreeOnCluster(
        with peer: ReplicationPeer, _ heartbeat: ReplicationMessage.Heartbeat, at now: EngineInstant
    ) -> [Effect] {
        guard let theirs = heartbeat.cluster else { return [] }
        if own.cluster.givesWay(to: theirs) {
            // Separate sites never meet. So their hub takes the stage too, by a second request, and passes it on. Otherwise
            // a site that has agreed, and one with an older identity, would take the hub from each other without end.
            return Array(repeating: .adopt(theirs), count: table.star.showsViews && theirs.stage == .agreed ? 2 : 1)
        }
        // In a large cluster, this node's next heartbeat may go to other peers.
        return own.cluster.unfounded.map(theirs.givesWay) == true ? [self.heartbeat(for: peer, at: now)] : []
    }

    /// Notes how far the sender's stream has come; `false`: another start of it is followed.
    private mutating func followStream(of heartbeat: ReplicationMessage.Heartbeat, isEqual: Bool, at now: EngineInstant)
        -> Bool
    {
        let node: NodeID = heartbeat.stream.origin
        follow(heartbeat.stream, from: heartbeat.head)
        guard let followed = streams[node] else { return false }
        if table.contradicts(heartbeat, followed) { streams.reopen(heartbeat.stream, head: heartbeat.head) }
        guard streams[node]?.start == heartbeat.stream.start else { return false }
        streams.noteEnd(heartbeat.head, of: node, isEqual: isEqual)
        reviewGap(of: node, at: now)
        return true
    }

    /// Sends the next heartbeat early if this peer waits for one.
    private mutating func greet(
        after before: PeerReport, _ heartbeat: ReplicationMessage.Heartbeat, at now: EngineInstant
    ) {
        // The peer may not have known this node when the last heartbeat went out.
        if !before.isHeard, table.greetsPeers { hastenHeartbeat(at: now) }
        // A peer that stops looks for one that has its root.
        let isStopping: Bool = before.isReady && !heartbeat.isReady
        guard isStopping, table.idleInterval != nil else { return }
        own.heartbeats.hasten(to: now)
        let view: SiteID? = table.view(of: heartbeat.stream.origin)
        forwarding.hastenBatches(at: now) { $0.view == view }
    }

    // MARK: Obstacles

    /// Reports the obstacles that have begun or ended, and asks for the reconciliations that can end one or give the proof.
    mutating func lookForObstacles(at now: EngineInstant) -> [Effect] {
        let mergeDelay: Duration = streams.mergeDelay(at: now)
        let events: [ReplicationEvent] = table.lookForObstacles(
            ledger, streams.followed, mergeDelay: mergeDelay, at: now)
        for peer in peers where table[watch: peer.nodeID].needsProof {
            enqueue(.comparison, with: peer.nodeID, at: now)
        }
        // Roots are seldom equal under steady writes. A large cluster that starts as a whole gets by with heartbeats.
        let seeksProof: Bool = table.isLarge ? lifecycle.hasLostProof : !lifecycle.isProved
        if seeksProof, let next = reconciliations.byLastEnd(ledger.peersForProof(table)).first {
            enqueue(.comparison, with: next, at: now)
        }
        return events.map(Effect.emit)
    }

    /// Something has come from this peer. If it has ended an obstacle, that shows at once.
    mutating func lookAgain(at node: NodeID, at now: EngineInstant) -> [Effect] {
        table[watch: node].obstacle == nil ? [] : lookForObstacles(at: now)
    }
}
