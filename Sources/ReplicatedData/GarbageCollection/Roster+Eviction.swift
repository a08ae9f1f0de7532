package import Transport

/// Why the order to evict a member is refused.
package enum EvictionRefusal: Error, Hashable, Sendable {
    /// The roster has no replica of that name.
    case unknown
    /// It is the name of this node.
    case itself
    /// The member runs, and the order has no force.
    case running
}

extension Roster {
    /// The roster after the operator's order to evict the member `name`, given on the node `own`.
    ///
    /// - Parameters:
    ///   - running: the other replicas that this node reaches.
    ///   - isProven: comparisons have proved that this node has the cluster's data. If not, its file may be an old one.
    ///     Without a majority the eviction is then marked, so that the member does not take this node's watermark on trust.
    package func evicting(
        _ name: String, isForced: Bool, on own: NodeID, running: [Replica] = [], isProven: Bool = false
    ) throws(EvictionRefusal) -> Self {
        let replicas = replicas
        let named = (replicas + running.filter { isOutUnproven($0.nodeID) })
            .filter { $0.name.utf8.elementsEqual(name.utf8) }.map(\.nodeID)
        guard named.contains(where: { $0 != own }) else { throw named.isEmpty ? .unknown : .itself }
        let present = Set(running.map(\.nodeID))
        // A running member may have taken the name of an absent one.
        let evicted = named.filter { $0 != own && (isForced || !present.contains($0)) }
        guard !evicted.isEmpty else { throw .running }
        // Earlier evictions of this kind make no majority.
        let reached = replicas.count { $0.nodeID == own || present.contains($0.nodeID) }
        let hasMajority = reached * 2 > replicas.count + unprovenCount
        var roster = self
        for node in evicted { roster.evict(node, isUnproven: !isProven && !hasMajority && !present.contains(node)) }
        return roster
    }
}
