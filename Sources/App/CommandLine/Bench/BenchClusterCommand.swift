internal import ArgumentParser
internal import Commands
internal import Benchmarks
internal import Keys
internal import Runtime

/// Measures the speed of real nodes from outside.
struct BenchClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster", abstract: "Real nodes: creates, reads, replication, full sync, failures, memory.",
        discussion: """
            Starts its own nodes, processes of this program on free ports of 127.0.0.1, and ends them. Their databases lie \
            in a new directory that is removed at the end.
            """, helpNames: CommandLineNames.help)

    private static let partNames = ClusterBenchmark.Part.allCases.map(\.rawValue).joined(separator: ", ")

    @Option(help: "Kinds to measure, separated by commas.")
    var transports = TransportRegistry.current.kinds.joined(separator: ",")
    @Flag(help: "With a cluster key.") var encrypted = false
    @Option(help: "Seconds for each rate. (default: 3, with --quick 1)") var seconds: Double?
    @Option(help: "Todos of the large sync; 0 leaves it out. (default: 1000000, with --quick 0)") var largeTodos: Int?
    @Option(help: "Also starts this many nodes at once.") var nodes: Int?
    @Option(help: "Parts to measure, separated by commas: \(partNames).") var only: String?
    @Option(help: "Where the databases are put.") var directory: String?
    @Flag(help: "Rougher figures in a minute.") var quick = false
    @OptionGroup var output: BenchOutput

    func run() async throws {
        let options = try makeOptions()
        let directory = try BenchDirectory.checked(directory)
        let machine = Machine(directory: directory, version: BuildInfo.version)
        OpenFiles.setLimit()
        try await output.report("cluster") { progress in
            let fleet = try Fleet(in: directory)
            return try await ClusterBenchmark(options, fleet: fleet).run(machine: machine, progress)
        }
    }

    private func makeOptions() throws -> ClusterBenchmark.Options {
        let chosen = transports.split(separator: ",").map(String.init)
        let kinds = TransportRegistry.current.kinds
        guard !chosen.isEmpty, Set(chosen).count == chosen.count, chosen.allSatisfy(kinds.contains)
        else { throw ValidationError("--transports: \(transports) is not a list of \(kinds.joined(separator: ", "))") }
        var options = ClusterBenchmark.Options(transports: chosen)
        if encrypted { options.key = try ClusterKey.random().base64 }
        options.secondsPerPoint = seconds ?? (quick ? 1 : 3)
        guard (0.1...600).contains(options.secondsPerPoint) else {
            throw ValidationError("--seconds must be 0.1 to 600")
        }
        options.largeTodos = largeTodos ?? (quick ? 0 : 1_000_000)
        guard options.largeTodos == 0 || (1_000...10_000_000).contains(options.largeTodos) else {
            throw ValidationError("--large-todos must be 0, or 1000 to 10000000")
        }
        if quick { (options.rounds, options.latencyRounds, options.idleSeconds) = (1, 200, 5) }
        guard nodes.map((2...256).contains) ?? true else { throw ValidationError("--nodes must be 2 to 256") }
        options.nodeCount = nodes ?? 0
        if let only { options.parts = try parts(only, options) }
        return options
    }

    private func parts(_ text: String, _ options: ClusterBenchmark.Options) throws -> Set<ClusterBenchmark.Part> {
        let parts = try text.split(separator: ",", omittingEmptySubsequences: false).map { name in
            guard let part = ClusterBenchmark.Part(rawValue: String(name)) else {
                throw ValidationError("--only: '\(name)' is none of \(Self.partNames)")
            }
            return part
        }
        if parts.contains(.crowd), options.nodeCount == 0 { throw ValidationError("--only crowd needs --nodes") }
        if parts.contains(.large), options.largeTodos == 0 { throw ValidationError("--only large needs --large-todos") }
        return Set(parts)
    }
}
