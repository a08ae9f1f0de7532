internal import ACSWorkloads
internal import ACSReports
internal import ACSRuntime
internal import Glibc

/// One measure of one transport.
struct Measured: Sendable {
    /// The value of each round. All transports have the same rounds.
    var rounds: [Double]
    /// The value of the whole run; `nil` if the transport could not be measured.
    var figure: Double?

    /// The figure is the median of the rounds.
    init(_ rounds: [Double]) { (self.rounds, figure) = (rounds, Percentiles(rounds).p50) }

    /// A percentile of the samples in each round. The figure covers the samples of all rounds.
    init(percentile share: Double, of samples: [[Double]]) {
        rounds = samples.map { Percentiles($0).at(share) ?? 0 }
        figure = Percentiles(joining: samples).at(share)
    }
}

/// Which transports are best in one measure, and by how much.
enum Lead: Equatable, Sendable {
    /// Fewer than two transports have a figure.
    case unknown
    /// The figures are close, and no difference exceeds the spread of the rounds.
    case equal
    /// The figures differ widely but the rounds disagree, or the run is too short for this measure.
    case unclear
    /// The indices of the best transports, the very best first, and its factor over the best of the others.
    case ahead([Int], factor: Double)

    /// A smaller difference does not repeat from run to run, even if all rounds of one run agree.
    private static let leastFactor = 1.05
    /// A difference from this factor on is worth a change of the transport.
    static let largeFactor = 1.25
    /// The 97.5th percentiles of Student's t distribution, for 1 to 10 degrees of freedom.
    private static let criticalValues = [12.71, 4.30, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26, 2.23]

    init(_ measured: [Measured], goal: BenchmarkReport.Goal) {
        func factor(_ one: Double, over other: Double) -> Double { goal == .more ? one / other : other / one }
        let ranked = measured.enumerated().compactMap { index, one -> (index: Int, figure: Double)? in
            guard let figure = one.figure, figure > 0, figure.isFinite else { return nil }
            return (index, figure)
        }.sorted { factor($0.figure, over: $1.figure) > 1 }
        guard ranked.count > 1, let best = ranked.first, let worst = ranked.last else {
            self = .unknown
            return
        }
        let beaten = ranked.firstIndex { other in
            let ratios = zip(measured[best.index].rounds, measured[other.index].rounds).filter { $0 > 0 && $1 > 0 }
                .map { factor($0, over: $1) }
            return factor(best.figure, over: other.figure) >= Self.leastFactor && Self.isAboveOne(ratios)
        }
        if let beaten {
            self = .ahead(ranked[..<beaten].map(\.index), factor: factor(best.figure, over: ranked[beaten].figure))
        } else {
            self = factor(best.figure, over: worst.figure) >= Self.largeFactor ? .unclear : .equal
        }
    }

    /// A paired t-test on the logarithms: whether the 95 % confidence interval of the ratios lies above 1. Drift of the
    /// machine cancels in the ratio of a round. A single ratio has no spread, and counts as it is.
    private static func isAboveOne(_ ratios: [Double]) -> Bool {
        guard ratios.count > 1 else { return ratios.contains { $0 > 1 } }
        let (logarithms, count) = (ratios.map { log($0) }, Double(ratios.count))
        let mean = logarithms.reduce(0, +) / count
        let variance = logarithms.map { ($0 - mean) * ($0 - mean) }.reduce(0, +) / (count - 1)
        return mean > criticalValues[min(ratios.count - 1, criticalValues.count) - 1] * (variance / count).squareRoot()
    }

    var isLarge: Bool { if case .ahead(_, let factor) = self { factor >= Self.largeFactor } else { false } }

    /// The words for a table, such as `zmq, 6.0x`.
    func text(_ transports: [String]) -> String {
        switch self {
        case .unknown: "-"
        case .equal: "about equal"
        case .unclear: "unclear"
        case .ahead(let best, let factor): "\(best.map { transports[$0] }.listed()), \(factor.asFactor)"
        }
    }
}

extension Double {
    /// 1.08x, 2.5x, 31x.
    var asFactor: String { fixed(self < 1.2 ? 2 : self < 10 ? 1 : 0) + "x" }
}

extension [String] {
    /// `a, b and c`.
    func listed(_ conjunction: String = "and") -> String {
        count > 1 ? dropLast().joined(separator: ", ") + " \(conjunction) " + suffix(1).joined() : joined()
    }
}
