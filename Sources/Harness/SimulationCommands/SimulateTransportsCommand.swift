internal import ACSCommands
internal import ArgumentParser

/// `simulate transports`: for scripts that run something over each transport.
struct SimulateTransportsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "transports", abstract: "Print the transports that are modelled, one a line.",
        helpNames: CommandLineNames.help)

    func run() { for name in SimulateCommand.transports { print(name) } }
}
