@testable import ACSReplicatedData
@testable import ACSReplication
import Testing
import Transport

@Suite("The ledger")
struct LedgerTests {
    private var ledger = Ledger(id: NodeID(9), .init())
    private var unproved: [UInt64] { lacking(.wholeRoster(mayBeSaved: false)) }
    private var settled: Int64 { ledger.least(\.settledMilliseconds) { _ in true } }

    private func lacking(_ need: Need) -> [UInt64] { ledger.lacking(need).map(\.rawValue) }

    private func second(_ number: Int64) -> EngineInstant { .zero + .seconds(number) }

    private mutating func list(_ nodes: [UInt64], peers: [UInt64] = [], replaced: UInt64 = 0, at time: Int64) {
        let replicas = nodes.map { Roster.Replica(nodeID: NodeID($0), name: "node-\($0)") }
        ledger.setList(replicas, peers: peers.map { NodeID($0) }, hasVisits: false, at: second(time)) {
            $0.nodeID.rawValue == replaced ? .replaced : .absent
        }
    }

    private mutating func compare(_ node: UInt64, at time: Int64) {
        let comparison = PeerComparison(
            until: second(time), wallMilliseconds: time, namesAll: true)
        ledger.note(.comparison(comparison), from: NodeID(node))
    }

    /// Begins a new process on the same file.
    private mutating func restart(_ nodes: [UInt64], under roster: Roster = Roster(), upTo latest: Int64 = .max) throws
    {
        var (state, read) = (GCState(), GCState())
        state.comparisons = ledger.saved(under: Roster())
        try read.decode(.absences, from: state.stored(.absences))
        ledger = Ledger(id: NodeID(9), .init())
        list(nodes, at: 0)
        ledger.restore(read.comparisons, under: roster, upTo: latest)
    }

    @Test("a former replica's time counts until all others are compared after its exit")
    mutating func formerReplica() {
        list([1, 2, 3], at: 0)
        compare(3, at: 1)
        compare(1, at: 2)
        list([1, 2], at: 3)
        compare(2, at: 4)
        #expect(unproved == [] && settled == 1)
        compare(1, at: 5)
        #expect(settled == 4)
    }

    @Test("rows of an uncompared replica may pass through two heirs")
    mutating func heirs() {
        list([1, 2, 3], at: 0)
        compare(2, at: 1)
        list([1, 2], at: 2)
        compare(1, at: 3)
        #expect(unproved == [2])
        list([1], at: 4)
        #expect(unproved == [1] && settled == Int64.min)
        compare(1, at: 5)
        #expect(unproved == [] && settled == 5)
    }

    @Test("a replica that is replaced before this node hears of it needs new comparisons, and none itself")
    mutating func replacedUnseen() {
        list([1], at: 0)
        compare(1, at: 1)
        list([1, 2], replaced: 2, at: 2)
        #expect(unproved == [1] && lacking(.comparison(since: second(2))) == [1])
        #expect(lacking(.visit(round: 1)) == [1, 2])
    }

    @Test("damage voids all comparisons, also one under way")
    mutating func damage() {
        list([1, 2], at: 0)
        compare(1, at: 1)
        ledger.voidEvidence(at: second(3))
        compare(2, at: 2)
        #expect(unproved == [1, 2])
    }

    @Test("a saved comparison serves a sweep, but neither the proof nor a catch-up, and no clock that was ahead")
    mutating func saved() throws {
        list([1, 2], at: 0)
        compare(1, at: 7)
        compare(2, at: 9)
        try restart([1, 2])
        #expect(settled == 7 && lacking(.wholeRoster(mayBeSaved: true)) == [])
        #expect(unproved == [1, 2] && lacking(.comparison(since: second(1))) == [1, 2])
        try restart([1, 2], upTo: 8)
        #expect(lacking(.writes(upTo: 1)) == [2])
    }

    @Test("saved comparisons do not outlast an exit that they have not seen")
    mutating func savedBeforeExit() throws {
        list([1], at: 0)
        compare(1, at: 7)
        var roster = Roster()
        roster.evict(NodeID(2))
        try restart([1], under: roster)
        #expect(settled == Int64.min)
    }

    @Test("a peer that is leaving caps the saved times")
    mutating func savedBesideLeaver() throws {
        list([1], peers: [2], at: 0)
        compare(2, at: 3)
        compare(1, at: 7)
        try restart([1])
        #expect(settled == 3)
    }

    @Test("each kind of missing node has its own cause, and only the proof rules out unknown replicas")
    mutating func missing() {
        func kinds() -> Missing {
            Missing((0..<8).map { Missing(rawValue: 1 << $0) }.filter(ledger.misses))
        }
        #expect(kinds() == [])
        list([1, 2], peers: [1], at: 0)
        #expect(kinds() == [.absentReplica, .nonPeerReplica, .uncoveredPeer])
        list([1, 2], peers: [1], replaced: 2, at: 1)
        ledger.note(.coverage(until: second(1)), from: NodeID(1))
        ledger.note(.missesNodes(true), from: NodeID(1))
        #expect(kinds() == [.nonPeerReplica, .nodeOfPeer])
        list([], at: 2)
        var surroundings = Surroundings()
        (surroundings.seeds, surroundings.mayLackReplicas, surroundings.isAsking) = (.refusing, true, true)
        ledger.setSurroundings(surroundings)
        #expect(kinds() == [.unknownReplica, .unmetSeed, .expectedPeer])
        ledger.noteProof()
        #expect(kinds() == [.unmetSeed, .expectedPeer])
    }
}
