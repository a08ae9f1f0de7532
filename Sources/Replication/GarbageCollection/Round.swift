internal import Transport

/// One round of GC, as its leader sees it. The leader walks twice with every replica, and then collects.
///
/// After the first walks every replica has the chosen tombstones, and the leader has all rows and all buried creates. After
/// the second walks every replica has these rows and the proposal.
struct Round: Sendable {
    /// A round is given up if no walk runs and none has ended well for this long. Another leader may reach all replicas.
    private static let patience: Duration = .seconds(30)

    enum Step {
        case walk(with: [NodeID], WalkPurpose)
        case collect(Proposal, Fence.Ticket)
        case giveUp
        /// Some replica has not been reached for `patience`.
        case stuck
    }

    let selection: Selection
    private var purpose = WalkPurpose.gather
    private var gathered: Set<NodeID> = []
    private var finished: Set<NodeID> = []
    /// The walks of this step. One of an earlier step or round proves nothing for it.
    private var walking: Set<NodeID> = []
    private var lastProgress: EngineInstant

    init(_ selection: Selection, at now: EngineInstant) {
        self.selection = selection
        lastProgress = now
    }

    /// `replicas`: all but the leader.
    mutating func advance(_ replicas: [NodeID], _ state: GCState, leader: NodeID, at now: EngineInstant) -> Step {
        if case .propose(let proposal) = purpose {
            guard gathered.isSuperset(of: replicas) else { return .giveUp }
            if finished.isSuperset(of: replicas) { return .collect(proposal, selection.ticket) }
        } else if finished.isSuperset(of: replicas) {
            guard let proposal = selection.proposal(after: state, by: leader) else { return .giveUp }
            (purpose, gathered, finished, walking) = (.propose(proposal), finished, [], [])
            return advance(replicas, state, leader: leader, at: now)
        }
        guard !walking.isEmpty || now - lastProgress < Self.patience else { return .stuck }
        return .walk(with: replicas.filter { !finished.contains($0) }, purpose)
    }

    mutating func walksBegan(with nodes: [NodeID]) { walking.formUnion(nodes) }

    /// `isProof`: both sides have all that the other one had. Returns whether the walk belonged to this round.
    mutating func walkEnded(with node: NodeID, isProof: Bool, at now: EngineInstant) -> Bool {
        guard walking.remove(node) != nil else { return false }
        if isProof {
            finished.insert(node)
            lastProgress = now
        }
        return true
    }
}
