internal import ACSCluster
internal import ACSMembership
internal import ACSReplication
internal import Transport

/// Membership's part of the metrics.
struct MembershipFigures: Sendable {
    var stats = MembershipStats()
    /// Unreadable messages, and unreadable questions in exchanges.
    var malformedMessages = 0
    /// Confirmed members with each status, this node among them.
    var members: [MemberStatus: Int] = [:]
    /// Members that this node has heard of but not reached yet.
    var unconfirmedMembers = 0
    /// Lifeguard's multiplier, 0 when healthy.
    var localHealth = 0
    /// By the names of living members.
    var roundTrips: [String: Duration] = [:]
    var links: [MemberLink] = []
    /// The names of living members whose `NodeID` is known.
    var names: [NodeID: String] = [:]
    /// Living replicas that declare their collections differently.
    var otherDeclarations: Int = 0
    /// The other members that this node has reached, by name.
    var peers: [Member] = []
    /// This node's.
    var name: String?
}

/// Replication's part of the metrics.
struct ReplicationFigures: Sendable {
    var stats = ReplicationStats()
    var isSynced = false
    /// Gaps in the streams of peers.
    var openGaps = 0
    var traffic = ExchangeTraffic()
    /// How far this node is behind each peer.
    var peers: [PeerReplicationStatus] = []
    /// Peers that this node cannot sync with, by cause.
    var obstacles: [Obstacle: Int] = [:]
    var holdups: [Holdup] = []
    var stalls: [Stall] = []
}

extension MembershipFigures {
    /// `declaration`: the digest of this node's collections.
    init(_ core: NodeCore, declaration: String?) {
        let engine = core.membership
        let counts = MemberStatus.allCases.map { ($0, engine.confirmedCount(of: $0)) }
        let names = engine.livingMembers.compactMap { member in member.nodeID.map { ($0, member.name) } }
        self.init(
            stats: engine.stats, malformedMessages: core.malformedMembershipMessages,
            members: Dictionary(uniqueKeysWithValues: counts), unconfirmedMembers: engine.unconfirmedCount,
            localHealth: engine.localHealth, roundTrips: engine.roundTrips, links: engine.links,
            names: Dictionary(names) { first, _ in first },
            otherDeclarations: engine.livingMembers.count {
                $0.nodeID != nil && $0.tags.values[MemberTags.Key.declaration] != declaration
            }, peers: engine.members.filter { $0.isConfirmed && $0.name != engine.local.name },
            name: engine.local.name)
    }
}

extension ReplicationFigures {
    init(_ core: NodeCore, at moment: Moment) {
        self.init(
            stats: core.replication.stats, isSynced: core.isSynced(at: moment),
            openGaps: core.replication.openGapCount, traffic: core.traffic,
            peers: core.replication.peerStatus(at: moment.time),
            obstacles: core.replication.obstacles,
            holdups: core.replication.holdups(at: moment.time),
            stalls: core.replication.stalls(wallMilliseconds: core.replication.confirmedMilliseconds))
    }
}
