package import Transport

/// memberlist's rules for alive, suspect and dead messages, extended by the identities behind the names.
extension MembershipEngine {
    /// Handles one message from a datagram. Hand over all that have arrived before calling `advance`.
    package mutating func receive(
        _ message: MembershipMessage, from peer: PeerAddress, at now: EngineInstant
    ) -> [Effect] {
        enter(now)
        askIfEvicted(peer)
        switch message {
        case .ping(let body): receivePing(body, from: peer)
        case .indirectPing(let body): receiveIndirectPing(body, from: peer)
        case .ack(let body):
            measure(body, from: peer)
            noteLink(ofAck: body.sequence, from: peer)
            receiveAck(body.sequence)
        case .nack(let sequence): prober.nacked(sequence)
        case .suspect(let body): applySuspect(body, from: peer)
        case .dead(let body): applyDead(body, from: peer)
        case .alive(let body) where isLost(body.address, toldBy: peer): stats.ignoredMessages += 1
        case .alive(let body):
            applyAlive(body, from: peer, source: table.livingSlot(at: peer) != nil ? .vouched : .anyone)
        case .user(let payload): receiveSerf(payload)
        case .pushPull, .error: stats.ignoredMessages += 1
        }
        return takeEffects()
    }

    /// Applies a member's description, which another node may have passed on. If it wrongly describes this node, `peer`
    /// gets the refutation. `isNews`: other members may not know a new member yet.
    mutating func applyAlive(_ body: AliveBody, from peer: PeerAddress?, source: Source, isNews: Bool = true) {
        guard let (alive, versions) = usable(body) else {
            stats.ignoredMessages += 1
            return
        }
        // Another name at this node's own address is this node's former name.
        if alive.node != local.name && local.isOwn(alive.address) { return }
        if alive.node == local.name {
            guard alive.address == local.address || foreignCluster(of: alive) == nil else { return }
            applyOwnAlive(alive, versions, from: peer, source: source)
        } else if let slot = table.slot(named: alive.node) {
            applyKnownAlive(alive, versions, slot, source)
        } else if alive.incarnation > Self.highestFirstIncarnation(source) || foreignCluster(of: alive) != nil
            || (source < .dialled && isStranger(alive))
        {
            stats.ignoredMessages += 1
        } else if admit(alive, versions, isVouched: source >= .vouched, isNews: isNews) != nil {
            confirmWaiting()
        }
    }

    /// Highest incarnation that is believed of an unknown member. A newcomer must be able to learn of members whose
    /// incarnation forged accusations have driven up, so the lists that it asked for may go higher.
    private static func highestFirstIncarnation(_ source: Source) -> UInt32 {
        source >= .dialled ? maxIncarnation : maxFirstIncarnation
    }

    /// The description in a form that may be stored and passed on, or `nil` if it is invalid. A missing port means this
    /// node's own port. Missing versions are set to the current ones: some agents accept their absence, others fail on
    /// it.
    private func usable(_ body: AliveBody) -> (AliveBody, ProtocolVersions)? {
        var alive = body
        if alive.address.port == 0 { alive.address = alive.address.with(port: local.address.port) }
        if alive.versions.isEmpty { alive.versions = ProtocolVersions.current.bytes }
        guard LocalMember.isUsable(name: alive.node), LocalMember.isUsable(address: alive.address),
            alive.meta?.count ?? 0 <= MemberTags.maxBytes, alive.incarnation <= Self.maxIncarnation,
            let versions = ProtocolVersions(bytes: alive.versions), versions.isCompatibleWithCurrent
        else { return nil }
        return (alive, versions)
    }

    /// Whether the message has nothing new, as nearly all repetitions. It compares in place, since copying a record
    /// costs more.
    private func isOldNews(_ alive: AliveBody, _ slot: Int) -> Bool {
        alive.incarnation <= table[slot].incarnation && table[slot].list != .plain
            && alive.address == table[slot].address
    }

    private mutating func applyKnownAlive(
        _ alive: AliveBody, _ versions: ProtocolVersions, _ slot: Int, _ source: Source
    ) {
        guard !isOldNews(alive, slot) else { return }
        guard foreignCluster(of: alive) == nil else { return stats.ignoredMessages += 1 }
        let record = table[slot]
        if alive.address != record.address {
            let nodeID = MemberTags(meta: alive.meta)?.nodeID
            if nodeID == nil || nodeID != record.nodeID {
                if record.status.isLiving && record.isConfirmed {
                    report(
                        NameConflict(
                            name: record.name, holder: .init(nodeID: record.nodeID, address: record.address),
                            claimant: .init(nodeID: nodeID, address: alive.address), isOwnName: false))
                } else {
                    takeOver(slot, alive, versions, source)
                }
                return
            }
        }
        if source >= .vouched, record.list == .plain, alive.address == record.address {
            table.move(slot, to: .vouched, using: &generator)
            confirmWaiting()
        }
        guard alive.incarnation > record.incarnation else { return }
        let highest =
            record.isConfirmed
            ? record.incarnation + Self.maxIncarnationStep : Self.highestFirstIncarnation(source)
        guard alive.incarnation <= highest || source == .itself else {
            stats.ignoredMessages += 1
            return
        }
        store(alive, versions, in: slot)
        guard record.isConfirmed else { return }
        noteCluster(of: slot)
        if table[slot].tags.usesSerf { serf.isInUse = true }
        announceAlive(slot, before: record)
    }

