@testable import ACSReplicatedData
@testable import ACSReplication
import Testing
import Transport

@Suite("The retention of deletes, and old lives")
struct RetentionTests {
    /// A million copies of one row.
    private final class Copies: CollectableRows {
        let row: EncodedRow
        var readCount: Int = 0

        init(_ row: EncodedRow) { self.row = row }

        func lastArrival(of kind: RowKey.Kind) -> Int64 { 1_000_000 }

        func tombstones(
            of kind: RowKey.Kind, upTo time: HybridTime, arrivals: ClosedRange<Int64>,
            _ take: (EncodedRow, Int64) -> Bool
        ) {
            guard kind == row.key.kind else { return }
            repeat { readCount += 1 } while take(row, Int64(readCount)) && readCount < 1_000_000
        }

        func remove(_ key: RowKey, where condition: (EncodedRow) -> Bool) -> RowHeader? {
            condition(row) ? row.header : nil
        }
    }

    private let wall = WallReading(milliseconds: 9_000, isAgreed: true)
    private let old: UserRecord
    private let new: UserRecord
    private let tombstone: EncodedRow
    private let floor: Watermark

    init() throws {
        old = try Writer(1, at: 1).create(.add(100))
        new = try Writer(2, at: 8_500).create(.add(1))
        let deleted = EncodedRow(Writer(1, at: 5).delete(old))
        tombstone = deleted
        floor = try #require(Watermark().collecting([deleted], superseded: VersionVector(), by: NodeID(1)))
    }

    private func verdict(on row: UserRecord, over stored: UserRecord?, own: Watermark, sender: Watermark)
        -> ResurrectionFilter.Verdict
    {
        var state = GCState()
        state.watermark = own
        let gc = ReplicaGC(state)
        return gc.judge(
            EncodedRow(row), over: stored.map { EncodedRow($0) }, in: EncodedRow(stored?.merged(with: row) ?? row),
            gc.trust(in: sender), at: wall)
    }

    @Test("a member refuses a deleted life, also within a new one, and takes a second create of a living record")
    func member() {
        let mixed: UserRecord = old.merged(with: new)
        #expect(verdict(on: old, over: new, own: floor, sender: Watermark()) == .refuse)
        #expect(verdict(on: mixed, over: new, own: floor, sender: .unknown) == .refuse)
        #expect(verdict(on: mixed, over: nil, own: floor, sender: Watermark()) == .refuse)
        #expect(verdict(on: mixed, over: old, own: floor, sender: Watermark()) == .merge)
        #expect(verdict(on: old, over: new, own: floor, sender: floor) == .merge)
    }

    @Test("a node keeps an old life apart until it has the sender's floor, but merges creates that have crossed")
    func guest() throws {
        #expect(verdict(on: new, over: old, own: Watermark(), sender: floor) == .postpone)
        #expect(verdict(on: new, over: old, own: Watermark(), sender: .unknown) == .postpone)
        #expect(verdict(on: new, over: old, own: Watermark(), sender: Watermark()) == .merge)
        let crossed: UserRecord = try Writer(3, at: 8_600).create(.add(2))
        #expect(verdict(on: crossed, over: new, own: Watermark(), sender: .unknown) == .merge)
    }

    @Test("a rejoining node does not enter while a refused life hides in a later create")
    func hiddenLife() {
        var donor = GCState()
        donor.watermark = floor
        var rows = Copies(EncodedRow(old.merged(with: new)))
        var gc = ReplicaGC()
        _ = gc.carryOut(.meet(donor), on: &rows, at: wall)
        let generation: ResurrectionFilter.Generation = gc.generation
        _ = gc.carryOut(.forget([EncodedRow(naming: old.header)]), on: &rows, at: wall)
        let answer: GCAnswer = gc.carryOut(.enter(floor, generation), on: &rows, at: wall)
        #expect(answer == .outdated)
    }

    @Test("a donor notices a deleted life that only a new create ends")
    func outlivedLife() throws {
        var writer = Writer(3, at: 8_400)
        writer.terms.collectedUpTo = floor.time
        let again = try writer.create(.add(1))
        var state = GCState()
        state.watermark = floor
        let gc = ReplicaGC(state)
        func isOutlived(_ row: UserRecord, sender: Watermark) -> Bool {
            gc.isOutlived(EncodedRow(row), by: EncodedRow(again), gc.trust(in: sender))
        }
        #expect(verdict(on: old, over: again, own: floor, sender: Watermark()) == .merge)
        #expect(isOutlived(old, sender: Watermark()))
        #expect(isOutlived(old.merged(with: new), sender: Watermark()))
        #expect(!isOutlived(old.merged(with: again), sender: Watermark()))
        #expect(!isOutlived(old, sender: floor))
        #expect(!isOutlived(old, sender: .unknown))
    }

