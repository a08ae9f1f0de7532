internal import ACSReplicatedData
internal import Glibc

/// Makes UUIDs of version 7 (RFC 9562). They begin with the time, so new records are neighbours in the file. A counter
/// follows the time (§6.2, method 1), so they ascend.
struct RecordIDGenerator: Sendable {
    /// A time that goes back further was wrong, and the ids leave it too.
    private static let maxLeadMilliseconds: Int64 = 60_000

    /// The milliseconds and the counter in the last id.
    private var tick: UInt64 = 0
    private var unusedRandom: [UInt64] = []

    mutating func next(atMilliseconds now: Int64) -> UInt128 {
        if Int64(truncatingIfNeeded: tick >> 12) - Self.maxLeadMilliseconds > now { tick = 0 }
        tick = max(tick + 1, UInt64(clamping: now) << 12)
        return UInt128(uuidVersion: 7, start: tick, end: nextRandom())
    }

    /// One system call gives at most 256 bytes, which serve 32 ids.
    private mutating func nextRandom() -> UInt64 {
        if unusedRandom.isEmpty {
            var fresh: [UInt64] = Array(repeating: 0, count: 32)
            if getentropy(&fresh, 256) == 0 { unusedRandom = fresh }
        }
        return unusedRandom.popLast() ?? .random(in: 0 ... .max)
    }
}
