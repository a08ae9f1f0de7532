internal import ArgumentParser
internal import Benchmarks
internal import Commands
internal import Runtime
internal import TransportKit

/// Runs the parts of `bench cluster` that measure the store.
struct BenchStoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "store", abstract: "The store of real nodes, beside plain C loops over SQLite and the disk.",
        discussion: """
            Runs two parts of 'bench cluster'. creates and reads choose its part single: one node under load. merges, \
            scans, opening and memory choose its part large: a full sync, a repair and restarts with --rows todos.
            """, helpNames: CommandLineNames.help)

    /// For each name of `--only`, the part of `bench cluster` that has its figures.
    private static let parts: KeyValuePairs<String, ClusterBenchmark.Part> = [
        "memory": .large, "creates": .single, "merges": .large, "reads": .single, "scans": .large, "opening": .large,
    ]
    private static let partNames = parts.map(\.key).joined(separator: ", ")
    /// A shorter time holds too few requests for a rate.
    private static let leastSeconds = 0.1

    @Option(help: "Rows in the databases. (default: 100000, with --quick 20000)") var rows: Int?
    @Option(help: "Seconds for each rate; less than \(leastSeconds) counts as that. (default: 2, with --quick 0.3)")
    var seconds: Double?
    @Option(help: "Where the databases are put.") var directory: String?
    @Option(help: "Parts to measure, separated by commas: \(partNames).") var only: String?
    @Flag(help: "Rougher figures in half a minute.") var quick = false
    @OptionGroup var output: BenchOutput

    func run() async throws {
        let options = try makeOptions()
        let directory = try BenchDirectory.checked(directory)
        let machine = Machine(directory: directory, version: BuildInfo.version)
        OpenFiles.setLimit()
        try await output.report("store") { progress in
            let fleet = try Fleet(in: directory)
            return try await ClusterBenchmark(options, fleet: fleet).run(as: "store", machine: machine, progress)
        }
    }

    private func makeOptions() throws -> ClusterBenchmark.Options {
        var options = ClusterBenchmark.Options(transports: [TransportRegistry.current.standard.kind])
        let names = only?.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        options.parts = Set(
            try (names ?? Self.parts.map(\.key)).map { name in
                guard let part = Self.parts.first(where: { $0.key == name })?.value else {
                    throw ValidationError("--only: '\(name)' is none of \(Self.partNames)")
                }
                return part
            })
        options.largeTodos = rows ?? (quick ? 20_000 : 100_000)
        guard (1_000...10_000_000).contains(options.largeTodos) else {
            throw ValidationError("--rows must be 1000 to 10000000")
        }
        let seconds = seconds ?? (quick ? 0.3 : 2)
        guard (0.01...600).contains(seconds) else { throw ValidationError("--seconds must be 0.01 to 600") }
        options.secondsPerPoint = max(seconds, Self.leastSeconds)
        if quick { options.rounds = 1 }
        return options
    }
}
