internal import ACSBenchmarks
internal import ACSRuntime
internal import ACSWorkloads
internal import Glibc

/// Measures many nodes that start at once on this machine.
struct CrowdBenchmark: Sendable {
    private static let seedCount = 3
    private static let writeCount = 11
    private static let patienceSeconds = 120.0
    /// Nodes repeat the news of the founding for about this long. No node shows when that has ended.
    private static let gossipMicroseconds: UInt32 = 3_000_000

    private struct Found {
        var formedSeconds = 0.0
        var syncedSeconds = 0.0
        var idlePercent = 0.0
        var idleMegabytes = 0.0
        var descriptorCount = 0.0
        var writeMilliseconds = 0.0
        var sweepMilliseconds = 0.0
    }

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    func run(_ progress: (String) -> Void) throws(BenchmarkError) -> BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "\(options.nodeCount) nodes that start at once", subject: "figure", columns: options.transports,
            note: """
                All nodes are new, and have the first \(Self.seedCount) as seeds. Formed: the time from the start of the \
                first process until each node is ready and sees all alive. Synced: until each is synced too. The idle \
                figures are means of all nodes. A sweep asks every node for one todo, one node after the other. After a \
                write, the sweep waits at each node until the todo is there. Medians of \(Self.writeCount) writes.
                """)
        var found: [Found] = []
        for transport in options.transports {
            found.append(try measure(transport) { progress("\(options.nodeCount) nodes, \(transport): \($0)") })
        }
        table.add("formed: s", found.map(\.formedSeconds), .less)
        table.add("all synced: s", found.map(\.syncedSeconds), .less)
        table.add("idle: % of a core per node", found.map(\.idlePercent), .less)
        table.add("idle: MB resident per node", found.map(\.idleMegabytes), .less)
        table.add("idle: descriptors per node", found.map(\.descriptorCount), .less)
        table.add("a write is on all: ms", found.map(\.writeMilliseconds), .less)
        table.add("the sweep alone: ms", found.map(\.sweepMilliseconds))
        table.add("a write is on all: ms over the sweep", found.map { $0.writeMilliseconds - $0.sweepMilliseconds })
        return table
    }

    private func measure(_ transport: String, _ progress: (String) -> Void) throws(BenchmarkError) -> Found {
        let count = options.nodeCount
        let nodes = try MeasuredNode.numbered(count, named: "crowd-\(transport)", in: fleet) { _, ports in
            MeasuredNode.Options(transport: transport, key: options.key, seeds: Array(ports.prefix(Self.seedCount)))
        }
        // A hundred farewells, one after the other, would take a minute.
        defer { for node in nodes { node.crash() } }
        var found = Found()
        progress("they start")
        try form(nodes, &found)
        progress("they idle")
        // The cluster is founded some seconds after the last join, which causes traffic.
        for node in nodes { try waitUntil(60, "\(node.name) is founded", pause: 500_000, node.isFounded) }
        usleep(Self.gossipMicroseconds)
        func mean(_ figure: (ProcessFigures) -> Double) -> Double {
            nodes.reduce(0) { $0 + figure($1.figures) } / Double(count)
        }
        let (used, stopwatch) = (mean(\.processorSeconds), Stopwatch())
        usleep(UInt32(options.idleSeconds * 1e6))
        found.idlePercent = (mean(\.processorSeconds) - used) / stopwatch.seconds * 100
        found.idleMegabytes = mean(\.residentMegabytes)
        found.descriptorCount = mean { Double($0.descriptorCount) }
        progress("writes")
        try write(to: nodes, &found)
        return found
    }

    private func form(_ nodes: [MeasuredNode], _ found: inout Found) throws(BenchmarkError) {
        let stopwatch = Stopwatch()
        // Polls rarely, since each request takes time from the nodes.
        func wait(_ what: String, _ isSo: (MeasuredNode.Info) -> Bool) throws(BenchmarkError) -> Double {
            for node in nodes {
                try waitUntil(Self.patienceSeconds - stopwatch.seconds, "\(node.name) \(what)", pause: 100_000) {
                    () throws(BenchmarkError) in try node.isReady() ? isSo(try node.info()) : false
                }
            }
            return stopwatch.seconds
        }
        for node in nodes { try node.start() }
        var areSynced = true
        found.formedSeconds = try wait("sees all") { info in
            guard info.members.count(where: { $0.status == "alive" }) == nodes.count else { return false }
            areSynced = areSynced && info.synced
            return true
        }
        found.syncedSeconds = areSynced ? found.formedSeconds : try wait("is synced", \.synced)
    }

    private func write(to nodes: [MeasuredNode], _ found: inout Found) throws(BenchmarkError) {
        func sweep(_ key: String, since stopwatch: Stopwatch) throws(BenchmarkError) -> Double {
            for node in nodes {
                try waitUntil(30, "\(key) on \(node.name)", pause: 1_000) { () throws(BenchmarkError) in
                    try node.client.has(key)
                }
            }
            return stopwatch.seconds * 1_000
        }
        var (delays, sweeps) = ([Double](), [Double]())
        for round in 0..<Self.writeCount {
            let (key, stopwatch) = ("round-\(round)", Stopwatch())
            try nodes[round % nodes.count].client.create(key)
            let written = try sweep(key, since: stopwatch)
            usleep(500_000)
            sweeps.append(try sweep(key, since: Stopwatch()))
            delays.append(written)
        }
        (found.writeMilliseconds, found.sweepMilliseconds) = (
            Percentiles(delays).p50 ?? 0, Percentiles(sweeps).p50 ?? 0
        )
    }
}
