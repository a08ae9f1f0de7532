package import Transport

/// Which members a node probes, and swaps lists with.
package enum WatchDuty: Hashable, Sendable {
    /// All members watch each other, as in SWIM.
    case shared
    /// The node is a hub, and others rely on it. It probes each member as often as a small cluster does.
    case all
    /// A hub watches these members, and looks for the missing ones.
    case allBut(Set<NodeID>)

    var isDelegating: Bool { if case .allBut = self { true } else { false } }
    var delegatedCount: Int { if case .allBut(let nodes) = self { nodes.count } else { 0 } }

    /// A suspect is everybody's duty. Its suspicion needs confirmations, and this node may have missed its refutation.
    func includes(_ record: MemberRecord) -> Bool {
        guard case .allBut(let nodes) = self, record.status == .alive, let node = record.nodeID else { return true }
        return !nodes.contains(node)
    }
}
