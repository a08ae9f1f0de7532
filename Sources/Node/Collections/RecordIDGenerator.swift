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
        let time: UInt64 = (tick >> 12) << 16 | 0x7000 | tick & 0xfff
        let variant: UInt64 = 2 << 62
        return UInt128(time) << 64 | UInt128(variant | nextRandom() >> 2)
    }

    /// The usual form, in lower case.
    static func text(of id: UInt128) -> String {
        let digits: StaticString = "0123456789abcdef"
        return String(unsafeUninitializedCapacity: 36) { text in
            var rest: UInt128 = id
            for place in (0..<36).reversed() {
                switch place {
                case 8, 13, 18, 23: text[place] = UInt8(ascii: "-")
                default:
                    text[place] = digits.utf8Start[Int(truncatingIfNeeded: rest) & 15]
                    rest >>= 4
                }
            }
            return 36
        }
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
