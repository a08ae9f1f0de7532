internal import ACSCommands
internal import ACSSimulationCommands
internal import ArgumentParser

/// `simulate` as a program of its own, for scripts and CI: it builds faster, without the web server.
@main
struct Main {
    static func main() async {
        await SimulateCommand.main(CommandLineNames.normalized(Array(CommandLine.arguments.dropFirst())))
    }
}
