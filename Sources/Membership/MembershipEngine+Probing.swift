package import Transport

/// Failure detection: SWIM §3.1 with Lifeguard's local health and nacks.
extension MembershipEngine {
    /// Most other members that a fixed probe order can cover within `smallClusterCycle` at twice the ordinary rate.
    static func smallClusterLimit(_ configuration: MembershipConfiguration) -> Int {
        Int(configuration.smallClusterCycle * 2 / configuration.probeInterval)
    }

    /// Time between the starts of successive probes.
    package var probePace: Duration {
        let interval = configuration.probeInterval
        let count: Int = table.liveCount - duty.delegatedCount
        guard count > 1, count <= table.fixedOrderLimit || duty == .all else { return interval }
        return min(interval, configuration.smallClusterCycle / count)
    }

    /// Sets the members that this node watches.
    package mutating func setDuty(_ new: WatchDuty, at now: EngineInstant) {
        duty = new
        joiner.setResting(new.isDelegating, at: clock.ownTime(at: now))
    }

    /// Swaps lists with a member that this node watches. The news of a changed duty may be lost while connections change.
    package mutating func swapLists(at now: EngineInstant) -> [Effect] {
        enter(now)
        if !isLeaving { pushPullWithWatched() }
        return takeEffects()
    }

    private mutating func nextToProbe() -> Int? {
        // A shuffle may put the watched members first in one round, and last in the next.
        for _ in 0..<(2 * table.liveCount) {
            guard let slot = table.nextToProbe(using: &generator) else { return nil }
            if duty.includes(table[slot]) { return slot }
        }
        return nil
    }

    /// `duration` stretched by local health. Small clusters do not stretch it: several crashes at once would look like
    /// a fault of this node, and would be detected too late.
    private func stretched(_ duration: Duration) -> Duration {
        table.liveCount <= table.fixedOrderLimit ? duration : health.scale(duration)
    }

    mutating func probeTick() {
        guard !isLeaving else { return }
        clock.add(.probe, in: stretched(probePace))
        guard rush.takeProbe(at: clock.time), let slot = nextToProbe() else { return }
        let record = table[slot]
        let timeout = configuration.probeTimeout
        let deadline = clock.time + max(stretched(timeout), rush.timeout(timeout, at: clock.time))
        let sequence = prober.begin(Probe(of: record, stage: .direct, at: clock.time, deadline: deadline))
        clock.add(.probeStage(sequence), in: rush.timeout(configuration.directProbeTimeout, at: clock.time))
        stats.probes += 1
        perform(.send(.ping(ping(record.name, sequence)), to: record.address))
        if record.status == .suspect {
            // A suspect must hear of it at the first chance (Lifeguard §4.3).
            perform(.send(.suspect(accusation(of: record)), to: record.address))
        }
    }

    /// Called when the direct ack is late, and when the whole probe is over.
    mutating func probeStageEnded(_ sequence: UInt32) {
        guard let probe = prober.probe(sequence) else { return }
        switch probe.stage {
        case .direct: askHelpers(sequence, probe)
        case .confirming:
            guard clock.time >= probe.deadline else { return }
            prober.giveUp(sequence)
            confirmationFailed(probe.target)
        case .indirect(let missingNacks, let askedForNacks):
            guard clock.time >= probe.deadline else { return }
            prober.giveUp(sequence)
            probeFailed(probe.target, missingNacks: askedForNacks ? missingNacks : nil)
        }
    }

