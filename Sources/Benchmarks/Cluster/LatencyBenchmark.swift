internal import Reports

/// Measures how soon a write on one node is visible on the others. The clusters of all transports run at the same time,
/// and each round measures every cluster.
struct LatencyBenchmark {
    private static let warmUpRounds = 50

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    func run(_ progress: (String) -> Void) throws(BenchmarkError) -> (table: BenchmarkReport.Table, chart: Chart) {
        var clusters: [TestedCluster] = []
        defer { for cluster in clusters { cluster.stop() } }
        for transport in options.transports {
            progress("latency: \(transport) forms")
            clusters.append(
                try TestedCluster.start(
                    3, named: "latency-\(transport)", in: fleet, transport: transport, key: options.key
                ).cluster)
        }
        var sincePost = [[Double]](repeating: [], count: clusters.count)
        var sinceAnswer = sincePost
        for round in 0..<(Self.warmUpRounds + options.latencyRounds) {
            if round % 100 == 0 { progress("latency: \(round) writes of \(options.latencyRounds)") }
            for turn in clusters.indices {
                let index = (round + turn) % clusters.count
                let delays = try clusters[index].replicate(round: round)
                guard round >= Self.warmUpRounds else { continue }
                sincePost[index].append(delays.visible)
                sinceAnswer[index].append(delays.visible - delays.answered)
            }
        }
        return report(sincePost, sinceAnswer)
    }

    private func report(_ sincePost: [[Double]], _ sinceAnswer: [[Double]]) -> (BenchmarkReport.Table, Chart) {
        var table = BenchmarkReport.Table(
            "Replication, seen from outside (ms)", subject: "from", columns: ["p50", "p99", "p99.9", "most"],
            goals: [.less, .less],
            note: """
                The time runs from a POST on one of three nodes until a GET has found the todo on both others. The \
                client creates \(options.latencyRounds) todos, one at a time. The nodes take turns, and the transports \
                alternate. The client polls the two other nodes, one after the other, without a pause.
                """)
        var bars: [BarChart.Bar] = []
        for (index, transport) in options.transports.enumerated() {
            for (name, samples) in [("POST sent", sincePost[index]), ("POST answered", sinceAnswer[index])] {
                let percentiles = Percentiles(samples)
                table.add(
                    "\(transport): \(name)", [percentiles.p50, percentiles.p99, percentiles.p999, percentiles.max])
                if name == "POST sent" {
                    bars.append(BarChart.Bar("\(transport), half within", percentiles.p50 ?? 0, kind: index))
                    bars.append(BarChart.Bar("\(transport), 99 % within", percentiles.p99 ?? 0, kind: index))
                }
            }
        }
        return (table, .bars(BarChart(title: "POST until visible on all three (ms)", bars: bars)))
    }
}
