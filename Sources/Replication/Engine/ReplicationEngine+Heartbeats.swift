internal import ACSReplicatedData
internal import Transport

/// Heartbeats: each one tells the head of its sender's stream, the root of its tree, and its state.
extension ReplicationEngine {
    mutating func heartbeat(_ summary: TreeSummary, at now: EngineInstant) -> Effect {
        compareWithSilent(at: now)
        own.heartbeatSent(next: now + configuration.heartbeatInterval)
        let heartbeat: ReplicationMessage.Heartbeat = ownHeartbeat(summary, at: now)
        own.told = (heartbeat, now)
        return .heartbeat(heartbeat, version: table.versions.spoken)
    }

    /// The heartbeat that is due. See DESIGN.md, "Idle heartbeats", for when it is left out.
    mutating func regularHeartbeat(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        let last: (heartbeat: ReplicationMessage.Heartbeat, at: EngineInstant)? = own.told
        let effect: Effect = heartbeat(summary, at: now)
        guard let idleInterval, var last, now - last.at < idleInterval, isReady, let new = own.told?.heartbeat
        else { return [effect] }
        let reports: [PeerReport] = peers.map { table.state($0.nodeID).report }
        // Where all hear all, the changes that this node has merely received are no news to the others.
        let isMesh: Bool =
            new.witness != nil && reports.allSatisfy { $0.witness == new.witness } && uses(.quietReceivers)
        if isMesh, !new.others.isEmpty { last.heartbeat.summary = new.summary }
        if isMesh { last.heartbeat.others = new.others }
        guard last.heartbeat == new, reports.allSatisfy({ $0.agrees(with: new) && (isMesh || $0.summary == summary) }),
            !(isMesh && unshared.isStuck(at: now))
        else { return [effect] }
        own.told = last
        let interval: Duration = configuration.heartbeatInterval
        return zip(peers, reports).filter { isMesh && $1.unequalSince != nil && $1.silence(at: now) <= interval }
            .map { heartbeat(for: $0.0, summary, at: now) }
    }

    /// The longest time between heartbeats that all nodes allow; `nil`: one of them needs every heartbeat. So does a large
    /// cluster, where each heartbeat reaches only a few peers.
    package var idleInterval: Duration? {
        guard var shortest = configuration.idleHeartbeatInterval, !isLarge else { return nil }
        for peer in peers { shortest = min(shortest, peer.idleHeartbeatInterval ?? .zero) }
        return shortest > configuration.heartbeatInterval ? shortest : nil
    }

    /// Where no node is synced, one must hear from all others. In a large cluster that would take many rounds of random
    /// heartbeats. So each open node that is not synced also sends its heartbeat to the node with the lowest id.
    mutating func tellFirstPeer(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        guard isLarge, isReady, !ledger.isProved, let first = peers.first, first.nodeID < own.id.origin,
            uses(.firstPeer)
        else { return [] }
        return [heartbeat(for: first, summary, at: now)]
    }

    /// A heartbeat for one peer. It carries no clock reading.
    private mutating func heartbeat(for peer: ReplicationPeer, _ summary: TreeSummary, at now: EngineInstant) -> Effect
    {
        .send(
            ReplicationMessage.encode(ownHeartbeat(summary, at: now), version: table.versions.spoken), to: peer.address)
    }

    private mutating func ownHeartbeat(
        _ summary: TreeSummary, at now: EngineInstant
    ) -> ReplicationMessage.Heartbeat {
        let others = streams.movedHeads(
            configuration, firstUnmerged: merges.firstUnmerged, using: &generator, at: now)
        return .init(
            stream: own.id, head: own.head, summary: summary, isReady: isReady && !isLeaving,
            isSynced: isSynced, isBlank: readiness.isBlank,
            missesNodes: !ledger.isProved && missesNodes,
            versionClaim: versionClaim,
            witness: hearsAll(at: now) ? membersSum : nil, cluster: own.unfounded,
            others: others.filter { !mayLackRows(of: $0.stream.origin) },
            mark: gc.state.mark)
    }

    /// Asks for a reconciliation with each live member whose heartbeats do not arrive. Messages may be lost on a way that
    /// exchanges do not take.
    private mutating func compareWithSilent(at now: EngineInstant) {
        for peer in peers where isQuiet(peer.nodeID, at: now) {
            wantWalk(.comparison, with: peer.nodeID, at: now)
        }
        askWitness(at: now)
    }

