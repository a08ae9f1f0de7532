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
    /// On the hub: the attached peers.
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

    /// Call this when the peers have changed.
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
        spokes = isHub ? attached : []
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
