internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSReports
internal import ACSRuntime
internal import ACSWorkloads

/// Measures the REST API of a node that stands alone: creates against the disk, reads against the HTTP library alone.
struct SingleNodeBenchmark {
    /// The rate of each round, and the latencies of all rounds.
    private struct Samples {
        var rates: [Double] = []
        var milliseconds: [Double] = []

        mutating func note(_ result: HTTPLoad.Result) {
            rates.append(result.perSecond)
            milliseconds += result.milliseconds
        }

        var rate: Double { Percentiles(rates).p50 ?? 0 }
        var percentiles: Percentiles { Percentiles(milliseconds) }
    }

    private static let listCount = 100

    let fleet: Fleet
    let rounds: Int
    let secondsPerPoint: Double

    /// The measurements alternate in each round.
    func run(_ progress: (String) -> Void) throws -> (table: BenchmarkReport.Table, chart: Chart) {
        let reader = try MeasuredNode.alone("reader", in: fleet)
        let writer = try MeasuredNode.alone("writer", in: fleet)
        defer { for node in [reader, writer] { node.stop() } }
        for index in 0..<HTTPRequestText.longestList { try reader.client.create("todo-\(index)") }
        let one = try BareHandler(like: reader, "/todos/1", in: fleet)
        let list = try BareHandler(like: reader, "/todos?limit=\(Self.listCount)", in: fleet)
        defer { for handler in [one, list] { handler.stop() } }
        var samples: [String: Samples] = [:]
        var (syncs, commits) = ([Double](), [Double]())
        func measure(
            _ name: String, _ port: UInt16, _ connections: Int, _ requests: RequestSeries, status: Int = 200
        ) throws(BenchmarkError) {
            progress(name)
            let load = try HTTPLoad(port: port, connections: connections, expectedStatus: status)
            samples[name, default: Samples()].note(try load.run(until: .after(.seconds(secondsPerPoint)), requests))
        }
        for round in 0..<rounds {
            let single: RequestSeries = .reads("/todos/1")
            try measure("read one todo, 64 connections", reader.httpPort, 64, single)
            try measure("bare handler, 64 connections", one.port, 64, single)
            try measure("list of 100, 16 connections", reader.httpPort, 16, .lists("/todos?"))
            try measure("bare handler, same list", list.port, 16, .reads("/todos"))
            for connections in [1, 16, 64] {
                try measure(
                    "create, \(connections) connection\(connections == 1 ? "" : "s")", writer.httpPort, connections,
                    .todos("round-\(round)-\(connections)-"), status: 201)
            }
            try measure("bare handler, 1 connection", one.port, 1, single)
            progress("commits in C")
            commits.append(try StoreLimits(directory: fleet.directory).commitsPerSecond(seconds: secondsPerPoint))
            progress("fdatasync alone")
            syncs.append(try DiskLimit.writesPerSecond(in: fleet.directory, seconds: secondsPerPoint))
        }
        return report(samples, syncs: Percentiles(syncs).p50, commits: Percentiles(commits).p50)
    }

    private func report(_ samples: [String: Samples], syncs: Double?, commits: Double?) -> (
        BenchmarkReport.Table, Chart
    ) {
        var table = BenchmarkReport.Table(
            "One node, from outside", subject: "requests",
            columns: ["per second", "p50 ms", "p99 ms", "limit per second", "of the limit"],
            goals: [.more, .less, nil, nil, .more],
            note: """
                Closed loop: each connection sends its next request when it has the answer. Rates are medians of \
                \(rounds) rounds of \(secondsPerPoint.short) s. Percentiles cover all rounds. The limits were measured \
                in the same rounds. The limit of reads is the HTTP library, as it comes, with a handler that returns \
                the same bytes from memory. The limit of single creates is one such request and then one commit of a \
                loop in C. The disk alone writes 4 KiB in place and calls fdatasync. Lists have 50 to 150 todos. \
                The client is part of this machine's load.
                """)
        let bare = samples["bare handler, 1 connection"]?.rate
        let single = commits.flatMap { commits in bare.map { 1 / (1 / commits + 1 / $0) } }
        let pairs: [(String, Double?)] = [
            ("create, 1 connection", single), ("create, 16 connections", nil), ("create, 64 connections", nil),
            ("read one todo, 64 connections", samples["bare handler, 64 connections"]?.rate),
            ("list of 100, 16 connections", samples["bare handler, same list"]?.rate),
        ]
        var bars: [BarChart.Bar] = []
        for (name, limit) in pairs {
            guard let sample = samples[name] else { continue }
            let percentiles = sample.percentiles
            table.add(name, [sample.rate, percentiles.p50, percentiles.p99, limit, limit.map { sample.rate / $0 }])
            bars.append(BarChart.Bar(name, sample.rate))
            if let limit { bars.append(BarChart.Bar("baseline", limit, kind: Palette.baseline)) }
        }
        for (name, limit) in [
            ("bare handler, 1 connection", bare), ("commits in C", commits), ("the disk alone", syncs),
        ] {
            table.add(name, [nil, nil, nil, limit, nil])
        }
        return (table, .bars(BarChart(title: "one node: requests per second", bars: bars)))
    }
}
