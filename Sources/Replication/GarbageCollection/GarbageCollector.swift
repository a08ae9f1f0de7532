internal import ACSReplicatedData
internal import Transport

/// Decides when this node leads a round of garbage collection, and whom it visits. The store has the `Round` itself.
///
/// Every replica may lead. Each waits by its rank among its peers, and starts its wait anew when the round of another one
/// visits it. So the replica with the least id leads if it meets all others. A round that cannot end stays open, and hinders
/// no other. Two rounds at once are safe, and cost more reconciliations.
struct GarbageCollector: Sendable {
    private enum Phase: Sendable {
        /// `isHurried`: tombstones are known to be due.
        case waiting(since: EngineInstant, isHurried: Bool)
        case opening
        case visiting(Visits)
        /// `hasMore`: a page is removed, and others are not yet.
        case closing(isHurried: Bool, hasMore: Bool)
    }

    private struct Visits: Sendable {
        let proposal: Proposal?
        let hasBacklog: Bool
        /// The store is saving the visits. No later round may open before that, or it would get them.
        var isSaving: Bool = false
    }

    enum Step {
        case wait
        case ask(GCRequest)
        case reconcile(with: [NodeID], ReconciliationPurpose, round: Int)
    }

    private let node: NodeID
    private let interval: Duration
    private var phase: Phase = .waiting(since: .zero, isHurried: false)
    /// Numbers this process's rounds. A reconciliation for an earlier one proves nothing.
    private var roundCount: Int = 0
    /// The last round has proposed nothing.
    private var wasIdle: Bool = false
    private var lastSurvey: EngineInstant = .zero
    /// Running replicas whose reconciliations prove nothing, and since when.
    private(set) var failing: [NodeID: EngineInstant] = [:]

    init(node: NodeID, interval: Duration) {
        self.node = node
        self.interval = interval
    }

    /// Whether the store has the new watermark, and still some of its tombstones. A replica that rejoined now would keep
    /// those, and bring them back.
    var isHalfClosed: Bool { if case .closing(_, hasMore: true) = phase { true } else { false } }

    /// `mayLead`: whether a round may begin or end now.
    mutating func advance(
        _ plan: Round.Plan, mayLead: Bool, _ state: GCState, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant
    ) -> Step {
        let stored: Round? = state.round?.leader == node ? state.round : nil
        switch phase {
        case .opening, .closing: return .wait
        case .waiting(let since, let isHurried):
            let resumes: Bool = roundCount == 0 && stored.map { $0.stage != .over } == true
            let isDue: Bool = now - since >= wait(isHurried: isHurried, state, table)
            guard resumes || mayLead && isDue else { return .wait }
            phase = .opening
            return .ask(.open(plan))
        case .visiting(var visits):
            guard !visits.isSaving else { return .wait }
            guard let stored, stored.stage == .visiting else {
                phase = .waiting(since: now, isHurried: false)
                return .wait
            }
            let open: [NodeID] = ledger.lacking(.visit(round: roundCount)).filter { !stored.visited.contains($0) }
            if open.isEmpty, mayLead {
                // A round without a proposal has cleared the way for the next one.
                let isIdle: Bool = visits.proposal == nil
                let wasIdle: Bool = exchange(&self.wasIdle, with: isIdle)
                phase = .closing(isHurried: visits.hasBacklog || isIdle && !wasIdle, hasMore: false)
                return .ask(.close(pageSize: plan.pageSize))
            }
            // While all replicas run, a round is over too soon to be worth saving.
            let unsaved: Set<NodeID> = Set(ledger.replicaIDs).subtracting(open).subtracting(stored.visited)
            if !unsaved.isEmpty, ledger.misses(.nonPeerReplica), table.configuration.uses(.savedVisits) {
                visits.isSaving = true
                phase = .visiting(visits)
                return .ask(.noteVisits(unsaved))
            }
            return .reconcile(with: open, visits.proposal.map { .propose($0) } ?? .gather, round: roundCount)
        }
    }

    private func wait(isHurried: Bool, _ state: GCState, _ table: PeerTable) -> Duration {
        // Only its own rounds take young tombstones, so a node with a nearly full disk goes before all others.
        guard !state.isDiskNearlyFull else { return isHurried ? .zero : interval / 2 }
        return interval * ((isHurried ? 0 : 1) + 1.7 * Double(table.peers.count { table.goesFirst($0.nodeID) }))
    }

    /// The store has answered a request of `.ask`; `nil`: it has failed. Returns the next request.
    mutating func answered(_ answer: GCAnswer?, _ plan: Round.Plan, at now: EngineInstant) -> GCRequest? {
        switch (phase, answer) {
        case (.opening, .choosing): return .open(plan)
        case (.opening, .opened(let proposal, let hasBacklog)):
            roundCount += 1
            phase = .visiting(Visits(proposal: proposal, hasBacklog: hasBacklog))
        case (.visiting(var visits), .done):
            visits.isSaving = false
            phase = .visiting(visits)
        case (.opening, .closed(_, hasMore: true)), (.closing, .closed(_, hasMore: true)):
            phase = .closing(isHurried: false, hasMore: true)
            return .close(pageSize: plan.pageSize)
        case (.closing(let isHurried, _), .closed): phase = .waiting(since: now, isHurried: isHurried)
        default:
            // A store that fails is not asked again at once.
            roundCount += 1
            phase = .waiting(since: now, isHurried: false)
        }
        return nil
    }

    /// Asks once in an interval whether tombstones are overdue.
    mutating func survey(age: Duration, at now: EngineInstant) -> GCRequest? {
        guard now - lastSurvey >= interval else { return nil }
        lastSurvey = now
        return .survey(age: age)
    }

    /// The round of another node visits this one. A replica keeps only one proposal, so that of the greater leader
    /// pauses. It does not end, since the other one may never meet all replicas.
    mutating func follow(_ leader: NodeID, hasProposal: Bool, at now: EngineInstant) {
        switch phase {
        case .opening, .closing: return
        case .visiting(let own):
            guard hasProposal, own.proposal != nil, leader < node, !own.isSaving else { return }
        case .waiting: break
        }
        phase = .waiting(since: now, isHurried: false)
    }

    /// A round has ended well, here or elsewhere.
    mutating func watermarkRose() { failing = [:] }

    /// `round`: that of a visit. `isProof`: both sides have all that the other one had.
    mutating func reconciliationEnded(with peer: NodeID, round: Int?, isProof: Bool, at now: EngineInstant) {
        if isProof {
            failing[peer] = nil
        } else if round == roundCount {
            failing[peer] = failing[peer] ?? now
        }
    }
}
