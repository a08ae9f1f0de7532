internal import Transport

/// What the engine knows of one peer besides its stream.
struct PeerState: Hashable, Sendable {
    var report = PeerReport()
    var standing = ObstacleWatch()
}

/// The peers, and for each its state and its next timer. Both go when a node is no longer a peer.
struct PeerTable: Sendable {
    /// Sorted by node id, each id once. All of them speak `versions.spoken`.
    private(set) var peers: [ReplicationPeer] = []
    /// The version spoken with the peers.
    var versions = PeerVersions()
    /// At the last change of the peers, membership expected many more.
    var isInRush = false
    /// Since when there has been at least one peer.
    private(set) var since: EngineInstant?
    private var states: [NodeID: PeerState] = [:]
    /// Timers by peer. Few peers have one, even in a large cluster.
    private var timers: [NodeID: EngineInstant] = [:]
    /// Peers with an obstacle, as of the last look.
    private(set) var obstructedCount = 0

    /// What `replace` changed.
    struct Change {
        /// Peers with the id of this node or of another peer, since a database was copied. They are left out.
        var copies: [ReplicationPeer] = []
        /// Peers that do not speak the chosen version and were not noted before. They are left out.
        var leftOut: [ReplicationPeer] = []
        var gone: Set<NodeID> = []
        /// New peers, sorted by id.
        var newcomers: [NodeID] = []
    }

    var count: Int { peers.count }
    var isEmpty: Bool { peers.isEmpty }
    var stateCount: Int { states.count }
    var timerCount: Int { timers.count }

    subscript(node: NodeID) -> ReplicationPeer? { index(of: node).map { peers[$0] } }

    private func index(of node: NodeID) -> Int? {
        var low = 0
        var high = peers.count
        while low < high {
            let middle = (low + high) / 2
            if peers[middle].nodeID < node { low = middle + 1 } else { high = middle }
        }
        return low < peers.count && peers[low].nodeID == node ? low : nil
    }

    func has(_ node: NodeID) -> Bool { index(of: node) != nil }

    /// Sets the present peers. `own`: the id of this node, which no peer may have.
    mutating func replace(
        with newPeers: [ReplicationPeer], own: NodeID, at now: EngineInstant
    ) -> Change {
        var change = Change()
        let known = Set(peers.map(\.nodeID))
        var originals: [ReplicationPeer] = []
        let addresses = Set(peers.map(\.address))
        // If an original and its copy are both listed, the one that was a peer before stays.
        func order(_ peer: ReplicationPeer) -> (Int, PeerAddress) {
            (addresses.contains(peer.address) ? 0 : 1, peer.address)
        }
        for peer in newPeers.sorted(by: { $0.nodeID == $1.nodeID ? order($0) < order($1) : $0.nodeID < $1.nodeID }) {
            // Stamps and streams of two nodes with one id cannot be told apart.
            if peer.nodeID == own || peer.nodeID == originals.last?.nodeID {
                change.copies.append(peer)
            } else {
                originals.append(peer)
            }
        }
        (peers, change.leftOut) = versions.choose(among: originals)
        since = peers.isEmpty ? nil : since ?? now
        let current = Set(peers.map(\.nodeID))
        change.gone = known.subtracting(current)
        for node in change.gone {
            let standing = state(node).standing
            for peer in peers where standing.isFailing {
                update(peer.nodeID) { $0.standing.inherit(standing, at: now) }
            }
            (states[node], timers[node]) = (nil, nil)
        }
        if !change.gone.isEmpty { countObstructed() }
        change.newcomers = current.subtracting(known).sorted()
        return change
    }

    mutating func countObstructed() { obstructedCount = peers.count { state($0.nodeID).standing.obstacle != nil } }

    // MARK: States

    /// The state of a node; for an unknown node, the state that a new peer has.
    func state(_ node: NodeID) -> PeerState { states[node] ?? PeerState() }

    /// Changes the state of a peer. For other nodes it does nothing, and returns `nil`.
    @discardableResult
    mutating func update<Result>(_ node: NodeID, _ body: (inout PeerState) -> Result) -> Result? {
        guard has(node) else { return nil }
        return body(&states[node, default: PeerState()])
    }

    // MARK: Timers

    /// When the first timer runs out.
    var earliestTimer: EngineInstant? { timers.values.min() }

    func hasTimer(_ node: NodeID) -> Bool { timers[node] != nil }

    /// Wakes the engine for this peer at `instant`, unless an earlier timer is set.
    mutating func setTimer(_ node: NodeID, at instant: EngineInstant) {
        guard has(node) else { return }
        timers[node] = min(timers[node] ?? instant, instant)
    }

    /// Removes the timers that have run out, and returns their peers, sorted by id.
    mutating func takeTimers(at now: EngineInstant) -> [NodeID] {
        let due = timers.filter { $0.value <= now }.keys.sorted()
        for node in due { timers[node] = nil }
        return due
    }
}
