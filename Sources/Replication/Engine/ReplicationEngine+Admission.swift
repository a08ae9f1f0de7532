package import Transport

/// When an open node stands back: as a guest, as a copy, or to leave for good.
extension ReplicationEngine {
    /// Whether a peer has all data of this retiring node, and knows that it is out of the roster.
    package var isRetired: Bool { collection.admission.isRetired }

    /// Takes this node out of the roster, and hands its data over. With `false` the node returns.
    package mutating func setRetiring(_ isRetiring: Bool) -> [Effect] {
        guard isRetiring != collection.admission.isRetiring else { return [] }
        collection.admission.setRetiring(isRetiring)
        var roster = collection.state.roster
        roster.evict(own.id.origin)
        if !isRetiring, let local = collection.keeper.local { roster.admit(local) }
        return [.collect(.amend(roster))]
    }

    /// Call this after each input. Reports a change of `closure`.
    package mutating func judgeClosure(at now: EngineInstant) -> [Effect] {
        // An evicted node without peers cannot enter, and serves like any node that is cut off.
        let isGuest = collection.admission.isStale || (collection.admission.outSince != nil && !table.isEmpty)
        let new: Closure? =
            collection.admission.isRetiring ? .retiring : copies.isLater(at: now) ? .copy : isGuest ? .guest : nil
        guard new != closure else { return [] }
        closure = new
        return [.emit(.closed(new))]
    }

    /// The store has removed these rows in a walk that this node leads.
    package mutating func noteRemoved(_ rows: [Row], after donor: NodeID) {
        if table.isWalking(donor), rows.contains(where: { !$0.isDeleted }) {
            collection.admission.noteRefusal(by: donor)
        }
    }

    /// A node with this node's id may run at this address.
    package mutating func suspectCopy(at address: PeerAddress) { copies.suspect(address) }

    /// A peer opens a walk.
    package mutating func noteOpened(_ open: WalkMessage.Open, at now: EngineInstant) {
        guard let terms = open.terms else { return }
        if open.node == own.id.origin {
            copies.heard(seniority: terms.seniority, at: now)
        } else if terms.step != .repair {
            collection.collector.follow(open.node, at: now)
        }
    }

    /// What the walk that `.walk` asked for is to do; `nil`: one of the two nodes speaks only version 1.
    package func errand(with peer: ReplicationPeer) -> WalkErrand? {
        guard versions.hasCollection, peer.versions.hasCollection else { return nil }
        let purpose = table.purpose(with: peer.nodeID)
        return WalkErrand(purpose: purpose, seniority: copies.seniority, donor: purpose == .repair ? nil : peer.nodeID)
    }

    mutating func askCopy(at now: EngineInstant) -> [Effect] {
        guard isReady, !isLeaving, versions.hasCollection, let address = copies.takeDue(at: now) else { return [] }
        return [.walk(ReplicationPeer(nodeID: own.id.origin, address: address))]
    }

    /// A heartbeat shows that the floors or the rosters differ, or this node has to hand over or to enter.
    mutating func reconcile(with heartbeat: ReplicationMessage.Heartbeat, at now: EngineInstant) -> [Effect] {
        let (node, mark) = (heartbeat.stream.origin, collection.state.mark)
        guard isReady, !isLeaving, heartbeat.isReady, !table.isWalking(node), let peer = table[node],
            collection.admission.beginsWalk(with: node, mark: heartbeat.mark ?? mark, own: mark, at: now)
        else { return [] }
        return [beginWalk(with: peer, at: now)]
    }

    /// A walk that this node led has ended; `outcome` is `nil` after a failure.
    mutating func collectionWalkEnded(
        with node: NodeID, _ outcome: WalkOutcome?, began: EngineInstant, at now: EngineInstant
    ) -> [Effect] {
        var effects: [Effect] = []
        if collection.admission.walkEnded(with: node, outcome, began: began), let local = collection.keeper.local {
            var roster = collection.state.roster
            roster.admit(local)
            effects.append(.collect(.amend(roster)))
        }
        collection.collector.walkEnded(with: node, isProof: outcome?.isProof == true, at: now)
        return effects + advanceRound(at: now)
    }
}
