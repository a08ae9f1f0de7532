internal import Synchronization

/// Counts values in buckets as they occur. Recording takes two atomic additions, on any thread.
///
/// `@unchecked Sendable`: the counts are atomic, and their memory lives as long as the object.
package final class Histogram: @unchecked Sendable {
    let bounds: [Double]
    /// One count for each bound, and one for values above all bounds.
    private let counts: UnsafeMutablePointer<Atomic<Int>>
    /// The sum of all values times `scale`, so that one integer addition suffices.
    private let sum = Atomic<Int64>(0)
    private let scale: Double

    /// - Parameters:
    ///   - bounds: the upper bounds of the buckets, ascending. The text format adds `+Inf`.
    ///   - scale: the parts of one that the sum distinguishes: a billion for seconds, 1 for whole numbers. The sum wraps after 2^63
    ///     parts.
    package init(bounds: [Double], scale: Double = 1e9) {
        self.bounds = bounds
        self.scale = scale
        counts = .allocate(capacity: bounds.count + 1)
        for index in 0...bounds.count { (counts + index).initialize(to: Atomic(0)) }
    }

    deinit {
        counts.deinitialize(count: bounds.count + 1)
        counts.deallocate()
    }

    /// Ignores negative values and values above a billion. No histogram here has such values.
    package func record(_ value: Double) {
        guard value >= 0, value <= 1e9 else { return }
        var index = 0
        while index < bounds.count, value > bounds[index] { index += 1 }
        counts[index].wrappingAdd(1, ordering: .relaxed)
        sum.wrappingAdd(Int64(value * scale), ordering: .relaxed)
    }

    /// Records a time in seconds.
    package func record(_ duration: Duration) {
        let (seconds, attoseconds) = duration.components
        record(Double(seconds) + Double(attoseconds) / 1e18)
    }

    /// The count of each bucket, and the sum of all values.
    var snapshot: (counts: [Int], sum: Double) {
        let values = (0...bounds.count).map { counts[$0].load(ordering: .relaxed) }
        return (values, Double(sum.load(ordering: .relaxed)) / scale)
    }
}
