internal import ACSCommands
internal import ACSREST
internal import ACSStore
internal import ArgumentParser
internal import NIOCore

/// Fetches a backup from a running node, and verifies it.
struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "backup", "Saves the database of a running node.",
        """
        Writes go on meanwhile. The backup is an SQLite file with every write that the node has acknowledged, and \
        with the node's fingerprint and declarations. The file appears only after it was verified.
        """, failure: "no backup was made", more: CopyWarning.help)

    @Argument(help: "The new backup. It must not exist.", completion: .file()) var file: String
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        let backup = try await fetch()
        try result.show("Saved \(file): \(backup.text)", backup.json(file: file))
        backup.warnOfUndeclared()
        try backup.warning?.raise()
    }

    private func fetch() async throws -> VerifiedBackup {
        let (target, progress) = (try NewFile(file), TerminalProgress())
        defer { progress.clear() }
        progress.replace(with: "The node copies its database")
        let draft = try BackupFile(target.draftPath)
        var byteCount = 0
        try await NodeClient.with(node) { client in
            try await client.download(.backup) { piece, totalBytes in
                try piece.withUnsafeReadableBytes(draft.append)
                let before = byteCount >> 20
                byteCount += piece.readableBytes
                guard byteCount >> 20 > before else { return }
                progress.replace(with: "Received \(byteCount >> 20) of \((totalBytes ?? byteCount) >> 20) MiB")
            }
        }
        progress.replace(with: "Verifying")
        let backup: VerifiedBackup
        do {
            backup = try VerifiedBackup(target.draftPath, name: "the backup from \(node.url)")
        } catch {
            // A copy with one bad row may be the best one that is left.
            guard (try? target.finish(suffix: ".damaged")) != nil else { throw error }
            throw CommandFailure("\(error)\nIt was kept as \(file).damaged. Try another node.")
        }
        try target.finish()
        return backup
    }
}
