/// What a node can tell of the replicas that it misses.
extension ReplicationEngine {
    /// Whether this node is open, and has no contact with any of the other replicas that it knows or expects.
    package var isCutOff: Bool {
        isReady && !isLeaving && table.isEmpty && table.versions.leftOutCount == 0 && dialOutOnly.isEmpty
            && hasOtherReplicas
    }

    /// Whether other nodes should get this node's writes.
    package var hasOtherReplicas: Bool { !table.isEmpty || !knowsCluster || !otherReplicas.isEmpty }

    /// Why the replica with this name is no peer, as far as this node can tell.
    package func absence(of name: String) -> Absence {
        if dialOutOnly.contains(name) || gc.keeper.local.map({ dialOutOnly.contains($0.name) }) == true {
            return .oneWay
        }
        return table.isEmpty ? .cutOff : .down
    }
}

/// The likely reason why a replica is no peer.
package enum Absence: Hashable, Sendable, CaseIterable {
    /// Other replicas are in reach.
    case down
    /// No replica is in reach, so the fault may well be this node's.
    case cutOff
    /// The replica or this node can only dial out.
    case oneWay

    /// The advice for the operator. `names`: those of the absent replicas.
    package func remedy(for names: String) -> String {
        switch self {
        case .down: "start \(names), or run 'auto-cluster-sync evict' for each that is gone for good"
        case .cutOff: "check this node's network. If it works, " + Absence.down.remedy(for: names)
        case .oneWay: "let \(names) and this node reach each other"
        }
    }
}
