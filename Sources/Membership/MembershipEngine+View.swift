package import Transport

/// The engine's state for lists, metrics and drivers.
extension MembershipEngine {
    /// This node.
    package var local: LocalMember { own.local }

    /// This node's incarnation. It starts at 1, and rises with every refutation and every change of this node's
    /// description.
    package var incarnation: UInt32 { own.incarnation }

    /// Whether this node has said farewell.
    package var isLeaving: Bool { own.isLeaving }

    /// Whether this node reaches living members, but none of them reaches it.
    package var isUnreachable: Bool { own.reachability.isLost && table.liveCount > 0 }

    /// Whether this node reaches living members, but none of them reaches it at its current address.
    package var isAddressInVain: Bool { own.reachability.isInVain && table.liveCount > 0 }

    /// Addresses of living members, and of all nodes that are being tried: seeds, failed members and members of earlier
    /// runs.
    package var soughtAddresses: [PeerAddress] { table[.live].map { table[$0].address } + joiner.addresses }

    /// Hosts from which this node's dials come, as the dialled peers see them; the newest last.
    package var seenHosts: [PeerAddress.Host] { own.reachability.sightings }

    /// This node's own entry in `members`.
    package var localMember: Member { own.member(at: clock.time) }

    /// All known members sorted by name, including this node.
    package var members: [Member] {
        var members = table.slotsByName.map { table[$0].member }
        let place = members.firstIndex { $0.name > local.name } ?? members.endIndex
        members.insert(localMember, at: place)
        return members
    }

    /// The member with that name, which may be this node.
    package func member(named name: String) -> Member? {
        name == local.name ? localMember : table.slot(named: name).map { table[$0].member }
    }

    /// Number of members with that status, including this node.
    package func count(of status: MemberStatus) -> Int {
        table.count(of: status) + (localMember.status == status ? 1 : 0)
    }

    /// Number of confirmed members with that status, including this node.
    package func confirmedCount(of status: MemberStatus) -> Int {
        table.confirmedCount(of: status) + (localMember.status == status ? 1 : 0)
    }

    /// Confirmed members that are alive or suspect, without this node. Their order is arbitrary but follows from the
    /// seed.
    package var livingMembers: [Member] { table[.live].map { table[$0].member } }

    /// Confirmed members that failed, which are tried again.
    package var failedMembers: [Member] {
        table[.retired].map { table[$0].member }.filter { $0.status == .failed }
    }

    /// Members of earlier runs that have neither joined nor left since this run began. They are tried too.
    package var missedMembers: [KnownMember] { joiner.missedMembers }

    /// Number of members that are known by hearsay only.
    package var unconfirmedCount: Int { table.unconfirmedCount }

    /// Whether a further member may be confirmed at any moment: one that is known by hearsay, a seed, or a member of an
    /// earlier run.
    package var isAsking: Bool {
        table.unconfirmedCount > 0 || joiner.isAsking(at: clock.time) { table.livingSlot(at: $0) != nil }
    }

    /// The seeds that lead to no living member. Nodes that only an agent has listed count as seeds.
    package var missingSeeds: [MissingSeed] {
        joiner.missingSeeds(hasMembers: table.liveCount > 0) { table.livingSlot(at: $0) != nil }
            + unmetListedNodes.map { MissingSeed(seed: $0, outcome: nil) }
    }

    /// Whether this node delays its start for a running copy of its database.
    package var isHeldBackByCopy: Bool { joiner.isHeldBackByCopy }

    /// Whether the other members have another node under this node's name.
    package var hasLostName: Bool { own.name.isLost }

    func uses(_ rule: JoinConfiguration.Switch) -> Bool { !configuration.joining.disabled.contains(rule) }

    /// Whether this node is meeting the members of a large cluster: see `JoinRush`.
    package var isInRush: Bool { rush.isOn(at: clock.time) }

    /// Number of living confirmed members plus this node: the N of all formulas.
    package var clusterSize: Int { table.liveCount + 1 }

    /// Lifeguard's local health score; 0 is healthy.
    package var localHealth: Int { health.score }

    /// Fill level of everything that other nodes can fill.
    package var occupancy: [Occupancy] {
        let known = table.count + 1
        return [
            Occupancy("members", known, limit: configuration.maxMembers),
            Occupancy("unconfirmed members", table.unconfirmedCount, limit: configuration.maxUnconfirmedMembers),
            Occupancy("relays", prober.relayCount, limit: configuration.maxRelays),
            Occupancy("intents", serf.intents.count, limit: Intents.maxCount),
            Occupancy("nodes that may only dial out", dialOuts.count, limit: DialOutWatch.limit),
            Occupancy("watched links", linkWatch.count, limit: LinkWatch.limit),
            Occupancy("suspicions", suspicions.count, limit: known),
            Occupancy("reported conflicts", own.reportedConflictCount, limit: Self.maxReportedConflicts),
            Occupancy("probes", prober.probeCount, limit: maxProbes(memberCount: known)),
            Occupancy("timers", clock.timerCount, limit: maxTimers + known),
        ]
    }

    /// Most probes that can be under way at once: ordinary ones with the longest deadline at the quickest pace, and
    /// confirming pings, including those that wait longer during a rush of joins.
    private func maxProbes(memberCount: Int) -> Int {
        let deadline = configuration.probeTimeout * configuration.localHealthLimit
        let pace = configuration.probeInterval / 2
        let windows = configuration.probeTimeout.wholeNanoseconds / configuration.confirmationInterval.wholeNanoseconds
        return Int(deadline.wholeNanoseconds / max(1, pace.wholeNanoseconds)) + 2 + rush.patientPingLimit
            + ConfirmationLane.maxPings(configuration, clusterSize: memberCount) * (Int(windows) + 2)
    }
}
