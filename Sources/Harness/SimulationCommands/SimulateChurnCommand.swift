internal import ACSCommands
internal import ACSReports
internal import ACSRuntime
internal import ACSSimulation
internal import ArgumentParser
internal import Glibc

/// `simulate churn`: whether a cluster that creates and deletes for a long time stays small.
struct SimulateChurnCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "churn", abstract: "Memory and tombstones of three nodes that create and delete for many days.",
        discussion: """
            Idle hours are left out. The memory is the peak of this process, with all three nodes and their databases. The \
            status is 1 if a row is left at the end of a day, or if the nodes differ.
            """, helpNames: CommandLineNames.help)

    @Option(help: "Days of virtual time.") var days = 365
    @Option(help: "Todos that are created and deleted each day.") var todos = 100_000
    @Option(help: SimulateCommand.transportHelp) var transport = SimulateCommand.transports[0]
    @Option(help: "The seed from which everything follows.") var seed: UInt64 = 1

    func run() async throws {
        guard (1...10_000).contains(days), (1...10_000_000).contains(todos) else {
            throw ValidationError("--days must be 1 to 10000 and --todos 1 to 10000000")
        }
        let transport: TransportKind = try SimulateCommand.choice(transport, of: "transport")
        let (text, isSmall) = try await Blocking.run { [days, todos, seed] in
            let study = ChurnStudy(transport: transport, seed: seed)
            var table = MarkdownTable([
                "day", "writes", "most tombstones", "rows left", "roster and floor, B", "memory, MB",
            ])
            for day in 1...days {
                let finding = study.runDay(todoCount: todos)
                let isSmall = finding.rowCount == 0 && finding.areEqual
                guard !isSmall || day.nonzeroBitCount == 1 || day == days else { continue }
                var usage = rusage()
                getrusage(RUSAGE_SELF.rawValue, &usage)
                let figures = [
                    day, finding.writeCount, finding.mostTombstones, finding.rowCount, finding.stateBytes,
                    usage.ru_maxrss / 1_024,
                ]
                table.add(figures.map { "\($0)" })
                guard isSmall else { return (table.text, false) }
            }
            return (table.text, true)
        }
        print(text, terminator: "")
        guard isSmall else { throw ExitCode(1) }
    }
}
