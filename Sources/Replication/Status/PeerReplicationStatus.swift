package import ACSReplicatedData
package import Transport

/// The replication state of one peer, for `/health/info`.
package struct PeerReplicationStatus: Hashable, Sendable {
    package var nodeID: NodeID
    /// For how long this node has lacked data of the peer, by the peer's heartbeats and the numbers of its messages;
    /// zero: nothing is missing; `nil`: no heartbeat yet.
    package var lag: Duration?
    /// The root in its last heartbeat; `nil`: no heartbeat yet, or the hub stands in for them.
    package var summary: TreeSummary?
    /// Why its data does not arrive; `nil`: nothing is in the way.
    package var obstacle: Obstacle?
    /// With `disputedWatermark`: this node keeps rows that the peer takes for deleted. Otherwise it refuses those of
    /// the peer.
    package var keepsRows: Bool = false

    /// The obstacle, for the operator.
    package var obstacleText: String? {
        guard obstacle == .disputedWatermark else { return obstacle?.description }
        let side: String =
            keepsRows
            ? "this node keeps rows that the peer takes for deleted"
            : "the peer keeps rows that this node takes for deleted"
        return "\(side): see docs/troubleshooting.md#disputed-deletes"
    }
}

extension PeerReplicationStatus {
    init(of node: NodeID, _ ledger: Ledger, _ table: PeerTable, _ streams: FollowedStreams, at now: EngineInstant) {
        let lag: Duration = Self.lag(of: node, ledger, table, streams, at: now)
        self.init(
            nodeID: node, lag: table[report: node].isHeard || table.star.isDistant(node) || lag > .zero ? lag : nil,
            summary: table[report: node].summary, obstacle: table[watch: node].obstacle,
            keepsRows: table[watch: node].keepsRows)
    }

    private static func lag(
        of node: NodeID, _ ledger: Ledger, _ table: PeerTable, _ streams: FollowedStreams, at now: EngineInstant
    ) -> Duration {
        let report: PeerReport = table[report: node]
        let stay: Account.Stay? = ledger[node]?.stay
        let usualDifference: Duration = table.configuration.usualDifference
        // The hub has shown that nothing older than this is missing.
        let vouched: EngineInstant? = stay?.vouchedUntil
        func missing(since instant: EngineInstant) -> Duration { now - max(instant, vouched ?? instant) }
        let silence: Duration = report.silence(at: now)
        // A reconciliation with a silent peer shows the same.
        let proved: EngineInstant? = [vouched, stay?.coveredUntil].compactMap { $0 }.max()
        var lag: Duration = table.isSilent(node, at: now) ? min(silence, proved.map { now - $0 } ?? silence) : .zero
        if lag <= usualDifference { lag = .zero }
        if let since = streams[node]?.gapSince { lag = max(lag, missing(since: since)) }
        if let since = report.differsSince, missing(since: since) > usualDifference {
            lag = max(lag, missing(since: since))
        }
        if let stay, table[watch: node].obstacle != nil { lag = max(lag, now - stay.knownUntil) }
        return lag
    }
}
