package import Transport

/// Push/pulls exchange whole member lists over a stream, for joining and for anti-entropy. Also how a node starts.
extension MembershipEngine {
    /// Why a push/pull was not merged.
    private enum MergeRefusal {
        /// A member in the list speaks no version that this node speaks.
        case otherVersion
        /// The list has this node's name for another node at another address.
        case nameConflict(NameConflict)
        /// While this node starts, the list has its id at another address. `isAnswer`: the node at that address sent
        /// the list.
        case copy(AliveBody, isAnswer: Bool)
        case otherCluster(ClusterTag, AliveBody)
        /// This node is leaving.
        case leaving

        var isCopy: Bool { if case .copy(_, isAnswer: true) = self { true } else { false } }
    }

    /// This node's member list, to be sent on an exchange: itself first, then every member that it has confirmed.
    /// Members known by hearsay only are not passed on.
    package func localState(isJoin: Bool) -> PushPull {
        let own = PushPullNode(member: own.alive, state: ownState(isJoin: isJoin))
        let others = table.slotsByName.lazy.map { table[$0] }.filter(\.isConfirmed).map { record in
            PushPullNode(member: record.alive, state: Self.wireState(record.status))
        }
        let nodes = [own] + others
        return PushPull(isJoin: isJoin, nodes: nodes, userState: userState(for: nodes))
    }

    /// A receiver would broadcast `left` as the farewell, too soon after the leave intent. A joiner ignores a suspect.
    private func ownState(isJoin: Bool) -> PushPullNode.State {
        if serf.delaysFarewell { return isJoin ? .suspect : .alive }
        return isLeaving ? .left : .alive
    }

    private static func wireState(_ status: MemberStatus) -> PushPullNode.State {
        switch status {
        case .alive: .alive
        case .suspect: .suspect
        case .failed: .dead
        case .left, .leaving: .left
        }
    }

    /// Merges the other side's member list. `peer` is the address that this node dialled, or the one that the exchange
    /// came from.
    ///
    /// The dialled side sends `localState` before this call, with the `isJoin` flag that it received. A list may be
    /// refused as a whole, for the reasons in `MergeRefusal`. `MembershipStats.refusedPushPulls` counts the refused
    /// ones.
    package mutating func merge(
        _ remote: PushPull, from peer: PeerAddress, weDialled: Bool, at now: EngineInstant
    ) -> [Effect] {
        enter(now)
        let sender = remote.sender
        let refusal = refusal(of: remote, by: sender)
        if weDialled { own.answered(peer, isCopy: refusal?.isCopy == true) }
        if let refusal {
            stats.refusedPushPulls += 1
            note(refusal, from: peer, weDialled: weDialled)
            if case .nameConflict = refusal, let sender {
                doubtName(told: sender.member, dialled: weDialled ? peer : nil)
            }
        } else {
            stats.pushPulls += 1
            if weDialled { own.name.accepted() } else if let sender { noteCall(of: sender.member) }
            // Reported before the entries are applied. The accepted list shows that no other node has this node's name
            // any more.
            if weDialled, let sender, sender.state != .alive {
                // The peer is leaving. Another node may soon start at its address.
                joiner.report(.noAnswer, from: peer, at: clock.time, using: &generator)
            } else if weDialled {
                joiner.listCame(
                    from: peer, of: sender?.member.address, at: clock.time, using: &generator)
            }
            let before = incarnation
            // While this node knows no other member, all members that it could tell are in this list and know each
            // other.
            let isNews = !weDialled || table.liveCount + table.unconfirmedCount > 0
            // A node that joins here was not in the earlier list that named the unconfirmed members, so they are news
            // to it.
            if !weDialled { table.markUnconfirmedAsNews() }
            for (index, var node) in remote.nodes.enumerated() {
                // The farewells in an agent's list may be of any age, so they only raise suspicions.
                if sender == nil, node.state == .left { node.state = .dead }
                apply(node, from: peer, weDialled: weDialled, isNews: isNews, isSender: index == 0 && sender != nil)
            }
            mergeUserState(of: remote, weDialled: weDialled)
            if weDialled { noteAnswer(remote) } else { noteStart(of: remote, from: peer) }
            // This node has just refuted the peer's entry about it. A second exchange makes sure that the peer learns
            // it; a datagram could be lost.
            if weDialled && incarnation != before { perform(.pushPull(with: peer, isJoin: false)) }
        }
        if weDialled {
            prober.noteDialled(peer)
            linkWatch.noteDial(to: peer, .joined, at: clock.time)
            if let refusal { joiner.report(Self.outcome(refusal), from: peer, at: clock.time, using: &generator) }
        }
        if weDialled || refusal == nil { takeStartDecision() }
        return takeEffects()
    }

