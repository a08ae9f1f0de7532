internal import ACSCommands
internal import ACSLabWorkloads
internal import ACSWorkloads
internal import ArgumentParser
internal import Foundation

/// The HTTP library alone, with one answer from memory for every request. `bench cluster` compares the REST API with
/// it. The command runs in a process of its own, as a node does.
struct BenchBareHandlerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bare-handler", abstract: "The HTTP library alone, answering with the bytes of a file.",
        shouldDisplay: false, helpNames: CommandLineNames.help)

    @Option(help: "Port on this machine.") var port: Int
    @Option(help: "The file with the body of every answer.") var body: String
    @Option(help: "A new database. Each POST commits a todo to it, and each GET /todos/ID looks one up.")
    var database: String?

    func run() async throws {
        guard let bytes = FileManager.default.contents(atPath: body) else {
            throw ValidationError("--body: \(body) cannot be read")
        }
        try await BareServer.run(port: port, body: Array(bytes), databasePath: database)
    }
}
