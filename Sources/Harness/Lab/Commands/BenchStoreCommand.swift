internal import ACSBenchmarks
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ArgumentParser
internal import TransportKit

/// Runs the parts of `bench cluster` that measure the store.
struct BenchStoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "store", abstract: "The store of real nodes, beside plain C loops over SQLite and the disk.",
        discussion: """
            Runs three parts of 'bench cluster'. With --only, creates and reads choose its part single: one node under \
            load. merges, scans, opening and memory choose its part large: a full sync, a repair and restarts with \
            --rows todos. loads compares a first sync and an import of as many rows with SQLite alone.

            --seconds is 2 by default, and 0.3 with --quick. Less than \(leastSeconds) counts as \(leastSeconds).
            """, helpNames: CommandLineNames.help)

    private static let parts: BenchClusterOptions.PartNames = [
        ("memory", .large), ("creates", .single), ("merges", .large), ("reads", .single), ("scans", .large),
        ("opening", .large), ("loads", .loads),
    ]
    /// A shorter time holds too few requests for a rate.
    private static let leastSeconds = 0.1

    @Option(help: "Rows in the databases. (default: 100000, with --quick 20000)") var rows: Int?
    @OptionGroup var common: BenchClusterOptions

    func run() async throws {
        var options = ClusterBenchmark.Options(transports: [TransportRegistry.current.standard.kind])
        options.parts = try common.parts(among: Self.parts)
        options.largeTodos = rows ?? (common.quick ? 20_000 : 100_000)
        guard (1_000...10_000_000).contains(options.largeTodos) else {
            throw ValidationError("--rows must be 1000 to 10000000")
        }
        let seconds = try common.checkedSeconds(standard: common.quick ? 0.3 : 2, least: 0.01)
        options.secondsPerPoint = max(seconds, Self.leastSeconds)
        if common.quick { options.rounds = 1 }
        try await common.run(options, as: "store")
    }
}
