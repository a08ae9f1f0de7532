package import ACSReplicatedData
package import Transport

/// Which peers this node talks to in a cluster with a hub, and how. See DESIGN.md, "A hub".
///
/// Between the hub and the attached nodes, messages go to one address each. A broadcast would not do: in a large cluster it
/// reaches only some peers, and it needs a connection to each of them. All lists are empty without a hub.
package struct Star: Sendable {
    /// `nil`: this node names no hub.
    package private(set) var own: StarPlace?
    /// Whether the hub runs, and all peers name it. A single other node would find every root hash a batch behind its own,
    /// and reconcile without end.
    private(set) var isComplete: Bool = false
    /// `nil` on the hub, and unless the star is complete.
    private(set) var hub: ReplicationPeer?
    /// On the hub: the attached peers, or all of them among separate sites.
    private(set) var spokes: [ReplicationPeer] = []
    /// On an attached node: the attached peers of other sites. Their changes come through the hub.
    package private(set) var distant: Set<NodeID> = []
    /// The peers that broadcasts need not reach. See `Peer.isStandby`.
    package private(set) var standby: Set<PeerAddress> = []
    /// The peers that get this node's changes and heartbeats beside its broadcasts, without `spokes`.
    private(set) var addressees: [PeerAddress] = []
    /// When the hub last vouched for this node and its members.
    private var vouchedAt: EngineInstant?

    init(_ own: StarPlace?) { self.own = own }

    /// Whether this node is the hub of a complete star.
    var isHub: Bool { isComplete && own?.role == .hub }
    /// Whether this node relies on the hub.
    package var isAttached: Bool { own?.role == .attached }
    /// Whether other nodes rely on this one.
    package var hasSpokes: Bool { !spokes.isEmpty }

    // MARK: Separate sites

    /// Whether each node replicates only with its own site and the hub.
    var isSeparate: Bool { own?.isSeparate == true }

    /// Whether this node is the hub of separate sites, which alone has peers that hold other rows.
    var showsViews: Bool { isSeparate && own?.role == .hub }

    /// Whether a member has settings that let it replicate in this node's cluster.
    func admits(_ member: ReplicationPeer) -> Bool {
        guard isSeparate else { return member.place?.isSeparate != true }
        return member.place?.isSeparate == true && member.place?.hub == own?.hub
    }

    /// Whether this node replicates with such a member itself.
    func replicates(with member: ReplicationPeer) -> Bool {
        !isSeparate || showsViews || member.place?.role == .hub || own?.sharesSite(with: member.place) == true
    }

    /// The same for a replica, which may be absent.
    func replicates(with replica: Roster.Replica) -> Bool {
        !isSeparate || showsViews || replica.name == own?.hub || replica.site == own?.siteID
    }

    /// The site to whose rows this node limits all that the peer sees, beside the shared ones; `nil`: it sees all.
    func view(of peer: ReplicationPeer) -> SiteID? { showsViews ? peer.place?.heldSite : nil }

    /// The site that a reconciliation with this peer names: that of the side which is not the hub.
    func site(ofReconciliationWith peer: ReplicationPeer) -> SiteID? {
        isSeparate ? (showsViews ? peer.place ?? own : own)?.siteID : nil
    }

    /// Whether this node answers a reconciliation that names this site.
    func serves(_ site: SiteID) -> Bool { !isSeparate || showsViews || site == own?.siteID }

    /// The view of such a reconciliation.
    package func view(ofReconciliationAt site: SiteID?) -> SiteID? { showsViews && site != own?.siteID ? site : nil }

    // MARK: Addressees

    func isDistant(_ node: NodeID) -> Bool { isAttached && distant.contains(node) }

    /// Whether one of this node and the peer gets changes a batch later than the other, so that their roots mostly differ.
    func isBatchApart(from peer: ReplicationPeer) -> Bool {
        guard isComplete, peer.nodeID != hub?.nodeID else { return false }
        return isAttached != (peer.place?.role == .attached)
    }

    /// The peers that get a change at once, as a message of its own. One that is merely relayed goes to the hub alone.
    func changesAddressees(isOwn: Bool, skipping: [PeerAddress]) -> [PeerAddress] {
        guard isComplete else { return [] }
        if isOwn { return addressees + spokes.map(\.address) }
        guard isAttached, let hub, !skipping.contains(hub.address) else { return [] }
        return [hub.address]
    }

    /// The peers that get each broadcast of membership as a message of its own. A peer's tags may be out of date, so the hub
    /// tells all of them.
    package func newsAddressees(among peers: [ReplicationPeer]) -> [PeerAddress] {
        if isHub { return peers.map(\.address) }
        return isAttached ? addressees : hub.map { [$0.address] } ?? []
    }

    // MARK: Changes

    /// Call this when the peers have changed. `peers` includes the members of other separate sites, since membership needs
    /// to know which of them the hub watches.
    mutating func arrange(_ peers: [ReplicationPeer]) {
        guard let place = own else { return }
        let areAllNamed: Bool = !peers.isEmpty && peers.allSatisfy { $0.place?.hub == place.hub }
        let found: ReplicationPeer? = areAllNamed && place.role != .hub ? peers.first { $0.place?.role == .hub } : nil
        if found?.nodeID != hub?.nodeID { vouchedAt = nil }
        hub = found
        isComplete = place.role == .hub ? areAllNamed : found != nil
        if isAttached, vouchedAt == nil { own?.role = .detached }

        let attached: [ReplicationPeer] = peers.filter { $0.place?.role == .attached }
        let hubs: [ReplicationPeer] = found.map { [$0] } ?? []
        let isLarge: Bool = peers.count > ClusterSize.maxDirectPeers
        let unreached: [ReplicationPeer] = isLarge ? peers.filter { $0.place?.role == .detached } : []
        spokes = !isHub ? [] : isSeparate ? peers : attached
        if isAttached {
            distant = Set(attached.filter { !place.sharesSite(with: $0.place) }.map(\.nodeID))
            standby = Set((hubs + attached).map(\.address))
            addressees = (hubs + attached.filter { place.sharesSite(with: $0.place) } + unreached).map(\.address)
        } else {
            distant = []
            standby = Set(spokes.map(\.address))
            let mates: [ReplicationPeer] = peers.filter { place.sharesSite(with: $0.place) && $0.place?.role != .hub }
            addressees = (isHub ? unreached : isLarge && isComplete ? hubs + mates : []).map(\.address)
        }
    }

    mutating func noteVouched(at now: EngineInstant) { vouchedAt = now }

    /// Attaches this node if it may, and if the hub has vouched within `patience`. Otherwise detaches it.
    mutating func review(mayAttach: Bool, patience: Duration, _ peers: [ReplicationPeer], at now: EngineInstant) {
        let attaches: Bool = mayAttach && hub != nil && vouchedAt.map { now - $0 <= patience } == true
        guard attaches != isAttached else { return }
        own?.role = attaches ? .attached : .detached
        arrange(peers)
    }
}
