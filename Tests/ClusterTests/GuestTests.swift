@testable import ACSReplicatedData
@testable import ACSReplication
import ACSSimulation
import ACSSimulationSupport
import ACSTestSupport
import Testing
import Transport

@Suite("Walks between replicas with different floors")
struct GuestTests {
    private var donor = MemoryReplica(nodeID: NodeID(1))
    private var guest = MemoryReplica(nodeID: NodeID(2))
    private let now = reading(1_000)
    private let later = reading(2_000)

    /// Both had `kept` and `deleted`. The donor has deleted the second, and has not collected yet.
    init() throws {
        for key: ByteString in ["kept", "deleted"] { _ = donor.create(key, text: "x", at: now) }
        _ = try WalkPair.run(&guest, &donor)
        _ = donor.delete("deleted", at: now)
    }

    @Test("a guest gives up what was deleted, and brings what no other replica had, however old")
    mutating func enters() throws {
        _ = guest.merge([
            Row.created(
                key: "old", text: "x", atMilliseconds: 1, stamp: Stamp(time: .init(milliseconds: 1), origin: NodeID(2)))
        ])
        donor.collectAll()
        let outcome = try WalkPair.run(&guest, &donor).initiator
        #expect(outcome.isProof && outcome.rescuedCount == 1)
        #expect(guest.sortedRows.map(\.key.text) == ["kept", "old"] && guest.summary == donor.summary)
        #expect(guest.fence.state.watermark == donor.fence.state.watermark)
    }

    @Test("the side with the floor refuses old rows when it leads")
    mutating func refuses() throws {
        donor.collectAll()
        #expect(try WalkPair.run(&donor, &guest).initiator.isPeerBehind)
        #expect(donor.sortedRows.map(\.key.text) == ["kept"] && guest.fence.state.watermark.isEmpty)
    }

    @Test("between equal floors a missing row is a loss, and is repaired")
    mutating func repairs() throws {
        donor.collectAll()
        _ = try WalkPair.run(&guest, &donor)
        _ = donor.remove(RowKey(.todo, "kept")) { _ in true }
        _ = try WalkPair.run(&guest, &donor)
        #expect(donor.visible("kept") != nil && guest.summary == donor.summary)
    }

    @Test("refusals beyond their limit take another walk")
    mutating func manyRefusals() throws {
        var hosting = DonorGC()
        _ = try hosting.accepts(ReconciliationTerms(ReconciliationPlan(), digest: 0, isRejoining: true), donor.topSums)
        var merge = MergeOutcome(isNews: [])
        let key = ByteString(String(repeating: "k", count: Row.maxKeyBytes))
        let refused = Row.created(key: key, text: "", atMilliseconds: 0, stamp: .least)
        merge.refused = Array(repeating: refused.header, count: 600)
        hosting.note(merge)
        #expect(hosting.hasUntoldRefusals)
        #expect(hosting.takeRefusals().joined().count < 520 * Row.maxKeyBytes)
    }

    @Test("an old row that arrives during the walk keeps the guest from entering")
    mutating func arrivalDuringWalk() throws {
        let stale = try #require(guest.rows["deleted"])
        donor.collectAll()
        _ = guest.collect(.meet(donor.fence.state), at: later)
        let ticket = guest.fence.ticket
        _ = guest.collect(.forget([stale]), at: later)
        _ = guest.merge([stale], at: later)
        #expect(guest.collect(.enter(donor.fence.state.watermark, ticket), at: later) == .outdated)
    }

    @Test("a guest keeps a refused tombstone until it has the floor")
    mutating func keepsTombstone() throws {
        let (stale, tombstone) = (try #require(guest.rows["deleted"]), try #require(donor.rows["deleted"]))
        _ = guest.merge([tombstone], at: later)
        donor.collectAll()
        _ = guest.collect(.meet(donor.fence.state), at: later)
        _ = guest.collect(.forget([tombstone]), at: later)
        _ = guest.merge([stale], at: later)
        #expect(guest.visible("deleted") == nil)
    }

    @Test("a node learns of buried creates only with the rows that are still alive")
    mutating func buriedWithRows() throws {
        var (joiner, roster) = (MemoryReplica(nodeID: NodeID(3)), Roster())
        roster.admit(Roster.Replica(nodeID: donor.nodeID, name: "donor"))
        _ = donor.collect(.amend(roster), at: later)
        var broken = joiner
        _ = broken.collect(.meet(donor.fence.state), at: later)
        _ = try WalkPair.run(&joiner, &donor)
        #expect(broken.fence.state.buried.isEmpty && joiner.fence.state.buried == donor.fence.state.buried)
    }

    @Test("a full roster still fits into a message")
    func fullRoster() {
        var state = GCState()
        state.roster = (1...10_000).reduce(into: Roster()) {
            $0.admit(Roster.Replica(nodeID: NodeID($1), name: String(repeating: "n", count: 128)))
        }
        #expect(state.roster.isFull)
        #expect(ReconciliationMessage.gc(state).encoded().count + 4 * 16 * VersionVector.maxCount < 1 << 20)
    }

    @Test("a proposal lapses when its replica has given up rows since")
    mutating func lapsedProposal() throws {
        guard case .selected(let selection) = donor.collect(.select(age: .zero), at: later) else {
            throw ReconciliationError.store
        }
        let proposal = try #require(selection.proposal(after: donor.fence.state, by: donor.nodeID))
        _ = try WalkPair.run(&donor, &guest, plan: ReconciliationPlan(purpose: .propose(proposal)))
        _ = donor.collect(.collect(proposal, selection.ticket), at: later)
        var changed = guest
        _ = changed.collect(.forget([]), at: later)
        #expect(changed.collect(.meet(donor.fence.state), at: later) == .outdated)
        #expect(guest.collect(.meet(donor.fence.state), at: later) == .done(removed: proposal.tombstones.map(\.header)))
    }

    @Test("creates still follow a proposed floor after a lower proposal")
    mutating func lowerProposal() throws {
        guard case .selected(let selection) = donor.collect(.select(age: .zero), at: later) else {
            throw ReconciliationError.store
        }
        let high = try #require(selection.proposal(after: donor.fence.state, by: donor.nodeID))
        for proposal in [high, Proposal(watermark: Watermark(), tombstones: [])] {
            _ = guest.collect(.prepare(proposal, guest.fence.ticket), at: later)
        }
        #expect(guest.fence.timeBeforeCreate(by: guest.nodeID, at: reading(0)) == high.watermark.time)
    }

    @Test("a create under a slow clock wins over the collected tombstone of its key")
    mutating func createAfterFloor() throws {
        let tombstone = try #require(donor.rows["deleted"])
        donor.collectAll()
        var slow = MemoryReplica(nodeID: NodeID(3))
        _ = try WalkPair.run(&slow, &donor)
        _ = slow.restart(reading(0), shareWriter: 1, forgetsBound: true)
        _ = slow.create("deleted", text: "again", at: reading(0))
        _ = slow.merge([tombstone], at: now)
        #expect(slow.visible("deleted") != nil)
    }
}
