internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSReports
internal import ACSRuntime
internal import ACSWorkloads
internal import Glibc

/// Measures what readers of `/events` cost a node.
struct EventsBenchmark: Sendable {
    private static let changesPerSecond = 1_000
    private static let steadyWriters = 8
    private static let connections = 16

    private let fleet: Fleet
    private let readerCounts: [Int]
    private let seconds: Int

    /// `seconds`: the length of the steady writes, and the number of rounds at full speed.
    init(_ fleet: Fleet, readerCounts: [Int], seconds: Int) {
        (self.fleet, self.readerCounts, self.seconds) = (fleet, readerCounts, seconds)
    }

    /// Fails unless every reader gets every event. All its processes have ended when it returns.
    func run(machine: Machine, _ progress: @escaping @Sendable (String) -> Void) async throws -> BenchmarkReport {
        var table = BenchmarkReport.Table(
            "Readers of /events", subject: "readers",
            columns: [
                "changes/s", "processor, %", "idle, MB", "peak, MB", "creates/s", "without readers", "share kept",
            ], goals: [nil, .less, .less, .less, .more, nil, .more],
            note: """
                The first columns show a node whose clients create \(Self.changesPerSecond) todos a second for \(seconds) s. \
                100 % is one core. For the last columns, \(Self.connections) connections create at full speed, in turn on \
                this node and on a node without readers. That time ends when every reader has every event. The readers \
                run on the same machine.
                """)
        try await Fleet.ending([fleet]) {
            for count in readerCounts {
                progress("\(count) readers")
                table.add("\(count)", try await Blocking.run { try measure(count) })
            }
        }
        var report = BenchmarkReport("events", machine: machine, settings: [])
        report.tables = [table]
        let bars = table.rows.map { BarChart.Bar("\($0.name) readers", $0.figures[1] ?? 0) }
        report.charts = [.bars(BarChart(title: "processor, % of a core", bars: bars))]
        return report
    }

    private func measure(_ count: Int) throws(BenchmarkError) -> [Double?] {
        let nodes = try ["read-\(count)", "unread-\(count)"].map { (name) throws(BenchmarkError) in
            try MeasuredNode.alone(name, in: fleet)
        }
        defer { for node in nodes { node.stop() } }
        let (readers, figures) = (try EventReaders(port: nodes[0].httpPort, count: count), nodes[0].figures)
        var eventCount = 0
        func deliver(_ changeCount: Int) throws(BenchmarkError) {
            eventCount += changeCount * count
            try waitUntil(60, "all events at all readers") { readers.eventCount.value == eventCount }
        }

        let (idle, processor, stopwatch) = (figures.residentMegabytes, figures.processorSeconds, Stopwatch())
        let written = try writeSteadily(to: nodes[0])
        let (elapsed, used) = (stopwatch.seconds, figures.processorSeconds - processor)
        try deliver(written)
        let steady = [Double(written) / elapsed, 100 * used / elapsed, idle, figures.peakMegabytes]

        let rates = try PairedSamples(rounds: seconds, isTime: false) { (side, round) throws(BenchmarkError) in
            let load = try HTTPLoad(port: nodes[side].httpPort, connections: Self.connections, expectedStatus: 201)
            let stopwatch = Stopwatch()
            let result = try load.run(until: .after(.seconds(1)), .todos("\(round)-", text: "Buy milk"))
            if side == 0 { try deliver(result.count) }
            return Double(result.count) / stopwatch.seconds
        }.figures
        return steady + rates.suffix(2) + rates.prefix(1)
    }

    /// Returns the number of acknowledged creates.
    private func writeSteadily(to node: MeasuredNode) throws(BenchmarkError) -> Int {
        let writers = (0..<Self.steadyWriters).map { writer in
            SteadyWriter(
                port: node.httpPort, perSecond: Self.changesPerSecond / Self.steadyWriters,
                .todos("steady-\(writer)-", text: "Buy milk"))
        }
        for writer in writers { try writer.start() }
        sleep(UInt32(seconds))
        return writers.reduce(0) { $0 + $1.stop() }
    }
}
