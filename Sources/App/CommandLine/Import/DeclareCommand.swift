internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSReplicatedData
internal import ACSStore
internal import ArgumentParser

/// Proposes the declarations of collections from a file.
struct DeclareCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "declare", "Proposes collections for CSV, TSV, JSON, JSON lines or an SQLite database.",
        """
        Writes YAML for the configuration, or for its collections_file. Each column gets the narrowest type that changes \
        none of its values, so 007 stays a string. The columns id and created_at belong to every record, and are left out. \
        Each table of a database becomes a collection, with its indexes, references, times and JSON. 'search' names the \
        strings that hold no ids.

        What this command accepts, 'import' takes whole with the same options. Each guess is named on the standard error.

        Of a backup, it prints the declarations that its node had, and names the roles and settings that they need. \
        With --url, --port or --token-file in place of a file, it prints the declarations in force on that node.
        """, failure: "the file has a fault, or the node does not answer")

    @Argument(help: "The file; - is the standard input.", completion: .file()) var file = "-"
    @Option(
        name: CommandLineNames.both("collection"),
        help: ArgumentHelp(
            "The collection's name. The default comes from the name of the file. Of a database, only this table.",
            valueName: "name"))
    var collection: String?
    @OptionGroup var options: ReadingOptions
    @OptionGroup var node: NodeOptions

    /// The environment names no node here, since the command then reads the standard input.
    private var asksNode: Bool { node.givenURL != nil || node.port != nil || node.tokenFile != nil }

    func validate() throws {
        if let collection { try Self.check(name: collection) }
        guard !asksNode || file == "-" && collection == nil else {
            throw ValidationError("a node's declarations come whole: give neither a file nor --collection with --url")
        }
    }

    func run() async throws {
        guard !asksNode else {
            let answer: JSONObject = try await NodeClient.with(node) { try await $0.call(.showDeclarations, nil) }
            if let warning = ApplyCommand.newerFileWarning(in: answer) {
                TerminalProgress.warn(Terminal.errors.paint(warning, .warning))
            }
            return try ResultOptions.write(answer.string("yaml") ?? "")
        }
        let (yaml, notes): (String, [String]) = try Self.proposal(
            for: file, collection: collection, options: options)
        notes.forEach(TerminalProgress.warn)
        try ResultOptions.write(yaml)
    }

    /// The default name of the collection for a file that is no database. `shop/Runways-2021.csv` gives `runways_2021`.
    static func collection(for path: String) -> String {
        let stem = path.split(separator: "/").last?.prefix { $0 != "." } ?? ""
        return path == "-" ? "records" : ColumnNames.field(for: String(stem)).lowercased()
    }

    /// A whole document for `collections_file`, and sentences on its guesses.
    static func proposal(for path: String, collection: String?, options: ReadingOptions) throws
        -> (yaml: String, notes: [String])
    {
        if let carried = try CarriedDeclarations(path) {
            guard collection == nil else {
                throw ValidationError("--collection does not apply to a backup, whose declarations belong together")
            }
            return (carried.yaml, carried.notes)
        }
        let reading: FileReading = options.reading
        var (sources, otherNotes): ([RecordSource], [String]) = ([], [])
        var references: DatabaseReferences = DatabaseReferences()
        if let database = try DatabaseSource(path, collection: collection, reading: reading) {
            let hasNarrow: Bool = database.sources.contains { $0.table?.isTooWide == false }
            for source in database.sources {
                if hasNarrow, source.table?.isTooWide == true {
                    otherNotes.append(source.locate(wideNote(for: source.collection)))
                } else {
                    sources.append(source)
                }
            }
            references = DatabaseReferences(try database.foreignKeys(), among: sources)
            otherNotes += database.notes
            otherNotes.append(
                "Ids and strings sort as texts, so 10 comes before 9. No node enforces a reference or cascades a delete."
            )
        } else {
            let name: String = collection ?? Self.collection(for: path)
            try check(name: name)
            sources = [try RecordSource(file: path, collection: name, reading: reading)]
        }
        guard sources.count <= CollectionDeclaration.maximumCount else {
            throw CommandFailure(
                "the database has \(sources.count) tables, and a node at most \(CollectionDeclaration.maximumCount) "
                    + "collections; name each table that you need with --collection")
        }
        let progress: TerminalProgress = TerminalProgress()
        defer { progress.clear() }
        var (yaml, notes): (String, [String]) = ("collections:\n", [])
        for source in sources {
            do {
                let proposal: ProposedDeclaration = try ProposedDeclaration(source, references: references) {
                    progress.replace(with: source.locate("Read \($0) records"))
                }
                yaml += proposal.yaml(options: options.words)
                notes += proposal.notes.map(source.locate)
            } catch { throw CommandFailure(source.locate("\(error)")) }
        }
        return (yaml, notes + otherNotes)
    }

    private static func wideNote(for collection: String) -> String {
        "Left out, since a collection has at most \(CollectionLayout.maxFieldCount) fields. Declare the collection "
            + "\(collection) with the columns that you need; 'import --force' leaves out the others."
    }

    /// Refuses what `--collection` cannot be.
    static func check(name: String) throws {
        guard RowKey.isCollectionName(name.utf8) else {
            throw ValidationError(
                "--collection takes at most \(RowKey.maxNameBytes) of a-z, 0-9 and _, with a letter first")
        }
        guard !CollectionLayout.isReserved(name), !CollectionLayout.hidesFunction(name) else {
            throw ValidationError(
                "a node needs the name \(name) for a table of its own; choose another with --collection")
        }
    }
}