    private mutating func askHelpers(_ sequence: UInt32, _ probe: Probe) {
        clock.add(.probeStage(sequence), at: probe.deadline)
        var owedNacks = 0
        if let slot = table.slot(named: probe.target), table[slot].status.isLiving {
            let target = table[slot]
            let helpers = table.randomLive(configuration.indirectProbeCount, using: &generator) {
                $0.status == .alive && $0.name != target.name
            }
            for helper in helpers {
                let request = IndirectPingBody(
                    sequence: sequence, target: target.address, node: target.name, source: local.address,
                    sourceNode: local.name)
                perform(.send(.indirectPing(request), to: table[helper].address))
                if target.status == .suspect {
                    // If this node cannot reach the suspect, the suspect's refutation may have reached only the helper.
                    perform(.send(.suspect(accusation(of: target)), to: table[helper].address))
                }
                // Foreign helpers do not count: they nack after a longer timeout, when this probe is over.
                if table[helper].nodeID != nil { owedNacks += 1 }
            }
            perform(.streamPing(ping(target.name, sequence), to: target.address))
        }
        prober.helpersAsked(sequence, owingNacks: owedNacks)
    }

    private mutating func probeFailed(_ name: String, missingNacks: Int?) {
        stats.failedProbes += 1
        // A nack proves that this node's own network works. If no helper owed one, the fault may be this node's.
        changeHealth(by: missingNacks ?? 1)
        guard !isLeaving, let slot = table.slot(named: name), table[slot].status.isLiving else { return }
        applySuspect(accusation(of: table[slot]), from: nil)
    }

    func accusation(of record: MemberRecord) -> AccusationBody {
        AccusationBody(incarnation: record.incarnation, node: record.name, from: local.name)
    }

    func ping(_ name: String, _ sequence: UInt32) -> PingBody {
        // Only agents read the name of the sender.
        let isNode = table.slot(named: name).map { table[$0].nodeID != nil } ?? false
        return PingBody(sequence: sequence, node: name, source: local.address, sourceNode: isNode ? "" : local.name)
    }

    // MARK: - Answers

    mutating func receivePing(_ ping: PingBody, from peer: PeerAddress) {
        guard var ack = answer(toStreamPing: ping) else {
            stats.ignoredMessages += 1
            return
        }
        noteReached()
        // The coordinate makes an ack larger than a ping, so a stranger gets none.
        if serf.isInUse, table.livingSlot(at: ping.source ?? peer) != nil { ack.payload = vivaldi.own.payload }
        perform(.send(.ack(ack), to: ping.source ?? peer))
        askWhoProbes(peer)
        tellIfSuspect(peer)
    }

    /// Tells a suspect that probes this node of its suspicion, since the two now reach each other. This node's own
    /// probe may come after the suspicion has ended, because local health slows it down.
    private mutating func tellIfSuspect(_ peer: PeerAddress) {
        guard let slot = table.livingSlot(at: peer), table[slot].status == .suspect else { return }
        answer(.suspect(accusation(of: table[slot])), to: peer)
    }

    /// Dials a peer that probes this node while this node knows no living member. The peer must belong to the cluster
    /// that this node looks for, even if no seed and no member of an earlier run answers. The rate is limited, since
    /// any host can send a ping.
    ///
    /// A small cluster that is not founded dials strangers too. Its nodes may have lost their disks, and the stranger
    /// has not noticed their restart.
    private mutating func askWhoProbes(_ peer: PeerAddress) {
        let isCurious =
            local.cluster?.isFounded == false && joinedCluster == nil && table.count <= ClusterSize.maxPromptPeers
            && !isAsking
            && table.livingSlot(at: peer) == nil
        guard !isLeaving, table.liveCount == 0 || isCurious, LocalMember.isUsable(address: peer), !local.isOwn(peer),
            uses(.callBack), prober.mayAskBack(at: clock.time)
        else { return }
        guard !mayBelongElsewhere(than: peer) else { return callLater(peer) }
        perform(.pushPull(with: peer, isJoin: true))
    }

    /// Dials an evicted member that was only cut off. No node looks for that member, and its own probes succeed again. So
    /// its suspicions from the time of the cut would end as verdicts.
    mutating func askIfEvicted(_ peer: PeerAddress) {
        guard prober.evicted.contains(peer), !isLeaving, table.livingSlot(at: peer) == nil,
            uses(.evictedCallBack), prober.mayAskBack(at: clock.time)
        else { return }
        perform(.pushPull(with: peer, isJoin: false))
    }