    /// Whether this node delays its start because another node has its name or its identity. Meanwhile it answers no
    /// pings or push/pulls, so that other nodes do not take it for a member. So if two such nodes start together, one
    /// goes on.
    package var isHeldBack: Bool { joiner.isHeldBack }

    /// Whether this node has met every node that it knows of and that may belong to its cluster.
    package func isWhole(at now: EngineInstant) -> Bool {
        table.unconfirmedCount == 0 && unmetListedNodes.isEmpty
            && !joiner.mayMissSomebody(at: ownTime(at: now)) { table.livingSlot(at: $0) != nil }
    }

    /// Reports that a `pushPull` effect failed. A push/pull that was no try of a seed may be reported too.
    package mutating func pushPullFailed(
        with peer: PeerAddress, _ outcome: SeedJoiner.Outcome, at now: EngineInstant
    ) -> [Effect] {
        enter(now)
        own.answered(peer, isCopy: false)
        linkWatch.noteDial(to: peer, outcome, at: clock.time)
        joiner.report(outcome, from: peer, at: clock.time, using: &generator)
        takeStartDecision()
        return takeEffects()
    }

    mutating func pushPullTick(settling: Duration) {
        guard !isLeaving else { return }
        let regular = SWIMFormulas.pushPullInterval(configuration.pushPullInterval, memberCount: clusterSize)
        let first = configuration.firstPushPullInterval
        // The series begins anew after a rush, which may have left this node without some members.
        let settling = rush.takeCatchUp() ? first : settling
        if own.reachability.isInDoubt {
            // The peers' lists show whether other nodes reach this one, so the next one should come soon.
            clock.add(.pushPull(settling: settling), in: max(first, configuration.probeInterval / 2))
        } else if rush.isOn(at: clock.time) {
            return clock.add(.pushPull(settling: first), in: generator.duration(in: (first / 4)...(first / 2)))
        } else if settling < regular {
            let next: Duration = settling * configuration.pushPullGrowth
            clock.add(.pushPull(settling: next), in: generator.duration(in: (settling / 2)...settling))
        } else {
            clock.add(.pushPull(settling: settling), in: regular)
        }
        pushPullWithWatched()
    }

    mutating func pushPullWithWatched() {
        let slot: Int? =
            duty.isDelegating
            ? table[.live].filter { table[$0].status == .alive && duty.includes(table[$0]) }.randomElement(
                using: &generator)
            : table.randomLive(1, using: &generator, where: { $0.status == .alive }).first
        if let slot { perform(.pushPull(with: table[slot].address, isJoin: false)) }
    }