    /// Gives the name of a gone or never confirmed member to another node. The incarnations of the two are unrelated.
    /// Hearsay from an unknown peer is not enough, or invented claims could erase failed members and keep joiners out.
    /// A claim does not count either while a ping to the earlier claimant is under way.
    private mutating func takeOver(_ slot: Int, _ alive: AliveBody, _ versions: ProtocolVersions, _ source: Source) {
        guard source >= .vouched, table[slot].list != .checking,
            alive.incarnation <= Self.highestFirstIncarnation(source)
        else { return }
        // The former holder may only be cut off. It has to learn that it has lost the name.
        if table[slot].isConfirmed, table[slot].status == .failed { prober.noteEvicted([table[slot].address]) }
        forget(slot)
        if admit(alive, versions, isVouched: true) != nil { confirmWaiting() }
    }

    private mutating func store(_ alive: AliveBody, _ versions: ProtocolVersions, in slot: Int) {
        table.setAddress(slot, alive.address)
        table[slot].incarnation = alive.incarnation
        table[slot].versions = versions
        table[slot].meta = alive.meta
        table[slot].isMapped = alive.isMapped
        table[slot].isNews = true
    }

    /// Called when a confirmed member has shown that it lives. Ends its suspicion, lists it as alive and broadcasts the
    /// news.
    private mutating func announceAlive(_ slot: Int, before: MemberRecord) {
        suspicions[before.name] = nil
        let now = clock.time
        // A suspect was only silent. Any other member that raises its incarnation was gone or has restarted.
        if before.status != .suspect { table[slot].cameAt = now }
        if before.status != .alive {
            table[slot].status = .alive
            table[slot].statusChangedAt = now
            table.move(slot, to: .live, using: &generator)
        }
        let member = table[slot].member
        switch before.status {
        case .failed, .left, .leaving:
            joiner.memberSettled(before.name)
            emit(.memberJoined(member))
        case .suspect: emit(.memberRefuted(member))
        case .alive: break
        }
        if before.status.isLiving, before.address != member.address || before.meta != table[slot].meta {
            emit(.memberUpdated(member))
        }
        perform(.broadcast(.alive(table[slot].alive), about: before.name))
    }

    mutating func applySuspect(_ body: AccusationBody, from peer: PeerAddress?, source: Source = .anyone) {
        if body.node == local.name {
            refuteIfAccused(body, from: peer, source: source)
            return
        }
        guard let slot = accused(body) else {
            passRefutationOn(body, to: peer)
            return
        }
        if suspicions[body.node] != nil {
            confirmSuspicion(body)
            return
        }
        guard table[slot].status == .alive else { return }
        let now = clock.time
        table[slot].incarnation = body.incarnation
        table[slot].status = .suspect
        table[slot].statusChangedAt = now
        let suspicion = newSuspicion(of: table[slot], by: body.from)
        suspicions[body.node] = suspicion
        stats.suspicions += 1
        clock.add(.suspicion(body.node), at: suspicion.deadline)
        emit(.memberSuspected(table[slot].member, by: body.from))
        perform(.broadcast(.suspect(body), about: body.node))
        reviewSuspicions()
    }

    /// Sends the refutation of the accused member to an accuser that has missed it. An accuser that is cut off from the
    /// accused asks other members.
    private mutating func passRefutationOn(_ body: AccusationBody, to peer: PeerAddress?) {
        guard let peer, let accuser = table.livingSlot(at: peer), table[accuser].name == body.from,
            let slot = table.slot(named: body.node), table[slot].isConfirmed, table[slot].status == .alive,
            body.incarnation < table[slot].incarnation
        else { return }
        answer(.alive(table[slot].alive), to: peer)
    }

    /// Number of confirmations that shorten a suspicion to its minimum. The N of the formula counts this node, the
    /// members that are alive, and one suspect. If it counted all suspects, members that crash together would need
    /// confirmations from each other.
    private func neededConfirmations(suspectCount: Int, newcomerCount: Int = 0) -> Int {
        SWIMFormulas.neededConfirmations(
            multiplier: configuration.suspicionMultiplier, memberCount: clusterSize - suspectCount - newcomerCount + 1)
    }

    /// Number of members that came after the suspect was last seen. If the suspect was dead by then, they never knew it
    /// and cannot confirm its suspicion.
    private func newcomerCount(after suspect: MemberRecord) -> Int {
        let lastSeen = suspect.lastSeen ?? suspect.cameAt
        return table[.live].count { table[$0].status == .alive && table[$0].cameAt > lastSeen }
    }

