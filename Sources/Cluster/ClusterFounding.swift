internal import ACSMembership
internal import ACSReplicatedData
internal import Transport

/// This node's cluster, and the decision when it is founded. A founded cluster never becomes part of another one.
///
/// A cluster is founded once at least two nodes have its identity and no node is missing. Each member must have the
/// identity. Each seed and each member of an earlier run must live in the cluster or not exist at all. A node that has
/// seen a member fail lately takes no step. If the network was cut from the start, each part has silent seeds and waits
/// for the other. See `ClusterStage` for the two steps of founding.
struct ClusterFounding: Sendable {
    /// Time between checks. The cost of a check grows with the number of members.
    private static let interval: Duration = .milliseconds(500)

    /// The nodes agree this long before the start may be over, so that the cluster is founded when they serve clients.
    private static let notice: Duration = .seconds(2)

    /// A large cluster agrees only after it has not grown for this long. Each step makes every node gossip about every
    /// other one, which would take processor time from the joins.
    /// The time is 50 ms for each peer, from 2 s to 10 s, since the nodes of a larger cluster finish further apart.
    static func rest(peerCount: Int) -> Duration { .milliseconds(50 * min(max(peerCount, 40), 200)) }
    /// The node waits for a rest only this long after its start, since a cluster may never stop growing.
    private static let restingTime: Duration = .seconds(30)

    /// How long the founding waits for a failed member.
    private static let longestMiss: Duration = .seconds(600)

    private let name: String?
    private let disabled: Set<JoinConfiguration.Switch>
    /// A running node with the data may be no seed of the new nodes. They agree only when it has had time to call.
    private let agreesFrom: EngineInstant
    private var cluster: ClusterIdentity?
    private var notBefore = EngineInstant.zero
    private var peerCount = 0
    private var restsUntil = EngineInstant.zero
    /// What the database held at the start: whether it had data, and whether it knew another replica.
    private var began = (hasData: false, knewOthers: false)
    /// The node has taken over the identity of a founded cluster since its start.
    private var hasJoined = false
    /// A walk brings the identity before the roster, and may break in between. This holds until one has ended well.
    var awaitsRoster: Bool = false

    /// `name` is `nil` for a node whose tags name no cluster.
    init(name: String?, _ joining: JoinConfiguration, at now: EngineInstant) {
        (self.name, disabled) = (name, joining.disabled)
        let waits = !joining.isBootstrap && !disabled.contains(.foundingDelay)
        agreesFrom = now + (waits ? joining.maxSeedBackOff * 3 : .zero)
    }

    mutating func begin(hasData: Bool, knowsOthers: Bool) { began = (hasData, knowsOthers) }

    /// Whether the roster may lack nodes of this cluster that only a seed leads to. The roster of a founded cluster has
    /// them all, unless empty nodes have founded it by a timeout, or the database has forgotten its members. An
    /// eviction shows that the operator looks after the roster. A joiner needs a whole reconciliation first, since the
    /// identity comes before the roster and the rows.
    func dependsOnSeeds(_ roster: Roster, hasPeers: Bool) -> Bool {
        let isRestarted = began.hasData && began.knewOthers
        guard cluster?.isFounded == true else { return !(isRestarted && roster.hasFormerReplicas) }
        let hasRosterOfPeer: Bool = hasJoined && hasPeers && !awaitsRoster
        return !hasRosterOfPeer && !isRestarted && !roster.hasFormerReplicas
    }

    /// Whether the database knew other replicas at the start.
    var hasRestartedAsMember: Bool { began.knewOthers }

    /// Whether `cluster` is founded, and another one than this node had so far.
    func isJoining(_ cluster: ClusterIdentity) -> Bool {
        cluster.isFounded && self.cluster?.isSameCluster(as: cluster) == false
    }

    /// The tag that the other members get.
    var tag: ClusterTag? {
        guard let name, let cluster else { return nil }
        return ClusterTag(name: name, id: cluster.id, stage: cluster.stage)
    }

    /// Notes the store's cluster. Returns `false` if it is unchanged.
    mutating func noteChange(to cluster: ClusterIdentity) -> Bool {
        guard self.cluster != cluster else { return false }
        if isJoining(cluster) { (hasJoined, awaitsRoster) = (true, true) }
        self.cluster = cluster
        return true
    }

    /// Makes the next check due at once: another member may have reached the next stage.
    mutating func hasten(at now: EngineInstant) { notBefore = min(notBefore, now) }

    /// Notes a change of the members.
    mutating func noteChange(peerCount: Int, at now: EngineInstant) {
        if peerCount > max(self.peerCount, ClusterSize.maxPromptPeers), !disabled.contains(.foundingRest) {
            restsUntil = min(now + Self.rest(peerCount: peerCount), .zero + Self.restingTime)
        }
        self.peerCount = peerCount
        if now >= restsUntil { hasten(at: now) }
    }

    /// Whether to check now.
    mutating func isDue(at now: EngineInstant) -> Bool {
        guard name != nil, cluster?.isFounded == false, notBefore <= now else { return false }
        notBefore = now + Self.interval
        return true
    }

    /// The next stage of the cluster, if the conditions for it hold. The nodes may agree before they serve clients, and
    /// found the cluster only once they do (`isReady`).
    func nextStage(by membership: MembershipEngine, isReady: Bool, at now: EngineInstant) -> ClusterStage? {
        guard let tag else { return nil }
        // Most members have the same text in their tag, so each text is read once.
        let texts = membership.livingMembers.filter { $0.replicationPeer != nil }.map {
            $0.tags.values[MemberTags.Key.cluster]
        }
        let others = Set(texts).map { $0.flatMap(ClusterTag.init) }
        if others.contains(where: { $0?.id == tag.id && $0?.isFounded == true }) { return .founded }
        guard now >= max(restsUntil, agreesFrom), !others.isEmpty, others.allSatisfy({ $0?.id == tag.id }) else {
            return nil
        }
        // A failed member may come back as a member of another cluster.
        let isMissed = membership.failedMembers.contains { member in
            member.replicationPeer != nil && now - member.statusChangedAt < Self.longestMiss
        }
        guard !isMissed || disabled.contains(.foundingHold) else { return nil }
        if tag.stage == .begun { return membership.isWhole(at: now + Self.notice) ? .agreed : nil }
        guard isReady else { return nil }
        return membership.isWhole(at: now) && others.allSatisfy { ($0?.stage ?? .begun) >= .agreed } ? .founded : nil
    }
}
