internal import ACSReplicatedData
internal import Transport

/// The peers, what their heartbeats say, and what keeps their data away. All of it goes when a node is no longer a peer.
struct PeerTable: Sendable {
    private struct State: Sendable {
        var report = PeerReport()
        var watch = ObstacleWatch()
        /// Since when each report of the hub has vouched for this peer.
        var vouchedSince: EngineInstant?
    }

    /// What `replace` has changed.
    struct Change {
        /// Peers with the id of this node or of another peer, since a database was copied. They are left out.
        var copies: [ReplicationPeer] = []
        /// Members of another version that were not noted before. They are left out.
        var leftOut: [ReplicationPeer] = []
        var gone: Set<NodeID> = []
        /// Peers with another address. Another disk may have that id there, if a database was copied.
        var moved: [NodeID] = []
        /// Sorted by id.
        var newcomers: [NodeID] = []
    }

    /// How many of the peers with data of their own have some watermark and roster.
    struct Votes {
        let agreeing: Int
        let count: Int

        var isMajority: Bool { agreeing * 2 > count }
        var isUnanimous: Bool { agreeing == count }
    }

    /// When the peers came and spoke.
    private struct Contact: Sendable {
        var since: EngineInstant?
        var heardAt: EngineInstant = .zero
        /// At the last change of the peers, membership expected many more.
        var isInRush: Bool = false
    }

    @Shared var configuration: ReplicationConfiguration
    /// This node's id, which no peer has.
    let id: NodeID
    /// Sorted by node id, each id once.
    private(set) var peers: [ReplicationPeer] = []
    /// The peers, and the running members of other separate sites. Sorted likewise.
    private(set) var members: [ReplicationPeer] = []
    var versions = PeerVersions()
    private(set) var star: Star
    private var states: [NodeID: State] = [:]
    private var contact = Contact()
    private var ownRoots = RecentRoots()
    /// Peers with an obstacle, as of the last look.
    private var obstructedCount: Int = 0

    init(id: NodeID, _ configuration: ReplicationConfiguration) {
        _configuration = Shared(wrappedValue: configuration)
        self.id = id
        star = Star(configuration.place)
    }

    // MARK: The peers

    var count: Int { peers.count }
    var isEmpty: Bool { peers.isEmpty }
    /// Whether a broadcast goes to only some of the peers, and work with each of them is expensive.
    var isLarge: Bool { count > ClusterSize.maxDirectPeers }
    /// Whether this node depends on such broadcasts. Silence of one peer then says nothing.
    var isEpidemic: Bool { isLarge && !star.isHub && !star.isAttached && !star.isSeparate }
    /// Whether each new peer causes an extra heartbeat. That heartbeat goes to all peers, so a node on its way into a large
    /// cluster would send hundreds.
    var greetsPeers: Bool { !isLarge && !contact.isInRush }
    /// Since when there has been at least one peer.
    var since: EngineInstant? { contact.since }
    /// When the last heartbeat came, or else the first peer; zero before that.
    var heardAt: EngineInstant { contact.heardAt }
    var occupancy: Occupancy { Occupancy("states of peers", states.count, limit: count) }

    subscript(node: NodeID) -> ReplicationPeer? { index(of: node).map { peers[$0] } }

    func has(_ node: NodeID) -> Bool { index(of: node) != nil }

    private func index(of node: NodeID) -> Int? {
        var low: Int = 0
        var high: Int = peers.count
        while low < high {
            let middle: Int = (low + high) / 2
            if peers[middle].nodeID < node { low = middle + 1 } else { high = middle }
        }
        return low < peers.count && peers[low].nodeID == node ? low : nil
    }

