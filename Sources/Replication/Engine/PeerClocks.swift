internal import Transport

/// The wall clocks of the other nodes, compared with this node's, and the wall time that follows.
///
/// With two or more other clocks, the median of all clocks counts, this node's among them, if more than half of them
/// are within the allowed skew of it. This node's wall time is then held to that skew around the median. Two clocks
/// that agree confirm each other in the same way.
///
/// Where the clocks do not agree, the right one is unknown, and both sides warn. Stamps then follow the earlier clocks:
/// later writes soon overtake a stamp that is too early, but not one that is too late.
///
/// Each clock is kept as its reading at the engines' zero.
struct PeerClocks: Sendable {
    /// Readings kept of each clock. The fastest one counts, since a message that waited
    /// makes its sender's clock look slow.
    private static let readingCount = 4
    /// How long a node's clock counts after its last reading.
    private static let memory: Duration = .seconds(3_600)
    private static let maxNodes = 4_096

    private struct Clock: Sendable {
        var readings: [Int64] = []
        var next = 0
        var at: EngineInstant

        var value: Int64 { readings.max() ?? 0 }

        mutating func note(_ reading: Int64) {
            if readings.count < PeerClocks.readingCount {
                readings.append(reading)
            } else {
                readings[next] = reading
                next = (next + 1) % PeerClocks.readingCount
            }
        }
    }

    private var clocks: [NodeID: Clock] = [:]

    var count: Int { clocks.count }
    static var limit: Int { maxNodes }

    /// The wall clock of `node` showed `wallMilliseconds` a moment ago.
    mutating func note(_ node: NodeID, _ wallMilliseconds: UInt64, at now: EngineInstant) {
        // A reading that no stamp can hold is nonsense.
        guard let wall = Int64(exactly: wallMilliseconds), wall <= HybridTime.maxMilliseconds else { return }
        if clocks[node] == nil, clocks.count >= Self.maxNodes { forgetOld(at: now) }
        guard clocks[node] != nil || clocks.count < Self.maxNodes else { return }
        clocks[node, default: Clock(at: now)].note(wall - now.wholeMilliseconds)
        clocks[node]?.at = now
    }

    /// How far the clock of a node is ahead of this node's, in milliseconds; `nil`: no reading yet.
    func offset(of node: NodeID, wallMilliseconds: Int64, at now: EngineInstant) -> Int64? {
        clocks[node].map { $0.value - Self.epoch(wallMilliseconds, at: now) }
    }

    /// Compares this node's clock with the others. `isHere`: whether a node is a peer now. Clocks of other nodes count
    /// only if those of the peers do not agree. Otherwise a node that comes back again and again with a
    /// new id could outvote the peers.
    func judge(
        wallMilliseconds: Int64, at now: EngineInstant, isHere: (NodeID) -> Bool
    ) -> (hold: ClockHold, state: ClockState) {
        let own = Self.epoch(wallMilliseconds, at: now)
        var here: [Int64] = []
        var away: [Int64] = []
        here.reserveCapacity(clocks.count + 1)
        for (node, clock) in clocks where now - clock.at < Self.memory {
            if isHere(node) { here.append(clock.value) } else { away.append(clock.value) }
        }
        if away.isEmpty { return Self.judge(own, here) }
        let verdict = Self.judge(own, here)
        if verdict.hold.isConfirmed { return verdict }
        let all = Self.judge(own, here + away)
        return all.hold.isConfirmed ? all : verdict
    }

    /// The earliest wall time that a majority of the present clocks allows; `nil`: there is no such majority. Here
    /// the slowest reading of a clock counts, since the others may be from before it was set right.
    func earliestAgreed(wallMilliseconds: Int64, at now: EngineInstant, isHere: (NodeID) -> Bool) -> Int64? {
        let present = clocks.filter { now - $0.value.at < Self.memory && isHere($0.key) }
        let here = present.compactMap { $0.value.readings.min() }
        return Self.judge(Self.epoch(wallMilliseconds, at: now), here).hold.earliest.map { $0 + now.wholeMilliseconds }
    }

    private static func judge(_ own: Int64, _ others: consuming [Int64]) -> (hold: ClockHold, state: ClockState) {
        var all: [Int64] = consume others
        guard !all.isEmpty else { return (.none, .alone) }
        all.append(own)
        all.sort()
        let skew = WallReading.allowedSkewMilliseconds
        let median = all[(all.count - 1) / 2]
        let agreeing = all.count { abs($0 - median) <= skew }
        if agreeing * 2 > all.count {
            let hold = ClockHold(earliest: median - skew, latest: median + skew, isConfirmed: true)
            return (hold, abs(own - median) <= skew ? .right : .wrong(byMilliseconds: own - median))
        }
        let furthest = all.max { abs($0 - own) < abs($1 - own) } ?? own
        return (ClockHold(latest: median + skew), .unknown(differenceMilliseconds: furthest - own))
    }

    private mutating func forgetOld(at now: EngineInstant) {
        clocks = clocks.filter { now - $0.value.at < Self.memory }
    }

    /// What a clock shows at the engines' zero. Readings outside the range of stamps are clamped.
    private static func epoch(_ wallMilliseconds: Int64, at now: EngineInstant) -> Int64 {
        min(max(wallMilliseconds, 0), HybridTime.maxMilliseconds) - now.wholeMilliseconds
    }
}
