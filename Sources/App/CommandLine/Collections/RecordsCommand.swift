internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSReplicatedData
internal import ACSRuntime
internal import ArgumentParser
internal import AutoClusterSyncNode
internal import struct Foundation.UUID
internal import HTTPTypes
internal import NIOCore

/// The records of a running node, for people without curl.
struct RecordsCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "records", abstract: "Lists, gets, puts, patches or deletes the records of a collection.",
        subcommands: [List.self, Get.self, Put.self, Patch.self, Remove.self], helpNames: CommandLineNames.help)

    struct List: AsyncParsableCommand {
        static let configuration: CommandConfiguration = .ofOperator(
            "list", "Prints the records of a collection, or the rows of a view.",
            """
            With --json each record is one line.

            Example: auto-cluster-sync records list products 'q=green tea' price:lt=500 sort=-price
            """, failure: "the list is incomplete")

        @OptionGroup var target: Target
        @Argument(
            help: ArgumentHelp("Conditions and other parameters of a list, as in a URL.", valueName: "name=value"))
        var query: [String] = []
        @Option(
            name: CommandLineNames.both("limit"), help: ArgumentHelp("At most this many records.", valueName: "count"))
        var limit: Int?

        func validate() throws {
            guard limit ?? 1 > 0 else { throw ValidationError("--limit must be at least 1") }
            if let word = query.first(where: { !$0.contains("=") || $0.hasPrefix("limit=") }) {
                throw ValidationError(
                    "expected name=value, such as q=tea, or --limit; found \(RecordFault.quote(word))")
            }
        }

        func run() async throws {
            var remaining: Int = limit ?? .max
            let items: [String] = query.map { item in
                item.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                    .map { PercentEncoding.encode(String($0)) }.joined(separator: "=")
            }
            var next: String? = (items + ["limit=\(min(remaining, RecordSelection.maximumLimit))"]).joined(
                separator: "&")
            var (table, names): (TextTable?, [String]) = (nil, [])
            try await NodeClient.with(target.node) { client in
                while let query = next, remaining > 0 {
                    let page: (items: [JSONObject], next: String?) = try await client.page(
                        target.operation(.get), query: query)
                    let records: ArraySlice<JSONObject> = page.items.prefix(remaining)
                    for record in records where !target.result.json {
                        if table == nil {
                            names = record.members.map(\.name)
                            table = TextTable(names.map { $0.uppercased() })
                        }
                        table?.add(names.map { TextTable.Cell(RecordsCommand.text(of: record[$0] ?? .null)) })
                    }
                    try target.result.show(
                        lines: table?.takeLines(for: .output) ?? [], each: records.map(JSONValue.object))
                    (next, remaining) = (page.next, remaining - records.count)
                }
            }
        }
    }

    struct Get: AsyncParsableCommand {
        static let configuration: CommandConfiguration = .ofOperator(
            "get", "Prints one record.", "Example: auto-cluster-sync records get products tea",
            failure: "the record is missing, or the node refuses")

        @OptionGroup var target: Target
        @Argument(help: "The id of the record.") var id: String

        func run() async throws {
            let record: JSONObject = try await NodeClient.with(target.node) {
                try await $0.call(target.operation(.get, id: id), nil)
            }
            var table: TextTable = TextTable("FIELD", "VALUE")
            for member in record.members {
                table.add([TextTable.Cell(member.name), TextTable.Cell(RecordsCommand.text(of: member.value))])
            }
            try target.result.show(lines: table.takeLines(for: .output), .object(record))
        }
    }

    struct Put: AsyncParsableCommand {
        static let configuration: CommandConfiguration = .ofOperator(
            "put", "Creates a record, or replaces its fields.",
            """
            It changes no counter of an existing record: 'records patch' does that.

            Example: auto-cluster-sync records put products tea '{"name": "Tea", "price": 450}'
            """,
            failure: "the record was not written")

        @OptionGroup var write: Write

        func run() async throws {
            do { try await write.send(.put) } catch let refusal as NodeRefusal where refusal.status == 428 {
                let cause: Substring = refusal.description.prefix { $0 != ";" }
                throw CommandFailure("\(cause); leave it out, or set it by 'auto-cluster-sync records patch'")
            }
        }
    }

    struct Patch: AsyncParsableCommand {
        static let configuration: CommandConfiguration = .ofOperator(
            "patch", "Writes only the named fields of a record.",
            """
            A null clears a field. A counter takes a number, or {"$add": -2}.

            Example: auto-cluster-sync records patch products tea '{"stock": 80}'
            """, failure: "the record was not written")

        @OptionGroup var write: Write

        func run() async throws { try await write.send(.patch) }
    }

    /// The fields for one record.
    struct Write: ParsableArguments {
        @OptionGroup var target: Target
        @Argument(help: "The id of the record.") var id: String
        @Argument(help: "The fields, as a JSON object. With -, they come from the standard input.") var fields: String =
            "-"
        @OptionGroup var repetition: Repetition

        func send(_ method: HTTPRequest.Method) async throws {
            let text: String =
                fields == "-"
                ? try UnusableFile.read("/dev/stdin", key: "the fields", maximumBytes: Operation.maximumRecordBytes)
                    .text : fields
            let record: JSONObject = try await NodeClient.with(target.node) {
                try await $0.write(
                    target.operation(method, id: id), text: ByteBuffer(string: text), key: repetition.key)
            }
            try target.result.show("Wrote \(id)", .object(record))
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration: CommandConfiguration = {
            var configuration: CommandConfiguration = .ofOperator(
                "rm", "Deletes records.",
                "A missing record does not stop the work on the others. Each record gets one line.",
                failure: "a record is missing, or the node refuses")
            configuration.aliases = ["delete"]
            return configuration
        }()

        @OptionGroup var target: Target
        @Argument(help: ArgumentHelp("The ids of the records.", valueName: "id")) var ids: [String]
        @OptionGroup var repetition: Repetition

        func validate() throws {
            guard repetition.idempotencyKey == nil || ids.count == 1 else {
                throw ValidationError("--idempotency-key is for one id")
            }
        }

        func run() async throws {
            var missing: [String] = []
            try await NodeClient.with(target.node) { client in
                for id in ids {
                    do {
                        _ = try await client.write(target.operation(.delete, id: id), text: nil, key: repetition.key)
                        try target.result.show("Removed \(id)", ["id": .string(id)])
                    } catch let refusal as NodeRefusal where refusal.status == 404 { missing.append(id) }
                }
            }
            guard missing.isEmpty else {
                throw CommandFailure("no such record in \(target.collection): \(missing.joined(separator: ", "))")
            }
        }
    }

    /// The key of a write.
    struct Repetition: ParsableArguments {
        @Option(
            name: CommandLineNames.both("idempotency-key"),
            help: ArgumentHelp(
                "With the same key, the command counts once however often you run it within a week.", valueName: "key"
            ))
        var idempotencyKey: String?

        /// The given one, or a new one each time.
        var key: String { idempotencyKey ?? UUID().uuidString }

        func validate() throws {
            guard let key = idempotencyKey else { return }
            guard IdempotencyKey.isValid(key), !key.contains(" ")
            else { throw ValidationError("--idempotency-key takes 1 to 255 characters of ASCII, without blanks") }
        }
    }

    /// One collection of one node.
    struct Target: ParsableArguments {
        @Argument(help: "The name of the collection.") var collection: String
        @OptionGroup var node: NodeOptions
        @OptionGroup var result: ResultOptions

        func operation(_ method: HTTPRequest.Method, id: String? = nil) -> Operation {
            let path: [String] = [collection, id].compactMap { $0.map { PercentEncoding.encode($0) } }
            return Operation(
                id: "", method: method, path: "/api/" + path.joined(separator: "/"), summary: "",
                answer: Operation.Answer(status: method == .delete ? .noContent : .ok, note: ""))
        }
    }

    private static func text(of value: JSONValue) -> String? {
        if case .string(let text) = value { text } else { value == .null ? nil : String(buffer: value.text) }
    }
}
