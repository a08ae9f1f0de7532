internal import ACSBenchmarks
internal import ACSWorkloads

/// One figure of two programs, measured in turn in many rounds. Program 0 is compared with program 1.
struct PairedSamples {
    private let isTime: Bool
    private var samples: [[Double]] = [[], []]

    /// Calls `measure` for both programs in each round. The first one alternates. `isTime`: smaller figures are better.
    init(
        rounds: Int, isTime: Bool, _ measure: (_ program: Int, _ round: Int) throws(BenchmarkError) -> Double
    ) throws(BenchmarkError) {
        self.isTime = isTime
        for round in 0..<rounds {
            for program in [0, 1].inTurn(round) {
                let sample = try measure(program, round)
                samples[program].append(sample)
            }
        }
    }

    /// The median and the quartiles of the rounds' ratios, then the median of each program. A ratio above 1 means that
    /// program 0 is faster.
    var figures: [Double?] {
        let ratios = Percentiles(zip(samples[0], samples[1]).map { isTime ? $1 / $0 : $0 / $1 })
        // Of two middle ratios, the lower one alone would count against program 0.
        let median = ratios.p50.flatMap { lower in ratios.at(0.5.nextUp).map { (lower + $0) / 2 } }
        return [median, ratios.at(0.25), ratios.at(0.75)] + samples.map { Percentiles($0).p50 }
    }
}
