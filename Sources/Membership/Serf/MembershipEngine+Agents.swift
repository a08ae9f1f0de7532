internal import Transport

/// What agents know beyond the nodes: members that this node cannot reach, and members that left long ago.
extension MembershipEngine {
    /// Time for the members of a new list to be confirmed.
    private static let agentDelay: Duration = .milliseconds(200)

    /// The possible nodes in the lists of agents that this node has not met, sorted by name.
    var unmetListedNodes: [String] { serf.listedNodes.filter { member(named: $0)?.isConfirmed != true }.sorted() }

    /// Notes the possible nodes in an agent's list. Some time after a failure, only the member's name is left there.
    mutating func noteAgentList(_ remote: PushPull, _ state: SerfState) {
        serf.isInUse = true
        var names = Set(state.statusTimes.keys).union(joiner.isStarting ? serf.listedNodes : [])
        for node in remote.nodes {
            if isOtherNode(node) { names.insert(node.member.node) } else { names.remove(node.member.node) }
        }
        names.subtract(state.leftMembers + [local.name] + joiner.missedMembers.filter { $0.nodeID == nil }.map(\.name))
        serf.listedNodes = Set(names.filter(LocalMember.isUsable(name:)).sorted().prefix(configuration.maxMembers))
    }

    private func isOtherNode(_ node: PushPullNode) -> Bool {
        guard let id = MemberTags(meta: node.member.meta)?.nodeID, id != local.nodeID else { return false }
        return node.state != .left && !local.isOwn(node.member.address) && foreignCluster(of: node.member) == nil
    }

    /// Agents keep the incarnation of a member that has left, and ignore its return until the member refutes that
    /// incarnation. Nodes forget it. So a push/pull with agents follows each join through a node.
    mutating func askAgentsSoon() {
        if !serf.willAskAgents { clock.add(.agents, in: Self.agentDelay) }
        serf.willAskAgents = true
    }

    /// One of the two agents may be the one that has joined.
    mutating func askAgents() {
        serf.willAskAgents = false
        let agents = table[.live].filter { table[$0].nodeID == nil && table[$0].status == .alive }
        for slot in agents.shuffled(using: &generator).prefix(2) where !isLeaving {
            perform(.pushPull(with: table[slot].address, isJoin: false))
        }
    }

    mutating func sweepSerf() {
        guard serf.hasState else { return }
        serf.isInUse = local.tags.usesSerf || table[.live].contains { table[$0].tags.usesSerf }
        serf.intents.sweep(at: clock.time) { [table, local] in $0 == local.name || table.slot(named: $0) != nil }
    }
}
