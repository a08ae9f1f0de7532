internal import AutoClusterSyncNode

/// The entries of `stalls` about the shared declarations.
enum DeclarationWaits {
    /// The most names in one entry, and the most entries about lost declarations.
    private static let maxCount: Int = 20

    /// Each follows the word "Waiting".
    static func all(of node: Node) async -> [String] {
        guard let shared = node.sharedDeclarations else { return [] }
        let lost: [String] = shared.lost.prefix(maxCount).map {
            "for a new apply: the declarations \($0) have lost against those \(shared.origin)"
        }
        let groups: [String: [Node.Laggard]] = Dictionary(grouping: await node.laggards, by: \.reason)
        return lost
            + groups.sorted { $0.key < $1.key }.map { reason, replicas in
                let names: String = replicas.prefix(maxCount).map(\.name).joined(separator: ", ")
                let more: String = replicas.count > maxCount ? " and \(replicas.count - maxCount) more" : ""
                return "for \(names)\(more) to confirm the shared declarations: \(reason)"
            }
    }
}
