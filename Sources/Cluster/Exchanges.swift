internal import ACSMembership
internal import Transport

/// The exchanges of both channels, and what is the same for them.
struct Exchanges: Sendable {
    var membership = MembershipExchanges()
    var replication: ReplicationExchanges

    var nextDeadline: EngineInstant? {
        let (first, second): (EngineInstant?, EngineInstant?) = (membership.nextDeadline, replication.nextDeadline)
        guard let first, let second else { return first ?? second }
        return min(first, second)
    }

    var occupancy: [Occupancy] { [membership.occupancy] + replication.occupancy }

    mutating func accept(
        _ id: ExchangeID, from peer: PeerAddress, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        switch id.channel {
        case .membership: membership.accept(id, from: peer, at: now, &out)
        case .replication: replication.accept(id, from: peer, at: now, &out)
        }
    }

    /// Tells membership whether this node could dial a peer, if the input shows that. Either channel tells of the link.
    func noteDial(_ input: ExchangeInput, of id: ExchangeID, _ engine: inout MembershipEngine) {
        let isOpen: Bool
        switch input {
        case .opened: isOpen = true
        case .ended(.refused), .ended(.noAnswer): isOpen = false
        default: return
        }
        guard id.isDialled, let peer = membership.peer(of: id) ?? replication.peer(of: id) else { return }
        engine.noteDial(to: peer, isOpen: isOpen)
    }
}
