@testable import ACSReplicatedData
@testable import ACSReplication
import ACSTestSupport
import Transport

/// An engine, with the summary that its store would have. Tests set the summary.
@dynamicMemberLookup
struct TestedEngine {
    typealias Effect = ReplicationEngine.Effect

    var engine: ReplicationEngine
    var summary: TreeSummary {
        get { engine.store.summary }
        set { engine.store.summary = newValue }
    }

    init(configuration: ReplicationConfiguration = .init(), nodeID: NodeID, start: UInt64 = 1, seed: UInt64 = 1) {
        engine = ReplicationEngine(configuration: configuration, nodeID: nodeID, start: start, seed: seed)
    }

    subscript<Value>(dynamicMember path: KeyPath<ReplicationEngine, Value>) -> Value { engine[keyPath: path] }

    mutating func open(isSynced: Bool, at now: EngineInstant) -> [Effect] {
        var surroundings = engine.ledger.surroundings
        if isSynced {
            engine.lifecycle.prove()
            engine.ledger.noteProof()
        } else {
            surroundings.seeds = .refusing
        }
        engine.ledger.setSurroundings(surroundings)
        return engine.open(at: now)
    }

    /// The database has a row, and its roster has this node.
    mutating func beginAsMember() {
        var state = GCState()
        state.roster.admit(Roster.Replica(nodeID: engine.own.id.origin, name: "own"))
        summary = TreeSummary(root: 1, count: 1)
        _ = engine.noteStore(state, tombstoneCount: 0, wallMilliseconds: 0, at: .zero)
        engine.begin(at: .zero)
    }

    /// The fill level of this name.
    func level(_ name: String) -> Int? { engine.occupancy.first { $0.name == name }?.count }

    /// These nodes are replicas, whether they run or not.
    mutating func knows(_ nodes: [UInt64]) {
        let members = nodes.map { Roster.Replica(nodeID: NodeID($0), name: "node-\($0)") }
        engine.setMembers(members, local: Roster.Replica(nodeID: engine.own.id.origin, name: "own"), at: .zero)
    }

    mutating func beginFirstSync(at now: EngineInstant) -> [Effect] {
        engine.beginFirstSync(at: now)
    }

    mutating func advance(to now: EngineInstant) -> [Effect] { engine.advance(to: now) }

    mutating func setPeers(
        _ peers: [ReplicationPeer], isAsking: Bool = false, at now: EngineInstant
    ) -> [Effect] {
        var surroundings = engine.ledger.surroundings
        surroundings.isAsking = isAsking
        return engine.setPeers(peers, at: now)
            + engine.setSurroundings(surroundings, at: now)
    }

    mutating func heartbeat(at now: EngineInstant) -> Effect { engine.heartbeat(at: now)[0] }

    mutating func peerConnected(at now: EngineInstant) { engine.peerConnected(at: now) }

    mutating func committed(_ rows: [Row], at now: EngineInstant) -> [Effect] {
        engine.committed(rows.encoded, at: now)
    }

    mutating func receive(_ arrivals: [Arrival], at now: EngineInstant) -> [Effect] {
        engine.receive(arrivals, at: now)
    }

    mutating func receive(_ push: ReconciliationMessage.Push, at now: EngineInstant) -> [Effect] {
        engine.receive(push, at: now).effects
    }

    mutating func merged(
        _ token: MergeToken, _ outcome: MergeOutcome, at now: EngineInstant
    ) -> [Effect] {
        engine.merged(token, outcome, at: now)
    }

    mutating func mergeFailed(_ token: MergeToken, at now: EngineInstant) {
        engine.mergeFailed(token, at: now)
    }

    mutating func reconciliationAccepted(
        by node: NodeID, _ heads: [ReplicationMessage.StreamHead], at now: EngineInstant
    ) {
        engine.reconciliationAccepted(by: node, heads, at: now)
    }

    mutating func reconciliationFinished(with node: NodeID, _ outcome: ReconciliationOutcome, at now: EngineInstant)
        -> [Effect]
    {
        engine.reconciliationFinished(with: node, outcome, at: now)
    }

    mutating func reconciliationFailed(with node: NodeID, _ error: ReconciliationError, at now: EngineInstant)
        -> [Effect]
    {
        engine.reconciliationFailed(with: node, error, at: now)
    }

    mutating func reconciliationProgressed(with node: NodeID, at now: EngineInstant) {
        engine.reconciliationProgressed(with: node, at: now)
    }

    mutating func reconciliationServed(_ outcome: ReconciliationOutcome) {
        engine.reconciliationServed(outcome, with: NodeID(2), since: .zero, at: .zero)
    }
}
