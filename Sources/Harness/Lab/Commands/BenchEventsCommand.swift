internal import ACSBenchmarks
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ArgumentParser
internal import AutoClusterSync

/// Measures what readers of `/events` cost a node.
struct BenchEventsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "events", abstract: "Measures what readers of /events cost a node.",
        discussion: "Starts nodes on free ports of 127.0.0.1, and ends them. Takes about two minutes.",
        helpNames: CommandLineNames.help)

    @Option(parsing: .upToNextOption, help: "The numbers of readers.") var readers = [0, 100, 1_000]
    @Option(help: "The length of the steady writes.") var seconds = 10
    @OptionGroup var databases: BenchDirectory
    @OptionGroup var output: BenchOutput

    func run() async throws {
        guard readers.allSatisfy((0...1_000).contains) else { throw ValidationError("--readers must be 0 to 1000") }
        guard (1...600).contains(seconds) else { throw ValidationError("--seconds must be 1 to 600") }
        let directory = try databases.checked()
        let machine = Machine(directory: directory, version: BuildInfo.version)
        OpenFiles.setLimit()
        try await output.report("events") { [readers, seconds] progress in
            try await EventsBenchmark(
                Fleet(executable: LabProgram.caller, in: directory), readerCounts: Set(readers).sorted(),
                seconds: seconds
            )
            .run(machine: machine, progress)
        }
    }
}
