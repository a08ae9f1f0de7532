import Testing
import Transport

@testable import ACSReplication

@Suite("Clocks of peers")
struct PeerClocksTests {
    private static let wall: Int64 = 1_700_000_000_000
    private let skew = WallReading.allowedSkewMilliseconds

    /// Clocks of other nodes that are off by these milliseconds, heard at `now`. The clock of this node is right.
    private func clocks(_ offsets: [Int64], at now: EngineInstant = .zero) -> PeerClocks {
        var clocks = PeerClocks()
        for (index, offset) in offsets.enumerated() {
            clocks.note(NodeID(UInt64(index + 2)), UInt64(clamping: Self.wall + offset), at: now)
        }
        return clocks
    }

    private func judge(_ offsets: [Int64], own: Int64 = 0) -> (hold: ClockHold, state: ClockState) {
        clocks(offsets).judge(wallMilliseconds: Self.wall + own, at: .zero) { _ in true }
    }

    @Test("a node that stands alone uses its own clock")
    func alone() {
        let (hold, state) = judge([])
        #expect(hold == .none && state == .alone)
        let reading = hold.reading(5, at: .zero)
        #expect(reading == WallReading(milliseconds: 5))
    }

    @Test("two clocks that agree confirm each other, and of two that do not agree stamps follow the earlier one")
    func two() {
        #expect(judge([1_500]).state == .right)
        #expect(judge([1_500]).hold.isConfirmed)
        for (offset, own) in [(3_600_000, 0), (0, 3_600_000)] as [(Int64, Int64)] {
            let (hold, state) = judge([offset], own: own)
            #expect(state == .unknown(differenceMilliseconds: offset - own))
            #expect(hold == ClockHold(earliest: nil, latest: Self.wall + skew, isConfirmed: false))
        }
    }

    @Test("the wrong one of three clocks is held to the others, and its error is known", arguments: [-1, 1] as [Int64])
    func three(sign: Int64) {
        let error = sign * 7_200_000
        let (hold, state) = judge([0, 300], own: error)
        #expect(state == .wrong(byMilliseconds: error - (sign < 0 ? 0 : 300)))
        let held = hold.reading(Self.wall + error, at: .zero)
        #expect(held.isConfirmed && abs(held.milliseconds - Self.wall) <= skew + 300)
        // The two others find their own clocks right.
        #expect(judge([0, error]).state == .right)
    }

    @Test("without a majority no clock is confirmed, and stamps follow the earlier half")
    func split() {
        let (hold, state) = judge([0, 3_600_000, 3_600_000])
        #expect(state == .unknown(differenceMilliseconds: 3_600_000))
        #expect(hold == ClockHold(earliest: nil, latest: Self.wall + skew))
        #expect(judge([-9_000_000, 50_000, 3_600_000]).hold.isConfirmed == false)
    }

    @Test("a hold advances with the engines' time, even if the wall clock jumps")
    func goesOn() {
        let (hold, _) = judge([0, 0])
        let later = EngineInstant.zero + .seconds(100)
        #expect(hold.reading(Self.wall + 100_000, at: later).milliseconds == Self.wall + 100_000)
        #expect(hold.reading(Self.wall + 86_400_000, at: later).milliseconds == Self.wall + 100_000 + skew)
        #expect(hold.reading(0, at: later).milliseconds == Self.wall + 100_000 - skew)
    }

    @Test("one late message does not make a clock slow, but a clock that was set back shows after four readings")
    func waited() {
        var clocks = clocks([0, 0])
        let later = EngineInstant.zero + .seconds(60)
        for _ in 0..<3 { clocks.note(NodeID(2), UInt64(Self.wall), at: later) }
        #expect(clocks.offset(of: NodeID(2), wallMilliseconds: Self.wall + 60_000, at: later) == 0)
        clocks.note(NodeID(2), UInt64(Self.wall), at: later)
        #expect(clocks.offset(of: NodeID(2), wallMilliseconds: Self.wall + 60_000, at: later) == -60_000)
    }

    @Test("a reading counts for an hour, and one that no stamp can hold never counts")
    func old() {
        let clocks = clocks([9_000_000, 9_000_000])
        let later = EngineInstant.zero + .seconds(3_601)
        #expect(clocks.judge(wallMilliseconds: Self.wall, at: later, isHere: { _ in true }).state == .alone)
        var odd = PeerClocks()
        odd.note(NodeID(2), .max, at: .zero)
        odd.note(NodeID(3), UInt64(HybridTime.maxMilliseconds) + 1, at: .zero)
        #expect(odd.count == 0)
        odd.note(NodeID(3), 0, at: .zero)
        _ = odd.judge(wallMilliseconds: .min, at: EngineInstant(nanoseconds: .max)) { _ in true }
        _ = odd.judge(wallMilliseconds: .max, at: .zero) { _ in true }
    }

    @Test("the number of clocks is limited, and new ones replace those that are too old")
    func bounded() {
        var clocks = PeerClocks()
        for node in 0..<UInt64(PeerClocks.limit + 10) { clocks.note(NodeID(node), 1, at: .zero) }
        #expect(clocks.count == PeerClocks.limit)
        clocks.note(NodeID(.max), 1, at: .zero + .seconds(3_601))
        #expect(clocks.count == 1)
    }

    @Test("clocks of nodes that have left count only if those of the present nodes do not agree")
    func gone() {
        // Node 4 is here with a wrong clock. It was here before with the ids 5 and 6.
        let many = clocks([0, 100, 3_600_000, 3_600_000, 3_600_000])
        #expect(many.judge(wallMilliseconds: Self.wall, at: .zero) { $0.rawValue <= 4 }.state == .right)
        // Node 3 has left. Its clock was right.
        let two = clocks([3_600_000, 0])
        #expect(two.judge(wallMilliseconds: Self.wall, at: .zero) { $0.rawValue == 2 }.state == .right)
    }

    @Test("people see the time of the node's own clock until others confirm another time")
    func shown() {
        let unconfirmed = judge([-9_000_000]).hold.reading(Self.wall, at: .zero)
        #expect(unconfirmed.milliseconds < Self.wall && unconfirmed.shownMilliseconds == Self.wall)
        let confirmed = judge([0, 0], own: 9_000_000).hold.reading(Self.wall + 9_000_000, at: .zero)
        #expect(confirmed.shownMilliseconds == confirmed.milliseconds)
    }

    @Test("a wrong clock that has passed from one node to another does not count twice for a sweep")
    func changedHosts() {
        var clocks = PeerClocks()
        let ahead = UInt64(Self.wall + 86_400_000)
        clocks.note(NodeID(2), ahead, at: .zero)
        clocks.note(NodeID(2), UInt64(Self.wall), at: .zero)
        clocks.note(NodeID(3), ahead, at: .zero)
        let time = clocks.earliestAgreed(wallMilliseconds: Self.wall, at: .zero) { _ in true }
        #expect(time == Self.wall - WallReading.allowedSkewMilliseconds)
    }
}
