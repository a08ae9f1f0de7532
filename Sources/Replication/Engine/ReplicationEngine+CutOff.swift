internal import ACSReplicatedData
package import Transport

/// What a node can tell of the replicas that it misses.
extension ReplicationEngine {
    /// Whether this node is open, and has no contact with any of the other replicas that it knows or expects.
    package var isCutOff: Bool {
        isReady && !isLeaving && table.isEmpty && table.versions.leftOutCount == 0 && dialOutOnly.isEmpty
            && hasOtherReplicas
    }

    /// Whether other nodes should get this node's writes.
    package var hasOtherReplicas: Bool { !table.isEmpty || !knowsCluster || !ledger.replicas.isEmpty }

    /// The names of the other replicas, present or not.
    package var otherReplicaNames: [String] { ledger.replicas.map(\.name) }

    /// The peers whose heartbeats have been missing for long. There are none in a large cluster, where that is usual.
    package func silentPeers(at now: EngineInstant) -> Set<NodeID> {
        Set(peers.map(\.nodeID).filter { isSilent($0, at: now) })
    }

    /// How long ago the last heartbeat of this peer came; `nil`: none has come.
    package func heartbeatAge(of node: NodeID, at now: EngineInstant) -> Duration? {
        isHeard(node) ? table.state(node).report.silence(at: now) : nil
    }

    var outdatedNames: [String] { table.versions.outdated.compactMap(gc.keeper.name(of:)).sorted() }

    /// Why the replica with this name is no peer, as far as this node can tell.
    package func absence(of name: String) -> Absence {
        if gc.keeper.isRunning(name, table) { return .replaced }
        if outdatedNames.contains(name) { return .outdated }
        if let known = knownAbsences[name] { return known }
        if dialOutOnly.contains(name) || gc.keeper.local.map({ dialOutOnly.contains($0.name) }) == true {
            return .oneWay
        }
        if ledger.replicas.allSatisfy({ $0.name != name || gc.keeper.isPlaceholder($0) }) { return .unmet }
        return table.isEmpty ? .cutOff : .down
    }
}

/// The likely reason why a replica is no peer.
package enum Absence: Hashable, Sendable, CaseIterable {
    /// Other replicas are in reach.
    case down
    /// No replica is in reach, so the fault may well be this node's.
    case cutOff
    /// The replica or this node can only dial out, or a part of the link is blocked.
    case oneWay
    /// Only other members reach the replica. They pass its confirmations on.
    case throughOthers
    /// Another transport answers at its address, or at a seed that may be this replica.
    case otherTransport
    /// Another cluster key answers at its address, or at a seed that may be this replica.
    case otherKey
    /// This node knows it only from its first database.
    case unmet
    /// A node with another database runs under its name.
    case replaced
    /// It runs a release before 0.4.0.
    case outdated

    /// The advice for the operator. `names`: those of the absent replicas.
    package func remedy(for names: String) -> String {
        switch self {
        case .down: "start \(names), or run 'auto-cluster-sync evict' for each that is gone for good"
        case .cutOff: "check this node's network. If it works, " + Absence.down.remedy(for: names)
        case .oneWay, .throughOthers: "let \(names) and this node reach each other"
        case .otherTransport: "run \(names) and this node with the same node.transport.kind"
        case .otherKey: "give \(names) and this node the same cluster key"
        case .unmet: "start \(names), which this node has not met yet, or check the network"
        case .replaced:
            "the old database of \(names) counts as a replica until another node has compared its data with the new one"
        case .outdated: "upgrade \(names) to 0.6.0, and then to this release: see docs/upgrading.md"
        }
    }
}
