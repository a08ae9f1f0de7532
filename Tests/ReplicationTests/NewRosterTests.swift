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

    @Test(
        "It counts as stored only with the node, its members and their version",
        arguments: ["own", "peer", "version", "nothing"])
    func stored(missing: String) {
        var engine = newEngine()
        engine.setVersions(of: [ReplicationPeer(nodeID: NodeID(2), address: address(2))])
        let latest: UInt8 = WireVersion.supported.upperBound
        var state = GCState()
        if missing != "own" { state.roster.admit(Roster.Replica(nodeID: NodeID(1), name: "own")) }
        if missing != "peer" { state.roster.admit(Roster.Replica(nodeID: NodeID(2), name: "node-2")) }
        if missing != "version" { state.versions = SeenVersions([NodeID(1): latest, NodeID(2): latest]) }
        _ = engine.noteStore(state, tombstoneCount: 0, wallMilliseconds: 0, at: .zero)
        let isStored = engine.isRosterStored
        #expect(isStored == (missing == "nothing"))
    }
}
