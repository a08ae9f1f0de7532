/// Percentiles of a set of samples.
package struct Percentiles: Sendable {
    private let sorted: [Double]

    /// `samples` may be in any order.
    package init(_ samples: [Double]) { sorted = samples.sorted() }

    /// Takes the samples of all groups as one set.
    package init(joining groups: [[Double]]) { sorted = groups.joined().sorted() }

    /// The smallest sample such that at least `share` (0 to 1) of all samples are less or equal: the nearest rank,
    /// never a value between two samples. `nil` without samples.
    package func at(_ share: Double) -> Double? {
        guard !sorted.isEmpty else { return nil }
        let rank = (share * Double(sorted.count)).rounded(.up)
        return sorted[Swift.min(Swift.max(Int(rank), 1), sorted.count) - 1]
    }

    /// The median; `nil` without samples.
    package var p50: Double? { at(0.5) }
    /// The 99th percentile; `nil` without samples.
    package var p99: Double? { at(0.99) }
    /// The 99.9th percentile; `nil` without samples.
    package var p999: Double? { at(0.999) }
    /// The greatest sample; `nil` without samples.
    package var max: Double? { sorted.last }
}
