internal import ACSBenchmarks
internal import ACSCommands
internal import ArgumentParser
internal import AutoClusterSync
internal import Keys
internal import TransportKit

/// Measures the speed of real nodes from outside.
struct BenchClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster", abstract: "Real nodes: creates, reads, replication, full sync, failures, memory.",
        discussion: """
            Starts its own nodes, processes of this program on free ports of 127.0.0.1, and ends them. Their databases lie \
            in a new directory that is removed at the end.

            The parts of --only are \(parts.map(\.name).joined(separator: ", ")). --seconds is 3 by default, and 1 with \
            --quick.
            """, helpNames: CommandLineNames.help)

    private static let parts: BenchClusterOptions.PartNames = ClusterBenchmark.Part.allCases.map { ($0.rawValue, $0) }

    @OptionGroup var choice: BenchTransportChoice
    @Flag(help: "With a cluster key.") var encrypted = false
    @Option(help: "Todos of the large sync; 0 leaves it out. (default: 1000000, with --quick 0)") var largeTodos: Int?
    @Option(help: "Also starts this many nodes at once.") var nodes: Int?
    @OptionGroup var common: BenchClusterOptions

    func run() async throws { try await common.run(makeOptions(), as: "cluster") }

    private func makeOptions() throws -> ClusterBenchmark.Options {
        var options = ClusterBenchmark.Options(transports: try choice.plugins().map(\.kind))
        if encrypted { options.key = try ClusterKey.random().base64 }
        options.secondsPerPoint = try common.checkedSeconds(standard: common.quick ? 1 : 3, least: 0.1)
        options.largeTodos = largeTodos ?? (common.quick ? 0 : 1_000_000)
        guard options.largeTodos == 0 || (1_000...10_000_000).contains(options.largeTodos) else {
            throw ValidationError("--large-todos must be 0, or 1000 to 10000000")
        }
        if common.quick {
            (options.rounds, options.latencyRounds, options.idleSeconds) = (1, 200, 5)
            options.expiringRecords = 10_000
        }
        guard nodes.map((2...256).contains) ?? true else { throw ValidationError("--nodes must be 2 to 256") }
        options.nodeCount = nodes ?? 0
        options.parts = try common.parts(among: Self.parts)
        guard common.only != nil else { return options }
        if options.parts.contains(.crowd), options.nodeCount == 0 {
            throw ValidationError("--only crowd needs --nodes")
        }
        if let part = [ClusterBenchmark.Part.large, .loads].first(where: options.parts.contains),
            options.largeTodos == 0
        {
            throw ValidationError("--only \(part.rawValue) needs --large-todos")
        }
        return options
    }
}
