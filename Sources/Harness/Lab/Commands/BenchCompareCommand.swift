internal import ACSBenchmarks
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ArgumentParser
internal import AutoClusterSync
internal import Foundation

/// Tells whether this program is slower than another build of it.
struct BenchCompareCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "compare", abstract: "Tells whether this program is slower than another build of it.",
        discussion: """
            Starts nodes of both programs on free ports of 127.0.0.1, and ends them. The speed of a machine changes from \
            minute to minute. So the programs take turns in very short bursts, and only the ratio of their speeds \
            counts. A ratio above 1 means that this program is faster. Takes about three minutes.
            """, helpNames: CommandLineNames.help)

    @Argument(help: "The executable of the other build.") var program: String
    @Option(help: "Bursts for each load and program.") var rounds = 60
    @Option(
        help: "Also runs this many clusters of each program from start to failure. 16 take 20 minutes.")
    var lives = 0
    @OptionGroup var databases: BenchDirectory
    @OptionGroup var output: BenchOutput

    func run() async throws {
        guard FileManager.default.isExecutableFile(atPath: program) else {
            throw ValidationError("\(program) is not an executable file")
        }
        guard (1...10_000).contains(rounds) else { throw ValidationError("--rounds must be 1 to 10000") }
        guard (0...100).contains(lives) else { throw ValidationError("--lives must be 0 to 100") }
        let directory = try databases.checked()
        let machine = Machine(directory: directory, version: BuildInfo.version)
        // Nodes start in another directory, so the path must not be relative.
        let path = URL(fileURLWithPath: program).path
        let transports = try BenchTransportChoice.candidates(TransportRegistry.current.plugins)
        try await output.report("compare") { [rounds, lives] progress in
            let fleet = try Fleet(executable: LabProgram.caller, in: directory)
            let other = try Fleet(executable: path, in: directory)
            return try await CompareBenchmark(fleet, with: other, transports: transports, rounds: rounds, lives: lives)
                .run(machine: machine, progress)
        }
    }
}
