internal import Foundation
internal import Reports
internal import Runtime

/// Measures a full sync of many todos to an empty node under live writes, and the repair of a few differing todos.
struct LargeBenchmark: Sendable {
    static let differingTodos = 100
    private static let liveWrites = 100

    private struct Found {
        var seconds = 0.0
        var donorGrowth = 0.0
        var joinerGrowth = 0.0
        var liveWrites = 0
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
        let source = try await SampleRows.makeFile("large.db", count: options.largeTodos, in: fleet)
        var table = BenchmarkReport.Table(
            "\(options.largeTodos) todos", subject: "figure", columns: options.transports,
            note: """
                Full sync: the time from the start of an empty node until it is ready. A client meanwhile creates \
                \(Self.liveWrites) todos a second on the donor. Memory: the peak of each node during the sync, minus a \
                baseline. The donor's baseline is its memory before the sync. The joiner's baseline is its memory when \
                it ran alone and empty. Repair: \(Self.differingTodos) todos were changed while one of the two nodes \
                was down. The bytes are all traffic on the loopback device from that node's start until the data was \
                equal. They include joining, heartbeats and headers. The loop in C inserts as many such rows into the \
                same tables, and does nothing else. Restart: the time from process start until the node is ready. The \
                killed node was idle; one that was busy also reads its log and up to 500,000 rows. Outside UPDATE: the \
                median time of a store's next write after another connection has changed one todo. A store with \
                \(smallTodos) todos takes turns with it, and the ratio is the median of the rounds.
                """)
        var found: [Found] = []
        for transport in options.transports {
            let one = try await Blocking.run {
                try sync(transport, source: source) { progress("\(options.largeTodos) todos, \(transport): \($0)") }
            }
            found.append(one)
        }
        progress("\(options.largeTodos) todos: the loop in C")
        let limit = try await Blocking.run {
            try StoreLimits(directory: fleet.directory).syncedRowsPerSecond(count: options.largeTodos)
        }
        progress("\(options.largeTodos) todos: outside writes")
        let small = try await SampleRows.makeFile("small.db", count: smallTodos, in: fleet)
        let files = [(small, smallTodos), (source, options.largeTodos)]
        let waits = try await Blocking.run { try StoreLimits.waitsAfterOutsideUpdates(files) }.figures
        let rows = Double(options.largeTodos)
        table.add("full sync: s", found.map(\.seconds))
        table.add("full sync: rows/s", found.map { rows / $0.seconds }, .more)
        table.add("the loop in C: rows/s", found.map { _ in limit })
        table.add("full sync: of the loop in C", found.map { rows / $0.seconds / limit }, .more)
        table.add("donor's memory: MB more", found.map(\.donorGrowth), .less)
        table.add("joiner's memory: MB more", found.map(\.joinerGrowth), .less)
        table.add("live writes meanwhile", found.map { Double($0.liveWrites) })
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
            BarChart.Bar(pair.0, rows / pair.1.seconds, kind: index)
        }
        return (table, .bars(BarChart(title: "full sync: rows/s", bars: bars)))
    }

    private func sync(_ transport: String, source: String, _ progress: (String) -> Void) throws -> Found {
        var found = Found()
        let nodes = try MeasuredNode.numbered(3, named: "large-\(transport)", in: fleet) { index, ports in
            MeasuredNode.Options(
                transport: transport, key: options.key, seeds: index == 2 ? [] : [ports[0], ports[1]], logLevel: "info")
        }
        let (donor, joiner, idle) = (nodes[0], nodes[1], nodes[2])
        defer { for node in nodes { node.stop() } }
        progress("the donor opens them")
        try FileManager.default.copyItem(atPath: source, toPath: donor.databasePath)
        try donor.start(within: 300, "the donor is ready", pause: 20_000)
        try idle.start(within: 30, "an empty node is ready", pause: 20_000)
        let emptyMegabytes = idle.figures.residentMegabytes
        idle.stop()

        progress("full sync")
        let donorMegabytes = donor.figures.residentMegabytes
        donor.figures.resetPeak()
        let writer = SteadyWriter(port: donor.httpPort, perSecond: Self.liveWrites) {
            HTTPRequestText.create("live-\($0)", "Buy groceries and cook dinner")
        }
        try writer.start()
        do {
            defer { found.liveWrites = writer.stop() }
            found.seconds = try joiner.start(within: 3_600, "the new node is ready", pause: 10_000)
            found.donorGrowth = donor.figures.peakMegabytes - donorMegabytes
            found.joinerGrowth = joiner.figures.peakMegabytes - emptyMegabytes
        }
        let count = options.largeTodos + found.liveWrites
        _ = try TestedCluster(nodes: [donor, joiner]).untilEqual(count: count, within: 60)
        try repair(donor, joiner, count, &found, progress)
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
        joiner.stop()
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
