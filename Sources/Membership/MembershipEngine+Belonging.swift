package import Transport

/// Which cluster a node belongs to. A new node has none yet, and joins the one that its own seeds lead to.
///
/// Members of another cluster may contact a new node by accident, because one of their members once lived at its
/// address. They dial it, probe it, or tell it of their members.
extension MembershipEngine {
    /// The cluster that `member` tells of, if this node must exchange nothing with it.
    func foreignCluster(of member: AliveBody) -> ClusterTag? {
        guard let own = local.cluster, let other = MemberTags(meta: member.meta)?.cluster else { return nil }
        return own.isForeign(to: other) || joinedCluster?.isForeign(to: other) == true ? other : nil
    }

    /// Whether this node has no cluster yet, and the sender of the list belongs to one that may not be this node's. Do
    /// not answer such a list, or the sender would take this node for a member. This node dials the sender later if no
    /// seed leads to a cluster.
    package mutating func turnsAway(_ remote: PushPull, from peer: PeerAddress, at now: EngineInstant) -> Bool {
        enter(now)
        guard let sender = remote.sender?.member, isStranger(sender) else { return false }
        if joinedCluster == nil, !isLost(sender.address, toldBy: peer) { callLater(sender.address) }
        return true
    }

    /// Dials a peer that contacted this node, after the seeds have had time to answer.
    mutating func callLater(_ peer: PeerAddress) {
        guard LocalMember.isUsable(address: peer), !local.isOwn(peer) else { return }
        joiner.callLater(peer)
    }

    /// Whether this node has no cluster yet, and the member's founded cluster is not, or may not be, the one that it
    /// will join.
    func isStranger(_ member: AliveBody) -> Bool {
        guard let own = local.cluster, !own.isFounded, let other = MemberTags(meta: member.meta)?.cluster,
            other.isFounded, other.name == own.name, other.id != own.id
        else { return false }
        return joinedCluster.map { $0.id != other.id } ?? mayBelongElsewhere(than: member.address)
    }

    /// Whether this node has no cluster yet, and a seed at another address than `address` may still lead to one.
    func mayBelongElsewhere(than address: PeerAddress) -> Bool {
        local.cluster?.isFounded == false && uses(.belonging) && joiner.mayLeadElsewhere(than: address, at: clock.time)
    }

    /// The founded cluster of this node's members, until this node has taken it over.
    var joinedCluster: ClusterTag? {
        table.liveCount > 0 && local.cluster?.isFounded == false ? own.joinedCluster : nil
    }

    /// Notes the cluster of the first member. Called when a member is confirmed or changes its description.
    mutating func noteCluster(of slot: Int) {
        guard local.cluster?.isFounded == false, joinedCluster == nil || table.liveCount == 1 else { return }
        own.joinedCluster = table[slot].tags.cluster.flatMap { $0.isFounded ? $0 : nil }
        if own.joinedCluster != nil { joiner.dropCallers() }
    }
}
