/// A reading of the hybrid logical clock (Kulkarni et al. 2014): 48 bits of milliseconds since 1970, then a 16-bit
/// counter for events within one millisecond.
package struct HybridTime: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The milliseconds in the upper 48 bits, the counter in the lower 16.
    package let rawValue: UInt64

    /// The earliest time.
    package static let zero = HybridTime(rawValue: 0)
    /// The last millisecond that fits into 48 bits, in the year 10889.
    package static let maxMilliseconds: Int64 = 1 << 48 - 1

    /// Takes the 64 bits as they are.
    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// Milliseconds outside 0...`maxMilliseconds` are clamped.
    package init(milliseconds: Int64, counter: UInt16 = 0) {
        rawValue = UInt64(min(max(milliseconds, 0), Self.maxMilliseconds)) << 16 | UInt64(counter)
    }

    /// The next greater time. Adding one to the whole word carries a full counter into the milliseconds.
    package var successor: HybridTime { HybridTime(rawValue: rawValue == .max ? .max : rawValue + 1) }

    /// Milliseconds since 1970.
    package var milliseconds: Int64 { Int64(rawValue >> 16) }
    /// The counter within the millisecond.
    package var counter: UInt16 { UInt16(truncatingIfNeeded: rawValue) }

    /// Orders by milliseconds, then by counter.
    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }

    /// Milliseconds and counter, with a dot between them.
    package var description: String { "\(milliseconds).\(counter)" }
}
