internal import ArgumentParser
internal import Glibc
internal import NIOCore
internal import Operations

/// Writes the todos of a running node as JSON lines.
struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "export", "Writes all todos of a running node as JSON lines.",
        """
        Each line has extern_id, todo, completed and created_at. The lines are ordered by extern_id, so nodes with \
        equal data give equal files. Writes during the export may show or not; 'backup' saves one moment.
        """, failure: "the export is incomplete")

    @Argument(
        help: "The new file. It must not exist. With -, only the lines go to the standard output.", completion: .file())
    var file = "-"
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        let target = file == "-" ? nil : try NewFile(file)
        var count = 0
        try await NodeClient.with(node) { client in
            try await client.download(.exportTodos) { piece, _ in
                guard let target else { return try piece.write(to: STDOUT_FILENO, named: "the standard output") }
                try target.append(piece)
                count += piece.withUnsafeReadableBytes { $0.count { $0 == UInt8(ascii: "\n") } }
            }
        }
        guard let target else { return }
        try target.finish()
        try result.show("Exported \(count) todos to \(file)", ["file": .string(file), "todo_count": .integer(count)])
    }
}
