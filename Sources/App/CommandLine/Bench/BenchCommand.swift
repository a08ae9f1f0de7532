internal import ArgumentParser
internal import Commands

/// Measures the speed of this program, and compares it with the limits of the machine or with another build.
struct BenchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench", abstract: "Measures transports and clusters, and compares builds of this program.",
        discussion: """
            Figures are only worth something from a release build on a machine that does nothing else. Those of --quick show \
            that it works: they move by half from run to run.
            """,
        subcommands: [
            BenchTransportsCommand.self, BenchClusterCommand.self, BenchStoreCommand.self, BenchEventsCommand.self,
            BenchCompareCommand.self, BenchBareHandlerCommand.self,
        ],
        helpNames: CommandLineNames.help)
}