    @Test("a renewal from before its node joined is rescued from a sweep")
    func renewalBeforeJoining() throws {
        let renewed = EncodedRow(try Writer(2, at: 50).write(FieldChanges([(UserRecord.expiryName, .null)]), to: old))
        let swept = EncodedRow(old.swept(by: NodeID(1)))
        var rows = Copies(renewed)
        var gc = ReplicaGC()
        #expect(!gc.rescues(renewed, endedBy: swept, in: swept, on: NodeID(2), at: wall))
        _ = gc.carryOut(.meet(GCState()), on: &rows, at: wall)
        #expect(gc.rescues(renewed, endedBy: swept, in: swept, on: NodeID(2), at: wall))
    }

    @Test("a search reads few young tombstones, and one overdue one")
    func search() {
        var rows = Copies(tombstone)
        var gc = ReplicaGC()
        _ = gc.carryOut(.open(Round.Plan(leader: NodeID(1), age: .seconds(60))), on: &rows, at: wall)
        #expect(rows.readCount == TombstoneSearch.maxYoungCount && !gc.state.hasOverdueTombstones)
        _ = gc.carryOut(.survey(age: .seconds(1)), on: &rows, at: wall)
        #expect(rows.readCount == TombstoneSearch.maxYoungCount + 1 && gc.state.hasOverdueTombstones)
    }

    @Test("a nearly full disk selects young tombstones, before the node with the lowest id", arguments: [false, true])
    func fullDisk(isNearlyFull: Bool) {
        var rows = Copies(tombstone)
        var gc = ReplicaGC()
        gc.noteDisk(isNearlyFull: isNearlyFull)
        _ = gc.carryOut(.survey(age: .seconds(3_600)), on: &rows, at: WallReading(milliseconds: 20_000))
        #expect(gc.state.hasOverdueTombstones == isNearlyFull)
        var collector = GarbageCollector(node: NodeID(2), interval: .seconds(10))
        var ledger = Ledger(id: NodeID(2), .init())
        ledger.setList(
            [Roster.Replica(nodeID: NodeID(1), name: "first")], peers: [NodeID(1)], hasVisits: false, at: .zero
        ) { _ in .absent }
        let step = collector.advance(
            Round.Plan(leader: NodeID(2), age: .seconds(3_600)), mayLead: true, gc.state, ledger,
            PeerTable(id: NodeID(2), .init()), at: .zero + .seconds(9))
        #expect({ if case .ask = step { true } else { false } }() == isNearlyFull)
    }

    @Test("a new node counts the retention from its first sync")
    func newNode() {
        let day: Int64 = 86_400_000
        var gc = ReplicaGC()
        gc.noteMerge(of: tombstone, over: nil, gc.trust(in: Watermark()), at: WallReading(milliseconds: 10 * day))
        #expect(gc.state.delays.dueAge(retention: .milliseconds(7 * day), at: 11 * day) > .milliseconds(11 * day))
    }

    @Test("a long delay outlasts many short ones and a restart, and ends with its retention")
    func delays() throws {
        let day: Int64 = 86_400_000
        let week: Duration = .milliseconds(7 * day)
        var state = GCState()
        state.delays.note(from: day, until: 9 * day)
        for end in stride(from: 10 * day, to: 11 * day, by: 300_000) {
            state.delays.note(from: end - 20_000, until: end)
        }
        var read = GCState()
        try read.decode(.proposed, from: state.stored(.proposed))
        #expect(read.delays.dueAge(retention: week, at: 15 * day) > .milliseconds(14 * day))
        #expect(read.delays.dueAge(retention: week, at: 16 * day + 60_000) == week)
        #expect(read.delays.dueAge(retention: week, at: 8 * day + day / 2) == week, "the clock was ahead")
        // No damaged byte may trap.
        for index in 8..<60 {
            var bytes: [UInt8] = state.stored(.proposed)
            bytes[index] = .max
            try? read.decode(.proposed, from: bytes)
            #expect(read.delays.dueAge(retention: week, at: 15 * day) >= week)
        }
    }
}
