@testable import ACSReplication
import Testing
import Transport

@Suite("Compared until")
struct ComparisonsTests {
    private var comparisons = Comparisons()
    private var lacking: [UInt64] { comparisons.lacking(\.namesAll).map(\.rawValue).sorted() }

    private mutating func track(_ nodes: [UInt64], at second: Int64) {
        comparisons.track(
            peers: [], absent: Set(nodes.map { NodeID($0) }), excused: [], areVisitors: false,
            at: EngineInstant.zero + .seconds(second))
    }

    private mutating func compare(_ node: UInt64, at second: Int64) {
        let comparison = Comparisons.Comparison(
            until: EngineInstant.zero + .seconds(second), wallMilliseconds: second, loneMilliseconds: second,
            namesAll: true)
        comparisons.note(comparison, with: NodeID(node))
    }

    @Test("a former replica's time counts until all others are compared after its exit")
    mutating func formerReplica() {
        track([1, 2, 3], at: 0)
        compare(3, at: 1)
        compare(1, at: 2)
        track([1, 2], at: 3)
        compare(2, at: 4)
        #expect(lacking == [] && comparisons.settledMilliseconds == 1)
        compare(1, at: 5)
        #expect(comparisons.settledMilliseconds == 4 && comparisons.exitCount == 0)
    }

    @Test("rows of an uncompared replica may pass through two heirs")
    mutating func heirs() {
        track([1, 2, 3], at: 0)
        compare(2, at: 1)
        track([1, 2], at: 2)
        compare(1, at: 3)
        #expect(lacking == [2])
        track([1], at: 4)
        #expect(lacking == [1] && comparisons.settledMilliseconds == Int64.min)
        compare(1, at: 5)
        #expect(lacking == [] && comparisons.settledMilliseconds == 5)
    }

    @Test("too many exits need new comparisons", arguments: [0, 1])
    mutating func manyExits(excess: Int) {
        let nodes: [UInt64] = Array(1...UInt64(1 + Comparisons.maxExits + excess))
        track(nodes, at: 0)
        for node in nodes { compare(node, at: 1) }
        track([1], at: 2)
        #expect(lacking.count == excess && comparisons.exitCount <= Comparisons.maxExits)
    }

    @Test("a replica that is replaced before this node hears of it needs new comparisons")
    mutating func replacedUnseen() {
        track([1], at: 0)
        compare(1, at: 1)
        comparisons.track(
            peers: [], absent: [NodeID(1)], excused: [NodeID(2)], areVisitors: false,
            at: EngineInstant.zero + .seconds(2))
        #expect(lacking == [1])
    }

    @Test("a corrected clock takes the time of a comparison back")
    mutating func correctedClock() {
        track([1], at: 0)
        compare(1, at: 9)
        comparisons.capTimes(epoch: -8_998)
        #expect(comparisons.settledMilliseconds == 2)
    }

    @Test("damage voids all comparisons, also one under way")
    mutating func damage() {
        track([1, 2], at: 0)
        compare(1, at: 1)
        comparisons.void(at: EngineInstant.zero + .seconds(3))
        compare(2, at: 2)
        #expect(lacking == [1, 2])
    }
}
