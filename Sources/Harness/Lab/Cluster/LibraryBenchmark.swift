internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSReports
internal import ACSRuntime
internal import ACSWorkloads
internal import AutoClusterSyncNode
internal import Logging

/// Measures a node in this process beside SQLite's C API, and beside a node behind HTTP.
struct LibraryBenchmark: Sendable {
    private static let recordCount: Int = 10_000
    private static let taskCount: Int = 64
    private static let burst: Duration = .milliseconds(150)
    private static let declaration: String = "{notes: {fields: {todo: string, completed: boolean}}}"

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    private var rounds: Int { max(2, Int(Double(options.rounds) * options.secondsPerPoint * 2)) }
    private var path: String { "\(fleet.directory)/library.db" }

    func run(_ progress: @escaping @Sendable (String) -> Void) async throws -> BenchmarkReport.Table {
        var table: BenchmarkReport.Table = BenchmarkReport.Table(
            "The library", subject: "figure",
            columns: ["ratio", "lower quartile", "upper quartile", "library", "baseline"], goals: [.more],
            note: """
                The last columns are calls per second, of a node that stands alone in the benchmark's process. Both \
                sides take turns in \(rounds) rounds of \((Self.burst / .seconds(1)).short) s. Reads: one of \
                \(Self.recordCount) records by its id, as a Swift struct. Their baseline is one thread with a prepared \
                statement of SQLite's C API on the collection's table in the same file. The baseline of creates is a \
                node in another process, with \(Self.taskCount) connections of HTTP. This program turns SQLite's \
                memory statistics off for its process, on both sides; the library by itself leaves them on.
                """)
        var configuration: Node.Configuration = Node.Configuration(yaml: "collections: \(Self.declaration)")
        configuration.databasePath = path
        let node: Node = try Node(configuration, logger: Logger(label: "library") { _ in SwiftLogNoOpLogHandler() })
        let load = try LibraryLoad(node, recordCount: Self.recordCount, burst: Self.burst)
        try await node.run {
            try await load.fill()
            for tasks in [1, Self.taskCount] {
                let name: String = "read by id, \(tasks) task\(tasks == 1 ? "" : "s"), against SQLite's C API"
                progress("library: \(name)")
                table.add(name, try await Blocking.run { try reads(by: load, tasks: tasks) }.figures)
            }
            progress("library: creates")
            let creates: PairedSamples = try await Blocking.run { try self.creates(by: load) }
            table.add("create, \(Self.taskCount) tasks, against HTTP", creates.figures)
        }
        return table
    }

    private func reads(by library: LibraryLoad, tasks: Int) throws -> PairedSamples {
        let plain = try LibraryLoad.PlainReader(path: path)
        return try PairedSamples(rounds: rounds, isTime: false) { (side, _) throws(BenchmarkError) in
            try side == 0 ? library.readsPerSecond(tasks: tasks) : library.readsPerSecond(by: plain)
        }
    }

    private func creates(by library: LibraryLoad) throws -> PairedSamples {
        let other: MeasuredNode = try MeasuredNode.alone("behind-http", in: fleet, collections: Self.declaration)
        defer { other.stop() }
        let load: HTTPLoad = try HTTPLoad(port: other.httpPort, connections: Self.taskCount, expectedStatus: 201)
        return try PairedSamples(rounds: rounds, isTime: false) { (side, round) throws(BenchmarkError) in
            guard side == 1 else { return try library.createsPerSecond(tasks: Self.taskCount, round: round) }
            return try load.run(until: .after(Self.burst), .notes("\(round)-")).perSecond
        }
    }
}
