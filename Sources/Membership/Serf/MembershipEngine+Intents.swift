internal import Transport

/// Serf's join and leave intents, in gossip and in push/pulls.
extension MembershipEngine {
    /// Time between the leave intent and the farewell. An agent handles waiting messages last in, first out, and shows
    /// a member as failed if the farewell comes first.
    static let farewellDelay: Duration = .milliseconds(200)

    /// Applies an intent, and passes it on if it is news.
    mutating func receive(_ intent: SerfIntent) {
        guard LocalMember.isUsable(name: intent.node) else { return stats.ignoredMessages += 1 }
        guard intent.node != local.name else {
            // Two members with one name would answer each other's join intents without end.
            return intent.kind == .join ? serf.intents.clock.witness(intent.time) : correct(intent)
        }
        if apply(intent) { gossip(intent) }
    }

    /// Tells all members that this node joins or leaves.
    mutating func announce(_ kind: SerfIntent.Kind) {
        let intent = SerfIntent(kind: kind, node: local.name, time: serf.intents.nextTime)
        _ = serf.intents.take(intent, isOfMember: true, at: clock.time)
        gossip(intent)
    }

    mutating func forceLeave(_ name: String, prunes: Bool) {
        receive(SerfIntent(kind: prunes ? .prune : .leave, node: name, time: serf.intents.nextTime))
    }

    private mutating func gossip(_ intent: SerfIntent) {
        gossip(SerfCodec.encode(.intent(intent)), about: "intent \(intent.node)")
    }

    /// Answers an intent about this node. The intent may come from an earlier run, or from `serf force-leave`.
    private mutating func correct(_ intent: SerfIntent) {
        serf.intents.clock.witness(intent.time)
        if !isLeaving, serf.intents.take(intent, isOfMember: true, at: clock.time) {
            announce(.join)
        }
    }

    /// Returns whether the intent is news. A leave intent changes a living member only when that member ends.
    private mutating func apply(_ intent: SerfIntent) -> Bool {
        let slot = table.slot(named: intent.node)
        guard serf.intents.take(intent, isOfMember: slot != nil, at: clock.time) else { return false }
        guard intent.kind != .join, slot.map({ table[$0].status.isLiving }) != true else { return true }
        if slot != nil || intent.time >= serf.joinedAt?.member ?? 0 { joiner.memberSettled(intent.node) }
        guard let slot else { return true }
        if table[slot].status == .failed {
            table[slot].status = .left
            table[slot].statusChangedAt = clock.time
            prober.noteEvicted([table[slot].address])
            emit(.memberLeft(table[slot].member))
        }
        if intent.kind == .prune { forget(slot) }
        return true
    }

    // MARK: - Push/pull

    /// The user state of this node's list.
    func userState(for nodes: [PushPullNode]) -> [UInt8] {
        guard serf.hasState else { return [] }
        var state = SerfState(
            memberTime: serfTimes.member, eventTime: serfTimes.event, queryTime: serfTimes.query, isSenderFirst: true)
        for node in nodes {
            state.statusTimes[node.member.node] = serf.intents.statusTime(of: node.member.node)
            if node.state == .left, serf.intents[node.member.node]?.kind != .join {
                state.leftMembers.append(node.member.node)
            }
        }
        return SerfCodec.encode(state)
    }

    /// Merges the user state of an accepted list.
    mutating func mergeUserState(of remote: PushPull, weDialled: Bool) {
        guard let state = SerfCodec.decodeState(remote.userState) else { return }
        serf.intents.clock.catchUp(with: state.memberTime)
        serf.events.clock.catchUp(with: state.eventTime)
        serf.queries.clock.catchUp(with: state.queryTime)
        if remote.isJoin, serf.joinedAt == nil { serf.joinedAt = (state.memberTime, state.queryTime) }
        if !state.isSenderFirst { noteAgentList(remote, state) }
        // This node has joined through another node, or an agent through this one.
        if remote.isJoin, weDialled == state.isSenderFirst { askAgentsSoon() }
        let left = Set(state.leftMembers)
        for name in table.slotsByName.map({ table[$0].name }) + [local.name] {
            guard let time = state.statusTimes[name], time < LamportClock.maxTime else { continue }
            let hasLeft = left.contains(name)
            // An agent that is leaving is listed with the time of its leave intent. A join of that time would hide the
            // intent from this node, and from each agent that gets this node's list.
            let mayLeave = !state.isSenderFirst && time > 0 && member(named: name)?.isAgent == true
            let intent = SerfIntent(
                kind: hasLeft ? .leave : .join, node: name, time: hasLeft ? time + 1 : mayLeave ? time - 1 : time)
            // An agent that has missed the return of a node lists it as left for a day, with ever later times. Such a
            // list must not end the search for a failed node, which may hold data. It must not turn the next crash of a
            // living member into a farewell either.
            if name == local.name {
                correct(intent)
            } else if !hasLeft || member(named: name).map({ $0.isAgent && !$0.status.isLiving }) == true {
                _ = apply(intent)
            }
        }
        if serf.intents[local.name] == nil, !isHeldBack { announce(.join) }
    }
}
