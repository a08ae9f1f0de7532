internal import ACSBenchmarks
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ArgumentParser
internal import AutoClusterSync

/// The options of the commands that run parts of `ClusterBenchmark`. Each command's help names its parts and defaults.
struct BenchClusterOptions: ParsableArguments {
    /// The words of `--only`, each with the part that it chooses.
    typealias PartNames = [(name: String, part: ClusterBenchmark.Part)]

    @Option(help: "Seconds for each rate.") var seconds: Double?
    @Option(help: ArgumentHelp("Parts to measure, separated by commas.", valueName: "parts")) var only: String?
    @Flag(help: "Rougher figures, within a minute.") var quick = false
    @OptionGroup var databases: BenchDirectory
    @OptionGroup var output: BenchOutput

    /// The value of `--seconds`, or `standard` without one.
    func checkedSeconds(standard: Double, least: Double) throws -> Double {
        let seconds = seconds ?? standard
        guard (least...600).contains(seconds) else { throw ValidationError("--seconds must be \(least) to 600") }
        return seconds
    }

    /// The parts that `--only` chooses, or all of `names` without it.
    func parts(among names: PartNames) throws -> Set<ClusterBenchmark.Part> {
        guard let only else { return Set(names.map(\.part)) }
        return Set(
            try only.split(separator: ",", omittingEmptySubsequences: false).map { word in
                guard let part = names.first(where: { $0.name == word })?.part else {
                    throw ValidationError("--only: '\(word)' is none of \(names.map(\.name).joined(separator: ", "))")
                }
                return part
            })
    }

    /// Measures, and writes the report of the command `name`.
    func run(_ options: ClusterBenchmark.Options, as name: String) async throws {
        let directory = try databases.checked()
        let machine = Machine(directory: directory, version: BuildInfo.version)
        OpenFiles.setLimit()
        try await output.report(name) { progress in
            try await ClusterBenchmark(options, fleet: Fleet(executable: LabProgram.caller, in: directory)).run(
                as: name, machine: machine, progress)
        }
    }
}
