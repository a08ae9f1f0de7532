internal import ACSReplicatedData
internal import Transport

/// Decides when this node leads a round of garbage collection.
///
/// Every replica may lead. Each waits by its rank among the ids, and starts its wait anew when it takes part in the round
/// of another. So the replica with the least id leads as long as it can. Two rounds at once are safe, and cost more
/// reconciliations.
struct GarbageCollector: Sendable {
    private enum Phase: Sendable {
        case waiting(since: EngineInstant)
        case selecting
        case reconciling(Round)
        /// `hasMore`: the next round follows at once.
        case collecting(hasMore: Bool)
    }

    enum Step {
        case wait
        case ask(GCRequest)
        case reconcile(with: [NodeID], ReconciliationPurpose, step: Int)
    }

    private let node: NodeID
    private let interval: Duration
    private var phase = Phase.waiting(since: .zero)
    /// Own rounds that were stuck since the watermark last rose.
    private var stuckCount = 0
    private var roundCount: Int = 0
    private var lastSurvey = EngineInstant.zero
    /// Running replicas whose reconciliations prove nothing, and since when.
    private(set) var failing: [NodeID: EngineInstant] = [:]

    init(node: NodeID, interval: Duration) {
        self.node = node
        self.interval = interval
    }

    var invariants: KeyValuePairs<String, Bool> {
        guard case .reconciling(let round) = phase else { return [:] }
        return [
            "a round has tombstones": !round.selection.tombstones.isEmpty,
            "each round has two steps of its own": round.step / 2 == roundCount,
        ]
    }

    /// All replicas must be peers. `age`: that of a tombstone which is due. `isReconciling`: a round's reconciliation
    /// is under way.
    mutating func advance(_ ledger: Ledger, _ state: GCState, age: Duration, isReconciling: Bool, at now: EngineInstant)
        -> Step
    {
        switch phase {
        case .selecting, .collecting: return .wait
        case .waiting(let since):
            let rank = ledger.replicaIDs.count { $0 < node } + 3 * stuckCount
            // Only its own rounds take young tombstones, so a node with a nearly full disk goes before all others.
            let isUrgent: Bool = state.isDiskNearlyFull && stuckCount == 0
            guard now - since >= interval * (isUrgent ? 0.5 : 1 + 1.7 * Double(rank)) else { return .wait }
            phase = .selecting
            return .ask(.select(age: age))
        case .reconciling(var round):
            switch round.advance(ledger, state, leader: node, isReconciling: isReconciling, at: now) {
            case .reconcile(let nodes, let purpose):
                phase = .reconciling(round)
                return .reconcile(with: nodes, purpose, step: round.step)
            case .collect(let proposal, let ticket):
                phase = .collecting(hasMore: round.selection.isFull)
                return .ask(.collect(proposal, ticket))
            case .stuck:
                // A replica of a later rank may reach all others, and needs a quiet time to begin.
                stuckCount = min(stuckCount + 1, 2)
            case .giveUp: break
            }
            rest(at: now)
            return .wait
        }
    }

    /// The store has answered the request of `.ask`; `nil`: it has failed. Returns the next request.
    mutating func answered(_ answer: GCAnswer?, age: Duration, at now: EngineInstant) -> GCRequest? {
        switch (phase, answer) {
        case (.selecting, .selected(let selection)) where !selection.tombstones.isEmpty:
            roundCount += 1
            phase = .reconciling(Round(selection, step: 2 * roundCount, at: now))
        case (.collecting(hasMore: true), .done):
            phase = .selecting
            return .select(age: age)
        default: phase = .waiting(since: now)
        }
        return nil
    }

    /// For the time in which no round can begin. Asks once in an interval whether tombstones are overdue.
    mutating func survey(age: Duration, at now: EngineInstant) -> GCRequest? {
        guard now - lastSurvey >= interval else { return nil }
        lastSurvey = now
        return .survey(age: age)
    }

    /// Gives up the round, and begins the wait anew. A request to the store keeps its place.
    mutating func rest(at now: EngineInstant) {
        switch phase {
        case .waiting, .reconciling: phase = .waiting(since: now)
        case .selecting, .collecting: break
        }
    }

    /// Another node reconciles with this one for a round. Of two rounds, the one with the lesser leader goes on.
    mutating func follow(_ leader: NodeID, at now: EngineInstant) {
        if case .reconciling = phase, node < leader { return }
        rest(at: now)
    }

    /// A round has ended well, here or elsewhere.
    mutating func watermarkRose(at now: EngineInstant) {
        (failing, stuckCount) = ([:], 0)
        rest(at: now)
    }

    /// `step`: that of a round's reconciliation. `isProof`: both sides have all that the other one had.
    mutating func reconciliationEnded(with peer: NodeID, step: Int?, isProof: Bool, at now: EngineInstant) {
        if isProof { failing[peer] = nil }
        guard case .reconciling(var round) = phase, round.step == step else { return }
        if isProof { round.lastProgress = now } else { failing[peer] = failing[peer] ?? now }
        phase = .reconciling(round)
    }
}
