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

        A todo whose extern_id exists stays as it is, so an import can be repeated. A deleted todo is created again. \
        The import stops at the first fault and names its line; the todos before it are imported.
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
    @Flag(name: CommandLineNames.both("dry-run"), help: "Only tell what would change, and count the faulty rows.")
    var isDryRun: Bool = false
    @Flag(
        name: CommandLineNames.both("yes"),
        help: "Do not ask before --replace deletes most of a collection, or while a member is missing.")
    var isConfirmed: Bool = false
    @Flag(
        name: CommandLineNames.both("force"),
        help: "Set exported counters although a member is missing. Increments that only it has can count twice.")
    var isForced: Bool = false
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
        try await NodeClient.with(node) { client in
            let sources: [RecordSource] = try await wanted(among: all, client)
            database?.notes.forEach(TerminalProgress.warn)
            // A missing declaration, a repeated key or the answer no stops the command before it has written any table.
            let declarations: [CollectionDeclaration] = try await client.declarations(of: sources.map(\.collection))
            var absent = AbsentReplicas()
            if replaces, let first = declarations.first {
                try await absent.find {
                    try await client.call(.importRecords(into: first.name), ["dry_run": .boolean(true)])
                }
            }
            var warned: [AbsentReplicas] = []
            for (source, declaration) in zip(sources, declarations) {
                try await check(source, declaration, client)
                warned.append(try await announceDeletes(of: source, declaration, absent, client))
            }
            var failures: [String] = []
            for (index, source) in sources.enumerated() {
                do {
                    try await importRecords(from: source, declarations[index], warned[index], client)
                } catch let failure as CommandFailure where isDryRun {
                    failures.append("\(failure)")
                }
            }
            if !failures.isEmpty { throw CommandFailure(failures.joined(separator: "\n")) }
        }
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

    private func importTodos(from input: InputFile, _ client: NodeClient) async throws {
        let importer: Importer = Importer(client, into: nil, updates: false, isDryRun: isDryRun)
        do {
            try await importer.sendTodos(of: input, reading: options.reading)
        } catch {
            await importer.finish(after: error)
            let advice: String = error is RecordFault ? "Correct this, and run" : "It is safe to run"
            throw CommandFailure(
                "\(error)\n\(importer.failureSummary) \(advice) it again: it skips the todos that exist."
                    + (error is RecordFault && importer.isEmpty ? "\nA file of records needs --collection." : ""))
        }
        await importer.finish()
        if importer.isEmpty { TerminalProgress.warn("The input has no todos.") }
        try show(importer)
    }

    /// Throws for an update that sets no field. Before it writes to a collection with a `key`, throws at any fault.
    private func check(_ source: RecordSource, _ declaration: CollectionDeclaration, _ client: NodeClient)
        async throws
    {
        do {
            if mode != .skip {
                var start = try CollectionFile(
                    source.fitted(to: declaration), into: declaration, mode: mode, isLast: false)
                try start.demandField()
            }
            guard !declaration.key.isEmpty, !isDryRun else { return }
            var records: CollectionFile = try await collectionFile(source, into: declaration, client, isLast: false)
            try await makeImporter(into: declaration, isDryRun: true, client).check(&records)
        } catch {
            throw CommandFailure("\(source.locate("\(error)"))\nNothing is changed.")
        }
    }

    private func makeImporter(into declaration: CollectionDeclaration, isDryRun: Bool, _ client: NodeClient) -> Importer
    {
        Importer(
            client, into: declaration.name, updates: mode != .skip, replaces: replaces, isDryRun: isDryRun,
            isForced: isForced)
    }

    private func importRecords(
        from source: RecordSource, _ declaration: CollectionDeclaration, _ known: AbsentReplicas, _ client: NodeClient
    ) async throws {
        let importer: Importer = makeImporter(into: declaration, isDryRun: isDryRun, client)
        let setsCounters: Bool
        do {
            var records: CollectionFile = try await collectionFile(source, into: declaration, client, isLast: true)
            try await importer.send(&records, of: source, deletesOthers: replaces)
            setsCounters = records.namesCounters
        } catch {
            await importer.finish(after: error)
            // With a key, `check` would keep all of the source out.
            let outcome: String = isDryRun && !declaration.key.isEmpty ? "Nothing is changed." : importer.failureSummary
            throw CommandFailure("\(source.locate("\(error)"))\n\(outcome)")
        }
        await importer.finish()
        var absent: AbsentReplicas = known
        absent.note(importer.notAsked)
        if importer.hasDeleted { absent.warn("Their changes to the deleted records are lost.") }
        if setsCounters {
            var counting = AbsentReplicas()
            counting.note(importer.notAsked)
            counting.warn(
                "In the records that stay, increments that only they have count on top of the imported counters.")
        }
        try show(importer, naming: collection == nil ? declaration.name : nil, absent)
    }

    /// `isLast`: see `RecordSource.open`.
    private func collectionFile(
        _ source: RecordSource, into declaration: CollectionDeclaration, _ client: NodeClient, isLast: Bool
    )
        async throws -> CollectionFile
    {
        let stored: StoredRecords? = try await client.storedRecords(for: source, declaration, mode: mode)
        return try CollectionFile(
            source.fitted(to: declaration), into: declaration, mode: mode, isLast: isLast, stored: stored,
            isVerbatim: isVerbatim, defersToNode: true)
    }

    /// Warns before `--replace` deletes records while replicas are absent. Asks a person at a terminal then, and before it
    /// deletes more than half of a collection. That takes a reading of its own. Returns `found` after the warning.
    private func announceDeletes(
        of source: RecordSource, _ declaration: CollectionDeclaration, _ found: AbsentReplicas, _ client: NodeClient
    ) async throws -> AbsentReplicas {
        let asks: Bool = !isDryRun && !isConfirmed && file != "-" && Question.canBeAsked
        guard replaces, asks || !found.isEmpty else { return found }
        let (lackingCount, count): (Int, Int) = try await countLacking(in: source, declaration, client)
        guard lackingCount > 0 else { return found }
        let deletes: String =
            "--replace will delete \(lackingCount) of the \(count.counted("record")) in \(declaration.name)."
        var absent: AbsentReplicas = found
        absent.warn("\(deletes) Their changes to these records are then lost, and no undo brings those back.")
        if asks, !absent.isEmpty || 2 * lackingCount > count { try Question.demand(absent.isEmpty ? deletes : nil) }
        return absent
    }

    /// How many of the stored records the source lacks. None if the import will stop before its deletes.
    private func countLacking(in source: RecordSource, _ declaration: CollectionDeclaration, _ client: NodeClient)
        async throws -> (lacking: Int, all: Int)
    {
        let ids: ScratchSet
        do {
            var records: CollectionFile = try await collectionFile(source, into: declaration, client, isLast: false)
            ids = try records.readIDs()
        } catch is RecordFault {
            return (0, 0)
        }
        guard ids.count > 0 || source.table != nil else { return (0, 0) }
        var (count, lackingCount): (Int, Int) = (0, 0)
        try await client.eachPageOfIDs(of: declaration.name) { stored in
            count += stored.count
            lackingCount += try stored.count { try !ids.contains($0) }
        }
        return (lackingCount, count)
    }

    /// `name`: the collection, where the command imports several.
    private func show(_ importer: Importer, naming name: String? = nil, _ absent: AbsentReplicas = AbsentReplicas())
        throws
    {
        let summary: String = (name.map { "\($0): " } ?? "") + importer.summary
        var members: [(String, JSONValue)] = (name.map { [("collection", JSONValue.string($0))] } ?? []) + importer.json
        if let names = absent.json { members.append(("not_asked", names)) }
        try result.show(([summary] + importer.examples).joined(separator: "\n"), .object(JSONObject(members)))
    }
}
