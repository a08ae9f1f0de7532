internal import ACSAPIValues
internal import ACSOperations
internal import ACSStore
internal import ArgumentParser

/// Takes a database file out of its cluster. This turns two clusters into one.
struct DetachCommand: ParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "detach", "Takes a database file out of its cluster; the data stays.",
        """
        The file gets a new node id, and forgets its cluster, all members and all deletes. No node may run on the \
        file. To make two clusters one, detach every file of one of them, and start these nodes with a seed of the \
        other. They bring their todos and records, and remove none. The later of two versions stays. What the \
        other cluster has deleted since it was created stays deleted.
        """, failure: "the file was not changed")

    @Argument(help: "Database file of a node.", completion: .file()) var file: String
    @OptionGroup var result: ResultOptions

    func run() throws {
        let nodeID = try IdentityChange.detach.apply(to: file)
        try result.show(
            """
            Detached \(file): its next start joins the cluster that its seeds lead to, or begins one
            It keeps its data and has forgotten its deletes, so it removes no todo or record from that cluster.
            The deletes of that cluster apply to it. To keep what they remove, run 'export --from' on it now, and 'import' later.
            For records, repeat both with --collection NAME for each collection.
            """,
            ["file": .string(file), "node_id": "\(nodeID)"])
    }
}
