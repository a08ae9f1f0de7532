internal import ACSCommands
internal import ArgumentParser

/// Measures the speed of this program, and compares it with the limits of the machine or with another build.
struct BenchCommand: AsyncParsableCommand {
    static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "bench", abstract: "Measures transports and clusters, and compares builds of this program.",
            discussion: """
                'bench transports' tells which transport is faster on this machine. Measure with a release build on an idle \
                machine. The figures of --quick are rough, and can move by half from run to run.
                """,
            subcommands: [BenchTransportsCommand.self] + LabProgram.commands.benchmarks + [BenchLineWorkerCommand.self],
            helpNames: CommandLineNames.help)
    }
}
