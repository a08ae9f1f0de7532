internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSOperations
internal import ACSREST
internal import ACSReplicatedData
internal import ArgumentParser
internal import AutoClusterSyncNode
internal import NIOCore

/// Shows, restores and drops the todos and records that a node has set aside as a guest.
struct RescuedCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rescued", abstract: "Lists, restores or drops what a returning node has set aside.",
        discussion: """
            A node that was evicted, or starts on an old file, may have todos and records that the cluster no longer has. \
            Most of them were deleted meanwhile. A node that was away during 'drop' or 'compact' has the records with writes \
            that the command had not seen. The node keeps them apart until you decide. Each node has its own.
            """, subcommands: [List.self, Restore.self, Drop.self], helpNames: CommandLineNames.help)

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration.ofOperator(
            "list", "Prints the rescued todos and records of a running node.",
            "Each is one line of JSON, as 'export' writes it, with or without --json. A record also has _collection. "
                + "One that was rescued several times has a line for each copy, the latest first.",
            failure: "the list is incomplete")

        @Option(
            name: CommandLineNames.both("collection"),
            help: ArgumentHelp("Only the records of this collection.", valueName: "name"))
        var collection: String?
        @OptionGroup var node: NodeOptions
        @OptionGroup var result: ResultOptions

        func run() async throws {
            try await NodeClient.with(node) { client in
                var output = LineOutput()
                var splitter = LineSplitter()
                let start: String? = collection.map { "{\"\(UserRecord.collectionMember)\":\"\($0)\"" }
                try await client.download(.listRescued) { piece, _ in
                    guard let start else { return try output.write(piece) }
                    var chosen = ByteBuffer()
                    for line in splitter.lines(endingIn: piece) where line.starts(with: start.utf8) {
                        chosen.writeBytes(line)
                        chosen.writeStaticString("\n")
                    }
                    try output.write(chosen)
                }
            }
        }
    }

    struct Restore: AsyncParsableCommand {
        static let configuration = CommandConfiguration.ofOperator(
            "restore", "Creates rescued todos and records again, for the whole cluster.",
            "One whose extern_id or id exists stays among the rescued ones. With --force, a record replaces the existing one. "
                + "Of several copies of a record, the latest is restored, and the others stay.",
            failure: "a chosen one was not restored")

        @OptionGroup var choice: Choice
        @OptionGroup var force: ForceOption

        func run() async throws {
            let advice: String = force.isGiven ? "" : ". To replace a record that exists, add --force"
            try await choice.call(
                .restoreRescued, "Restored", force: force.json,
                otherwise: "exist already, or are not among the rescued ones" + advice)
        }
    }

    struct Drop: AsyncParsableCommand {
        static let configuration = CommandConfiguration.ofOperator(
            "drop", "Discards rescued todos and records for good.",
            "'rescued list > FILE' keeps a copy that 'import' can read; records need its --collection.",
            failure: "a chosen one was not dropped")

        @OptionGroup var choice: Choice

        func run() async throws {
            try await choice.call(.dropRescued, "Dropped", otherwise: "are not among the rescued ones")
        }
    }

    /// Some rescued todos or records of one node.
    struct Choice: ParsableArguments {
        @Argument(help: ArgumentHelp("The todos; with --collection, the ids of records.", valueName: "extern-id"))
        var externIDs: [String] = []
        @Option(
            name: CommandLineNames.both("collection"), help: ArgumentHelp("The records' collection.", valueName: "name")
        )
        var collection: String?
        @Flag(help: "All rescued todos and records.") var all = false
        @OptionGroup var node: NodeOptions
        @OptionGroup var result: ResultOptions

        func validate() throws {
            guard all == externIDs.isEmpty else { throw ValidationError("name some todos or records, or give --all") }
            guard !all || collection == nil else { throw ValidationError("--all and --collection exclude each other") }
        }

        /// `otherwise`: why chosen todos may be left out.
        func call(_ operation: Operation, _ verb: String, force: JSONValue? = nil, otherwise: String) async throws {
            let names = externIDs.map { id in JSONValue.string(collection.map { "\($0)/\(id)" } ?? id) }
            let body: JSONValue = .object(ifAny: [
                collection == nil ? "extern_ids" : "records": .array(names), "all": .boolean(all), "force": force,
            ])
            let answer = try await NodeClient.with(node) { try await $0.call(operation, body) }
            let (count, remaining) = (answer.integer("count") ?? 0, answer.integer("remaining") ?? 0)
            try result.show("\(verb): \(count). Still rescued: \(remaining).", .object(answer))
            guard all ? remaining == 0 : count == Set(externIDs.map { Array($0.utf8) }).count else {
                let advice: String = collection == nil && !all ? ". For records, name their --collection" : ""
                throw CommandFailure(
                    "some of the chosen \(collection == nil ? "todos" : "records") \(otherwise)\(advice)")
            }
        }
    }
}
