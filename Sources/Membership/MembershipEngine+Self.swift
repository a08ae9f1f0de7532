package import Transport

/// How this node refutes wrong statements about itself, announces its changes, and says farewell.
extension MembershipEngine {
    mutating func applyOwnAlive(
        _ alive: AliveBody, _ versions: ProtocolVersions, from peer: PeerAddress?, source: Source
    ) {
        guard !isLeaving else { return }
        let isSameAddress = alive.address == local.address
        if !isSameAddress {
            let theirs = MemberTags(meta: alive.meta)?.nodeID
            guard theirs == local.nodeID else {
                // A refutation would start a war of incarnations that neither node can win.
                report(own.conflict(with: alive))
                return
            }
        }
        guard alive.incarnation >= incarnation, isBelievable(alive.incarnation, source) else { return }
        let isEqual = isSameAddress && alive.meta == local.meta && versions == .current
        guard alive.incarnation > incarnation || !isEqual else { return }
        if isSameAddress { refute(alive.incarnation, tell: peer) } else { refuteOtherAddress(alive, tell: peer) }
    }

    /// Sets what is known of this node's cluster, and tells the other members if it has changed.
    package mutating func setCluster(_ cluster: ClusterTag, at now: EngineInstant) -> [Effect] {
        enter(now)
        if !isLeaving, own.enter(cluster) { perform(.broadcast(.alive(own.alive), about: local.name)) }
        return takeEffects()
    }

    /// Changes one of this node's tags, and tells the other members.
    package mutating func setTag(_ key: String, to value: String, at now: EngineInstant) -> [Effect] {
        enter(now)
        if !isLeaving, own.setTag(key, to: value) { perform(.broadcast(.alive(own.alive), about: local.name)) }
        return takeEffects()
    }

    /// Gives this node a new or a better address. All members are told by broadcast, and a few over a stream, which
    /// loses nothing.
    package mutating func move(to place: LocalMember, at now: EngineInstant) -> [Effect] {
        enter(now)
        let isNews = own.move(to: place)
        joiner.setLocal(local, at: clock.time)
        guard isNews, !isLeaving, !isHeldBack else { return takeEffects() }
        perform(.broadcast(.alive(own.alive), about: local.name))
        for slot in table.randomLive(Self.toldOfMove, using: &generator, where: { $0.status.isLiving }) {
            perform(.pushPull(with: table[slot].address, isJoin: false))
        }
        return takeEffects()
    }

    /// Notes that another node has reached this one at the address that it announces.
    mutating func noteReached() {
        if own.reachability.reached() { emit(.reachable(local.address)) }
    }

    /// Notes what the list of a dialled peer says about this node's address.
    mutating func noteAnswer(_ list: PushPull) {
        if let host = list.seenHost { own.reachability.seen(from: host) }
        let isListed = list.nodes.contains { $0.member.node == local.name && $0.state == .alive }
        if own.reachability.answered(isListed: isListed, patience: configuration.reachTimeout, at: clock.time) {
            emit(.unreachable(local.address))
        }
    }

    mutating func refuteIfAccused(_ body: AccusationBody, from peer: PeerAddress?, source: Source) {
        guard !isLeaving else { return }
        guard body.incarnation >= incarnation else {
            // The accuser has missed the last refutation, so it gets that again. The sender of a list needs no answer:
            // it has just received our full state.
            if let peer, source < .dialled { answer(.alive(own.alive), to: peer) }
            return
        }
        if isBelievable(body.incarnation, source) { refute(body.incarnation, tell: peer) }
    }

    private mutating func isBelievable(_ claimed: UInt32, _ source: Source) -> Bool {
        let isBelievable = own.isBelievable(claimed, source)
        if !isBelievable { stats.ignoredMessages += 1 }
        return isBelievable
    }

    /// Refutes an entry with this node's id at another address. The entry comes from an earlier run of this node or
    /// from a running copy of it. One answer ends that of an earlier run. A copy raises its incarnation beyond the
    /// answer. It is answered slowly, since neither side can win.
    private mutating func refuteOtherAddress(_ alive: AliveBody, tell peer: PeerAddress?) {
        // A node that waits sends no answer, so a repeated entry proves no copy.
        guard !isHeldBack else { return }
        if own.hasRefutedAddress, alive.incarnation > incarnation { report(own.conflict(with: alive)) }
        switch own.answerToAddress(alive.incarnation, at: clock.time) {
        case .refuteNow: refute(alive.incarnation, tell: peer)
        case .refuteAt(let instant): clock.add(.addressRefutation, at: instant)
        case .wait: break
        }
    }

    mutating func addressRefutationDue() {
        if let accused = own.takePostponedRefutation(at: clock.time) { refute(accused, tell: nil) }
    }

    /// Refutes a statement about this node's incarnation `accused`, by broadcast and directly to `peer`.
    private mutating func refute(_ accused: UInt32, tell peer: PeerAddress?) {
        // While this node delays its start for another node with its name or identity, it must not claim to be a
        // member.
        guard !isHeldBack else { return }
        own.raiseIncarnation(above: accused)
        stats.refutations += 1
        changeHealth(by: 1)
        emit(.selfRefuted(incarnation: incarnation))
        perform(.broadcast(.alive(own.alive), about: local.name))
        if let peer { perform(.send(.alive(own.alive), to: peer)) }
    }

    /// Says farewell. From now on the node answers pings, but no longer probes, accuses, joins or refutes. The driver
    /// awaits the event `leftCluster`, and lets the farewell spread for 0.2 to 0.4 s before it stops the transport.
    package mutating func leave(at now: EngineInstant) -> [Effect] {
        enter(now)
        guard !isLeaving else { return takeEffects() }
        own.leave(at: clock.time)
        prober.endAllProbes()
        suspicions = [:]
        if serf.isInUse, !isHeldBack {
            announce(.leave)
            serf.delaysFarewell = true
            clock.add(.farewell, in: Self.farewellDelay)
        } else {
            sayFarewell()
        }
        return takeEffects()
    }

    mutating func sayFarewell() {
        serf.delaysFarewell = false
        let farewell = AccusationBody(incarnation: incarnation, node: local.name, from: local.name)
        perform(.broadcast(.dead(farewell), about: local.name))
        for slot in table.randomLive(configuration.leaveFanOut, using: &generator, where: { _ in true }) {
            perform(.send(.dead(farewell), to: table[slot].address))
        }
        emit(.leftCluster)
    }

    /// Emits a conflict once per claimant.
    mutating func report(_ conflict: NameConflict) {
        if own.isFirstReport(of: conflict) { emit(.nameConflict(conflict)) }
    }
}
