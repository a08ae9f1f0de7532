internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSRuntime
internal import ArgumentParser
internal import Foundation

/// Writes the man pages, for packages.
///
/// argument-parser's own generator is a plugin of the package manager, which builds the program once more. This command
/// reads the same description of the commands, and needs only the executable.
struct ManualCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "manual", abstract: "Writes a man page for each command.", shouldDisplay: false,
        helpNames: CommandLineNames.help)

    @Argument(help: "An existing directory.", completion: .directory) var directory: String

    func run() throws {
        guard access(directory + "/.", W_OK) == 0 else { throw SystemFailure(cannot: "write into \(directory)") }
        guard case .object(let tool) = try JSONValue(parsing: RootCommand._dumpHelp().utf8, maximumValueCount: .max)
        else {
            preconditionFailure("the description of the commands is no object")
        }
        for page in ManualPage(command: tool.object("command")).withDescendants {
            try page.text.write(toFile: "\(directory)/\(page.name).1", atomically: false, encoding: .utf8)
        }
    }
}
