internal import Transport

/// What is known of peers that this node does not hear, by way of peers that hear them.
///
/// A and B cannot hear each other, but both hear C. C is a witness: it hears all of its peers and lacks none of their data,
/// by their own messages and its own reconciliations alone. So if A has all that C had, it has all that B had a little
/// earlier. Without a witness, A and B stop being synced.
///
/// The word of another witness does not make a node one. Otherwise two nodes could assure each other of a third that
/// neither hears. A witness tells which members it hears, and only a node with the same members takes its word. A large
/// cluster has no witnesses, but it may have a hub: see `HubReport`.
extension PeerTable {
    /// How far the data of a witness may be behind that of its peers: the age of the last heartbeat, that of the one
    /// before, and the time on the way.
    var witnessDelay: Duration { .seconds(5 * configuration.silenceFactor) }

    /// A witness has heard each peer within this time.
    var freshness: Duration { idleInterval.map { $0 * 2 } ?? .seconds(2) }

    /// The lower half of the exclusive or of the ids of this node and all of its peers.
    var membersSum: UInt32 { UInt32(truncatingIfNeeded: peers.reduce(id.rawValue) { $0 ^ $1.nodeID.rawValue }) }

    /// Whether this node is a witness, provided that it is synced.
    func hearsAll(_ ledger: Ledger, _ streams: FollowedStreams, at now: EngineInstant) -> Bool {
        guard !isLarge, configuration.uses(.witnesses) else { return false }
        return unheard(ledger, streams, at: now).isEmpty
    }

    /// The peers that this node cannot vouch for, sorted.
    func unheard(_ ledger: Ledger, _ streams: FollowedStreams, at now: EngineInstant) -> [NodeID] {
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

    /// Up to when this node has the data of all other peers, by the word of this one; `nil`: it vouches for nothing. It must
    /// have been a witness by the time up to which its own data is here.
    func vouchedUntil(by witness: NodeID, _ ledger: Ledger) -> EngineInstant? {
        let report: PeerReport = self[report: witness]
        guard let members = report.witness, members == membersSum else { return nil }
        guard let covered = ledger.coveredUntil(witness), let since = report.witnessSince else { return nil }
        return covered >= since ? covered + (Duration.zero - witnessDelay) : nil
    }

    /// The same by the report that the hub has just made.
    func vouchedUntilByHub(_ ledger: Ledger) -> EngineInstant? {
        star.hub.flatMap { ledger.coveredUntil($0.nodeID) }.map { $0 + (Duration.zero - witnessDelay) }
    }

    /// A witness to reconcile with, if a peer is silent and no witness has been covered lately.
    func witnessToAsk(_ ledger: Ledger, using generator: inout SeededGenerator, at now: EngineInstant) -> NodeID? {
        guard peers.contains(where: { isQuiet($0.nodeID, at: now) }) else { return nil }
        let members: UInt32 = membersSum
        let witnesses: [NodeID] = peers.map(\.nodeID).filter { self[report: $0].witness == members }
        let recent: Duration = .seconds(3 * configuration.silenceFactor)
        guard !witnesses.compactMap(ledger.coveredUntil).contains(where: { now - $0 < recent }) else { return nil }
        return witnesses.randomElement(using: &generator)
    }
}