    /// Sets the present peers. `isInRush`: many more are about to come.
    mutating func replace(with newPeers: [ReplicationPeer], isInRush: Bool, at now: EngineInstant) -> Change {
        var change = Change()
        let old: [ReplicationPeer] = peers
        let addresses: Set<PeerAddress> = Set(old.map(\.address))
        // If an original and its copy are both listed, the one that was a peer before stays.
        func order(_ peer: ReplicationPeer) -> (Int, PeerAddress) {
            (addresses.contains(peer.address) ? 0 : 1, peer.address)
        }
        var originals: [ReplicationPeer] = []
        for peer in newPeers.sorted(by: { $0.nodeID == $1.nodeID ? order($0) < order($1) : $0.nodeID < $1.nodeID }) {
            // Stamps and streams of two nodes with one id cannot be told apart.
            if peer.nodeID == id || peer.nodeID == originals.last?.nodeID {
                change.copies.append(peer)
            } else {
                originals.append(peer)
            }
        }
        (members, change.leftOut) = versions.admit(originals, star)
        peers = members.filter(star.replicates(with:))
        contact.since = peers.isEmpty ? nil : contact.since ?? now
        contact.isInRush = isInRush
        if contact.heardAt == .zero, !newPeers.isEmpty { contact.heardAt = now }
        change.gone = Set(old.map(\.nodeID).filter { !has($0) })
        change.moved = old.filter { peer in self[peer.nodeID].map { $0.address != peer.address } ?? false }.map(
            \.nodeID)
        change.newcomers = Set(peers.map(\.nodeID)).subtracting(old.map(\.nodeID)).sorted()
        for node in change.gone {
            guard let watch = states.removeValue(forKey: node)?.watch, watch.isFailing else { continue }
            for peer in peers { update(peer.nodeID) { $0.watch.inherit(watch, at: now) } }
        }
        for node in change.newcomers { update(node) { $0.report.began(at: now) } }
        if !change.gone.isEmpty { countObstructed() }
        star.arrange(members)
        forgetDistant()
        return change
    }

    /// See `Star.review`. The hub has three idle heartbeats, and at least 5 s.
    mutating func reviewStar(mayAttach: Bool, at now: EngineInstant) {
        let usual: Duration = max(.seconds(5), (idleInterval ?? .zero) * 3)
        let patience: Duration = configuration.uses(.hubFallback) ? usual : .seconds(86_400)
        let wasAttached: Bool = star.isAttached
        star.review(mayAttach: mayAttach, patience: patience, members, at: now)
        if !wasAttached { forgetDistant() }
    }

    /// The hub has vouched for all other peers but the `doubted`. Their silence counts from the hub's last contact with
    /// them. Returns those for which it has done so since `covered`: only then has this node what the hub had of them.
    mutating func noteVouched(by hub: NodeID, except doubted: [NodeID], covered: EngineInstant?, at now: EngineInstant)
        -> [NodeID]
    {
        star.noteVouched(at: now)
        for peer in peers {
            update(peer.nodeID) { $0.vouchedSince = doubted.contains(peer.nodeID) ? nil : $0.vouchedSince ?? now }
        }
        guard star.isAttached, let own = star.own else { return [] }
        let vouched: [ReplicationPeer] = peers.filter { $0.nodeID != hub && !doubted.contains($0.nodeID) }
        let since: EngineInstant = now + (Duration.zero - freshness)
        for peer in vouched where !own.sharesSite(with: peer.place) {
            update(peer.nodeID) { $0.report.noteVouched(since: since) }
        }
        forgetDistant()
        guard let covered else { return [] }
        return vouched.map(\.nodeID).filter { states[$0]?.vouchedSince.map { $0 <= covered } == true }
    }

    /// A heartbeat of the hub has vouched for no peer.
    mutating func noteUnvouched() { for peer in peers { update(peer.nodeID) { $0.vouchedSince = nil } } }

    private mutating func forgetDistant() { for node in star.distant { update(node) { $0.report.noteDistant() } } }

    /// Changes the state of a peer. For other nodes it does nothing, and returns `nil`.
    @discardableResult
    private mutating func update<Result>(_ node: NodeID, _ body: (inout State) -> Result) -> Result? {
        guard has(node) else { return nil }
        return body(&states[node, default: State()])
    }

    // MARK: Their heartbeats

    /// For an unknown node, the report that a new peer has.
    subscript(report node: NodeID) -> PeerReport { states[node]?.report ?? PeerReport() }

    /// In the order of `peers`.
    var reports: [PeerReport] { peers.map { self[report: $0.nodeID] } }

