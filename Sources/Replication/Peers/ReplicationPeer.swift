package import Transport

/// A member that replicates.
package struct ReplicationPeer: Hashable, Sendable {
    /// Whether a member can replicate with this node.
    package enum Compatibility: Hashable, Sendable {
        case compatible
        /// It runs a release before 0.8.0.
        case outdated
        /// It speaks only later versions of the replication channel.
        case later
    }

    /// The id of its database.
    package var nodeID: NodeID
    /// Its address in the transport.
    package var address: PeerAddress
    /// By the member's own word.
    package var compatibility: Compatibility
    /// Its `ReplicationConfiguration.idleHeartbeatInterval`.
    package var idleHeartbeatInterval: Duration?
    /// `nil`: it names no hub.
    package var place: StarPlace?

    package init(nodeID: NodeID, address: PeerAddress, compatibility: Compatibility = .compatible) {
        self.nodeID = nodeID
        self.address = address
        self.compatibility = compatibility
    }
}
