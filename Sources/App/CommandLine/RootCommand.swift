internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ArgumentParser
internal import Glibc

/// `auto-cluster-sync`. Without a subcommand it runs `ServeCommand`.
struct RootCommand: AsyncParsableCommand {
    static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "auto-cluster-sync",
            abstract: "A service whose instances keep the same records, each in its own SQLite file.",
            version: BuildInfo.version,
            subcommands: [ServeCommand.self],
            groupedSubcommands: [
                CommandGroup(
                    name: "Everyday",
                    subcommands: [
                        StatusCommand.self, RecordsCommand.self, TodosCommand.self, CheckConfigCommand.self,
                        TokenCommand.self,
                    ]),
                CommandGroup(name: "Measuring", subcommands: [BenchCommand.self, LabProgram.commands.simulate]),
                CommandGroup(
                    name: "Data",
                    subcommands: [
                        BackupCommand.self, VerifyCommand.self, RestoreCommand.self, ExportCommand.self,
                        ImportCommand.self,
                        DeclareCommand.self, ApplyCommand.self, MigrateCommand.self, UndoCommand.self,
                    ]),
                CommandGroup(
                    name: "Cluster",
                    subcommands: [
                        InitCommand.self, ProbeCommand.self, KeysCommand.self, LeaveCommand.self, EvictCommand.self,
                    ]),
                CommandGroup(
                    name: "Repair",
                    subcommands: [
                        CheckCommand.self, RescuedCommand.self, AdoptCommand.self, DetachCommand.self,
                        ClockCommand.self,
                        CompactCommand.self, DropCommand.self,
                    ]),
                CommandGroup(name: "Shell", subcommands: [CompletionsCommand.self, ManualCommand.self]),
            ],
            defaultSubcommand: ServeCommand.self,
            helpNames: CommandLineNames.help)
    }
}

extension RootCommand {
    /// The exit status of the process, and its last output.
    struct Exit: Equatable {
        static let usageStatus: Int32 = 2

        var status: Int32
        /// Goes to the standard output if `status` is 0, otherwise to the standard error. Whole lines, or empty.
        var text = ""

        /// Writes the text and ends the process. Waits for the reader of the standard output. Waits for the reader of
        /// the standard error, which also has the log, for at most 500 ms.
        func end() -> Never {
            if status == 0 {
                print(text, terminator: "")
            } else if !text.isEmpty {
                LineWriter.standardError.write(error: Terminal.errors.paint(lines: text, .bad))
            }
            fflush(nil)
            LineWriter.standardError.flush(within: .milliseconds(500))
            Glibc.exit(status)
        }
    }

    /// Runs a command line. The status is 0 after success and for help, 2 for wrong arguments or a wrong configuration,
    /// and 1 for any other failure.
    ///
    /// - Parameter arguments: without the program's name; `nil`: the arguments of the process.
    static func run(_ arguments: [String]?) async -> Exit {
        // Swift finds no arguments after a library has called `setenv` while it was loaded. That is no bare start.
        guard arguments != nil || !CommandLine.arguments.isEmpty else {
            return Exit(
                status: Exit.usageStatus,
                text: "Error: The program cannot read its arguments. A library in LD_PRELOAD or /etc/ld.so.preload can "
                    + "cause that; start without it.\n")
        }
        let arguments = TodoWord.marked(
            commandFirst(CommandLineNames.normalized(arguments ?? Array(CommandLine.arguments.dropFirst()))))
        if let only = arguments.first, arguments.count == 1, ["--help", "help"].contains(only) {
            return Exit(status: 0, text: help.endingInNewline)
        }
        let names = ["help"] + configuration.subcommands.map(name(of:))
        if let first = arguments.first, !first.hasPrefix("-"), !names.contains(first) {
            return Exit(
                status: Exit.usageStatus, text: "Error: Unknown command '\(first)'. See 'auto-cluster-sync --help'.\n")
        }
        do {
            // This skips the library's search for the default subcommand. Errors come from the root.
            let isServe = arguments.first.map { !names.contains($0) } ?? true
            var command = try (isServe ? try? ServeCommand.parse(arguments) : nil) ?? parseAsRoot(arguments)
            if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else {
                try command.run()
            }
            return Exit(status: 0)
        } catch {
            var exit = Self.exit(for: error)
            if exit.status == Exit.usageStatus, TodoWord.areTaken(by: arguments) { exit.text += TodoWord.hint + "\n" }
            return exit
        }
    }

    /// Moves the options that name a node behind the names of the commands, where the parser expects them:
    /// `--url U todos list` becomes `todos list --url U`.
    private static func commandFirst(_ arguments: [String]) -> [String] {
        var (names, options, rest) = ([String](), [String](), arguments[...])
        var commands = configuration.subcommands
        while let first = rest.first, !commands.isEmpty {
            if let command = commands.first(where: { name(of: $0) == first }) {
                names.append(rest.removeFirst())
                commands = command.configuration.subcommands
                continue
            }
            guard let option = CommandLineNames.optionName(in: first),
                option == "json" || NodeOptions.names.contains(option)
            else { break }
            let count = option == "json" || first.contains("=") ? 1 : 2
            options += rest.prefix(count)
            rest = rest.dropFirst(count)
        }
        // A word behind the options may be a misspelt command, which deserves its own message.
        let isMisspelt = names.isEmpty && rest.first?.hasPrefix("-") == false
        return isMisspelt ? rest + options : names + options + rest
    }

    /// The flags of a node, and the other subcommands. The library itself shows the flags only in the help of `serve`.
    private static var help: String {
        let groups = configuration.groupedSubcommands.map { group in
            let lines = group.subcommands.filter { $0.configuration.shouldDisplay }
                .map { "  \(name(of: $0))".padded(to: 26) + $0.configuration.abstract + "\n" }
            return "\n\(group.name.uppercased()) SUBCOMMANDS:\n" + lines.joined()
        }
        return helpMessage(for: ServeCommand.self).endingInNewline + groups.joined()
            + "\nSee 'auto-cluster-sync help <subcommand>'. Every option takes one dash or two.\n"
    }

    private static func name(of command: any ParsableCommand.Type) -> String {
        command.configuration.commandName ?? command._commandName
    }

    static func exit(for error: any Error) -> Exit {
        if let error = error as? ConfigurationError { return Exit(status: Exit.usageStatus, text: "\(error)\n") }
        // A reader such as `head` has had enough. Shells report this status for other programs then.
        if (error as? SystemFailure)?.code == EPIPE { return Exit(status: 128 + SIGPIPE) }
        switch exitCode(for: error) {
        case .success: return Exit(status: 0, text: fullMessage(for: error).endingInNewline)
        case .validationFailure: return Exit(status: Exit.usageStatus, text: fullMessage(for: error).endingInNewline)
        case let code where error is ExitCode: return Exit(status: code.rawValue)
        case let code: return Exit(status: code.rawValue, text: "\(error)".endingInNewline)
        }
    }
}

extension String {
    /// The text with at least one blank behind it.
    func padded(to width: Int) -> String {
        self + String(repeating: " ", count: max(1, width - utf8.count))
    }

    fileprivate var endingInNewline: String { isEmpty || hasSuffix("\n") ? self : self + "\n" }
}
