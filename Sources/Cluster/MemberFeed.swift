internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// Passes on what membership knows: to replication, to the transport, and to the database for the next start.
struct MemberFeed: Sendable {
    private var changes = PeerChanges()
    private var saving = MemberSaving()
    /// See `Star.newsAddressees`.
    private(set) var newsAddressees: [PeerAddress] = []

    var nextDeadline: EngineInstant? {
        guard let change = changes.deadline, let save = saving.deadline else {
            return changes.deadline ?? saving.deadline
        }
        return min(change, save)
    }

    /// Whether changes of the members are being gathered, so that replication lacks some peers.
    var isGathering: Bool { changes.deadline != nil }

    /// Whether these effects change the peers, and that has to be told before they are carried out.
    mutating func mustTell(
        _ effects: [MembershipEngine.Effect], _ membership: MembershipEngine, at now: EngineInstant
    ) -> Bool {
        let changesPeers: Bool = effects.contains {
            if case .emit(let event) = $0 { event.changesPeers } else { false }
        }
        return changesPeers && changes.note(peerCount: membership.clusterSize - 1, at: now)
    }

    /// Whether gathered changes have to be told now.
    mutating func takeDueChanges(at now: EngineInstant) -> Bool { changes.takeDue(at: now) }

    /// Tells replication the members that may hold data.
    func tellMembers(_ membership: MembershipEngine, _ replication: inout ReplicationEngine, at now: EngineInstant) {
        let ownSite: String? = replication.star.own?.separateSite
        var sites: [String: String] = [:]
        for member in ownSite == nil ? [] : membership.livingMembers + membership.failedMembers {
            sites[member.name] = member.replicationPeer?.place?.separateSite
        }
        let others: [Roster.Replica] = membership.knownMembers.compactMap { member in
            member.nodeID.map { Roster.Replica(nodeID: $0, name: member.name, siteName: sites[member.name]) }
        }
        let local = Roster.Replica(nodeID: membership.local.nodeID, name: membership.local.name, siteName: ownSite)
        replication.setMembers(others, local: local, at: now)
    }

    /// Tells replication and the transport their peers, and membership whom to watch. Returns the effects of replication.
    mutating func tellPeers(
        _ membership: inout MembershipEngine, _ replication: inout ReplicationEngine, at now: EngineInstant,
        _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEffect] {
        tellMembers(membership, &replication, at: now)
        let living: [Member] = membership.livingMembers
        let effects: [ReplicationEffect] = replication.setPeers(
            living.current.compactMap(\.replicationPeer), isInRush: membership.isInRush, at: now)
        // A member that does not replicate with this node gets none of its changes.
        let replicating: Set<PeerAddress> = Set(replication.peers.map(\.address))
        let star: Star = replication.star
        let peers: [Peer] = living.map { member in
            var peer = Peer(
                address: member.address, channels: replicating.contains(member.address) ? member.channels : .membership)
            peer.isStandby = star.standby.contains(member.address)
            return peer
        }
        membership.setDuty(star.isAttached ? .allBut(star.distant) : star.hasSpokes ? .all : .shared, at: now)
        newsAddressees = replication.newsAddressees
        out.append(.setPeers(peers))
        saving.noteChange()
        return effects
    }

    /// Lets both engines share what they know of the links, for the operator's sake.
    func tellLinks(
        _ membership: inout MembershipEngine, _ replication: inout ReplicationEngine, at now: EngineInstant,
        _ out: inout [NodeCore.Effect]
    ) {
        replication.setDialOutOnly(membership.dialOutOnly)
        guard membership.takeLinkReview() else { return }
        let replicas: [String] = replication.otherReplicaNames
        for event in membership.reviewLinks(replicas: replicas, silent: replication.silentPeers(at: now)) {
            out.append(.emit(.membership(event)))
        }
        replication.setKnownAbsences(Absence.known(of: replicas, by: membership.linkFaults))
    }

    /// Replicas have left the roster. The next saving forgets them.
    mutating func noteRosterChange() { saving.noteChange() }

    /// Whether to save the members now.
    mutating func takeDueSaving(at now: EngineInstant) -> Bool { saving.takeDue(at: now) }

    /// See `MemberSaving.end`.
    mutating func endSaving() -> Bool { saving.end() }
}

extension MembershipEngine {
    /// The members to try at the next start: living and failed ones, and those of earlier runs that were not met.
    /// Members that left are not among them, nor are former names of renamed nodes.
    var knownMembers: [KnownMember] {
        let members: [KnownMember] = (livingMembers.current + failedMembers).map {
            KnownMember(name: $0.name, nodeID: $0.nodeID, address: $0.address)
        }
        let nodes: Set<NodeID> = Set(members.compactMap(\.nodeID))
        let addresses: Set<PeerAddress> = Set(livingMembers.map(\.address))
        return members
            + missedNodes.filter { !addresses.contains($0.address) && $0.nodeID.map(nodes.contains) != true }
    }

    /// The missed members of earlier runs that may hold data. A missed agent is tried during one run only.
    var missedNodes: [KnownMember] { missedMembers.filter { $0.nodeID != nil } }
}

extension [Member] {
    /// Without the former names of renamed nodes.
    fileprivate var current: Self { filter { !$0.isReplaced } }
}