    private func refusal(of remote: PushPull, by sender: PushPullNode?) -> MergeRefusal? {
        if isLeaving { return .leaving }
        if let sender = sender?.member, let cluster = foreignCluster(of: sender) {
            return .otherCluster(cluster, sender)
        }
        for node in remote.nodes {
            // Some agents crash on a version field of 1 to 5 bytes. A member with a field of a wrong length is left
            // out, and does not make the list invalid.
            if !node.member.versions.isEmpty && node.member.versions.count != 6 { continue }
            guard ProtocolVersions(bytes: node.member.versions)?.isCompatibleWithCurrent == true else {
                return .otherVersion
            }
        }
        let claimant = remote.nodes.first { node in
            node.member.node == local.name && (node.state == .alive || node.state == .suspect)
                && node.member.address != local.address
                && MemberTags(meta: node.member.meta)?.nodeID != local.nodeID
        }
        if let claimant { return .nameConflict(own.conflict(with: claimant.member)) }
        return copy(in: remote)
    }

    /// Looks for this node's id at another address, while this node starts. The entry is either a former address of
    /// this node or a running copy of its database, and the start must find out which.
    private func copy(in remote: PushPull) -> MergeRefusal? {
        guard joiner.isStarting else { return nil }
        let index = remote.nodes.firstIndex { node in
            (node.state == .alive || node.state == .suspect) && own.mayLive(at: node.member.address)
                && MemberTags(meta: node.member.meta)?.nodeID == local.nodeID
        }
        return index.map { .copy(remote.nodes[$0].member, isAnswer: $0 == 0 && remote.sender != nil) }
    }

    private mutating func note(_ refusal: MergeRefusal, from peer: PeerAddress, weDialled: Bool) {
        switch refusal {
        case .otherVersion, .leaving: break
        case .nameConflict(let conflict): report(conflict)
        case .copy(let member, isAnswer: true): emit(.copyFound(name: member.node, at: member.address))
        case .copy(let member, isAnswer: false):
            if own.ask(member.address) { perform(.pushPull(with: member.address, isJoin: true)) }
        case .otherCluster(let cluster, let sender):
            if let own = local.cluster {
                emit(.otherCluster(cluster, own: own, at: weDialled ? peer : sender.address))
            }
            // Another cluster's node answered at a member's address, so the member is gone. This counts only for an
            // address that this node dialled: what a stranger says of its own address proves nothing.
            if weDialled, let slot = table.livingSlot(at: peer) {
                applyDead(accusation(of: table[slot]), from: nil)
            }
        }
    }

    /// The list of `sender` has another holder of this node's name. `dialled`: the address at which this node got the
    /// list. Any host can send a list, so a caller is dialled back first.
    private mutating func doubtName(told sender: AliveBody, dialled: PeerAddress?) {
        guard uses(.lostName), !joiner.isStarting, sender.node != local.name else { return }
        let next: PeerAddress?
        if let dialled {
            let nodes = table[.live].filter { table[$0].nodeID != nil }.map { table[$0].address }
            next = own.name.refused(by: dialled, living: nodes)
        } else {
            next =
                table.livingSlot(at: sender.address) != nil && prober.mayAskBack(at: clock.time) ? sender.address : nil
        }
        if let next { perform(.pushPull(with: next, isJoin: false)) }
    }

    private static func outcome(_ refusal: MergeRefusal) -> SeedJoiner.Outcome {
        switch refusal {
        case .otherVersion: .otherVersion
        case .nameConflict: .nameConflict
        case .copy: .copy
        case .otherCluster: .otherCluster
        case .leaving: .noAnswer
        }
    }

    /// Whether `address` is a loopback address that another machine told. It leads to a node only on the machine that
    /// told it.
    func isLost(_ address: PeerAddress, toldBy peer: PeerAddress) -> Bool { address.isLoopback && !peer.isLoopback }

