internal import ACSBenchmarks
internal import ACSReports
internal import ACSWorkloads

/// Measures how soon a write on one node is visible on the others. The clusters of all transports run at the same time,
/// and each round measures every cluster.
struct LatencyBenchmark {
    private typealias Delays = [(answered: Double, visible: Double)]

    private static let warmUpRounds = 50
    /// After this many writes each node has had its first checkpoint.
    private static let settlingRounds = 1_000

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    func run(_ progress: (String) -> Void) throws(BenchmarkError) -> (table: BenchmarkReport.Table, chart: Chart) {
        var clusters: [TestedCluster] = []
        defer { for cluster in clusters { cluster.stop() } }
        for transport in options.transports {
            progress("latency: \(transport) forms")
            clusters.append(
                try TestedCluster.start(
                    named: "latency-\(transport)", in: fleet, transport: transport, key: options.key
                ).cluster)
        }
        let count = options.latencyRounds
        let first = try measure(clusters, rounds: 0..<(Self.warmUpRounds + count), progress)
        let start = Self.warmUpRounds + count
        let later = try measure(clusters, rounds: start..<(max(start, Self.settlingRounds) + count), progress)
        return report(first, later)
    }

    /// The delays of the last `latencyRounds` rounds, for each cluster.
    private func measure(
        _ clusters: [TestedCluster], rounds: Range<Int>, _ progress: (String) -> Void
    ) throws(BenchmarkError) -> [Delays] {
        var delays = [Delays](repeating: [], count: clusters.count)
        for round in rounds {
            if round % 100 == 0 { progress("latency: \(round) writes") }
            for turn in clusters.indices {
                let index = (round + turn) % clusters.count
                delays[index].append(try clusters[index].replicate(round: round))
            }
        }
        return delays.map { $0.suffix(options.latencyRounds) }
    }

    private func report(_ first: [Delays], _ later: [Delays]) -> (BenchmarkReport.Table, Chart) {
        var table = BenchmarkReport.Table(
            "Replication, seen from outside (ms)", subject: "from", columns: ["p50", "p99", "p99.9", "most"],
            goals: [.less, .less],
            note: """
                The time runs from a POST on one of three nodes until a GET has found the todo on both others. The \
                client creates \(options.latencyRounds) todos, one at a time. The nodes take turns, and the transports \
                alternate. The client polls the two other nodes, one after the other, without a pause. The first 800 \
                commits after a start make SQLite's log longer, which takes more time than to overwrite it. So the \
                measurement is repeated after \(Self.settlingRounds) writes.
                """)
        var bars: [BarChart.Bar] = []
        for (index, transport) in options.transports.enumerated() {
            let rows = [
                ("POST sent", first[index].map(\.visible)),
                ("POST answered", first[index].map { $0.visible - $0.answered }),
                ("POST sent, later", later[index].map(\.visible)),
            ]
            for (name, samples) in rows {
                let percentiles = Percentiles(samples)
                table.add(
                    "\(transport): \(name)", [percentiles.p50, percentiles.p99, percentiles.p999, percentiles.max])
                if name == "POST sent" {
                    bars.append(BarChart.Bar("\(transport), p50", percentiles.p50 ?? 0, kind: index))
                    bars.append(BarChart.Bar("\(transport), p99", percentiles.p99 ?? 0, kind: index))
                }
            }
        }
        return (table, .bars(BarChart(title: "POST until visible on all three (ms)", bars: bars)))
    }
}
