internal import ACSBenchmarks
internal import ACSReports
internal import ACSRuntime
internal import ACSWorkloads

/// Compares the speed of this program with that of another build.
///
/// The speed of a machine changes by tens of percent within minutes. So each round measures both programs for a moment,
/// and only the ratio of their figures counts.
struct CompareBenchmark: Sendable {
    private static let burstSeconds = 0.15
    private static let listCount = 100
    /// Writes to each cluster for each round of bursts. A write takes about 2 ms.
    private static let writesPerRound = 5
    /// Clusters of each program that run at the same time.
    private static let livesAtOnce = 8

    /// The nodes of this program, and those of the other one.
    private let fleets: [Fleet]
    private let transports: [String]
    /// The cluster key by transport, the same for both programs.
    private let keys: [String: String]
    private let rounds: Int
    private let lives: Int

    /// `transports`: both programs must have them. `rounds`: number of bursts for each
    /// load and program. `lives`: number of clusters that each program runs from their start to a failure; may be 0.
    init(_ fleet: Fleet, with other: Fleet, transports: [TransportCandidate], rounds: Int, lives: Int) async {
        fleets = [fleet, other]
        self.transports = transports.map(\.kind)
        keys = await transports.nodeKeys()
        self.rounds = rounds
        self.lives = lives
    }

    /// Takes about three minutes with 60 rounds. All its processes have ended when it returns, also after a cancellation.
    func run(
        machine: Machine, _ progress: @escaping @Sendable (String) -> Void
    ) async throws -> BenchmarkReport {
        try await Fleet.ending(fleets) {
            let table = try await Blocking.run { try measure(progress) }
            var report = BenchmarkReport(
                "compare", machine: machine,
                settings: [.init("this program", fleets[0].executable), .init("other program", fleets[1].executable)])
            report.tables = [table]
            let bars = table.rows.map { BarChart.Bar($0.name, $0.figures[0] ?? 0) }
            report.charts = [.bars(BarChart(title: "this program's speed / the other's", bars: bars))]
            return report
        }
    }

