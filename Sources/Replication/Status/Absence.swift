internal import ACSReplicatedData

/// The likely reason why a replica is no peer.
package enum Absence: Hashable, Sendable, CaseIterable {
    /// Other replicas are in reach.
    case down
    /// No replica is in reach, so the fault may well be this node's.
    case cutOff
    /// The replica or this node can only dial out, or a part of the link is blocked.
    case oneWay
    /// Another transport answers at its address, or at a seed that may be this replica.
    case otherTransport
    /// Another cluster key answers at its address, or at a seed that may be this replica.
    case otherKey
    /// This node knows it only from its first database.
    case unmet
    /// A node with another database runs under its name.
    case replaced
    /// It runs a release before 0.8.0.
    case outdated

    /// The advice for the operator. `names`: those of the absent replicas.
    package func remedy(for names: String) -> String {
        switch self {
        case .down: "start \(names), or run 'auto-cluster-sync evict' for each that is gone for good"
        case .cutOff: "check this node's network. If it works, " + Absence.down.remedy(for: names)
        case .oneWay: "let \(names) and this node reach each other"
        case .otherTransport: "run \(names) and this node with the same node.transport.kind"
        case .otherKey: "give \(names) and this node the same cluster key"
        case .unmet: "start \(names), which this node has not met yet, or check the network"
        case .replaced:
            "the old database of \(names) counts as a replica until another node has compared its data with the new one"
        case .outdated: "upgrade \(names) to 0.8.0, and then to this release: see docs/upgrading.md"
        }
    }
}

extension Absence {
    /// What membership's link states tell.
    struct Links: Sendable {
        /// See `MembershipEngine.dialOutOnly`.
        var dialOutOnly: [String] = []
        var known: [String: Absence] = [:]
    }

    /// Why the replica with this name is no peer, as far as this node can tell.
    init(of name: String, _ ledger: Ledger, _ table: PeerTable) {
        let members: Members = ledger.members
        if members.isRunning(name, table) {
            self = .replaced
        } else if table.versions.outdated.contains(where: { members.name(of: $0) == name }) {
            self = .outdated
        } else if let known = ledger.links.known[name] {
            self = known
        } else if ledger.links.dialOutOnly.contains(where: { $0 == name || $0 == members.local?.name }) {
            self = .oneWay
        } else if ledger.replicas.allSatisfy({ $0.name != name || members.isPlaceholder($0) }) {
            self = .unmet
        } else {
            self = table.isEmpty ? .cutOff : .down
        }
    }
}
