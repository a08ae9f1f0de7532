internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSOperations
internal import ACSStore
internal import ArgumentParser

/// Makes the database of a new node from a backup.
struct RestoreCommand: ParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "restore", "Makes a node's database from a backup, or from a damaged database.",
        """
        The database gets a new node id. Its node joins the cluster of the backup, and gets all later changes: data \
        that was deleted since stays deleted. A node that reaches no other one shows the backup's data until it \
        does. To go back in time, use --new-cluster for ONE node, and start the others with empty databases. To get \
        deleted data back into a running cluster, see 'export --from'.

        The node also needs its collections and views, which 'declare BACKUP' prints.

        From the damaged database of a stopped node, it takes all records, todos and deletes that are intact. Keep \
        the -wal file beside that database. A damaged backup is refused.
        """, failure: "no database was made",
        more: "3 if the database was made, but the backup may lack writes, or the damaged database has lost some")

    @Argument(help: "A file that 'backup' has made, or a damaged database. It stays as it is.", completion: .file())
    var file: String
    @Argument(help: "The new database. It must not exist.", completion: .file()) var to: String
    @Flag(help: "Found a new cluster. Nodes with the data of the old one stay apart.") var newCluster = false
    @OptionGroup var result: ResultOptions

    func run() throws {
        let target = try NewFile(to)
        if let damaged = DamagedDatabase(file) { return try restore(damaged, to: target) }
        _ = try VerifiedBackup(file, name: file)
        let source = try InputFile(file)
        while let piece = try source.nextPiece() { try target.append(piece) }
        let backup = try VerifiedBackup(target.draftPath, name: "the copy of \(file)")
        try finish(target)
        var next: String = nextSteps
        if let advice = backup.advice(file: file) { next += "\n" + advice }
        try result.show("Restored \(to) from a backup of \(backup.text)\n\(next)", backup.json(file: to))
        backup.warnOfUndeclared()
        try backup.warning?.raise()
    }

    private func restore(_ damaged: DamagedDatabase, to target: NewFile) throws {
        let salvage: DamagedDatabase.Salvage = try damaged.salvage(into: target.draftPath)
        try finish(target)
        let doubts: [String] =
            (salvage.lacksRows
                ? ["some pages or rows cannot be read, so what only this node had written there is missing"] : [])
            + (salvage.lacksEdits ? ["writes by SQL that the node had not taken over are left out"] : [])
            + (salvage.lacksCluster
                ? ["what it knew of its cluster cannot be read, so its node has to reach a seed"] : [])
        let warning = CopyWarning("database", doubt: doubts.isEmpty ? nil : doubts.joined(separator: "; "))
        let contents: String =
            "\(salvage.recordCount.counted("record")), \(salvage.todoCount.counted("todo")) and "
            + salvage.tombstoneCount.counted("delete")
        var next: String = nextSteps
        if salvage.rescuedCount > 0 {
            next +=
                "\nAlso saved, but set aside: \(salvage.rescuedCount.counted("intact row")). The file does not show "
                + "whether they were in use, so rows that you had deleted may be among them.\n"
                + "Once the node runs and is synced, 'auto-cluster-sync rescued list' shows them, and "
                + "'auto-cluster-sync rescued restore --all' brings them back."
        }
        try result.show(
            "Restored \(to) from a damaged database, with \(contents)\n\(next)",
            .object(ifAny: [
                "file": .string(to), "todo_count": .integer(salvage.todoCount),
                "record_count": .integer(salvage.recordCount), "rescued_count": .integer(salvage.rescuedCount),
                "warning": warning?.json,
            ]))
        warning?.show()
        if salvage.lacksRows || salvage.lacksEdits { throw CopyWarning.exit }
    }

    private func finish(_ target: NewFile) throws {
        try (newCluster ? IdentityChange.newCluster : .adopt).apply(to: target.draftPath)
        try FileOwner.inherit(target.draftPath)
        try target.finish()
    }

    private var nextSteps: String {
        newCluster
            ? "It founds a new cluster, with another fingerprint. Give all nodes a new cluster.name.\n"
                + "Start this node first, then the others with empty databases."
            : "Its node gets all later changes from the cluster."
    }
}