    private func measure(_ progress: (String) -> Void) throws(BenchmarkError) -> BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "This program beside the other one", subject: "load",
            columns: ["ratio", "lower quartile", "upper quartile", "this program", "other program"], goals: [.more],
            note: """
                A ratio above 1 means that this program is faster. Each of \(rounds) rounds gives both programs a burst of \
                \(Self.burstSeconds.short) s, or \(Self.writesPerRound) writes to a cluster of three nodes, one at a time. \
                The programs take turns. The ratio is the median of all ratios, and half of them are between the quartiles. \
                The last columns are medians too: requests per second, or milliseconds from a POST until all nodes have \
                the todo. Compare the program with itself to see how far chance moves a ratio.
                """)
        try measureRequests(&table, progress)
        for transport in transports { try measureReplication(transport, &table, progress) }
        for transport in transports where lives > 0 { try measureLives(transport, &table, progress) }
        return table
    }

    /// Measures the scenes of `bench cluster`. A round is one cluster of each program.
    private func measureLives(
        _ transport: String, _ table: inout BenchmarkReport.Table, _ progress: (String) -> Void
    ) throws(BenchmarkError) {
        var options = ClusterBenchmark.Options(transports: [transport])
        // Nodes exchange their member lists 7, 15 and 31 s after the start. The idle phase must not end near these times.
        options.idleSeconds = 20
        options.key = keys[transport] ?? ""
        let life = LifeBenchmark(options: options, transport: transport, burstCount: 5, deathCount: 10)
        var figures: [[[Scene: Double]]] = [[], []]
        for first in stride(from: 0, to: lives, by: Self.livesAtOnce) {
            let programs = (first..<min(lives, first + Self.livesAtOnce)).flatMap { [0, 1].inTurn($0) }
            let measured = try life.run(in: programs.map { fleets[$0] }, named: "\(transport)-life-\(first)", progress)
            for (program, scenes) in zip(programs, measured) { figures[program].append(scenes) }
        }
        for scene in Scene.allCases {
            let samples =
                scene == .idleBytes
                ? try idleBytes(of: life, progress)
                : try PairedSamples(rounds: lives, isTime: scene != .burstRate) { figures[$0][$1][scene] ?? 0 }
            table.add("\(transport), \(scene.rawValue)", samples.figures)
        }
    }

    /// Traffic is counted for the whole machine, so only one program runs at a time.
    private func idleBytes(of life: LifeBenchmark, _ progress: (String) -> Void) throws(BenchmarkError) -> PairedSamples
    {
        progress("\(life.transport): idle traffic")
        return try PairedSamples(rounds: 2, isTime: true) { (program, round) throws(BenchmarkError) in
            let copies = [Fleet](repeating: fleets[program], count: Self.livesAtOnce)
            return try life.idleBytes(in: copies, named: "\(life.transport)-idle-\(round)")
        }
    }

    /// Measures the REST API of a node that stands alone.
    private func measureRequests(
        _ table: inout BenchmarkReport.Table, _ progress: (String) -> Void
    ) throws(BenchmarkError) {
        let nodes = try fleets.map { (fleet) throws(BenchmarkError) in try MeasuredNode.alone("alone", in: fleet) }
        defer { for node in nodes { node.stop() } }
        for node in nodes {
            for index in 0..<HTTPRequestText.longestList { try node.client.create("todo-\(index)") }
        }
        for load in Self.loads {
            let name = "\(load.name), \(load.connections) connection\(load.connections == 1 ? "" : "s")"
            progress(name)
            let clients = try nodes.map { (node) throws(BenchmarkError) in
                try HTTPLoad(port: node.httpPort, connections: load.connections, expectedStatus: load.status)
            }
            var sent: [Int] = [0, 0]
            let samples = try PairedSamples(rounds: rounds, isTime: false) { (program, round) throws(BenchmarkError) in
                let end = HTTPLoad.End.after(.seconds(Self.burstSeconds))
                let result: HTTPLoad.Result = try clients[program].run(until: end, load.requests(round, sent[program]))
                sent[program] += result.milliseconds.count
                return result.perSecond
            }
            table.add(name, samples.figures)
        }
    }

    /// Measures how soon a write on one node is visible on the others.
    private func measureReplication(
        _ transport: String, _ table: inout BenchmarkReport.Table, _ progress: (String) -> Void
    ) throws(BenchmarkError) {
        let name = "replication over \(transport), ms"
        progress(name)
        var clusters: [TestedCluster] = []
        defer { for cluster in clusters { cluster.stop() } }
        for fleet in fleets {
            let start = try TestedCluster.start(
                named: transport, in: fleet, transport: transport, key: keys[transport] ?? "")
            clusters.append(start.cluster)
        }
        let samples = try PairedSamples(rounds: rounds * Self.writesPerRound, isTime: true) {
            (program, round) throws(BenchmarkError) in
            try clusters[program].replicate(round: round).visible
        }
        table.add(name, samples.figures)
    }

    /// Requests of one kind.
    private struct Load {
        var name: String
        var connections: Int
        var status = 200
        /// `earlier`: the requests of this kind that the node has had.
        var requests: (_ round: Int, _ earlier: Int) -> RequestSeries
    }

    private static var loads: [Load] {
        let cursor: String = "cursor=00007fffffffffff7fffffffffffffff"
        let others = [
            Load(name: "read one todo", connections: 64) { _, _ in .reads("/todos/1") },
            Load(name: "list of \(listCount)", connections: 16) { _, _ in .lists("/todos?") },
            Load(name: "list of \(listCount) after a cursor", connections: 16) { _, _ in .lists("/todos?\(cursor)&") },
            Load(name: "complete or reopen", connections: 16) { .completions(count: listCount, after: $1) },
        ]
        let creates = [1, 16, 64].map { connections in
            Load(name: "create", connections: connections, status: 201) { round, _ in .todos("\(connections)-\(round)-")
            }
        }
        // Creates come last, since they make the list longer.
        return others + creates
    }
}
