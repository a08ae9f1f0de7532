internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSStore
internal import ArgumentParser
internal import AutoClusterSyncNode
internal import NIOCore

/// Creates records or todos on a running node from a file.
struct ImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "import", "Creates records or todos from CSV, TSV, JSON or JSON lines.",
        """
        With --collection, each column goes into the declared field of its name, and an empty cell is null. A record \
        whose id exists is skipped. An unchanged line of 'export' comes back as it was, whatever the declaration is now.

        For todos, each row or object needs extern_id and todo, and may have completed and created_at. A table needs a header \
        with these names. The content decides the format and the separator. The output of 'export', \
        'todos list --json' and GET /todos fits as it is.

        A todo whose extern_id exists stays as it is, so an import can be repeated. A deleted todo is created again. \
        The import stops at the first fault and names its line; the todos before it are imported.
        """, failure: "the import is incomplete")

    @Argument(help: "The file; - is the standard input.", completion: .file()) var file = "-"
    @Option(
        name: CommandLineNames.both("collection"),
        help: ArgumentHelp("Import records into this declared collection, not todos.", valueName: "name"))
    var collection: String?
    @Option(
        name: CommandLineNames.both("id"),
        help: ArgumentHelp("The column with the records' ids, if not id.", valueName: "column"))
    var id: String?
    @Flag(name: CommandLineNames.both("update"), help: "Where a record exists, write the fields that differ.")
    var updates = false
    @Flag(name: CommandLineNames.both("replace"), help: "Like --update; then delete the records that the file lacks.")
    var replaces = false
    @OptionGroup var text: EncodingOption
    @Option(
        name: CommandLineNames.both("date-order"),
        help: ArgumentHelp("dmy or mdy: how to read a date such as 01/02/2026.", valueName: "order"),
        transform: Self.dateOrder(named:))
    var dateOrder: FieldTime.DateOrder?
    @Option(
        name: CommandLineNames.both("decimal-mark"),
        help: ArgumentHelp("point or comma: how to read a number such as 1.250 in a table.", valueName: "mark"),
        transform: Self.decimalMark(named:))
    var decimalMark: DecimalMark?
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func validate() throws {
        if collection == nil, id != nil || updates || replaces {
            throw ValidationError("--id, --update and --replace need --collection")
        }
    }

    func run() async throws {
        let input = try InputFile(file)
        try await NodeClient.with(node) { client in
            let importer: Importer = Importer(client, into: collection, updates: updates || replaces)
            if let collection {
                try await importRecords(of: try await client.declaration(of: collection), from: input, importer, client)
            } else {
                try await importTodos(from: input, importer)
            }
            try result.show(importer.summary, importer.json)
        }
    }

    private func importTodos(from input: InputFile, _ importer: Importer) async throws {
        var isEmpty: Bool { importer.tally.created + importer.tally.skipped == 0 }
        do {
            var todos = try TodoFile(encoding: text.encoding ?? .utf8, dateOrder: dateOrder) {
                try input.nextPiece().map { Array($0.readableBytesView) }
            }
            defer { todos.notes.forEach(TerminalProgress.warn) }
            try await importer.run { try todos.next() }
        } catch {
            let advice: String = error is RecordFault ? "Correct this, and run" : "It is safe to run"
            throw CommandFailure(
                "\(error)\nThe import is incomplete. \(importer.summary). \(advice) it again: it skips the todos that exist."
                    + (error is RecordFault && isEmpty ? "\nA file of records needs --collection." : ""))
        }
        if isEmpty { TerminalProgress.warn("The input has no todos.") }
    }

    private func importRecords(
        of declaration: CollectionDeclaration, from input: InputFile, _ importer: Importer, _ client: NodeClient
    ) async throws {
        let (collection, fields) = (declaration.name, declaration.layout.fields.map { ($0.name, $0.type) })
        do {
            let stored: [String] = declaration.fields.map { String(decoding: $0.column.storedName, as: UTF8.self) }
            let names = CollectionFile.names(of: collection, fields: fields.map(\.0) + stored, idColumn: id)
            var records = CollectionFile(
                try text.reader(of: input, names: names), fields: fields, idColumn: id, dateOrder: dateOrder)
            (records.needsIDs, records.clearsMissingFields) = (id != nil || updates || replaces, replaces)
            (records.collection, records.conversion.decimalMark) = (collection, decimalMark)
            (records.hasExpiry, records.schema) = (declaration.layout.hasExpiry, RecordRules(declaration).replace)
            records.exported = ExportedLines(into: declaration, clearsMissingFields: replaces)
            defer { records.notes.forEach(TerminalProgress.warn) }
            try await importer.run { try records.next() }
            guard replaces else { return }
            // A failed command leaves such a file.
            if records.ids.isEmpty { throw RecordFault("the input has no records, and --replace would delete all") }
            try await client.eachPageOfIDs(of: collection) { stored in
                var lacking: ArraySlice<String> = stored.filter { !records.ids.contains(ByteString($0)) }[...]
                try await importer.run(deletes: true) {
                    lacking.popFirst().map { (.string($0), Record(fields: [], line: 0)) }
                }
            }
        } catch { throw CommandFailure("\(error)\nThe import is incomplete. \(importer.summary).") }
    }

    private static func decimalMark(named name: String) throws -> DecimalMark {
        guard let mark = DecimalMark(rawValue: name.lowercased()) else {
            throw ValidationError("expected point or comma")
        }
        return mark
    }

    private static func dateOrder(named name: String) throws -> FieldTime.DateOrder {
        guard let order = FieldTime.DateOrder(rawValue: name.lowercased()) else {
            throw ValidationError("expected dmy or mdy")
        }
        return order
    }
}
