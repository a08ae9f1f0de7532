@testable import ACSReplicatedData
@testable import ACSReplication
import Testing
import Transport

@Suite("A roster that is not stored yet")
struct NewRosterTests {
    private func newEngine() -> ReplicationEngine {
        var tested = TestedEngine(nodeID: NodeID(1))
        tested.knows([2])
        _ = tested.open(isSynced: true, at: .zero)
        return tested.engine
    }

    @Test("A new node refuses to evict itself")
    func evictsItself() {
        let answer = newEngine().roster(evicting: "own", isForced: false)
        #expect(throws: EvictionRefusal.itself) { try answer.get() }
    }

    @Test("A member that stops at once stays a replica")
    func stoppedMember() throws {
        var engine = newEngine()
        engine.setMembers([], local: Roster.Replica(nodeID: NodeID(1), name: "own"), at: .zero)
        #expect(engine.ledger.replicaIDs == [NodeID(2)])
        #expect(try engine.roster(evicting: "node-2", isForced: false).get().isOut(NodeID(2)))
        let stored = engine.advance(to: .zero + .seconds(2)).contains {
            if case .collect(.amend(let roster, _, _, _)) = $0 { roster.has(NodeID(2)) } else { false }
        }
        #expect(stored)
    }

    @Test(
        "It counts as stored only with the node, its members and that it knows them",
        arguments: ["own", "peer", "knowledge", "nothing"])
    func stored(missing: String) {
        var engine = newEngine()
        var state = GCState()
        if missing != "own" { state.roster.admit(Roster.Replica(nodeID: NodeID(1), name: "own")) }
        if missing != "peer" { state.roster.admit(Roster.Replica(nodeID: NodeID(2), name: "node-2")) }
        if missing != "knowledge" { state.hasKnownCluster = true }
        _ = engine.noteStore(state, tombstoneCount: 0, wallMilliseconds: 0, at: .zero)
        let isStored = engine.isRosterStored
        #expect(isStored == (missing == "nothing"))
    }

    @Test(
        "The files of each release tell whether the node has known its cluster",
        arguments: [
            ([], false), ([4], true), ([0, 0, 0], false), ([5, 0, 0], true),
            ([5, 0, 1, 0, 0, 0, 0, 0, 0, 0, 7, 5], true),
        ] as [([UInt8], Bool)])
    func files(bytes: [UInt8], hasKnown: Bool) throws {
        var state = GCState()
        let comparisons: [UInt8] = bytes.count < 3 ? [] : state.comparisons.encoded
        try state.decode(.absences, from: state.encoded(.absences) + bytes + comparisons)
        #expect(state.hasKnownCluster == hasKnown && state.comparisons == SavedComparisons())
    }
}
