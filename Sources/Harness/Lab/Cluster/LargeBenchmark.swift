internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSReports
internal import ACSRuntime
internal import ACSWorkloads
internal import Foundation

/// Measures a database of many todos: how its first sync grows with its size, the repair of a few todos, and restarts.
struct LargeBenchmark: Sendable {
    static let differingTodos = 100

    private struct Found {
        var sync: FirstSyncScene.Figures = FirstSyncScene.Figures()
        var tenth: FirstSyncScene.Figures = FirstSyncScene.Figures()
        var restartSeconds = 0.0
        var idleMegabytes = 0.0
        var recoverySeconds = 0.0
        var repairSeconds = 0.0
        var repairBytes = 0.0
        var roundTrips: Double?
    }

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    private var smallTodos: Int { min(10_000, options.largeTodos) }

    func run(
        _ progress: @escaping @Sendable (String) -> Void
    ) async throws -> (table: BenchmarkReport.Table, chart: Chart) {
        progress("making \(options.largeTodos) todos")
        let source = try await SampleRows.makeRealFile("large.db", count: options.largeTodos, in: fleet.directory)
        let tenth: String = try await SampleRows.makeRealFile(
            "tenth.db", count: options.largeTodos / 10, in: fleet.directory)
        var table = BenchmarkReport.Table(
            "\(options.largeTodos) todos", subject: "figure", columns: options.transports,
            note: """
                Full sync: the time from the start of an empty node until it is ready. A client meanwhile creates \
                \(FirstSyncScene.writesPerSecond) todos a second on the donor, whose rows lie in the order of their creation. \
                A tenth: the same sync with a tenth of the todos. Memory: the peak of each node during the sync; for the \
                donor, less its memory before. Repair: \(Self.differingTodos) todos were changed while one of the two nodes \
                was down. The bytes are all traffic on the loopback device from that node's start until the data was \
                equal. They include joining, heartbeats and headers. Restart: the time from process start until the node \
                is ready. The killed node was idle; one that was busy also reads its log and up to 500,000 rows. Outside \
                UPDATE: the median time of a store's next write after another connection has changed one todo. A store with \
                \(smallTodos) todos takes turns with it, and the ratio is the median of the rounds.
                """)
        var found: [Found] = []
        for transport in options.transports {
            let one = try await Blocking.run {
                try measure(transport, source, tenth) { progress("\(options.largeTodos) todos, \(transport): \($0)") }
            }
            found.append(one)
        }
        progress("\(options.largeTodos) todos: outside writes")
        let small = try await SampleRows.makeFile("small.db", count: smallTodos, in: fleet.directory)
        let files = [(small, smallTodos), (source, options.largeTodos)]
        let waits = try await Blocking.run { try StoreLimits.waitsAfterOutsideUpdates(files) }.figures
        let rows = Double(options.largeTodos)
        table.add("full sync: s", found.map(\.sync.seconds))
        table.add("full sync: rows/s", found.map { rows / $0.sync.seconds }, .more)
        table.add("full sync: time, of a tenth's", found.map { $0.sync.seconds / $0.tenth.seconds }, .less)
        table.add(
            "full sync: bytes written, of the file", found.map { $0.sync.writtenBytes / $0.sync.fileBytes }, .less)
        table.add("donor's memory: MB more", found.map(\.sync.donorGrowth), .less)
        table.add("joiner's memory: MB", found.map(\.sync.peakMegabytes), .less)
        table.add("joiner's memory: of a tenth's", found.map { $0.sync.peakMegabytes / $0.tenth.peakMegabytes }, .less)
        table.add("live writes meanwhile", found.map { Double($0.sync.liveWrites) })
        table.add("repair of \(Self.differingTodos): s from process start", found.map(\.repairSeconds), .less)
        table.add("repair: kB on the wire", found.map { $0.repairBytes / 1e3 }, .less)
        table.add("repair: round trips", found.map(\.roundTrips), .less)
        table.add("restart: s", found.map(\.restartSeconds), .less)
        table.add("restart after kill -9: s", found.map(\.recoverySeconds), .less)
        table.add("idle after the restart: MB resident", found.map(\.idleMegabytes), .less)
        table.add("write after an outside UPDATE: ms", found.map { _ in waits[4] }, .less)
        table.add("the same with \(smallTodos) todos: ms", found.map { _ in waits[3] })
        table.add("write after an outside UPDATE: ratio", found.map { _ in waits[0] }, .less)
        let bars = zip(options.transports, found).enumerated().map { index, pair in
            BarChart.Bar(pair.0, rows / pair.1.sync.seconds, kind: index)
        }
        return (table, .bars(BarChart(title: "full sync: rows/s", bars: bars)))
    }

    private func measure(_ transport: String, _ source: String, _ tenth: String, _ progress: (String) -> Void) throws
        -> Found
    {
        func scene(_ name: String, _ source: String, _ count: Int) throws -> FirstSyncScene {
            progress("full sync of \(count)")
            let node = MeasuredNode.Options(transport: transport, key: options.key)
            return try FirstSyncScene("\(name)-\(transport)", source: source, todoCount: count, node, in: fleet)
        }
        var found = Found()
        do {
            let small: FirstSyncScene = try scene("tenth", tenth, options.largeTodos / 10)
            defer { small.end() }
            found.tenth = try small.measure()
        }
        let large: FirstSyncScene = try scene("large", source, options.largeTodos)
        defer { large.end() }
        found.sync = try large.measure()
        let joiner: MeasuredNode = large.joiner
        try repair(large.donor, joiner, large.todoCount, &found, progress)
        progress("restarts")
        joiner.stop()
        found.restartSeconds = try joiner.start(within: 300, "\(joiner.name) is ready", pause: 10_000)
        // The scrub has begun by then.
        usleep(3_000_000)
        found.idleMegabytes = joiner.figures.residentMegabytes
        joiner.crash()
        found.recoverySeconds = try joiner.start(within: 300, "\(joiner.name) is ready", pause: 10_000)
        return found
    }

    private func repair(
        _ donor: MeasuredNode, _ joiner: MeasuredNode, _ count: Int, _ found: inout Found, _ progress: (String) -> Void
    ) throws {
        progress("\(Self.differingTodos) differ")
        for number in 0..<Self.differingTodos {
            let index = number * (options.largeTodos / Self.differingTodos)
            let answer = try donor.ask(HTTPRequestText.complete(SampleRows.key(index)))
            guard answer.status == 200 else { throw BenchmarkError.node("no update", log: donor.logEnd) }
        }
        let logged = joiner.logBytes
        let used = ResourceUse.now
        // Polls rarely, since each request adds to the counted traffic.
        found.repairSeconds = try joiner.start(within: 300, "the repaired node is ready", pause: 100_000)
        found.repairBytes = Double((ResourceUse.now - used).loopbackBytes)
        _ = try TestedCluster(nodes: [donor, joiner]).untilEqual(count: count, within: 30)
        found.roundTrips = joiner.loggedFigure("replication.round_trips", from: logged)
    }
}
