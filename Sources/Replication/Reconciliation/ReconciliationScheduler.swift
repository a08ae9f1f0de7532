internal import Transport

/// Decides when the reconciliations that this node leads begin. The rest of the engine only chooses peers.
///
/// There is at most one reconciliation with a node. Candidates that depend on the moment are chosen anew, and asked for again, when
/// `wakeTime` has come. A request for one certain peer waits in `queue` until then.
struct ReconciliationScheduler: Sendable {
    /// The ended reconciliations with one node.
    private struct History: Sendable {
        var endedAt: EngineInstant
        /// For each reason the misses in a row, and the end of the last one.
        var misses: [ReconciliationReason: (count: Int, endedAt: EngineInstant)] = [:]
        /// The last reconciliation has failed before the node accepted it.
        var isUnanswered: Bool = false
    }

    /// When a request that had to wait may be granted.
    private(set) var wakeTime: EngineInstant?
    /// Oldest first. A request goes when a reconciliation with its peer begins, for whatever reason.
    private(set) var queue: [ReconciliationRequest] = []
    /// A reconciliation with one of these peers is to count as a comparison, whatever its reason.
    var wantedComparisons: Set<NodeID> = []
    /// A request waits for the end of a reconciliation.
    private var isBlocked: Bool = false
    private var reconciliations: [NodeID: ActiveReconciliation] = [:]
    private var histories: [NodeID: History] = [:]
    /// For each reason the beginning of the last reconciliation, unless one has ended since.
    private var staggeredAt: [ReconciliationReason: EngineInstant] = [:]
    /// For each reason the latest beginning of a reconciliation that did its job.
    private var servedAt: [ReconciliationReason: EngineInstant] = [:]

    var count: Int { reconciliations.count }
    var historyCount: Int { histories.count }

    /// The reconciliation under way with this node.
    subscript(node: NodeID) -> ActiveReconciliation? { reconciliations[node] }

    func isWalking(_ node: NodeID) -> Bool { reconciliations[node] != nil }

    func count(of reason: ReconciliationReason) -> Int { reconciliations.values.count { $0.reason == reason } }

    func invariants(peers: [NodeID]) -> KeyValuePairs<String, Bool> {
        [
            "only walks with peers are queued": queue.allSatisfy {
                $0.candidates.allSatisfy { peers.contains($0.nodeID) }
            }
        ]
    }

    /// When the last reconciliation with this node ended; zero before the first.
    func lastEnd(with node: NodeID) -> EngineInstant { histories[node]?.endedAt ?? .zero }

    /// The same if that reconciliation has failed unanswered.
    func unansweredEnd(with node: NodeID) -> EngineInstant? {
        histories[node].flatMap { $0.isUnanswered ? $0.endedAt : nil }
    }

    /// Call this after `end`.
    mutating func noteUnanswered(by node: NodeID) { histories[node]?.isUnanswered = true }

    func isQueued(_ reason: ReconciliationReason, with node: NodeID) -> Bool {
        queue.contains { $0.reason == reason && $0.names(node) }
    }

    mutating func enqueue(_ request: ReconciliationRequest) {
        queue.append(request)
        wake(at: request.notBefore)
    }

    mutating func dequeue(_ reason: ReconciliationReason, with node: NodeID) {
        queue.removeAll { $0.reason == reason && $0.names(node) }
    }

    /// Call this before the requests that have had to wait are made anew.
    mutating func awake() { wakeTime = nil }

    /// Begins the reconciliations that the rule allows now, and returns their peers.
    mutating func begin(_ request: ReconciliationRequest, _ streams: Streams, at now: EngineInstant)
        -> [ReplicationPeer]
    {
        var begun: [ReplicationPeer] = []
        for peer in request.candidates {
            let due = max(now, earliestBegin(of: request, with: peer.nodeID))
            guard due <= request.deadline ?? due else { continue }
            guard due == now else {
                wake(at: due)
                continue
            }
            let running = request.rule.isBackground ? count : count(of: request.reason)
            let turn = staggeredAt[request.reason].map { $0 + request.rule.stagger } ?? now
            guard running < request.rule.maxReconciliations, !isWalking(peer.nodeID), turn <= now else {
                isBlocked = true
                if turn > now { wake(at: turn) }
                continue
            }
            reconciliations[peer.nodeID] = ActiveReconciliation(of: streams[peer.nodeID], for: request, at: now)
            staggeredAt[request.reason] = now
            queue.removeAll { $0.names(peer.nodeID) }
            begun.append(peer)
        }
        return begun
    }

    /// Changes the reconciliation under way with this node, if there is one.
    mutating func update(_ node: NodeID, _ body: (inout ActiveReconciliation) -> Void) {
        guard var reconciliation = reconciliations[node] else { return }
        body(&reconciliation)
        reconciliations[node] = reconciliation
    }

    /// The reconciliation with this node has ended; `outcome` is `nil` after a failure. Returns the reconciliation, if there was one.
    mutating func end(with node: NodeID, _ outcome: ReconciliationOutcome?, at now: EngineInstant)
        -> ActiveReconciliation?
    {
        guard let reconciliation = reconciliations.removeValue(forKey: node) else { return nil }
        var history = History(endedAt: now, misses: histories[node]?.misses ?? [:])
        if reconciliation.reason.isServed(by: outcome) {
            history.misses[reconciliation.reason] = nil
            servedAt[reconciliation.reason] = max(servedAt[reconciliation.reason] ?? .zero, reconciliation.began)
        } else {
            history.misses[reconciliation.reason] = ((history.misses[reconciliation.reason]?.count ?? 0) + 1, now)
        }
        (histories[node], staggeredAt[reconciliation.reason]) = (history, nil)
        let misses = isBlocked ? 0 : history.misses[reconciliation.reason]?.count ?? 0
        wake(at: now + reconciliation.rule.wait(afterMisses: misses))
        isBlocked = false
        return reconciliation
    }

    /// The earlier misses with this node do not delay the next reconciliation.
    mutating func resetBackoff(of reason: ReconciliationReason, with node: NodeID) {
        histories[node]?.misses[reason] = nil
    }

    /// The node is no peer any more. A reconciliation with it ends by itself, and counts until then.
    mutating func forget(_ node: NodeID) {
        histories[node] = nil
        queue.removeAll { $0.names(node) }
    }

    private func earliestBegin(of request: ReconciliationRequest, with node: NodeID) -> EngineInstant {
        let rule = request.rule
        var earliest = request.notBefore
        if let began = servedAt[request.reason] { earliest = max(earliest, began + rule.interval) }
        guard let history = histories[node] else { return earliest }
        if let (count, endedAt) = history.misses[request.reason] {
            earliest = max(earliest, endedAt + rule.wait(afterMisses: count))
        }
        return max(earliest, history.endedAt + rule.pause)
    }

    /// A request will be made at this time.
    mutating func wake(at instant: EngineInstant) { wakeTime = min(wakeTime ?? instant, instant) }
}

extension ReconciliationRequest {
    fileprivate func names(_ node: NodeID) -> Bool { candidates.contains { $0.nodeID == node } }
}
