internal import ACSReplicatedData
internal import Transport

/// Has the reconciliations that this node leads, and alone decides when one begins. The other parts only choose peers.
///
/// There is at most one reconciliation with a node. Candidates that depend on the moment are chosen anew, and asked for
/// again, when `wakeTime` has come. A request for one certain peer waits in `queue` until then.
struct ReconciliationScheduler: Sendable {
    /// The ended reconciliations with one node.
    private struct History: Sendable {
        var endedAt: EngineInstant
        /// For each reason the misses in a row, and the end of the last one.
        var misses: [ReconciliationReason: (count: Int, endedAt: EngineInstant)] = [:]
        /// The last one has failed before the node accepted it, or the node could not tell how complete its rows are.
        var isUnanswered: Bool = false
    }

    /// The fetch in key order of a node that is far behind.
    var backfill: Backfill
    var storeBackoff: StoreBackoff
    /// When a request that had to wait may be granted.
    private(set) var wakeTime: EngineInstant?
    /// Oldest first. A request goes when a reconciliation with its peer begins, for whatever reason.
    private(set) var queue: [ReconciliationRequest] = []
    /// A reconciliation with one of these peers is to count as a comparison, whatever its reason.
    private var wantedComparisons: Set<NodeID> = []
    /// A request waits for the end of a reconciliation.
    private var isBlocked: Bool = false
    private var active: [NodeID: ActiveReconciliation] = [:]
    private var histories: [NodeID: History] = [:]
    /// For each reason the last beginning, unless a reconciliation has ended since.
    private var staggeredAt: [ReconciliationReason: EngineInstant] = [:]

    init(_ configuration: ReplicationConfiguration) {
        backfill = Backfill(configuration)
        storeBackoff = StoreBackoff(configuration)
    }

    // MARK: Queries

    var count: Int { active.count }

    /// The reconciliation under way with this node.
    subscript(node: NodeID) -> ActiveReconciliation? { active[node] }

    func isActive(with node: NodeID) -> Bool { active[node] != nil }

    /// Whether an exclusive reconciliation keeps this node waiting.
    func excludes(_ node: NodeID) -> Bool { active.contains { $0 != node && $1.request.isExclusive } }

    func count(of reason: ReconciliationReason) -> Int { active.values.count { $0.reason == reason } }

    /// When the last reconciliation with this node ended; zero before the first.
    func lastEnd(with node: NodeID) -> EngineInstant { histories[node]?.endedAt ?? .zero }

    /// The same if that one has failed unanswered.
    func unansweredEnd(with node: NodeID) -> EngineInstant? {
        histories[node].flatMap { $0.isUnanswered ? $0.endedAt : nil }
    }

    /// These nodes, beginning with the one that has waited longest for a reconciliation. So new wishes starve no old one.
    func byLastEnd(_ nodes: [NodeID]) -> [NodeID] { nodes.sorted { lastEnd(with: $0) < lastEnd(with: $1) } }

    func occupancy(_ table: PeerTable) -> [Occupancy] {
        [
            Occupancy("reconciliations led", count, limit: table.configuration.maxLedReconciliations),
            Occupancy("reconciliations in the queue", queue.count, limit: table.count * 2),
            Occupancy("histories of reconciliations", histories.count, limit: table.count + 1),
        ]
    }

    func invariants(peers: [NodeID]) -> KeyValuePairs<String, Bool> {
        [
            "only reconciliations with peers are queued": queue.allSatisfy {
                $0.candidates.allSatisfy { peers.contains($0.nodeID) }
            }
        ]
    }

    // MARK: Requests

    /// Queues a request after a random delay, so that many nodes that see one loss do not ask one peer at the same time.
    mutating func enqueue(
        _ reason: ReconciliationReason, with peer: ReplicationPeer, _ configuration: ReplicationConfiguration,
        using generator: inout SeededGenerator, at now: EngineInstant
    ) {
        let isQueued: Bool = queue.contains { $0.reason == reason && $0.names(peer.nodeID) }
        guard !isQueued, !isActive(with: peer.nodeID) else { return }
        let due: EngineInstant = now + generator.duration(in: configuration.reconciliationJitter)
        queue.append(ReconciliationRequest(reason, with: [peer], from: due, configuration))
        wake(at: due)
    }

    mutating func dequeue(_ reason: ReconciliationReason, with node: NodeID) {
        queue.removeAll { $0.reason == reason && $0.names(node) }
    }

    mutating func wantComparisons(with peers: [ReplicationPeer]) { wantedComparisons = Set(peers.map(\.nodeID)) }

    /// The earlier misses with this node do not delay the next reconciliation.
    mutating func resetBackoff(of reason: ReconciliationReason, with node: NodeID) {
        histories[node]?.misses[reason] = nil
    }

