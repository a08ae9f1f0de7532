internal import ACSCommands
internal import ACSReplication
internal import ACSStore
internal import ArgumentParser
internal import Glibc
internal import NIOCore

/// Proposes the declaration of a collection from a file.
struct DeclareCommand: ParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "declare", "Proposes the declaration of a collection from CSV, TSV, JSON or JSON lines.",
        """
        Writes YAML for the configuration, or for its collections_file. Each column gets the narrowest type that changes \
        none of its values, so 007 stays a string. The columns id and created_at belong to every record, and are left out.
        """, failure: "the file has a fault")

    @Argument(help: "The file; - is the standard input.", completion: .file()) var file = "-"
    @Option(
        name: CommandLineNames.both("collection"),
        help: ArgumentHelp("The collection's name. The default comes from the name of the file.", valueName: "name"))
    var collection: String?
    @Option(name: CommandLineNames.both("id"), help: ArgumentHelp("The column that has the ids.", valueName: "column"))
    var id: String?
    @OptionGroup var text: EncodingOption

    /// `shop/Runways-2021.csv` gives `runways_2021`.
    private var name: String {
        let stem = file.split(separator: "/").last?.prefix { $0 != "." } ?? ""
        return collection ?? (file == "-" ? "records" : ColumnNames.field(for: String(stem)).lowercased())
    }

    func validate() throws {
        guard RowKey.isCollectionName(name.utf8) else {
            throw ValidationError(
                "--collection takes at most \(RowKey.maxNameBytes) of a-z, 0-9 and _, with a letter first")
        }
        guard !CollectionLayout.isReserved(name) else {
            throw ValidationError(
                "a node needs the name \(name) for a table of its own; choose another with --collection")
        }
    }

    func run() throws {
        var reader = try text.reader(of: InputFile(file), names: FieldNames(list: name))
        let proposal: ProposedDeclaration
        do {
            let progress = TerminalProgress()
            defer { progress.clear() }
            proposal = try ProposedDeclaration(&reader) { progress.replace(with: "Read \($0) lines") }
        }
        if let id, !proposal.has(id) { throw CommandFailure("the file has no column \(RecordFault.quote(id))") }
        (reader.titleNotes + reader.doubts).forEach(TerminalProgress.warn)
        if !proposal.has(id ?? "id") {
            TerminalProgress.warn("The file has no column id. 'import --id' takes the ids from another one.")
        }
        try ByteBuffer(string: proposal.yaml(collection: name)).write(to: STDOUT_FILENO, named: "the standard output")
    }
}
