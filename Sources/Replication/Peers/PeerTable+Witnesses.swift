internal import Transport

/// Whom this node hears.
///
/// A witness hears all of its peers and lacks none of their data, by their own messages and its own reconciliations alone.
/// So it knows how old its data is at most, and may leave heartbeats out while all its peers are witnesses too. A large
/// cluster has no witnesses, but it may have a hub: see `HubReport`.
extension PeerTable {
    /// How far the data of a witness may be behind that of its peers: the age of the last heartbeat, that of the one
    /// before, and the time on the way.
    var witnessDelay: Duration { .seconds(5 * configuration.silenceFactor) }

    /// A witness has heard each peer within this time.
    var freshness: Duration { idleInterval.map { $0 * 2 } ?? .seconds(2) }

    /// The lower half of the exclusive or of the ids of this node and all of its peers.
    var membersSum: UInt32 { membersSum(of: peers) }

    /// The same for some of the peers.
    func membersSum(of peers: [ReplicationPeer]) -> UInt32 {
        UInt32(truncatingIfNeeded: peers.reduce(id.rawValue) { $0 ^ $1.nodeID.rawValue })
    }

    /// Whether this node is a witness, provided that it is synced.
    func hearsAll(_ ledger: Ledger, _ streams: FollowedStreams, at now: EngineInstant) -> Bool {
        !isLarge && unheard(among: peers, ledger, streams, at: now).isEmpty
    }

    /// The peers that this node cannot vouch for, sorted.
    func unheard(among peers: [ReplicationPeer], _ ledger: Ledger, _ streams: FollowedStreams, at now: EngineInstant)
        -> [NodeID]
    {
        let idleInterval: Duration? = idleInterval
        let freshness: Duration = freshness
        // A peer with the profile `lan` relies on its own bound.
        let usualDifference: Duration =
            configuration.usualDifference / (idleInterval == nil ? configuration.silenceFactor : 1)
        return peers.compactMap { peer in
            let report: PeerReport = self[report: peer.nodeID]
            let isHeard: Bool = report.isHeard && report.silence(at: now) <= freshness
            let hasOldGap: Bool = streams[peer.nodeID]?.gapSince.map { now - $0 > freshness } ?? false
            let hasOldDifference: Bool = report.differsSince.map { now - $0 > usualDifference } ?? false
            let isBehind: Bool = hasOldGap || hasOldDifference || self[watch: peer.nodeID].isFailing
            // Rows that a peer had before it joined do not come by its stream, but by a reconciliation, which may take long.
            let wasCovered: Bool = ledger.coveredUntil(peer.nodeID) != nil
            return isHeard && wasCovered && !isBehind ? nil : peer.nodeID
        }
    }

    /// Up to when this node has the data of the peers in the report that the hub has just made.
    func vouchedUntilByHub(_ ledger: Ledger) -> EngineInstant? {
        star.hub.flatMap { ledger.coveredUntil($0.nodeID) }.map { $0 + (Duration.zero - witnessDelay) }
    }
}
