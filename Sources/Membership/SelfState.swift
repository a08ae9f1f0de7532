internal import Transport

/// This node's description of itself, and the state of its answers to statements about it.
struct SelfState: Sendable {
    /// How to answer an entry with this node's id at another address.
    enum AddressAnswer {
        case refuteNow
        case refuteAt(EngineInstant)
        /// An answer is planned already.
        case wait
    }

    private(set) var local: LocalMember
    /// Starts at 1, and rises with every refutation and every change of the description.
    private(set) var incarnation: UInt32 = 1
    private let startedAt: EngineInstant
    private var leavingSince: EngineInstant?
    /// When this node last refuted an entry with its id at another address.
    private var addressRefutedAt: EngineInstant?
    /// The incarnation that the postponed refutation has to exceed.
    private var postponedRefutation: UInt32?
    var reachability = Reachability()
    var name = NameWatch()
    /// The founded cluster of the first member that belongs to one.
    var joinedCluster: ClusterTag?
    private var reportedConflicts: [NameConflict] = []
    /// Addresses at which others list this node's id, while this node asks whether a copy runs there.
    private var askedPlaces: [PeerAddress] = []
    /// Former addresses of this node.
    private var formerPlaces: [PeerAddress] = []

    init(_ local: LocalMember, at now: EngineInstant) {
        self.local = local
        startedAt = now
    }

    var isLeaving: Bool { leavingSince != nil }

    mutating func leave(at now: EngineInstant) { leavingSince = now }

    /// Takes over the cluster. Returns `false` if the other members know it already.
    mutating func enter(_ cluster: ClusterTag) -> Bool {
        guard local.cluster != nil, local.cluster != cluster else { return false }
        local.enter(cluster)
        raiseIncarnation(above: incarnation)
        return true
    }

    /// Returns `false` if the other members know the tag already.
    mutating func setTag(_ key: String, to value: String) -> Bool {
        guard local.setTag(key, to: value) else { return false }
        raiseIncarnation(above: incarnation)
        return true
    }

    /// Takes over the address of `place`. Returns `false` if the other members know it already.
    mutating func move(to place: LocalMember) -> Bool {
        let address = local.address
        guard local.move(to: place) else { return false }
        if local.address != address { reachability.moved() }
        raiseIncarnation(above: incarnation)
        return true
    }

    /// The alive message of this node about itself.
    var alive: AliveBody {
        AliveBody(incarnation: incarnation, node: local.name, address: local.address, meta: local.meta)
    }

    func member(at now: EngineInstant) -> Member {
        Member(
            name: local.name, nodeID: local.nodeID, address: local.address, tags: local.tags, incarnation: incarnation,
            status: isLeaving ? .leaving : .alive, isConfirmed: true, isReplaced: false,
            lastSeen: now,
            statusChangedAt: leavingSince ?? startedAt)
    }

    // MARK: - Refutations

    /// Whether to refute a statement about the incarnation `claimed`. If `claimed` is too high, the others would not
    /// believe the refutation, and a single forged message could silence this node for good. From a peer that it
    /// dialled, however, a restarted node must learn its earlier incarnation. If that is a lie, the others still
    /// believe this node when they dial it (`Source.itself`).
    func isBelievable(_ claimed: UInt32, _ source: MembershipEngine.Source) -> Bool {
        claimed < MembershipEngine.maxIncarnation
            && (source >= .dialled || claimed <= incarnation + MembershipEngine.maxIncarnationStep)
    }

    /// Raises the incarnation above `accused`, so that the refutation counts.
    mutating func raiseIncarnation(above accused: UInt32) {
        incarnation = min(max(incarnation, accused), MembershipEngine.maxIncarnation - 1) + 1
    }

    /// Whether this node has ever refuted an entry with its id at another address.
    var hasRefutedAddress: Bool { addressRefutedAt != nil }

    /// How to answer an entry with this node's id and the incarnation `accused` at another address. At most one answer
    /// a second.
    mutating func answerToAddress(_ accused: UInt32, at now: EngineInstant) -> AddressAnswer {
        if let last = addressRefutedAt {
            let next = last + MembershipEngine.addressRefutationInterval
            guard now >= next else {
                defer { postponedRefutation = max(postponedRefutation ?? 0, accused) }
                return postponedRefutation == nil ? .refuteAt(next) : .wait
            }
        }
        addressRefutedAt = now
        return .refuteNow
    }

    /// Call at the instant of `refuteAt`. Returns the incarnation to refute, if that is still needed.
    mutating func takePostponedRefutation(at now: EngineInstant) -> UInt32? {
        guard let accused = postponedRefutation else { return nil }
        postponedRefutation = nil
        guard !isLeaving, accused >= incarnation else { return nil }
        addressRefutedAt = now
        return accused
    }

    // MARK: - Copies

    /// Whether a copy of this node may run at `place`: the address is not this node's own, and not known as a former
    /// one.
    func mayLive(at place: PeerAddress) -> Bool { !local.isOwn(place) && !formerPlaces.contains(place) }

    /// Notes that this node asks whether a copy runs at `place`. Returns `false` if it is asking already.
    mutating func ask(_ place: PeerAddress) -> Bool {
        guard !askedPlaces.contains(place) else { return false }
        if askedPlaces.count >= MembershipEngine.maxReportedConflicts { askedPlaces.removeFirst() }
        askedPlaces.append(place)
        return true
    }

    /// Notes the result for `place`, if this node has asked there. `isCopy`: a node with this node's id answered.
    mutating func answered(_ place: PeerAddress, isCopy: Bool) {
        guard askedPlaces.contains(place) else { return }
        askedPlaces.removeAll { $0 == place }
        guard !isCopy else { return }
        if formerPlaces.count >= MembershipEngine.maxReportedConflicts { formerPlaces.removeFirst() }
        formerPlaces.append(place)
    }

    // MARK: - Names

    var reportedConflictCount: Int { reportedConflicts.count }

    /// A conflict over this node's own name.
    func conflict(with claimant: AliveBody) -> NameConflict {
        NameConflict(
            name: local.name, holder: .init(nodeID: local.nodeID, address: local.address),
            claimant: .init(nodeID: MemberTags(meta: claimant.meta)?.nodeID, address: claimant.address),
            isOwnName: true)
    }

    /// Notes a conflict over any name. Returns `false` if this claimant was reported before.
    mutating func isFirstReport(of conflict: NameConflict) -> Bool {
        guard !reportedConflicts.contains(conflict) else { return false }
        if reportedConflicts.count >= MembershipEngine.maxReportedConflicts { reportedConflicts.removeFirst() }
        reportedConflicts.append(conflict)
        return true
    }
}
