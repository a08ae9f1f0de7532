internal import ACSAPIValues
internal import ACSOperations
internal import ACSStore
internal import ArgumentParser

/// Turns a copy of a database into a node of its own.
struct AdoptCommand: ParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "adopt", "Gives a copied database file its own identity.",
        """
        The file gets a new node id, and keeps its data and its cluster. It can then run beside the original, under \
        another node.name. No node may run on the file.
        """, failure: "the file was not changed")

    @Argument(help: "Database file of a node.", completion: .file()) var file: String
    @OptionGroup var result: ResultOptions

    func run() throws {
        let nodeID = try IdentityChange.adopt.apply(to: file)
        try result.show("\(file) has the node id \(nodeID) now", ["file": .string(file), "node_id": "\(nodeID)"])
    }
}
