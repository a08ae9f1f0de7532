internal import ACSCommands
internal import ArgumentParser

/// The id of a todo, or a part of its text, as an argument. It may begin with a dash, as in `todos add "- buy milk"`.
///
/// The parser takes every such argument for an option. So `marked` puts a NUL before it, which no real argument has.
struct TodoWord: ExpressibleByArgument {
    static let hint = "A text or an id that looks like an option must follow '--'."

    let text: String

    init(argument: String) { text = String(argument.unicodeScalars.drop { $0 == "\0" }) }

    static func areTaken(by arguments: [String]) -> Bool {
        arguments.first == "todos" && ["add", "edit", "done", "rm"].contains(arguments.dropFirst().first)
    }

    static func marked(_ arguments: [String]) -> [String] {
        guard areTaken(by: arguments) else { return arguments }
        return arguments.map { argument in
            let isText = argument.utf8.first == UInt8(ascii: "-") && CommandLineNames.optionName(in: argument) == nil
            return isText && argument != "--" && argument != "-" ? "\0" + argument : argument
        }
    }
}

extension [TodoWord] {
    var text: String { map(\.text).joined(separator: " ") }
}
