internal import ACSReplicatedData
internal import Transport

/// A reason why a node is not synced yet. Each case has the name of a member.
package enum Awaited: Hashable, Sendable {
    /// A replica of the roster does not run, and no comparison with it counts.
    case replica(String)
    /// The member runs, and no comparison with it has ended well.
    case comparison(with: String)
    /// The member waits for a node itself.
    case nodesKnown(to: String)

    /// What the proof waits for, besides seeds, and the members that have to be upgraded.
    static func all(_ store: StoreState, _ ledger: Ledger, _ table: PeerTable) -> [Self] {
        let members: Members = ledger.members
        let outdated: [String] = table.versions.outdated.compactMap(members.name(of:)).sorted()
        guard !ledger.isProved else {
            return outdated.map(Awaited.replica)
                + ledger.unfetchedReplicas(store, table).map {
                    table.has($0.nodeID) ? .comparison(with: $0.name) : .replica($0.name)
                }
        }
        let uncovered: [NodeID] = ledger.lacking(.coverage)
        let provesInTurns: Bool = !ledger.misses(.unlisted)
        let open: [NodeID] =
            provesInTurns ? ledger.lacking(.wholeRoster(mayBeSaved: false)) : table.peers.map(\.nodeID) + uncovered
        let running: [Self] = table.peers.filter { open.contains($0.nodeID) }.compactMap { peer in
            let needsComparison: Bool = provesInTurns && ledger[peer.nodeID]?.comparison?.until ?? .zero == .zero
            let name: String = members.name(of: peer.nodeID) ?? "\(peer.address)"
            if needsComparison || uncovered.contains(peer.nodeID) { return .comparison(with: name) }
            return ledger.missesNodes(peer.nodeID) ? .nodesKnown(to: name) : nil
        }
        let absent: [String] = ledger.absent.filter { open.contains($0.nodeID) }.map(\.name)
        return (absent + outdated.filter { !absent.contains($0) }).map(Awaited.replica) + running
    }
}
