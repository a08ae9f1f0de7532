internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations

/// The man page of one command, with the macros of man(7).
struct ManualPage {
    /// The command as argument-parser describes it (`CommandInfoV0`).
    let command: JSONObject

    /// Such as `auto-cluster-sync-todos-list`.
    var name: String { words.joined(separator: "-") }

    var withDescendants: [Self] { [self] + children.flatMap(\.withDescendants) }

    var text: String {
        // The program without a command runs the default command.
        let shown = children.first { $0.words.last == command.string("defaultSubcommand") } ?? self
        let parents = (1..<words.count).map { Self.reference(words.prefix($0).joined(separator: "-")) }
        let sections: KeyValuePairs<String, [String]> = [
            "NAME": [Self.escaped("\(name) - \(abstract)")],
            "SYNOPSIS": [".B " + Self.escaped(words.joined(separator: " ")), Self.escaped(usage)],
            "DESCRIPTION": shown.description,
            "COMMANDS": children.flatMap { [".TP", Self.reference($0.name), Self.escaped($0.abstract)] },
            "OPTIONS": shown.arguments.flatMap(Self.entry), "SEE ALSO": parents,
        ]
        let title = ".TH \(name.uppercased()) 1 \"\" \"\(words[0]) \(BuildInfo.version)\""
        return ([title, ".nh", ".ad l"] + sections.flatMap { $1.isEmpty ? [] : [".SH \($0)"] + $1 } + [""])
            .joined(separator: "\n")
    }

    private var words: [String] { command.strings("superCommands") + [command.string("commandName") ?? ""] }
    private var abstract: String { command.string("abstract") ?? "" }
    private var arguments: [JSONObject] { displayed("arguments") }
    private var children: [Self] { displayed("subcommands").map(Self.init).filter { $0.words.last != "help" } }

    private func displayed(_ list: String) -> [JSONObject] {
        command.objects(list).filter { $0.boolean("shouldDisplay") == true }
    }

    private var usage: String {
        let values = arguments.filter { $0["kind"] == "positional" }.map { argument in
            argument.boolean("isOptional") == true ? "[\(Self.spelling(argument))]" : Self.spelling(argument)
        }
        let subcommand = command["defaultSubcommand"] == nil ? "<command>" : "[<command>]"
        return ((children.isEmpty ? [] : [subcommand]) + ["[<options>]"] + values).joined(separator: " ")
    }

    private var description: [String] {
        [Self.escaped(abstract)]
            + (command.string("discussion") ?? "").split(separator: "\n").flatMap { line in
                // Indented lines are examples, which keep their form.
                line.first == " " ? [".EX", Self.escaped(line), ".EE"] : [".PP", Self.escaped(line)]
            }
    }

    private static func entry(_ argument: JSONObject) -> [String] {
        let values = argument.strings("allValues")
        let notes = [
            argument.string("abstract"), argument.string("discussion"),
            values.isEmpty ? nil : "Values: \(values.joined(separator: ", ")).",
            argument.string("defaultValue").map { "Default: \($0)" },
        ]
        return [".TP", ".B " + escaped(spelling(argument)), escaped(notes.compactMap { $0 }.joined(separator: " "))]
    }

    private static func spelling(_ argument: JSONObject) -> String {
        let names = argument.objects("names").map { ($0["kind"] == "long" ? "--" : "-") + ($0.string("name") ?? "") }
        let value = "<\(argument.string("valueName") ?? "")>" + (argument.boolean("isRepeating") == true ? " ..." : "")
        return [names.joined(separator: ", "), argument["kind"] == "flag" ? "" : value].filter { !$0.isEmpty }
            .joined(separator: " ")
    }

    private static func reference(_ name: String) -> String { ".BR \(escaped(name)) (1)" }

    private static func escaped(_ text: some StringProtocol) -> String {
        let escapes: [Character: String] = ["\\": "\\e", "-": "\\-", "'": "\\(aq", "\"": "\\(dq", "\n": " "]
        // A full stop at the start of a line would begin a request.
        return (text.first == "." ? "\\&" : "") + text.map { escapes[$0] ?? String($0) }.joined()
    }
}
