package import Transport

/// How this node reaches a member that runs.
package struct MemberLink: Hashable, Sendable {
    /// The raw values appear in `/health/info` and in the metrics.
    package enum State: String, Sendable, CaseIterable {
        /// No fault is known.
        case direct
        /// Exchanges get through, but single messages do not.
        case onlyTCP = "only_tcp"
        /// The member answers, but the separate address of its broadcasts does not.
        case publisherOutOfReach = "publisher_out_of_reach"
        /// Only other members reach it.
        case throughOthers = "through_others"
        /// Its address answers in a protocol that this node's transport does not speak.
        case otherTransport = "other_transport"
        /// Its address answers with a cluster key that this node lacks, or does not accept this node's.
        case otherKey = "other_key"

        /// Whether this node learns of the state by dialling an address at which it has no member.
        var isMismatch: Bool { self == .otherTransport || self == .otherKey }
    }

    /// The member's name. For a seed whose name this node does not know, it is the address.
    package let name: String
    /// What gets through.
    package let state: State
    /// The address that the state is about: the member's own, or that of its publisher.
    package let address: PeerAddress

    /// Whether `name` is that of a member.
    package var isNamed: Bool { name != "\(address)" }

    /// The cause and its remedy, for the operator; `nil` for a direct link. It names both addresses, since a node
    /// cannot tell whether its question or the answer was lost.
    package func advice(for local: LocalMember) -> String? {
        let transport: String = local.tags.values[MemberTags.Key.transport] ?? "the transport"
        let way: String = "between \(local.address) and \(address), in both directions"
        return switch state {
        case .direct: nil
        case .onlyTCP: "Only TCP reaches \(name): let \(transport) through \(way)"
        case .publisherOutOfReach:
            "The publisher of \(name) is out of reach: open TCP to \(address), and give its publish_addr a fixed port"
        case .throughOthers:
            "Only other members reach \(name): let TCP and \(transport) through \(way)"
        case .otherTransport:
            "Another transport answers for \(name): give all nodes the same node.transport.kind, and evict none"
        case .otherKey:
            "Another cluster key answers for \(name): give the present one to the node that lacks it"
        }
    }
}
