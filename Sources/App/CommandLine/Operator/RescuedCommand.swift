internal import ArgumentParser
internal import Commands
internal import Glibc
internal import NIOCore
internal import Operations

/// Shows, restores and drops the todos that a node has set aside as a guest.
struct RescuedCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rescued", abstract: "Lists, restores or drops the todos that a returning node has set aside.",
        discussion: """
            A node that was evicted, or starts on an old file, may have todos that the cluster no longer has. Most of them \
            were deleted meanwhile. The node keeps them apart until you decide. Each node has its own rescued todos.
            """, subcommands: [List.self, Restore.self, Drop.self], helpNames: CommandLineNames.help)

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration.ofOperator(
            "list", "Prints the rescued todos of a running node.",
            "Each todo is one line of JSON, as 'export' writes it, with or without --json.",
            failure: "the list is incomplete")

        @OptionGroup var node: NodeOptions
        @OptionGroup var result: ResultOptions

        func run() async throws {
            try await NodeClient.with(node) { client in
                try await client.download(.listRescued) { piece, _ in
                    try piece.write(to: STDOUT_FILENO, named: "the standard output")
                }
            }
        }
    }

    struct Restore: AsyncParsableCommand {
        static let configuration = CommandConfiguration.ofOperator(
            "restore", "Creates rescued todos again, for the whole cluster.",
            "A todo whose extern_id exists stays among the rescued ones.", failure: "a chosen todo was not restored")

        @OptionGroup var choice: Choice

        func run() async throws {
            try await choice.call(
                .restoreRescued, "Restored", otherwise: "exist already, or are not among the rescued ones")
        }
    }

    struct Drop: AsyncParsableCommand {
        static let configuration = CommandConfiguration.ofOperator(
            "drop", "Discards rescued todos for good.", "'rescued list > FILE' keeps a copy that 'import' can read.",
            failure: "a chosen todo was not dropped")

        @OptionGroup var choice: Choice

        func run() async throws {
            try await choice.call(.dropRescued, "Dropped", otherwise: "are not among the rescued ones")
        }
    }

    /// Some rescued todos of one node.
    struct Choice: ParsableArguments {
        @Argument(help: ArgumentHelp("The todos.", valueName: "extern-id")) var externIDs: [String] = []
        @Flag(help: "All rescued todos.") var all = false
        @OptionGroup var node: NodeOptions
        @OptionGroup var result: ResultOptions

        func validate() throws {
            guard all == externIDs.isEmpty else { throw ValidationError("name some todos, or give --all") }
        }

        /// `otherwise`: why chosen todos may be left out.
        func call(_ operation: Operation, _ verb: String, otherwise: String) async throws {
            let body: JSONValue = ["extern_ids": .array(externIDs.map { .string($0) }), "all": .boolean(all)]
            let answer = try await NodeClient.with(node) { try await $0.call(operation, body) }
            let (count, remaining) = (answer.integer("count") ?? 0, answer.integer("remaining") ?? 0)
            try result.show("\(verb): \(count). Still rescued: \(remaining).", .object(answer))
            guard all ? remaining == 0 : count == Set(externIDs.map { Array($0.utf8) }).count else {
                throw CommandFailure("some of the chosen todos \(otherwise)")
            }
        }
    }
}