    /// Call this for every ping that came on an exchange: it proves that others reach this node.
    package mutating func streamPingCame(at now: EngineInstant) -> [Effect] {
        enter(now)
        noteReached()
        return takeEffects()
    }

    /// The ack to send back for a ping on an exchange. `nil` if the ping is for another node, or while `isHeldBack`.
    package func answer(toStreamPing ping: PingBody) -> AckBody? {
        (ping.node.isEmpty || ping.node == local.name) && !isHeldBack ? AckBody(sequence: ping.sequence) : nil
    }

    /// Notes the round trip of a probe, unless a helper has passed the ack on.
    mutating func measure(_ ack: AckBody, from peer: PeerAddress) {
        if let late = prober.takeOverdue(ack.sequence, from: peer) {
            // A later answer comes from a process that has stood still.
            guard clock.time - late.began < .seconds(3) else { return }
            if case .confirming = late.stage { dialOuts.forget(late.target) }
            guard table.slot(named: late.target) != nil else { return }
            return vivaldi.note(clock.time - late.began, to: late.target, at: nil)
        }
        guard let probe = prober.probe(ack.sequence), table.slot(named: probe.target) != nil else { return }
        if case .indirect = probe.stage, peer != probe.address { return }
        dialOuts.lived(probe.target, at: clock.time)
        vivaldi.note(max(clock.time - probe.began, .zero), to: probe.target, at: ack.payload.flatMap(Coordinate.init))
    }

    mutating func receiveAck(_ sequence: UInt32) {
        if let relay = prober.endRelay(sequence) {
            perform(.send(.ack(AckBody(sequence: relay.sequence)), to: relay.asker))
            return
        }
        guard let probe = prober.endProbe(sequence), let slot = table.slot(named: probe.target) else { return }
        switch probe.stage {
        case .confirming where table[slot].address != probe.address:
            // The member has moved since; the answer proves the old address only.
            confirmationFailed(probe.target)
            return
        case .confirming: confirm(slot)
        case .direct, .indirect: changeHealth(by: -1)
        }
        table[slot].lastSeen = clock.time
        if let replacedAt = table[slot].replacedAt, probe.began > replacedAt {
            // The node's other name lives too, so its database was copied.
            table[slot].replacedAt = nil
            emit(.memberUpdated(table[slot].member))
        }
    }

    /// Reports that a `streamPing` effect was answered.
    package mutating func streamPingAnswered(sequence: UInt32, at now: EngineInstant) -> [Effect] {
        enter(now)
        if let probe = prober.probe(sequence), case .indirect = probe.stage, table.slot(named: probe.target) != nil {
            linkWatch.noteDetour(to: probe.address, sequence: sequence, at: clock.time)
            receiveAck(sequence)
        }
        linkWatch.noteStreamAnswer(sequence: sequence)
        return takeEffects()
    }

    // MARK: - For others

    mutating func receiveIndirectPing(_ request: IndirectPingBody, from peer: PeerAddress) {
        guard LocalMember.isUsable(address: request.target) else {
            stats.ignoredMessages += 1
            return
        }
        guard prober.relayCount < configuration.maxRelays else {
            stats.droppedRelays += 1
            return
        }
        let sequence = prober.begin(
            Relay(asker: request.source ?? peer, sequence: request.sequence, wantsNack: request.wantsNack))
        clock.add(.relay(sequence), in: rush.timeout(configuration.directProbeTimeout, at: clock.time))
        stats.relays += 1
        // An unknown target may be an agent, which would log an error for this program's sealing.
        guard !serf.isInUse || table.slot(named: request.node) != nil else { return }
        perform(.send(.ping(ping(request.node, sequence)), to: request.target))
    }

    mutating func relayEnded(_ sequence: UInt32) {
        guard let relay = prober.endRelay(sequence), relay.wantsNack else { return }
        perform(.send(.nack(sequence: relay.sequence), to: relay.asker))
    }

    mutating func changeHealth(by delta: Int) {
        let before = health.score
        health.apply(delta)
        if health.score != before { emit(.localHealthChanged(health.score)) }
    }
}