    mutating func receive(
        _ heartbeat: ReplicationMessage.Heartbeat, isFresh: Bool, _ summary: TreeSummary, at now: EngineInstant
    ) -> [Effect] {
        let node = heartbeat.stream.origin
        // Only heartbeats of members count. Those of other nodes would fill the memory.
        guard node != own.id.origin, table.has(node) else { return [] }
        heardAt = now
        if heartbeat.summary == summary { unshared.noteCompared(asOf: now, at: now) }
        for told in heartbeat.others where told.stream == own.id { unshared.noteStored(upTo: told.head, at: now) }
        var effects: [Effect] = []
        if let cluster = heartbeat.cluster {
            if own.givesWay(to: cluster) {
                effects.append(.adopt(cluster))
            } else if let unfounded = own.unfounded, cluster.givesWay(to: unfounded), let peer = table[node] {
                // In a large cluster, this node's next heartbeat may go to other peers.
                effects.append(self.heartbeat(for: peer, summary, at: now))
            }
        }
        noteStart(of: heartbeat, isEqual: heartbeat.summary == summary, at: now)
        guard follow(heartbeat, summary, at: now) else { return effects }
        if isFresh, heartbeat.wallMilliseconds > 0 { effects.append(.clockRead(heartbeat)) }
        note(heartbeat.others, at: now)
        // With equal roots, all data of the peer is here, even if changes were lost on the way.
        if heartbeat.summary != summary, uses(.toldHeads) { noteTold(heartbeat.others, from: node, at: now) }
        // The peer may not have known this node when the last heartbeat went out, and waits for one.
        if !table.state(node).report.isHeard, greetsPeers {
            own.hastenHeartbeat(to: now + configuration.connectHeartbeatDelay)
        }
        // A peer that stops looks for one that has its root.
        if idleInterval != nil, table.state(node).report.isReady, !heartbeat.isReady { own.hastenHeartbeat(to: now) }
        let hasOpened: Bool = heartbeat.isReady && !table.state(node).report.isReady
        let isUpToDate = streams[node]?.window.head == heartbeat.head && merges.isEmpty
        // A heartbeat that has waited behind a merge, or through a pause, says nothing about the peer's present data.
        let isEqualNow = isFresh && heartbeat.summary == summary
        let isInStep: Bool =
            table.state(node).report.differsSince != nil && uses(.recentRoots)
            && roots.areInStep(from: table.state(node).report.summary, to: heartbeat.summary)
        table.update(node) {
            if isInStep { $0.report.noteInStep() }
            $0.report.note(heartbeat, own: summary, isUpToDate: isUpToDate, at: now)
        }
        if isEqualNow {
            noteCovered(node, until: now)
            effects += confirm(heartbeat.others, through: node, at: now)
        }
        if let witness = heartbeat.witness, witness == membersSum { hear(witness: node) }
        let state = table.state(node)
        // When two nodes differ, the one with the lower id reconciliations first. The other one
        // reconciliations only if that does not help.
        let patience = configuration.heartbeatInterval * (own.id.origin < node ? 0.9 : 2.9)
        if let since = state.report.differsSince, now - since >= patience {
            wantWalk(.comparison, with: node, at: now)
        }
        // No node becomes synced before it has compared with a half-loaded one, so that must not wait for a synced donor.
        if heartbeat.isSynced || (readiness.isHalfLoaded && endsLoad(node, isSynced: false)) {
            readiness.sync?.donorRecovered(node)
        }
        effects += lookAgain(at: node, at: now)
        if isReady, heartbeat.isSynced, isEqualNow { effects += takeWord(since: now, summary) }
        effects += judgeProof()
        if hasOpened, !isLarge { effects += advanceComparisons(at: now) }
        // The first sync may have waited for this heartbeat.
        effects += advanceSync(summary, at: now) + reconcile(with: heartbeat, at: now)
        return effects + advanceHandOver(summary, at: now)
    }

    /// Notes how far the sender's stream has come; `false`: another start of it is followed.
    private mutating func follow(
        _ heartbeat: ReplicationMessage.Heartbeat, _ summary: TreeSummary, at now: EngineInstant
    ) -> Bool {
        let node = heartbeat.stream.origin
        openStream(heartbeat.stream, head: heartbeat.head)
        guard let followed = streams[node] else { return false }
        if table.update(node, { $0.report.contradicts(heartbeat, followed) }) == true {
            streams.reopen(heartbeat.stream, head: heartbeat.head)
        }
        guard streams[node]?.start == heartbeat.stream.start else { return false }
        streams.update(node) {
            $0.noteEnd(heartbeat.head)
            // Equal roots prove that nothing is missing, even if changes were lost on the way.
            if heartbeat.summary == summary { $0.noteEqual(upTo: heartbeat.head) }
        }
        noteGap(node, at: now)
        return true
    }
}
