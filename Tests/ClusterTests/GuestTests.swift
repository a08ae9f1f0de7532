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
        #expect(guest.gc.state.watermark == donor.gc.state.watermark)
    }

    @Test("a guest that gives up a row for which it has postponed the donor's asks for a second pass, and then enters")
    mutating func postponedLife() throws {
        donor.collectAll()
        let stamp = Stamp(time: .init(milliseconds: 1), origin: NodeID(3))
        _ = donor.merge([Row.created(key: "deleted", text: "other", atMilliseconds: 1, stamp: stamp)])
        let first: ReconciliationOutcome = try WalkPair.run(&guest, &donor).initiator
        #expect(first.postponedCount == 1 && first.rescuedCount == 1 && first.isBehind)
        #expect(first.needsSecondPass)
        let second: ReconciliationOutcome = try WalkPair.run(&guest, &donor).initiator
        #expect(!second.needsSecondPass && guest.summary == donor.summary)
        #expect(guest.gc.state.watermark == donor.gc.state.watermark)
    }

    @Test("the side with the floor refuses old rows when it leads")
    mutating func refuses() throws {
        donor.collectAll()
        #expect(try WalkPair.run(&donor, &guest).initiator.isPeerBehind)
        #expect(donor.sortedRows.map(\.key.text) == ["kept"] && guest.gc.state.watermark.isEmpty)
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
        _ = guest.collect(.meet(donor.gc.state), at: later)
        let generation = guest.gc.generation
        _ = guest.collect(.forget([stale]), at: later)
        _ = guest.merge([stale], at: later)
        #expect(guest.collect(.enter(donor.gc.state.watermark, generation), at: later) == .outdated)
    }

    @Test("a guest keeps a refused tombstone until it has the floor")
    mutating func keepsTombstone() throws {
        let (stale, tombstone) = (try #require(guest.rows["deleted"]), try #require(donor.rows["deleted"]))
        _ = guest.merge([tombstone], at: later)
        donor.collectAll()
        _ = guest.collect(.meet(donor.gc.state), at: later)
        _ = guest.collect(.forget([tombstone]), at: later)
        _ = guest.merge([stale], at: later)
        #expect(guest.visible("deleted") == nil)
    }

    @Test("a node learns of superseded creates only with the rows that are still alive")
    mutating func supersededWithRows() throws {
        var (joiner, roster) = (MemoryReplica(nodeID: NodeID(3)), Roster())
        roster.admit(Roster.Replica(nodeID: donor.nodeID, name: "donor"))
        _ = donor.collect(.amend(roster), at: later)
        var broken = joiner
        _ = broken.collect(.meet(donor.gc.state), at: later)
        _ = try WalkPair.run(&joiner, &donor)
        #expect(broken.gc.state.superseded.isEmpty && joiner.gc.state.superseded == donor.gc.state.superseded)
    }

    @Test("a full roster still fits into a message")
    func fullRoster() {
        var state = GCState()
        state.roster = (1...10_000).reduce(into: Roster()) {
            $0.admit(Roster.Replica(nodeID: NodeID($1), name: String(repeating: "n", count: 128)))
        }
        #expect(state.roster.isFull)
        #expect(
            ReconciliationMessage.gc(state).encoded().count + 4 * 16 * VersionVector.maxCount + (132 << 10) < 1 << 20)
    }

    /// The round has visited the guest, and has ended.
    private mutating func endRound() throws -> Proposal {
        let opened = donor.openRound(at: later)
        let proposal = try #require(opened)
        _ = try WalkPair.run(&donor, &guest, plan: ReconciliationPlan(purpose: .propose(proposal)))
        _ = donor.collect(.close(pageSize: Round.usualPageSize), at: later)
        return proposal
    }

    @Test("a proposal lapses when its replica has lost rows since")
    mutating func lapsedProposal() throws {
        let proposal = try endRound()
        var changed = guest
        changed.gc.noteReload(superseded: VersionVector())
        #expect(changed.collect(.meet(donor.gc.state), at: later) == .done(removed: []))
        #expect(!changed.gc.pendingWatermark.isEmpty)
        #expect(guest.collect(.meet(donor.gc.state), at: later) == .done(removed: proposal.tombstones.map(\.header)))
    }

    @Test("a replica that has restarted since its visit gives up the tombstones, and no living row")
    mutating func restartAfterVisit() throws {
        _ = try endRound()
        let stamp = Stamp(time: .init(milliseconds: 1), origin: donor.nodeID)
        guest.merge([Row.created(key: "of an outsider", text: "x", atMilliseconds: 1, stamp: stamp)])
        _ = guest.restart(later, shareWriter: 1)
        let outcome = try WalkPair.run(&guest, &donor).initiator
        #expect(outcome.sparedCount == 1 && !outcome.isBehind && !outcome.isHandedOver)
        _ = try WalkPair.run(&guest, &donor)
        #expect(donor.sortedRows.map(\.key.text) == ["kept", "of an outsider"] && guest.summary == donor.summary)
    }

    @Test("a round leaves a tombstone that has come after its beginning, also under a number that was free again")
    mutating func lateTombstone() throws {
        let late = try #require(donor.rows["kept"]).row.deleted(
            at: Stamp(time: .init(milliseconds: 1_000, counter: 1), origin: donor.nodeID))
        _ = donor.openRound(at: later)
        _ = donor.create("deleted", text: "again", at: later)
        donor.merge([late])
        _ = donor.collect(.close(pageSize: Round.usualPageSize), at: later)
        #expect(donor.rows["kept"]?.header.isDeleted == true)
    }

    @Test("a member that was away at the founding keeps the watermark of another leader, also after an eviction")
    func foundedMeanwhile() throws {
        var state = GCState()
        state.watermark = try #require(Watermark().collecting([], superseded: VersionVector(), by: donor.nodeID))
        state.roster.admit(Roster.Replica(nodeID: NodeID(3), name: "evicted"))
        state.roster.evict(NodeID(3))
        var (member, leader) = (ReplicaGC(state), ReplicaGC(state))
        member.noteAdoption(of: guest.cluster.founded, after: guest.cluster, on: guest.nodeID)
        leader.noteAdoption(of: guest.cluster.founded, after: guest.cluster, on: donor.nodeID)
        #expect(member.state.watermark == state.watermark && leader.state.watermark.isEmpty)
    }

    @Test("a round and the offline creates survive their encoding")
    mutating func storedProgress() throws {
        var roster = Roster()
        roster.admit(Roster.Replica(nodeID: guest.nodeID, name: "guest"))
        _ = donor.collect(.amend(roster), at: later)
        _ = donor.create("offline", text: "x", at: later)
        _ = donor.openRound(at: later)
        _ = donor.collect(.noteVisits([guest.nodeID]), at: later)
        let state = donor.gc.state
        var read = GCState()
        for part in GCState.Part.allCases.reversed() { try read.decode(part, from: state.stored(part)) }
        read = ReplicaGC(read).state
        #expect(read.round?.visited == [guest.nodeID] && read.round == state.round && read.digest == state.digest)
        #expect(read.awaitsMeeting && read.offlineWrites == state.offlineWrites)
    }

    @Test("an old image keeps the creates of its earlier starts, whoever leads first", arguments: [false, true])
    mutating func oldImage(leadsFirst: Bool) throws {
        var roster = Roster()
        for node in [donor, guest] { roster.admit(Roster.Replica(nodeID: node.nodeID, name: "\(node.nodeID)")) }
        _ = guest.collect(.amend(roster), at: now)
        _ = guest.collect(.confirmWatermark, at: now)
        var image = guest
        _ = guest.create("forgotten", text: "x", at: reading(900_000))
        _ = guest.delete("forgotten", at: reading(900_000))
        _ = try WalkPair.run(&guest, &donor)
        donor.collectAll()
        for key: ByteString in ["first", "second"] {
            _ = image.restart(now, shareWriter: 1)
            _ = image.create(key, text: "x", at: now)
            image.commit()
        }
        if !leadsFirst { _ = try WalkPair.run(&donor, &image) }
        for _ in 0..<3 { _ = try WalkPair.run(&image, &donor) }
        #expect(donor.sortedRows.map(\.key.text) == ["first", "kept", "second"] && image.summary == donor.summary)
        #expect(!image.gc.state.awaitsMeeting && image.gc.state.digest == donor.gc.state.digest)
    }

    @Test("a start that later ones have pushed out of the list counts as known")
    func fullListOfStarts() {
        var starts = OfflineStarts()
        let times = (1...OfflineStarts.maxCount + 1).map { HybridTime(milliseconds: 10 * Int64($0)) }
        starts.add(times, of: NodeID(1))
        #expect(starts.mayKnow(times[0], of: NodeID(1)) && !starts.mayKnow(times[1].successor, of: NodeID(1)))
        #expect(!starts.mayKnow(times[0], of: NodeID(2)))
        for node in 2...UInt64(OfflineStarts.maxNodeCount + 1) {
            starts.add(times.map { HybridTime(milliseconds: $0.milliseconds + 1_000) }, of: NodeID(node))
        }
        #expect(starts.mayKnow(times[1], of: NodeID(1)))
        var state = GCState()
        state.offlineStarts = starts
        #expect(ReconciliationMessage.gc(state).encoded().count < 132 << 10)
    }

    @Test("creates still follow a proposed floor after a lower proposal")
    mutating func lowerProposal() throws {
        let opened = donor.openRound(at: later)
        let high = try #require(opened)
        for proposal in [high, Proposal(watermark: Watermark(), tombstones: [])] {
            _ = guest.collect(.prepare(proposal, guest.gc.generation), at: later)
        }
        #expect(guest.gc.timeBeforeCreate(by: guest.nodeID, at: reading(0)) == high.watermark.time)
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
