internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import ArgumentParser
internal import AutoClusterSyncNode
internal import Foundation
internal import Keys
internal import NIOCore

/// Shows and changes the keys of a running cluster, through one of its nodes.
struct KeysCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keys", abstract: "Shows and changes the cluster keys of running nodes.",
        discussion: "To replace a key: add the new key, use it, and remove the old key.",
        subcommands: [List.self, Add.self, Use.self, Remove.self], helpNames: CommandLineNames.help)

    struct List: AsyncParsableCommand {
        static let configuration = described(
            "list", "Shows the cluster keys of every member.", "The list has short names, and never a key itself.")

        @OptionGroup var call: Call

        func run() async throws { try await call.make(.listKeys, nil, heading: nil) }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = described(
            "add", "Gives every member one more cluster key.",
            "The members accept the key, and do not encrypt with it yet. --url must be https, or on this machine.")

        @Argument(help: "A file with the output of -keygen; - is the standard input.", completion: .file()) var file:
            String
        @OptionGroup var call: Call

        func validate() throws {
            guard ClusterKey(base64: file) == nil else {
                throw ValidationError("expected a file, found a key: other users can see the arguments of a command")
            }
            let parts = URLComponents(string: call.node.url)
            let host = (parts?.host ?? "").filter { $0 != "[" && $0 != "]" }
            guard parts?.scheme == "https" || HostAndPort(host: host, port: 1).isLoopback || call.node.host != nil
            else {
                throw ValidationError(
                    "--url: the cluster key would travel unencrypted; use https, or a loopback address")
            }
        }

        func run() async throws {
            // A person who types the key ends it with the line.
            let text =
                try file == "-" && isatty(STDIN_FILENO) == 1
                ? readLine() ?? ""
                : UnusableFile.read(file, key: "keys add", maximumBytes: SettingsDraft.maxKeyFileBytes).text
            guard let key = SecretLine.all(in: text).first.flatMap({ ClusterKey(base64: $0.text) }) else {
                throw CommandFailure("\(file): expected base64 of exactly 32 bytes, such as -keygen makes")
            }
            try await call.make(.addKey, ["key": .string(key.base64)], heading: "Added the key \(KeyName(of: key))")
        }
    }

    struct Use: AsyncParsableCommand {
        static let configuration = described(
            "use", "Makes every member encrypt with a cluster key.",
            "The node refuses while a running member lacks the key. A member that is down does not hold the change up.")

        @OptionGroup var choice: Choice
        @OptionGroup var call: Call

        func run() async throws { try await call.make(.useKey, choice.json, heading: "Encrypting with \(choice.name)") }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = described(
            "remove", "Takes a cluster key from every member.",
            "The node refuses while a member encrypts with the key, or does not answer.")

        @OptionGroup var choice: Choice
        @OptionGroup var call: Call

        func run() async throws {
            let note: String =
                "A new node needs the present key: put it into your copies of the configuration, such as the folders of 'init'."
            try await call.make(.removeKey, choice.json, heading: "Removed the key \(choice.name)", note: note)
        }
    }

    struct Choice: ParsableArguments {
        @Argument(help: "The name of the key, as 'keys list' shows it.") var name: String
        @Flag(name: CommandLineNames.both("force"), help: "Make the change even if it cuts other members off.")
        var force = false

        var json: JSONValue { ["name": .string(name), "force": .boolean(force)] }

        func validate() throws {
            // The message does not repeat the argument, which may be the key itself.
            guard KeyName(digits: name) == nil else { return }
            throw ValidationError("expected the name of a key: eight hexadecimal digits")
        }
    }

    /// Calls an operation, and prints its report.
    struct Call: ParsableArguments {
        @OptionGroup var node: NodeOptions
        @OptionGroup var result: ResultOptions

        func make(_ operation: ACSOperations.Operation, _ body: JSONValue?, heading: String?, note: String? = nil)
            async throws
        {
            let report = try await NodeClient.with(node) { try await $0.call(operation, body) }
            let members = report.objects("members")
            let terminal = Terminal.output
            var table = TextTable("MEMBER", "ENCRYPTS WITH", "ALSO ACCEPTS", "PROBLEM")
            for member in members { table.add(Self.row(member)) }
            var lines = table.takeLines(for: terminal)
            if let heading {
                let count = members.count { $0.boolean("followed") == true }
                lines.insert("\(heading) on \(count) of \(members.count.counted("member")).", at: 0)
            }
            if let name = report.string("lacks") {
                lines.append(terminal.paint("This node lacks the cluster key \(name).", .bad))
            }
            try result.show(lines: lines + (note.map { [$0] } ?? []), .object(report))
            guard report.boolean("complete") == true else { throw ExitCode(incompleteStatus) }
        }

        private static func row(_ member: JSONObject) -> [TextTable.Cell] {
            let names = member.strings("keys")
            return [
                .init(member.string("name")),
                .init(names.first, names.first == KeyName.clear.description ? .warning : .plain),
                .init(names.count > 1 ? names.dropFirst().joined(separator: ",") : nil),
                .init(member.string("problem"), .bad),
            ]
        }
    }

    private static let incompleteStatus: Int32 = 3

    private static func described(_ name: String, _ abstract: String, _ discussion: String) -> CommandConfiguration {
        .ofOperator(
            name, abstract, discussion, failure: "the node refuses or does not answer",
            more: "\(incompleteStatus) if a member has not answered or not followed")
    }
}
