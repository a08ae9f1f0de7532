internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import ArgumentParser
internal import NIOCore

/// Writes the todos or the records of a running node, or of a file, as JSON lines or CSV.
struct ExportCommand: AsyncParsableCommand {
    enum Format: String, CaseIterable, ExpressibleByArgument { case jsonl, csv }

    static let configuration = CommandConfiguration.ofOperator(
        "export", "Writes the todos or a collection of a node or a backup as JSON lines or CSV.",
        """
        The line of a todo has extern_id, todo, completed and created_at. The lines are ordered by extern_id, so nodes with \
        equal data give equal files. Writes during the export may show or not; 'backup' saves one moment.

        'export --from BACKUP | auto-cluster-sync import' brings back every todo of the backup that was deleted since, \
        and changes no other todo. Put grep in between to choose some. For records, give both commands --collection, \
        once for each collection.
        """, failure: "the export is incomplete", more: CopyWarning.help)

    @Argument(
        help: "The new file. It must not exist. With -, only the lines go to the standard output.", completion: .file())
    var file = "-"
    @Option(
        name: CommandLineNames.both("from"),
        help: ArgumentHelp("Read this backup or database instead of a running node.", valueName: "file"),
        completion: .file())
    var from: String?
    @Option(
        name: CommandLineNames.both("collection"),
        help: ArgumentHelp(
            "Write the records of this collection, ordered by id, not todos.", valueName: "name"))
    var collection: String?
    @Option(
        name: CommandLineNames.both("format"),
        help: "csv is a table for spreadsheets, with only the declared fields. (default: jsonl)")
    var format: Format?
    @Option(
        name: CommandLineNames.both("hidden"),
        help:
            "What to do with stored values that the declaration hides. If there are any, the export needs this option.")
    var hidden: HiddenValues.Choice?
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func validate() throws {
        guard from == nil || !node.namesAnotherNode else {
            throw ValidationError("--from and --url exclude each other")
        }
        guard format != .csv || hidden != .keep else {
            throw ValidationError("a table has no place for hidden values; use --hidden omit, or --format jsonl")
        }
    }

    func run() async throws {
        let target = file == "-" ? nil : try NewFile(file)
        if format == nil, file.lowercased().hasSuffix(".csv") {
            TerminalProgress.warn("The file gets JSON lines, despite its name: see --format csv.")
        }
        var output = LineOutput()
        func write(_ piece: ByteBuffer) throws {
            if let target {
                try target.append(piece)
            } else {
                try output.write(piece)
            }
        }
        var (count, table): (Int, CSVExport?) = (0, nil)
        // The header waits for the first row, so that a refusal leaves no output.
        var header: ByteBuffer?
        let doubt = try await read { layout in
            guard format == .csv, table == nil else { return }
            guard layout != nil || collection == nil else {
                throw CommandFailure("the file has no declaration of the collection, so export it without --format csv")
            }
            table = CSVExport(layout)
            header = table?.header
        } _: { piece in
            try header.take().map(write)
            try write(table?.rows(of: piece) ?? piece)
            count += piece.lineCount
        }
        try header.map(write)
        let warning = CopyWarning("export", doubt: doubt)
        if let target {
            let noun = collection == nil ? "todo" : "record"
            try target.finish()
            try result.show(
                "Exported \(count.counted(noun)) to \(file)",
                .object(ifAny: ["file": .string(file), "\(noun)_count": .integer(count), "warning": warning?.json]))
        }
        try warning?.raise()
    }