    mutating func noteOwnRoot(_ summary: TreeSummary) { ownRoots.note(summary) }

    /// A heartbeat of a peer has come, whichever start of it has sent that.
    mutating func noteSign(at now: EngineInstant) { contact.heardAt = now }

    /// See `PeerReport.contradicts`.
    mutating func contradicts(_ heartbeat: ReplicationMessage.Heartbeat, _ followed: FollowedStream) -> Bool {
        update(heartbeat.stream.origin) { $0.report.contradicts(heartbeat, followed) } == true
    }

    /// `isUpToDate`: every change that the peer has sent is here and merged.
    ///
    /// Under steady writes the roots differ all the time, and each reconciliation would send the busy records whole. So a
    /// difference begins anew while the peer moves through roots that this node has had too. Equal heads would not prove
    /// equal data. Several writers at once seldom pass through the same roots, so they still reconcile.
    mutating func note(
        _ heartbeat: ReplicationMessage.Heartbeat, own: TreeSummary, isUpToDate: Bool, at now: EngineInstant
    ) {
        let last: PeerReport = self[report: heartbeat.stream.origin]
        let hasDiffered: Bool = last.differsSince != nil && configuration.uses(.recentRoots)
        let isInStep: Bool = hasDiffered && ownRoots.areInStep(from: last.summary, to: heartbeat.summary)
        update(heartbeat.stream.origin) {
            if isInStep { $0.report.noteInStep() }
            $0.report.note(heartbeat, own: own, isUpToDate: isUpToDate, at: now)
        }
    }

    // MARK: Obstacles

    subscript(watch node: NodeID) -> ObstacleWatch { states[node]?.watch ?? ObstacleWatch() }

    /// A member of another version is an obstacle at once, since it may have data.
    var hasObstacle: Bool { obstructedCount > 0 || versions.leftOutCount > 0 }

    /// All data of the peer is here.
    mutating func noteCovered(_ node: NodeID) { update(node) { $0.watch.noteCovered() } }

    mutating func handle(_ end: ReconciliationEnd, at now: EngineInstant) {
        // In a large cluster peers are busy now and then, which is no obstacle.
        guard end.error != .refused(.busy) || !isLarge else { return }
        let isHub: Bool = star.isHub
        update(end.peer) { state in
            state.watch.note(end.result, at: now)
            if isHub, end.outcome?.isComplete == true { state.report.noteInStep() }
            guard end.led != nil, let outcome = end.outcome else { return }
            if outcome.isWhole { state.report.noteInStep() }
            state.watch.keepsRows = outcome.keptCount > 0
        }
    }

    /// Reports each obstacle that has begun or ended. `mergeDelay`: for how long the store has left a merge unanswered.
    mutating func lookForObstacles(
        _ ledger: Ledger, _ streams: FollowedStreams, mergeDelay: Duration, at now: EngineInstant
    ) -> [ReplicationEvent] {
        var events: [ReplicationEvent] = []
        let isStoreFailing: Bool = states.values.contains { $0.watch.blamesStore }
        // Heartbeats wait behind a merge, so a slow store makes all peers seem silent.
        let isDeaf: Bool = mergeDelay > configuration.usualDifference / 4
        let patience: Duration = configuration.obstaclePatience
        let isSeparate: Bool = star.isSeparate
        for peer in peers {
            let isSilent: Bool = isSilent(peer.nodeID, at: now)
            let isNews: Bool? = update(peer.nodeID) {
                if isSilent, isDeaf { $0.watch.noteFailure(.store, at: now) }
                return $0.watch.look(
                    knownUntil: ledger[peer.nodeID]?.stay?.knownUntil ?? now, gapSince: streams[peer.nodeID]?.gapSince,
                    isSilent: isSilent, isStoreFailing: isStoreFailing, isOnlySource: isSeparate, patience: patience,
                    at: now)
            }
            guard isNews == true else { continue }
            events.append(self[watch: peer.nodeID].obstacle.map { .obstructed(peer, $0) } ?? .unobstructed(peer))
        }
        countObstructed()
        return events
    }

    private mutating func countObstructed() { obstructedCount = states.values.count { $0.watch.obstacle != nil } }
}
