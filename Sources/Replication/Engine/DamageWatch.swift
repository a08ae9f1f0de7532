internal import Transport

/// Follows the repair of rows that this node has lost by damage to its database.
///
/// The rows are back after a comparison with a synced peer. Where no peer is synced, it takes a comparison with each one.
/// A comparison counts only if it began after the damage was found: an earlier walk may have passed the rows.
struct DamageWatch: Sendable {
    /// When the store last found damage; `nil`: the rows are back.
    private var foundAt: EngineInstant?
    /// The peers that this node has compared its rows with since.
    private var compared: Set<NodeID> = []

    mutating func noteDamage(at now: EngineInstant) { (foundAt, compared) = (now, []) }

    /// All data that the peer had at `began` is here, as a whole walk or equal roots have shown.
    mutating func noteCompared(with node: NodeID, isSynced: Bool, since began: EngineInstant, _ table: PeerTable) {
        guard let foundAt, began >= foundAt, table.has(node) else { return }
        compared = compared.filter(table.has).union([node])
        if isSynced || !mayLackRows(table) { (self.foundAt, compared) = (nil, []) }
    }

    /// Whether a peer may have rows that the damage has taken from this node.
    func mayLackRows(_ table: PeerTable) -> Bool { nextPeer(table) != nil }

    /// The peer to compare with next: a synced one if possible, and of those the one whose pause ends first.
    func nextPeer(_ table: PeerTable) -> NodeID? {
        guard foundAt != nil else { return nil }
        let rest = table.peers.map(\.nodeID).filter { !compared.contains($0) }
        let synced = rest.filter { table.state($0).report.isSynced }
        return (synced.isEmpty ? rest : synced).min {
            table.state($0).plan.notBeforeForRoot < table.state($1).plan.notBeforeForRoot
        }
    }
}