    /// A request will be made at this time.
    mutating func wake(at instant: EngineInstant) { wakeTime = min(wakeTime ?? instant, instant) }

    /// Call this before the requests that have had to wait are made anew.
    mutating func awake() { wakeTime = nil }

    /// Begins the reconciliations that the rule allows now, and returns their peers. `baseline` also learns whether a
    /// comparison with that peer is wanted. If it returns `nil`, the peer waits for the end of another reconciliation.
    mutating func begin(
        _ request: ReconciliationRequest, at now: EngineInstant,
        baseline: (NodeID, _ isWanted: Bool, inout Backfill) -> ActiveReconciliation.Baseline?
    ) -> [ReplicationPeer] {
        var begun: [ReplicationPeer] = []
        for peer in request.candidates {
            let node: NodeID = peer.nodeID
            let due: EngineInstant = max(now, earliestBegin(of: request, with: node))
            guard due <= request.deadline ?? due else { continue }
            guard due == now else {
                wake(at: due)
                continue
            }
            let running: Int = request.rule.isBackground ? count : count(of: request.reason)
            let hasRoom: Bool = running < request.rule.maxReconciliations && !isActive(with: node) && !excludes(node)
            let turn: EngineInstant = staggeredAt[request.reason].map { $0 + request.rule.stagger } ?? now
            guard hasRoom, turn <= now, let baseline = baseline(node, wantedComparisons.contains(node), &backfill)
            else {
                isBlocked = true
                if turn > now { wake(at: turn) }
                continue
            }
            active[node] = ActiveReconciliation(request: request, began: now, baseline: baseline)
            if request.reason.isRepair { _ = storeBackoff.takeTurn(at: now) }
            staggeredAt[request.reason] = now
            queue.removeAll { $0.names(node) }
            begun.append(peer)
        }
        return begun
    }

    private func earliestBegin(of request: ReconciliationRequest, with node: NodeID) -> EngineInstant {
        let rule: ReconciliationRule = request.rule
        var earliest: EngineInstant = max(request.notBefore, request.reason.isRepair ? storeBackoff.end : .zero)
        guard let history = histories[node] else { return earliest }
        if let (count, endedAt) = history.misses[request.reason] {
            earliest = max(earliest, endedAt + rule.wait(afterMisses: count))
        }
        return max(earliest, history.endedAt + rule.pause)
    }

    // MARK: Under way

    /// `heads`: how far the donor's answer goes. `wallMilliseconds`: its confirmed time; 0: there is none.
    mutating func noteAccepted(
        by node: NodeID, _ heads: [ReplicationMessage.StreamHead], wallMilliseconds: UInt64, at now: EngineInstant
    ) {
        active[node]?.heads = heads
        let wall: Int64 = min(Int64(clamping: wallMilliseconds), HybridTime.maxMilliseconds)
        if wall > 0 { active[node]?.donorEpoch = wall - now.wholeMilliseconds }
    }

    /// The donor has told its watermark.
    mutating func noteWatermark(_ watermark: Watermark, of node: NodeID, own: Watermark) {
        if !watermark.includesRounds(of: own) { active[node]?.hasForked = true }
        active[node]?.hasKnownRounds = own.includesRounds(of: watermark)
    }

    /// A reconciliation with a peer that has gone ends by itself, and counts until then.
    mutating func handle(_ change: PeerTable.Change) {
        for node in change.moved + change.gone { active[node]?.baseline.ownHead = nil }
        for node in change.gone { forget(node) }
    }

    /// Ends the reconciliation with this node, and returns the event for the other parts; `nil`: there was none.
    mutating func end(
        with node: NodeID, _ result: Result<ReconciliationOutcome, ReconciliationError>, isPeer: Bool,
        at now: EngineInstant
    ) -> ReconciliationEnd? {
        guard let led = active.removeValue(forKey: node) else { return nil }
        let end = ReconciliationEnd(peer: node, began: led.began, result: result, led: led)
        var history = History(endedAt: now, misses: histories[node]?.misses ?? [:])
        history.isUnanswered =
            !led.isAccepted && end.error?.isOfLoad == false || end.outcome?.peerEditLagMilliseconds == .max
        if led.reason.isServed(by: end.outcome) {
            history.misses[led.reason] = nil
        } else {
            history.misses[led.reason] = ((history.misses[led.reason]?.count ?? 0) + 1, now)
        }
        histories[node] = history
        backfill.handle(end)
        staggeredAt[led.reason] = nil
        wake(at: now + led.request.rule.wait(afterMisses: isBlocked ? 0 : history.misses[led.reason]?.count ?? 0))
        isBlocked = false
        // A copy is no peer, and the pause before the next try needs its history.
        if !isPeer, led.reason != .copy { forget(node) }
        return end
    }

    private mutating func forget(_ node: NodeID) {
        histories[node] = nil
        queue.removeAll { $0.names(node) }
    }
}
