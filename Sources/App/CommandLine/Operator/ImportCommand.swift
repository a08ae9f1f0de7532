internal import ArgumentParser
internal import Commands
internal import NIOCore
internal import Operations

/// Creates todos on a running node from a file.
struct ImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "import", "Creates todos on a running node from CSV, TSV, JSON or JSON lines.",
        """
        Each row or object needs extern_id and todo, and may have completed and created_at. A table needs a header \
        with these names. The content decides the format and the separator. The output of 'export', \
        'todos list --json' and GET /todos fits as it is.

        A todo whose extern_id exists stays as it is, so an import can be repeated. A deleted todo is created again. \
        The import stops at the first fault and names its line; the todos before it are imported.
        """, failure: "the import is incomplete")

    @Argument(help: "The file; - is the standard input.", completion: .file()) var file = "-"
    @Option(
        name: CommandLineNames.both("encoding"),
        help: ArgumentHelp("utf-8 (the default) or windows-1252. UTF-16 is recognized without it.", valueName: "name"),
        transform: Self.encoding(named:))
    var encoding: TextEncoding?
    @Option(
        name: CommandLineNames.both("date-order"),
        help: ArgumentHelp("dmy or mdy: how to read a date such as 01/02/2026.", valueName: "order"),
        transform: Self.dateOrder(named:))
    var dateOrder: FieldTime.DateOrder?
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        let input = try InputFile(file)
        try await NodeClient.with(node) { client in
            var importer = Importer(client)
            do {
                var todos = try TodoFile(encoding: encoding ?? .utf8, dateOrder: dateOrder) {
                    try input.nextPiece().map { Array($0.readableBytesView) }
                }
                defer { todos.notes.forEach(TerminalProgress.warn) }
                try await importer.run(&todos)
            } catch {
                throw CommandFailure(
                    "\(error)\nThe import is incomplete. \(importer.summary). "
                        + "It is safe to run it again: it skips the todos that exist.")
            }
            if importer.createdCount + importer.skippedCount == 0 { TerminalProgress.warn("The input has no todos.") }
            try result.show(
                importer.summary,
                ["created": .integer(importer.createdCount), "skipped": .integer(importer.skippedCount)])
        }
    }

    private static func encoding(named name: String) throws -> TextEncoding {
        switch FieldNames.key(name) {
        case "utf8": return .utf8
        case "windows1252", "cp1252", "latin1", "iso88591": return .windows1252
        default:
            throw ValidationError(
                "expected utf-8 or windows-1252. UTF-16 needs no option; convert others with 'iconv -f NAME -t utf-8'")
        }
    }

    private static func dateOrder(named name: String) throws -> FieldTime.DateOrder {
        guard let order = FieldTime.DateOrder(rawValue: name.lowercased()) else {
            throw ValidationError("expected dmy or mdy")
        }
        return order
    }
}
