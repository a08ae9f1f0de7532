package import Transport

/// What is known of peers that this node does not hear, by way of peers that hear them.
///
/// A witness hears all of its peers and lacks none of their data, by their own messages and its own reconciliations alone. The
/// word of another witness does not make a node one. Otherwise two nodes could assure each other
/// of a third that neither hears.
///
/// A witness tells which members it hears. One that has given up a member vouches only for the others. A node that
/// still has that member does not take its word.
extension ReplicationEngine {
    /// How old the last heartbeat of a peer, or a hole in its stream, may be at a witness.
    private var freshness: Duration { idleInterval.map { $0 * 2 } ?? .seconds(2) }
    /// How far the data of a witness may be behind that of its peers: the age of the last heartbeat, that of the one
    /// before, and the time on the way.
    private var delay: Duration { .seconds(5 * configuration.silenceFactor) }
    /// No reconciliation is needed if the data of a witness was compared within this time.
    private var recent: Duration { .seconds(3 * configuration.silenceFactor) }

    /// The lower half of the exclusive or of the ids of this node and all of its peers.
    var membersSum: UInt32 {
        UInt32(truncatingIfNeeded: peers.reduce(own.id.origin.rawValue) { $0 ^ $1.nodeID.rawValue })
    }

    /// Whether this node is a witness.
    func hearsAll(at now: EngineInstant) -> Bool {
        guard isSynced, !isLarge, uses(.witnesses) else { return false }
        let freshness: Duration = freshness
        // A peer with the profile `lan` relies on its own bound.
        let usualDifference: Duration = usualDifference / (idleInterval == nil ? configuration.silenceFactor : 1)
        return peers.allSatisfy { peer in
            let state = table.state(peer.nodeID)
            let gapSince = streams[peer.nodeID]?.gapSince
            return state.report.isHeard && state.report.silence(at: now) <= freshness
                && !state.standing.isFailing && (gapSince.map { now - $0 <= freshness } ?? true)
                // Rows that a peer had before it joined do not come by its stream, but by a reconciliation, which may take long.
                && ledger[peer.nodeID]?.stay?.coveredUntil != nil
                && (state.report.differsSince.map { now - $0 <= usualDifference } ?? true)
        }
    }

    /// This node has all writes of all replicas that are at least this old; `nil`: that is not known.
    package func ageOfCompleteData(at now: EngineInstant) -> Duration? {
        guard isSynced, ledger.absent.isEmpty else { return nil }
        let compared: [EngineInstant] = peers.compactMap { ledger[$0.nodeID]?.stay?.coveredUntil }
        guard compared.count == peers.count else { return nil }
        // A heartbeat tells the data that its sender had a moment before.
        let age: Duration = now - (compared.min() ?? now) + .seconds(1)
        return age > delay && hearsAll(at: now) ? delay : age
    }

    /// Everything that this witness had at some time is here. If it was a witness by then, this node also has what the
    /// other peers had a little earlier.
    mutating func hear(witness: NodeID) {
        guard let covered = ledger[witness]?.stay?.coveredUntil, let since = table.state(witness).report.witnessSince,
            covered >= since
        else { return }
        let until = covered + (Duration.zero - delay)
        for peer in peers where peer.nodeID != witness { ledger.note(.witness(until: until), from: peer.nodeID) }
    }

    /// If a peer is silent, asks for a reconciliation with a witness, unless equal roots or a reconciliation have lately compared with one.
    mutating func askWitness(at now: EngineInstant) {
        guard peers.contains(where: { isQuiet($0.nodeID, at: now) }) else { return }
        let witnesses = peers.filter { [membersSum] in table.state($0.nodeID).report.witness == membersSum }
        let isRecent = witnesses.contains { witness in
            ledger[witness.nodeID]?.stay?.coveredUntil.map { now - $0 < recent } ?? false
        }
        guard !isRecent, let witness = witnesses.randomElement(using: &generator) else { return }
        wantWalk(.witness, with: witness.nodeID, at: now)
    }
}
