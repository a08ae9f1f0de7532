import Testing
import Transport

@testable import ACSReplicatedData
@testable import ACSReplication

@Suite("The life cycle")
struct LifecycleTests {
    private var node = TestedEngine(nodeID: NodeID(1), start: 2)

    private mutating func reason(heldBack: Unavailability? = nil) -> Unavailability? {
        _ = node.engine.reviewLifecycle(at: .zero)
        return node.engine.unavailability(heldBack: heldBack, summary: node.summary)
    }

    private mutating func store(_ change: (inout Roster) -> Void) {
        var state = node.store.gc
        change(&state.roster)
        _ = node.engine.noteStore(state, tombstoneCount: 0, wallMilliseconds: 0, at: .zero)
    }

    @Test("an empty node names each step of its start, and serves only after its indexes are built")
    mutating func start() {
        node.engine.begin(at: .zero)
        #expect(reason() == .awaitingSeeds && reason(heldBack: .nameTaken) == .nameTaken)
        _ = node.setPeers([peer(2)], at: .zero)
        _ = node.beginFirstSync(at: .zero)
        #expect(node.advance(to: milliseconds(500)).contains(.reconcile(peer(2))) && reason() == .syncing)
        _ = node.engine.vet(.bulkLoad([], from: Watermark()), of: NodeID(2), at: milliseconds(500))
        node.summary = TreeSummary(root: 1, count: 1)
        var outcome = ReconciliationOutcome()
        outcome.isPeerSynced = true
        #expect(node.reconciliationFinished(with: NodeID(2), outcome, at: milliseconds(600)).contains(.endBulkLoad))
        #expect(reason() == .syncing && !node.isSynced)
        _ = node.engine.bulkLoadEnded(at: milliseconds(700))
        #expect(reason(heldBack: .nameTaken) == nil && node.isSynced)
    }

    @Test("a half-loaded node stays closed while a replica is away")
    mutating func halfLoaded() {
        node.summary = TreeSummary(root: 1, count: 1)
        node.engine.begin(isBulkLoading: true, at: .zero)
        node.knows([2])
        _ = node.engine.open(at: .zero)
        _ = node.advance(to: milliseconds(3_600_000))
        #expect(reason() == .halfLoaded)
    }

    @Test("an evicted node serves while it is alone, and not while it can rejoin")
    mutating func evicted() {
        node.beginAsMember()
        _ = node.open(isSynced: true, at: .zero)
        store { $0.evict(NodeID(1)) }
        #expect(reason() == nil)
        _ = node.setPeers([peer(2)], at: .zero)
        #expect(reason() == .rejoining && !node.isSynced)
        store { $0.admit(Roster.Replica(nodeID: NodeID(1), name: "own")) }
        #expect(reason() == nil && node.isSynced)
    }

    @Test("a retirement suspends the service until it is taken back, and hides a lesser reason")
    mutating func retirement() {
        node.beginAsMember()
        _ = node.open(isSynced: true, at: .zero)
        _ = node.setPeers([peer(2)], at: .zero)
        _ = node.engine.retire(at: .zero)
        node.engine.lifecycle.noteCopy(seniority: 0, at: .zero)
        #expect(reason() == .retiring)
        _ = node.engine.stay()
        #expect(reason() == .copy)
    }

    @Test("a node that has lost its proof serves on, unsynced")
    mutating func lostProof() {
        node.beginAsMember()
        _ = node.open(isSynced: true, at: .zero)
        node.engine.voidProof(at: .zero)
        #expect(reason() == nil && !node.isSynced && node.brokenInvariants == [])
    }
}
