package import ACSMembership
package import ACSReplication
package import Transport

/// A decision or observation of a core, for logs, metrics and checkers.
package enum NodeEvent: Hashable, Sendable {
    case membership(MembershipEvent)
    case replication(ReplicationEvent)
    case keys(KeyEvent)
    /// The comparison of this node's wall clock with those of other nodes has changed.
    case clock(ClockState)
    /// A message of membership was invalid.
    case malformed(from: PeerAddress)
    /// A push/pull with this peer succeeded.
    case dialled(PeerAddress)
    /// A push/pull with this peer failed.
    case dialFailed(PeerAddress, ExchangeError)
    /// The name service has no address for a seed.
    case unresolved(String)
    /// A walk that a peer led is complete.
    case reconciliationServed(PeerAddress, ReconciliationOutcome)
    /// An exchange that a peer opened ended early.
    case serveFailed(PeerAddress, ReconciliationError)
    /// Changes that are too large to broadcast did not reach this peer. A walk will bring them.
    case pushFailed(PeerAddress, ReconciliationError)
}
