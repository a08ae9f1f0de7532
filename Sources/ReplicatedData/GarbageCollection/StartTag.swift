/// Marks the stamps of one process's `OfflineWrites`, in the upper bits of their counters.
///
/// An old image stamps its writes at times at which its original has stamped others. Only the tag tells them apart.
package struct StartTag: Sendable {
    /// The bits of a counter below its tag.
    private static let shift: UInt16 = 10

    /// Two starts of one image may make their first write in the same millisecond, and draw the same tag. So the lower bits
    /// begin at a random count, which tells the two starts apart.
    private let firstCounter: UInt16

    /// `writer` is random for each process.
    package init(writer: UInt64) {
        firstCounter = UInt16(1 + writer % 61) << Self.shift + UInt16(1 + writer / 61 % 512)
    }

    /// The first time from `least` on that has this tag. The last millisecond of all may have none.
    func first(from least: HybridTime) -> HybridTime {
        if least.counter <= firstCounter { return HybridTime(milliseconds: least.milliseconds, counter: firstCounter) }
        guard !marks(least), least.milliseconds < Stamp.maxMilliseconds else { return least }
        return HybridTime(milliseconds: least.milliseconds + 1, counter: firstCounter)
    }

    func marks(_ time: HybridTime) -> Bool { time.counter >> Self.shift == firstCounter >> Self.shift }

    static func isSame(in one: HybridTime, and other: HybridTime) -> Bool {
        one.counter >> shift == other.counter >> shift
    }

    /// The least time of a millisecond with the tag of `time`. No tagged write has it.
    static func boundary(like time: HybridTime, atMilliseconds milliseconds: Int64) -> HybridTime {
        HybridTime(milliseconds: milliseconds, counter: (time.counter >> shift) << shift)
    }
}
