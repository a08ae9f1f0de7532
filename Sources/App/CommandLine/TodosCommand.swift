internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSOperations
internal import ACSREST
internal import ArgumentParser

/// The todos of a running node, for people without curl.
struct TodosCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "todos", abstract: "Lists, adds, edits, completes or removes todos.",
        discussion: "The id of a todo is its extern_id, which is the same on every node.",
        subcommands: [List.self, Add.self, Edit.self, Done.self, Remove.self], helpNames: CommandLineNames.help)

    struct List: AsyncParsableCommand {
        enum Filter: EnumerableFlag {
            case open, done

            static func name(for value: Self) -> NameSpecification { CommandLineNames.both("\(value)") }
        }

        static let configuration = CommandConfiguration.ofOperator(
            "list", "Prints the todos, newest first.", "With --json each todo is one line.",
            failure: "the list is incomplete")

        @Flag(help: "Only the open todos, or only the completed ones.") var filter: Filter?
        @Option(
            name: CommandLineNames.both("limit"), help: ArgumentHelp("At most this many todos.", valueName: "count"))
        var limit: Int?
        @OptionGroup var node: NodeOptions
        @OptionGroup var result: ResultOptions

        func validate() throws { guard limit ?? 1 > 0 else { throw ValidationError("--limit must be at least 1") } }

        func run() async throws {
            var remaining = limit ?? .max
            var next: String? =
                "limit=\(min(remaining, TodoList.chunkCount))" + (filter.map { "&completed=\($0 == .done)" } ?? "")
            var table = TextTable("ID", "STATE", "CREATED", "TODO")
            try await NodeClient.with(node) { client in
                while let query = next, remaining > 0 {
                    let page = try await client.page(.listTodos, query: query)
                    let todos = page.items.prefix(remaining)
                    for todo in todos where !result.json { table.add(Self.row(todo)) }
                    try result.show(lines: table.takeLines(for: .output), each: todos.map { .object($0) })
                    (next, remaining) = (page.next, remaining - todos.count)
                }
            }
        }

        private static func row(_ todo: JSONObject) -> [TextTable.Cell] {
            [
                .init(todo.string("extern_id")),
                todo.boolean("completed") == true ? .init("done", .good) : .init("open"),
                .init(todo.string("created_at").map(StatusText.date), .faint), .init(todo.string("todo")),
            ]
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration.ofOperator(
            "add", "Creates a todo.",
            "Prints 'Added' and the id; with --json, the todo.\n\nExample: auto-cluster-sync todos add Buy groceries",
            failure: "the todo was not created")

        @Argument(help: ArgumentHelp("The text of the todo.", valueName: "word")) var words: [TodoWord]
        @Option(name: CommandLineNames.both("id"), help: "The id of the todo. (default: a random one)") var id:
            TodoWord?
        @OptionGroup var node: NodeOptions
        @OptionGroup var result: ResultOptions

        func run() async throws {
            // These numbers have twelve digits in base 36.
            let id = id?.text ?? String(UInt64.random(in: (1 << 57)..<(1 << 62)), radix: 36)
            let body: JSONValue = ["extern_id": .string(id), "todo": .string(words.text)]
            let todo = try await NodeClient.with(node) { try await $0.call(.createTodo, body) }
            try result.show("Added \(id)", .object(todo))
        }
    }

    struct Edit: AsyncParsableCommand {
        static let configuration = CommandConfiguration.ofOperator(
            "edit", "Replaces the text of a todo.", "Example: auto-cluster-sync todos edit d1cc8xti5pne Buy oat milk",
            failure: "the todo is missing, or the node refuses")

        @Argument(help: "The todo, as 'todos list' names it.") var id: TodoWord
        @Argument(help: ArgumentHelp("The new text.", valueName: "word")) var words: [TodoWord]
        @OptionGroup var node: NodeOptions
        @OptionGroup var result: ResultOptions

        func run() async throws {
            try await TodosCommand.call(
                .updateTodoByExternID, ["todo": .string(words.text)], "Edited", on: [id], node, result)
        }
    }

    struct Done: AsyncParsableCommand {
        static let configuration = Choice.described("done", "Marks todos as completed.")

        @Flag(name: CommandLineNames.both("undo"), help: "Mark them as open again.") var undo = false
        @OptionGroup var choice: Choice

        func run() async throws {
            try await choice.call(
                .updateTodoByExternID, ["completed": .boolean(!undo)], undo ? "Reopened" : "Completed")
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = Choice.described("rm", "Deletes todos.")

        @OptionGroup var choice: Choice

        func run() async throws { try await choice.call(.deleteTodoByExternID, nil, "Removed") }
    }

    /// Some todos of one node.
    struct Choice: ParsableArguments {
        @Argument(help: ArgumentHelp("The todos, as 'todos list' names them.", valueName: "id")) var ids: [TodoWord]
        @OptionGroup var node: NodeOptions
        @OptionGroup var result: ResultOptions

        static func described(_ name: String, _ abstract: String) -> CommandConfiguration {
            .ofOperator(
                name, abstract, "A missing todo does not stop the work on the others. Each todo gets one line.",
                failure: "a todo is missing, or the node refuses")
        }

        func call(_ operation: Operation, _ body: JSONValue?, _ verb: String) async throws {
            try await TodosCommand.call(operation, body, verb, on: ids, node, result)
        }
    }

    private static func call(
        _ operation: Operation, _ body: JSONValue?, _ verb: String, on ids: [TodoWord], _ node: NodeOptions,
        _ result: ResultOptions
    ) async throws {
        var missing: [String] = []
        try await NodeClient.with(node) { client in
            for id in ids.map(\.text) {
                var operation = operation
                operation.path = operation.path.prefix { $0 != "{" } + PercentEncoding.encode(id)
                do {
                    let todo = try await client.call(operation, body)
                    try result.show("\(verb) \(id)", body == nil ? ["extern_id": .string(id)] : .object(todo))
                } catch let refusal as NodeRefusal where refusal.status == 404 { missing.append(id) }
            }
        }
        guard missing.isEmpty else { throw CommandFailure("no such todo: \(missing.joined(separator: ", "))") }
    }
}
