internal import ACSReplicatedData
internal import Transport

/// Whether a node is in step with its cluster, and whose writes it may lack otherwise.
extension Ledger {
    /// Whether this node is cut off from most replicas, or has just been: no peer's data has arrived since.
    func isApart(_ table: PeerTable) -> Bool {
        absent.count > table.count || !table.isEmpty && !table.peers.contains { hasArrived($0.nodeID) }
    }

    /// The names of the replicas whose writes may be missing here.
    func namesOfUnheard(_ table: PeerTable) -> [String] {
        let unheard: [Roster.Replica] = replicas.filter {
            table.has($0.nodeID) && (!hasArrived($0.nodeID) || table[watch: $0.nodeID].obstacle != nil)
        }
        return (absent + unheard).map(\.name)
    }

    /// Whether the node is a peer, and what it may have written while it was away is here.
    private func hasArrived(_ node: NodeID) -> Bool {
        guard let stay = self[node]?.stay else { return false }
        return !stay.isVisit || stay.coveredUntil != nil || stay.vouchedUntil != nil
    }
}
