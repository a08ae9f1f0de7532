internal import ACSReplicatedData
package import Transport

/// A member that replicates.
package struct ReplicationPeer: Hashable, Sendable {
    /// The id of its database.
    package var nodeID: NodeID
    /// Its address in the transport.
    package var address: PeerAddress
    /// The versions of the replication channel that the member speaks, by its own word.
    package var versions: ClosedRange<UInt8>
    /// Its `ReplicationConfiguration.idleHeartbeatInterval`.
    package var idleHeartbeatInterval: Duration?
    /// `nil`: it names no hub.
    package var place: StarPlace?

    /// Whether it runs a release before 0.4.0.
    package var isOutdated: Bool { versions.upperBound < WireVersion.supported.lowerBound }

    /// Creates a peer that speaks the same versions as this node, unless given others.
    package init(
        nodeID: NodeID, address: PeerAddress, versions: ClosedRange<UInt8> = WireVersion.supported
    ) {
        self.nodeID = nodeID
        self.address = address
        self.versions = versions
    }
}
