internal import ArgumentParser
internal import Operations

/// Creates todos on a running node from JSON lines.
struct ImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "import", "Creates todos on a running node from JSON lines.",
        """
        Each line needs extern_id and todo, and may have completed and created_at. A todo whose extern_id exists \
        stays as it is, so an import can be repeated. A deleted todo is created again. The import stops at the first \
        wrong line; the lines before it are imported.
        """, failure: "the import is incomplete")

    @Argument(help: "The lines, as 'export' writes them; - is the standard input.", completion: .file()) var file = "-"
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        let input = try InputFile(file)
        try await NodeClient.with(node) { client in
            var importer = Importer(client)
            do {
                try await importer.run(input)
            } catch { throw CommandFailure("\(error)\nThe import is incomplete. \(importer.summary)") }
            try result.show(
                importer.summary,
                ["created": .integer(importer.createdCount), "skipped": .integer(importer.skippedCount)])
        }
    }
}
