internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSWorkloads

/// Compares a node with a thin service, which has no application: a `BareHandler` with a `ThinStore`.
struct ThinBenchmark {
    private static let burstSeconds = 0.15
    private static let writesPerTurn = 50
    private static let burstsPerSecondOfPoint = 15.0

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    private var rounds: Int { max(2, Int(options.secondsPerPoint * Self.burstsPerSecondOfPoint)) }

    func run(_ progress: (String) -> Void) throws(BenchmarkError) -> BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "A node beside a thin service", subject: "load", columns: ["ratio", "first", "second"],
            goals: [.more],
            note: """
                The thin service is the HTTP library as it comes. Its handler waits for the loop in C, which runs on \
                another thread. It parses no JSON, makes none, and replicates nothing. The first of a pair is the node, \
                and the second the thin service, unless the row names others. A ratio above 1 means that the first is \
                faster. Rates are requests per second, as medians of \(rounds) alternating bursts. For a write to three \
                thin services, the client takes the transport's place: it sends a POST to two of them when the first \
                one has answered, and polls as it does for nodes.
                """)
        let node = try MeasuredNode.alone("beside-thin", in: fleet)
        defer { node.stop() }
        try node.client.create("first")
        var handlers: [BareHandler] = []
        defer { for handler in handlers { handler.stop() } }
        for index in 0..<5 { handlers.append(try BareHandler(like: node, "/todos/1", hasStore: index > 0, in: fleet)) }
        let (bare, thin) = (handlers[0].port, handlers[1].port)
        for (name, ports, connections, isCreate) in [
            ("create, 1 connection", [node.httpPort, thin], 1, true),
            ("create, 64 connections", [node.httpPort, thin], 64, true),
            ("read one todo, 64 connections", [node.httpPort, thin], 64, false),
            ("the same, thin service and bare handler", [thin, bare], 64, false),
        ] {
            progress("thin service: \(name)")
            table.add(name, try rates(at: ports, connections: connections, isCreate: isCreate))
        }
        for transport in options.transports.prefix(1) {
            progress("thin service: a write to three")
            try measureWrites(over: transport, beside: handlers.suffix(3).map(\.port), &table)
        }
        return table
    }

    /// Requests per second of the two servers at `ports`: of creates, or of reads of one todo.
    private func rates(at ports: [UInt16], connections: Int, isCreate: Bool) throws(BenchmarkError) -> [Double?] {
        let loads = try ports.map { (port) throws(BenchmarkError) in
            try HTTPLoad(port: port, connections: connections, expectedStatus: isCreate ? 201 : 200)
        }
        let samples = try PairedSamples(rounds: rounds, isTime: false) { (server, round) throws(BenchmarkError) in
            let requests: RequestSeries = isCreate ? .todos("\(connections)-\(round)-") : .reads("/todos/1")
            return try loads[server].run(until: .after(.seconds(Self.burstSeconds)), requests).perSecond
        }
        return Array(samples.figures.prefix(1) + samples.figures.suffix(2))
    }

    private func measureWrites(
        over transport: String, beside ports: [UInt16], _ table: inout BenchmarkReport.Table
    ) throws(BenchmarkError) {
        let cluster = try TestedCluster.start(named: "thin", in: fleet, transport: transport, key: options.key)
            .cluster
        defer { cluster.stop() }
        let services = try ThinClient(ports: ports)
        var (ours, theirs) = ([Double](), [Double]())
        for first in stride(from: 0, to: options.latencyRounds, by: Self.writesPerTurn) {
            let turn = first..<min(first + Self.writesPerTurn, options.latencyRounds)
            for round in turn { ours.append(try cluster.replicate(round: round).visible) }
            for round in turn { theirs.append(try services.write(round: round)) }
        }
        for (name, share) in [("p50", 0.5), ("p99", 0.99)] {
            guard let node = Percentiles(ours).at(share), let thin = Percentiles(theirs).at(share) else { continue }
            table.add("POST until visible on three (\(transport)), \(name) ms", [thin / node, node, thin])
        }
    }
}
