internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSReplicatedData
internal import ACSStore
internal import ArgumentParser

/// Creates records or todos on a running node from a file.
struct ImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "import", "Creates records or todos from CSV, TSV, JSON, JSON lines or an SQLite database.",
        """
        With --collection, each column goes into the declared field of its name, and an empty cell is null. A record \
        whose id or unique key exists is skipped. With --update, a row for such a record needs only the fields that change, \
        and a file that sets no field is refused. \
        An unchanged line of 'export' comes back as it was, whatever the declaration is now. \
        An SQLite database needs no --collection: each table goes into the collection that 'declare' has proposed for it.

        For todos, each row or object needs extern_id and todo, and may have completed and created_at. A table needs a header \
        with these names. The content decides the format and the separator. The output of 'export', \
        'todos list --json' and GET /todos fits as it is.

        A todo whose extern_id exists stays as it is, so an import can be repeated. A deleted todo is created again.

        The command checks the whole input before it writes. At a fault it names the line, and writes nothing. It also \
        writes nothing if the import would lose data, unless you add --force.
        """, failure: "the import is incomplete")

    @Argument(help: "The file; - is the standard input.", completion: .file()) var file = "-"
    @Option(
        name: CommandLineNames.both("collection"),
        help: ArgumentHelp("Import records into this declared collection, not todos.", valueName: "name"))
    var collection: String?
    @Flag(name: CommandLineNames.both("update"), help: "Where a record exists, write the fields that differ.")
    var updates = false
    @Flag(name: CommandLineNames.both("replace"), help: "Like --update; then delete the records that the file lacks.")
    var replaces = false
    @Flag(
        name: CommandLineNames.both("dry-run"),
        help: "Only tell what would change or be lost, and count the faulty rows.")
    var isDryRun: Bool = false
    @Flag(name: CommandLineNames.both("yes"), help: "Has no effect, since the command asks no question.")
    var isConfirmed: Bool = false
    @OptionGroup var force: ForceOption
    @Flag(
        name: CommandLineNames.both("verbatim"),
        help: "Write a table's cells also where a spreadsheet seems to have damaged a stored value or id.")
    var isVerbatim: Bool = false
    @OptionGroup var options: ReadingOptions
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    private var mode: CollectionFile.Mode { replaces ? .replace : updates ? .update : .skip }

    func validate() throws {
        if options.makesNewIDs, mode != .skip {
            throw ValidationError("--update and --replace need ids, not --new-ids")
        }
    }

    func run() async throws {
        let database: DatabaseSource? = try DatabaseSource(file, collection: collection, reading: options.reading)
        let own: RecordSource? =
            try database == nil
            ? collection.map { try RecordSource(file: file, collection: $0, reading: options.reading) } : nil
        guard let all = database?.sources ?? own.map({ [$0] }) else {
            guard mode == .skip, !options.needsCollection else {
                throw ValidationError(
                    "--id, --new-ids, --header, --separator, --no-quotes, --null, --update and --replace need --collection"
                )
            }
            let input: InputFile = try InputFile(file, encoding: options.reading.encoding)
            return try await NodeClient.with(node) { try await importTodos(from: input, $0) }
        }
        try await NodeClient.with(node) { try await importRecords(from: all, of: database, $0) }
    }

    private func importTodos(from input: InputFile, _ client: NodeClient) async throws {
        let importer = Importer(into: ImportTarget(client, collection: nil, mode: .skip), isDryRun: isDryRun)
        let verdict: JSONObject
        do {
            try await importer.check(todosOf: input, reading: options.reading)
            verdict = try await importer.judge(isForced: force.isGiven)
        } catch {
            guard error is RecordFault else { throw CommandFailure("\(error)\nNothing is changed.") }
            throw CommandFailure(
                "\(error)\nNothing is changed. Correct this, and run it again."
                    + (importer.todoCount == 0 ? "\nA file of records needs --collection." : ""))
        }
        do { try await write(importer, after: verdict) } catch {
            throw CommandFailure(
                "\(error)\n\(Self.incomplete(importer)) It is safe to run it again: it skips the todos that exist.")
        }
        try show(importer, verdict)
    }

    /// A fault or a loss in any table stops the command before it has written another.
    private func importRecords(from all: [RecordSource], of database: DatabaseSource?, _ client: NodeClient)
        async throws
    {
        let sources: [RecordSource] = try await wanted(among: all, client)
        database?.notes.forEach(TerminalProgress.warn)
        let declarations: [CollectionDeclaration] = try await client.declarations(of: sources.map(\.collection))
        var omissions: [String] = collection == nil ? try database?.omissions(besides: sources) ?? [] : []
        var checked: [CheckedSource] = []
        var failures: [String] = []
        for (source, declaration) in zip(sources, declarations) {
            do {
                checked.append(try await check(source, declaration, omitting: omissions, client))
            } catch {
                failures.append(source.locate("\(error)"))
                // The user should know of all losses before accepting them.
                let isLoss: Bool = (error as? NodeRefusal)?.body.objects("losses").isEmpty == false
                guard isLoss || isDryRun && error is RecordFault else { break }
            }
            omissions = []
        }
        for table in checked where failures.isEmpty || isDryRun {
            do { try await write(table.importer, after: table.verdict) } catch {
                throw CommandFailure("\(table.source.locate("\(error)"))\n\(Self.incomplete(table.importer))")
            }
            let absent: [String] = table.importer.tally.notAsked.names.sorted()
            if table.setsCounters, !absent.isEmpty {
                let text: String =
                    "Warning: the node could not ask \(absent.joined(separator: ", ")). In the records that stay, "
                    + "increments that only they have count on top of the imported counters."
                TerminalProgress.warn(Terminal.errors.paint(text, .warning))
            }
            try show(table.importer, table.verdict, naming: collection == nil ? table.source.collection : nil)
        }
        if !failures.isEmpty { throw CommandFailure((failures + ["Nothing is changed."]).joined(separator: "\n")) }
    }

    /// Leaves out the optional tables that have no collection, and says so.
    private func wanted(among sources: [RecordSource], _ client: NodeClient) async throws -> [RecordSource] {
        guard sources.contains(where: { $0.table?.isOptional == true }) else { return sources }
        let declared: [String] = try await client.declarations().compactMap { $0.string("name") }
        guard sources.contains(where: { declared.contains($0.collection) }) else { return sources }
        return sources.filter { source in
            guard source.table?.isOptional == true, !declared.contains(source.collection) else { return true }
            TerminalProgress.warn(
                source.locate("Left out, since the node declares no collection \(source.collection)."))
            return false
        }
    }

    /// Reads the whole source, and lets the node judge its rows and its losses.
    private func check(
        _ given: RecordSource, _ declaration: CollectionDeclaration, omitting omissions: [String], _ client: NodeClient
    ) async throws -> CheckedSource {
        let source: RecordSource = try given.fitted(to: declaration)
        if mode != .skip {
            var start = try CollectionFile(source, into: declaration, mode: mode, isLast: false)
            try start.demandField()
        }
        let stored: StoredRecords? = try await client.storedRecords(for: given, declaration, mode: mode)
        var records = try CollectionFile(
            source, into: declaration, mode: mode, stored: stored, isVerbatim: isVerbatim, defersToNode: true)
        let importer = Importer(
            into: ImportTarget(client, collection: declaration.name, mode: mode), isDryRun: isDryRun)
        try await importer.check(&records, of: given)
        let verdict: JSONObject = try await importer.judge(isForced: force.isGiven, omitting: omissions)
        return CheckedSource(source: given, importer: importer, verdict: verdict, setsCounters: records.namesCounters)
    }

    /// Names the losses that `--force` has accepted before it writes.
    private func write(_ importer: Importer, after verdict: JSONObject) async throws {
        guard !isDryRun else { return }
        for message in verdict.objects("losses").compactMap({ $0.string("message") }) {
            TerminalProgress.warn(Terminal.errors.paint("Accepted by --force: \(message).", .warning))
        }
        try await importer.write()
    }

    private static func incomplete(_ importer: Importer) -> String {
        "The import is incomplete. \(importer.tally.summary)."
    }

    /// `name`: the collection, where the command imports several.
    private func show(_ importer: Importer, _ verdict: JSONObject, naming name: String? = nil) throws {
        let tally: ImportTally = importer.tally
        let summary: String = (name.map { "\($0): " } ?? "") + tally.summary
        let losses: [String] = isDryRun ? force.lines(ofLossesIn: verdict, isDryRun: true) : []
        var members: [(String, JSONValue)] = (name.map { [("collection", JSONValue.string($0))] } ?? []) + tally.json
        if let listed = verdict["losses"] { members.append(("losses", listed)) }
        try result.show(([summary] + tally.examples + losses).joined(separator: "\n"), .object(JSONObject(members)))
    }
}

/// A source that may be written.
private struct CheckedSource {
    let source: RecordSource
    let importer: Importer
    /// See `Importer.judge`.
    let verdict: JSONObject
    let setsCounters: Bool
}