    /// Hands over the lines, piece by piece, and before them the layout of a collection. Returns the reason why they may lack
    /// writes, if there is one.
    private func read(_ begin: (CollectionLayout?) throws -> Void, _ take: (ByteBuffer) throws -> Void) async throws
        -> String?
    {
        guard let from else {
            return try await NodeClient.with(node) { client in
                if let collection {
                    try begin(await client.declaration(of: collection).layout)
                } else {
                    if (try? await client.declarations())?.isEmpty == false {
                        TerminalProgress.warn("The node also has collections: see --collection.")
                    }
                    try begin(nil)
                }
                await client.warnOfAbsentReplicas()
                let operation = collection.map { Operation.exportRecords(of: $0, hidden: hidden) } ?? .exportTodos
                do { return try await client.export(operation, take) } catch let refusal as NodeRefusal
                    where refusal.body[HiddenValues.member] != nil
                {
                    let cause: String = "\(refusal)".replacing(". " + HiddenValues.advice, with: "")
                    throw refusalOfHidden(cause)
                }
            }
        }
        let check = try FileCheck(from)
        guard check.faults.isEmpty else {
            throw CommandFailure("\(from) is damaged: \(check.faults.joined(separator: "; "))")
        }
        if let collection {
            if hidden == nil { try refuseHidden(in: collection, of: check) }
            try records(in: collection, of: check, begin, take)
        } else {
            if check.rows?.recordCount ?? 0 > 0 {
                TerminalProgress.warn("The file also has records: see --collection.")
            }
            if let invalid = check.rows?.invalidTodos { TerminalProgress.warn("The export may lack \(invalid).") }
            try begin(nil)
            try check.todos { try take(ByteBuffer(lines: $0, [])) }
        }
        if let collection, try check.hasWaitingEdits(in: collection) {
            return "the node was still taking over writes by SQL"
        }
        return check.isBulkLoading ? "the node had not finished its first sync" : check.label?.doubt
    }

    private func refusalOfHidden(_ cause: String) -> CommandFailure {
        let keep: String = format == .csv ? "--format jsonl --hidden keep" : "--hidden keep"
        return CommandFailure(
            "\(cause).\nAdd \(keep) to move the records with these values, or --hidden omit to leave the values out.")
    }

    private func refuseHidden(in collection: String, of check: FileCheck) throws {
        let now: Int64 = Self.now(for: check)
        var found: HiddenValues?
        _ = try check.records(in: collection) { rows, layout in
            found = found ?? layout.map(HiddenValues.init)
            found?.add(rows.filter { $0.record?.isAlive(at: now) == true })
        }
        if let cause = found?.refusal { throw refusalOfHidden(cause) }
    }

    /// As at the start of a node, a slow clock brings back no record.
    private static func now(for check: FileCheck) -> Int64 {
        max(WallClock.milliseconds(), check.confirmedMilliseconds)
    }

    private func records(
        in collection: String, of check: FileCheck, _ begin: (CollectionLayout?) throws -> Void,
        _ take: (ByteBuffer) throws -> Void
    ) throws {
        let now: Int64 = Self.now(for: check)
        var expiredCount: Int = 0
        let isKnown: Bool = try check.records(in: collection) { rows, layout in
            let living: [Item] = rows.filter { $0.record?.isAlive(at: now) == true }
            expiredCount += rows.count - living.count
            try begin(layout)
            try take(ByteBuffer(lines: living, layout.map { [$0] } ?? [], omitsHidden: hidden == .omit))
        }
        guard isKnown else { throw CommandFailure("\(check.path) has no collection \(RecordFault.quote(collection))") }
        if expiredCount > 0 { TerminalProgress.warn("Left out \(expiredCount.counted("expired record")).") }
    }
}

extension HiddenValues.Choice: ExpressibleByArgument {}

extension NodeClient {
    /// A caller who may not read the node's health gets no warning.
    fileprivate func warnOfAbsentReplicas() async {
        guard let info = try? await call(.healthInfo(transport: nil), nil) else { return }
        let down: [JSONObject] = info.object("collection").objects("held_up_by").filter { $0.string("cause") == "down" }
        guard !down.isEmpty else { return }
        let names: String = down.compactMap { $0.string("name") }.sorted().joined(separator: ", ")
        let text: String = "Warning: the node could not ask \(names). The export lacks the writes that only they have."
        TerminalProgress.warn(Terminal.errors.paint(text, .warning))
    }
}