    private mutating func apply(
        _ node: PushPullNode, from peer: PeerAddress, weDialled: Bool, isNews: Bool, isSender: Bool
    ) {
        let member = node.member
        // An exchange that the peer opened comes from a port on which the peer does not listen.
        let listener = weDialled ? peer : nil
        guard !isLost(member.address, toldBy: peer) else {
            stats.ignoredMessages += 1
            if isSender { emit(.lostAddress(name: member.node, member.address, from: peer)) }
            return
        }
        // A version field of a wrong length; see `refusal(of:by:)`.
        guard member.versions.count == 6 else {
            stats.ignoredMessages += 1
            return
        }
        let source: Source =
            if weDialled {
                member.address == peer ? .itself : .dialled
            } else {
                member.address.host == peer.host ? .vouched : .anyone
            }
        switch node.state {
        case .alive:
            applyAlive(member, from: listener, source: source, isNews: isNews)
            if isSender, !weDialled, let slot = table.slot(named: member.node) {
                table[slot].hasDialled = true
            }
            if !isSender, table.unconfirmedCount > 0, let slot = table.slot(named: member.node) {
                table[slot].isListed = true
            }
            // The member answered this node's dial, which is the best proof.
            if weDialled, let slot = table.slot(named: member.node), table[slot].address == peer {
                table[slot].lastSeen = clock.time
                confirm(slot)
            }
        case .left:
            // A member of an earlier run that has left since.
            if weDialled, table.slot(named: member.node) == nil { joiner.memberSettled(member.node) }
            applyDead(
                AccusationBody(incarnation: member.incarnation, node: member.node, from: member.node), from: listener,
                source: source)
        case .suspect, .dead:
            // A list never makes a member failed at once. The member becomes a suspect first, so that it can refute.
            applySuspect(
                AccusationBody(incarnation: member.incarnation, node: member.node, from: local.name), from: listener,
                source: source)
        }
    }

    // MARK: - Seeds and the start

    /// Begins to look for other members: at the seeds (`host:port`) and at the members of an earlier run. Own addresses
    /// are skipped. Call once; the event `startDecided` ends the start. `hasData`: this node has rows, and need not
    /// wait for other nodes that may have some. `limit` shortens `joinTimeout` for this start.
    package mutating func join(
        seeds: [String], knownMembers: [KnownMember] = [], hasData: Bool = true, limit: Duration? = nil,
        at now: EngineInstant
    ) -> [Effect] {
        enter(now)
        let others = knownMembers.filter { $0.name != local.name }.prefix(configuration.maxMembers)
        joiner.begin(seeds: seeds, knownMembers: Array(others), hasData: hasData, limit: limit, at: clock.time)
        runJoiner()
        return takeEffects()
    }

    /// The answer to `resolveSeed`; no addresses if the name service failed.
    package mutating func seedResolved(
        _ seed: String, addresses: [PeerAddress], at now: EngineInstant
    ) -> [Effect] {
        enter(now)
        let steps = joiner.resolved(
            seed, addresses, at: clock.time, isLiving: { table.livingSlot(at: $0) != nil }, using: &generator)
        perform(steps)
        takeStartDecision()
        return takeEffects()
    }

    mutating func runJoiner() {
        guard !isLeaving else { return }
        let steps = joiner.advance(
            to: clock.time, isLiving: { table.livingSlot(at: $0) != nil }, using: &generator)
        perform(steps)
        takeStartDecision()
    }

    mutating func takeStartDecision() {
        guard joiner.isSettling else { return }
        // An agent holds no data. An agent that lists no other node says as much as an address that refuses.
        let agents = table[.live].filter { table[$0].nodeID == nil }.map { table[$0].address }
        let (hasMembers, vacant) = (table.liveCount > agents.count, serf.listedNodes.isEmpty ? agents : [])
        if let decision = joiner.decision(
            at: clock.time, hasMembers: hasMembers, mayHaveMembers: table.unconfirmedCount > 0,
            hasList: stats.pushPulls > 0, vacant: vacant)
        {
            emit(.startDecided(decision))
        } else if joiner.takeWaitNotice() {
            emit(.startWaits)
        }
    }

    private mutating func perform(_ steps: [SeedJoiner.Step]) {
        for step in steps {
            switch step {
            case .resolve(let seed): perform(.resolveSeed(seed))
            case .pushPull(let address): perform(.pushPull(with: address, isJoin: true))
            }
        }
    }
}
