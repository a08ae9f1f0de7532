internal import ACSBenchmarks
internal import ACSReports
internal import ACSRuntime
internal import Glibc

/// Measures real nodes over each transport, from outside.
struct ClusterBenchmark: Sendable {
    /// The parts of the benchmark, in the order of measurement.
    enum Part: String, Sendable, CaseIterable {
        /// The REST API of one node.
        case single
        /// From a POST until the todo is on three nodes.
        case latency
        /// Both of these beside a thin service without an application.
        case thin
        /// Three nodes from their start to a failure.
        case life
        /// Creates on three nodes at once.
        case shared
        /// `Options.nodeCount` nodes that start at once.
        case crowd
        /// `Options.largeTodos` todos.
        case large
        /// The first sync and the import of as many rows, beside SQLite alone.
        case loads
        /// Records of a collection beside todos.
        case collections
        /// Increments with an `Idempotency-Key` beside those without.
        case receipts
        /// Totals, views and search beside SQLite alone, and reads with a JWT.
        case queries
        /// Write concern, tokens, live queries and expiry on three nodes, over the first transport.
        case consistency
        /// A node in this process beside SQLite's C API and HTTP.
        case library
    }

    /// What to measure, and for how long.
    struct Options: Sendable {
        /// Transports by their names in the configuration. Every figure of a cluster is measured for each.
        var transports: [String]
        /// The parts to measure.
        var parts = Set(Part.allCases)
        /// Number of nodes that start at once; 0 leaves that out.
        var nodeCount = 0
        /// The cluster key in base64; empty for none.
        var key = ""
        /// How often each rate of one node is measured, alternating with the others.
        var rounds = 3
        /// Duration of each rate in each round.
        var secondsPerPoint = 3.0
        /// Number of writes whose arrival on the other nodes is timed.
        var latencyRounds = 1_000
        /// Number of creates in the burst. A new node then fetches them.
        var todos = 20_000
        /// Duration of the idle phase, in which traffic and processor time are counted.
        var idleSeconds = 10.0
        /// Number of todos in the large sync; 0 leaves it out.
        var largeTodos = 1_000_000
        /// Number of records that expire together: a multiple of 1,000.
        var expiringRecords = 100_000

        /// The default options for these transports.
        init(transports: [String]) { self.transports = transports }
    }

    private let fleet: Fleet
    private let options: Options

    /// `fleet` runs the nodes and holds their files.
    init(_ options: Options, fleet: Fleet) { (self.options, self.fleet) = (options, fleet) }

    /// Takes minutes. All its processes have ended when it returns, also after a cancellation. `name`: the command.
    func run(
        as name: String = "cluster", machine: Machine, _ progress: @escaping @Sendable (String) -> Void
    ) async throws -> BenchmarkReport {
        try await Fleet.ending([fleet]) {
            var report = BenchmarkReport(name, machine: machine, settings: settings)
            for part in Part.allCases where options.parts.contains(part) {
                let (tables, chart) = try await measure(part, progress)
                report.tables += tables
                if let chart { report.charts.append(chart) }
            }
            return report
        }
    }

    private func measure(
        _ part: Part, _ progress: @escaping @Sendable (String) -> Void
    ) async throws -> ([BenchmarkReport.Table], Chart?) {
        switch part {
        case .single:
            let single = SingleNodeBenchmark(
                fleet: fleet, rounds: options.rounds, secondsPerPoint: options.secondsPerPoint)
            let (table, chart) = try await Blocking.run { try single.run { progress("one node: \($0)") } }
            return ([table], chart)
        case .latency:
            let latency = LatencyBenchmark(fleet: fleet, options: options)
            let (table, chart) = try await Blocking.run { try latency.run(progress) }
            return ([table], chart)
        case .thin:
            return ([try await Blocking.run { try ThinBenchmark(fleet: fleet, options: options).run(progress) }], nil)
        case .life: return ([try await Blocking.run { try lives(progress) }], nil)
        case .shared:
            let shared = SharedLoadBenchmark(fleet: fleet, options: options)
            return ([try await Blocking.run { try shared.run(progress) }], nil)
        case .crowd:
            guard options.nodeCount > 0 else { return ([], nil) }
            return ([try await Blocking.run { try CrowdBenchmark(fleet: fleet, options: options).run(progress) }], nil)
        case .large:
            guard options.largeTodos > 0 else { return ([], nil) }
            let (table, chart) = try await LargeBenchmark(fleet: fleet, options: options).run(progress)
            return ([table], chart)
        case .loads:
            guard options.largeTodos > 0 else { return ([], nil) }
            return (try await LoadBenchmark(fleet: fleet, options: options).run(progress), nil)
        case .collections: return ([try await CollectionBenchmark(fleet: fleet, options: options).run(progress)], nil)
        case .receipts:
            let collection = CollectionBenchmark(fleet: fleet, options: options)
            return ([try await Blocking.run { try collection.keyedIncrements(progress) }], nil)
        case .queries:
            return ([try await Blocking.run { try QueryBenchmark(fleet: fleet, options: options).run(progress) }], nil)
        case .consistency:
            let consistency = ConsistencyBenchmark(fleet: fleet, options: options)
            return (try await Blocking.run { try consistency.run(progress) }, nil)
        case .library: return ([try await LibraryBenchmark(fleet: fleet, options: options).run(progress)], nil)
        }
    }

    private func lives(_ progress: (String) -> Void) throws -> BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "Three nodes", subject: "figure", columns: options.transports, note: Self.note(options))
        let figures = try options.transports.flatMap {
            try LifeBenchmark(options: options, transport: $0).run(in: [fleet], named: $0, progress)
        }
        for scene in Scene.allCases { table.add(scene.rawValue, figures.map { $0[scene] }, scene.goal) }
        return table
    }

    private var settings: [BenchmarkReport.Setting] {
        [
            .init("transports", options.transports.joined(separator: ", ")),
            .init("encrypted", options.key.isEmpty ? "no" : "yes"), .init("synchronous", "full"),
            .init("todo", "29 bytes of text"),
        ]
    }

    private static func note(_ options: Options) -> String {
        """
        Times are in seconds unless a row names another unit. Each is measured once. Formed: the time from process \
        start until all nodes are ready and see each other alive. Idle: \(options.idleSeconds.short) s without \
        requests. The processor time is that of the busiest node. The bytes are a third of all traffic on the loopback \
        device, with the headers of IP and above, so no other program should run. Burst: \(options.todos) creates by \
        64 connections on one node. Equal: the time from the last answer until all nodes show the same fingerprint and \
        count. New node: the time from process start until the node is ready and has all todos. Suspect and failed: \
        the time from kill -9 until both other nodes report that status.
        """
    }
}

/// The figures of a cluster of three, in the order of measurement.
enum Scene: String, CaseIterable {
    case formed = "formed and ready"
    case idleProcessor = "idle: % of a core"
    case idleMemory = "idle: MB resident"
    case idleBytes = "idle: bytes/s and node"
    case burstRate = "burst: creates/s"
    case burstEqual = "burst: equal after"
    case burstMemory = "with the todos: MB resident"
    case newNode = "new node ready"
    case suspect = "kill -9: suspect"
    case failed = "kill -9: failed"
    case restarted = "restart: ready"

    /// `nil` for figures that chance decides: the moment of a kill within a round of probes, or that of the last poll.
    var goal: BenchmarkReport.Goal? {
        switch self {
        case .burstRate: .more
        case .suspect, .burstEqual: nil
        case .formed, .idleProcessor, .idleMemory, .idleBytes, .burstMemory, .newNode, .failed, .restarted: .less
        }
    }
}
