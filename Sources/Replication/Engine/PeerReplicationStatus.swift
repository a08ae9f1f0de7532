package import ACSReplicatedData
package import Transport

/// The replication state of one peer, for `/health/info`.
package struct PeerReplicationStatus: Hashable, Sendable {
    /// The peer's id.
    package var nodeID: NodeID
    /// For how long this node has lacked data of the peer, by the peer's heartbeats and the numbers of its messages;
    /// zero: nothing is missing; `nil`: no heartbeat yet.
    package var lag: Duration?
    /// The root in its last heartbeat; `nil`: no heartbeat yet.
    package var summary: TreeSummary?
    /// Why its data does not arrive; `nil`: nothing is in the way.
    package var obstacle: Obstacle?
    /// With `disputedWatermark`: this node keeps rows that the peer takes for deleted. Otherwise it refuses those of the peer.
    package var keepsTodos: Bool = false

    /// The obstacle, for the operator.
    package var obstacleText: String? {
        guard obstacle == .disputedWatermark else { return obstacle?.description }
        let side: String =
            keepsTodos
            ? "this node keeps rows that the peer takes for deleted"
            : "the peer keeps rows that this node takes for deleted"
        return "\(side): see docs/troubleshooting.md#disputed-deletes"
    }
}