    /// Adjusts all suspicions after the number of members that can confirm them has fallen.
    private mutating func reviewSuspicions() {
        let suspectCount = suspicions.count
        for name in suspicions.keys.sorted() {
            guard let slot = table.slot(named: name) else { continue }
            let needed = neededConfirmations(
                suspectCount: suspectCount, newcomerCount: newcomerCount(after: table[slot]))
            guard let deadline = suspicions[name]?.lower(toNeeded: needed) else { continue }
            clock.add(.suspicion(name), at: deadline)
        }
    }

    /// Notes that a member has just started, which a join with a list of only itself shows. Such a member never knew
    /// the suspects of others and confirms no suspicion. Its alive message alone could also be a refutation.
    mutating func noteStart(of remote: PushPull, from peer: PeerAddress) {
        guard remote.isJoin, remote.nodes.count == 1, let member = remote.nodes.first?.member,
            member.address.host == peer.host, let slot = table.slot(named: member.node),
            table[slot].member.address == member.address
        else { return }
        table[slot].cameAt = clock.time
        reviewSuspicions()
    }

    private func newSuspicion(of suspect: MemberRecord, by accuser: String) -> Suspicion {
        let minimum = max(
            configuration.minimumSuspicion,
            SWIMFormulas.minimumSuspicion(
                multiplier: configuration.suspicionMultiplier, memberCount: clusterSize,
                interval: configuration.probeInterval))
        let needed = neededConfirmations(
            suspectCount: suspicions.count + 1, newcomerCount: newcomerCount(after: suspect))
        return Suspicion(
            accuser: accuser, needed: needed, minimum: minimum,
            maximum: minimum * configuration.suspicionMaximumMultiplier, at: clock.time)
    }

    /// Only confirmed members count: invented accusers would shorten the time a suspect has to refute.
    private mutating func confirmSuspicion(_ body: AccusationBody) {
        let isMember =
            body.from == local.name
            || table.slot(named: body.from).map { table[$0].isConfirmed } ?? false
        guard isMember, let deadline = suspicions[body.node]?.confirm(by: body.from) else { return }
        clock.add(.suspicion(body.node), at: deadline)
        perform(.broadcast(.suspect(body), about: body.node))
    }

    mutating func suspicionEnded(_ name: String) {
        guard !isLeaving, let deadline = suspicions[name]?.deadline, deadline <= clock.time,
            let slot = table.slot(named: name)
        else { return }
        applyDead(accusation(of: table[slot]), from: nil)
    }

    mutating func applyDead(_ body: AccusationBody, from peer: PeerAddress?, source: Source = .anyone) {
        if body.node == local.name {
            refuteIfAccused(body, from: peer, source: source)
            return
        }
        linkWatch.noteGone(body.node)
        if let slot = table.slot(named: body.node), !table[slot].isConfirmed {
            // This node has never reached the member, so its end is not broadcast.
            if body.incarnation >= table[slot].incarnation { forget(slot) }
            return
        }
        guard let slot = accused(body) else { return }
        suspicions[body.node] = nil
        let before = table[slot].status
        guard before.isLiving else { return }
        let hasLeft = body.from == body.node || serf.intents.isLeaving(table[slot], at: clock.time)
        let now = clock.time
        table[slot].incarnation = body.incarnation
        table[slot].status = hasLeft ? .left : .failed
        table[slot].statusChangedAt = now
        table.move(slot, to: .retired, using: &generator)
        let member = table[slot].member
        if hasLeft {
            emit(.memberLeft(member))
            joiner.memberLeft(member.address, at: now)
            // The farewell may be a replay of a recorded one. A member that still lives will refute it.
            answer(.dead(body), to: member.address)
        } else if isThereUnderAnotherName(slot) {
            // The node was renamed or replaced at its address; that is no failure.
            forget(slot)
        } else {
            stats.failures += 1
            joiner.memberFailed(member.name, member.address, at: clock.time)
            emit(.memberFailed(member, by: body.from))
        }
        perform(.broadcast(.dead(body), about: body.node))
        if before == .alive { reviewSuspicions() }
    }

    /// The confirmed member that an accusation is about. `nil` if the accusation is outdated, invalid or out of bounds.
    private mutating func accused(_ body: AccusationBody) -> Int? {
        guard let slot = table.slot(named: body.node), table[slot].isConfirmed,
            body.incarnation >= table[slot].incarnation
        else { return nil }
        guard LocalMember.isUsable(name: body.node), LocalMember.isUsable(name: body.from),
            body.incarnation < Self.maxIncarnation,
            body.incarnation - table[slot].incarnation <= Self.maxIncarnationStep
        else {
            stats.ignoredMessages += 1
            return nil
        }
        return slot
    }
}
