import Testing
import Transport

@testable import ACSReplicatedData

@Suite("The writes of a start without peers")
struct OfflineWritesTests {
    private let node = NodeID(1)

    private func time(_ milliseconds: Int64, counter: UInt16 = 1_025) -> HybridTime {
        HybridTime(milliseconds: milliseconds, counter: counter)
    }

    /// An earlier process has written from 1,000 ms on. Tells whether its create at 1,500 ms stays beside this listed time.
    private func keepsCreate(beside listed: HybridTime) -> Bool {
        var (writes, shared, starts, peer) = (OfflineWrites(), OfflineWrites(), OfflineStarts(), GCState())
        _ = writes.note(Stamp(time: time(1_000), origin: node), ownStarts: [])
        starts.add([listed], of: node)
        peer.offlineStarts = starts
        writes.meet(peer, ownStarts: [], isTrusted: true, listingIn: &starts, shared: &shared)
        let stamp = Stamp(time: time(1_500), origin: node)
        return shared.contains(EncodedRow(.created(key: "sale", text: "x", atMilliseconds: 0, stamp: stamp)))
    }

    @Test("A write that has arrived before the time stepped gets a tag")
    func arrivalBeforeStep() {
        var state = GCState()
        state.roster.admit(Roster.Replica(nodeID: NodeID(2), name: "office"))
        state.knowsWatermark = true
        let wall = WallReading(milliseconds: 86_400_000, isAgreed: true)
        #expect(OwnWrites.areTagged(on: node, state, at: wall.forWrite(arrivedAt: 1_000)))
        #expect(!OwnWrites.areTagged(on: node, state, at: wall.forWrite(arrivedAt: 86_399_000)))
    }

    @Test("Another start of the same image with the same tag has not delivered them")
    func sameTag() { #expect(keepsCreate(beside: time(1_200))) }

    @Test("Two starts with one tag begin at different times, also in one millisecond")
    func sameMillisecond() {
        let first = [7, 7 + 61].map { StartTag(writer: $0).first(from: time(1_000, counter: 0)) }
        #expect(first[0] != first[1] && first[0].counter >> 10 == first[1].counter >> 10)
    }

    @Test(
        "A write has its tag, and is noted, also if the clock or the stored stamp is ahead", arguments: [true, false])
    func ahead(isClockAhead: Bool) throws {
        var state = GCState()
        for id in [node, NodeID(2)] { state.roster.admit(Roster.Replica(nodeID: id, name: "node-\(id.rawValue)")) }
        var gc = ReplicaGC(state)
        let (far, tag) = (
            time(3_600_000, counter: 40_000),
            try #require(gc.tag(of: 7, on: node, at: WallReading(milliseconds: 1_000)))
        )
        var clock = HybridClock(bound: isClockAhead ? far : .zero)
        let stamped = clock.next(WallReading(milliseconds: 1_000), after: isClockAhead ? .zero : far, tag: tag)
        #expect(stamped > far && tag.marks(stamped))
        gc.noteWrite(Stamp(time: stamped, origin: node), clock: clock.latest, tag: tag)
        #expect(gc.hasOfflineWrites)
    }

    @Test("A write that is ahead makes no older write before it an offline one")
    func gap() {
        func row(at time: HybridTime) -> EncodedRow {
            EncodedRow(.created(key: "sale", text: "x", atMilliseconds: 0, stamp: Stamp(time: time, origin: node)))
        }
        var writes = OfflineWrites()
        let start = writes.note(Stamp(time: time(1_000), origin: node), ownStarts: [])
        _ = writes.note(Stamp(time: time(90_000), origin: node), ownStarts: [start], isAhead: true)
        #expect([1_000, 50_000, 90_000].map { writes.contains(row(at: time($0))) } == [true, false, true])
    }

    @Test("The original has delivered them if a peer lists their start, or a time from which it has taken them")
    func delivered() {
        #expect(!keepsCreate(beside: time(1_000)) && !keepsCreate(beside: time(1_200, counter: 1_024)))
    }
}
