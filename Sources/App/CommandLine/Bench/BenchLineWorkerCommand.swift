internal import ACSBenchmarks
internal import ACSCommands
internal import ArgumentParser

/// The process that `bench transports --rtt` starts in namespaces of its own.
struct BenchLineWorkerCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: LineBenchmark.workerCommand, abstract: "Measures nodes on an emulated network.",
        shouldDisplay: false, helpNames: CommandLineNames.help)

    @Argument(help: "The directory with the plan.") var directory: String

    func run() async throws {
        let progress: TerminalProgress = TerminalProgress()
        try await LineBenchmark.work(in: directory) { progress.replace(with: $0) }
    }
}
