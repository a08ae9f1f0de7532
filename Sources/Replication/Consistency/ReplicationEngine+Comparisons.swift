internal import Transport

/// Keeps `Comparisons`, and leads the walks that it needs. See DESIGN.md, "Compared until".
extension ReplicationEngine {
    /// The least time between two comparisons during one visit.
    private static let visitInterval: Duration = .seconds(3)

    /// Whether the stored roster has every node that this one waits for. A donor tells this at the end of a walk.
    package var rosterNamesAll: Bool {
        let roster: Roster = gc.state.roster
        return missesOnlyReplicas && gc.keeper.members.allSatisfy { roster.knows($0.nodeID) }
    }

    /// Call this after `listReplicas`. A peer counts even outside the roster, since it may still be handing its rows over.
    mutating func trackReplicas(at now: EngineInstant) {
        let present: Set<NodeID> = Set(peers.map(\.nodeID))
        let away: Set<NodeID> = uses(.sweepProof) ? Set(gc.others.ids).subtracting(present) : []
        let missing: [NodeID] = away.isEmpty ? [] : gc.keeper.missing(in: gc.state.roster, table).map(\.nodeID)
        // A replaced replica stays excused when its successor has gone too.
        let absent: Set<NodeID> = away.intersection(missing).subtracting(comparisons.excused)
        comparisons.track(
            peers: present, absent: absent.subtracting(table.versions.tooOld), excused: away.subtracting(absent),
            areVisitors: proof.holds && !absent.isEmpty && !isLarge, at: now)
        for node in absent where !uses(.comparedUntil) { comparisons.forget(node) }
    }

    /// The store has a new roster. A replica may have come and gone that only other nodes have met.
    mutating func noteUnseenExits(in roster: Roster, at now: EngineInstant) {
        let hasUnseen: Bool = roster.formerIDs.contains {
            $0 != own.id.origin && !gc.state.roster.isOut($0) && !comparisons.has($0)
                && !comparisons.excused.contains($0)
        }
        if hasUnseen { comparisons.noteExit(after: nil, at: now) }
    }

    /// This node has led a complete walk with `node`.
    mutating func noteComparison(
        with node: NodeID, by walk: WalkUnderWay, _ outcome: WalkOutcome, at now: EngineInstant
    ) {
        guard let until = walk.reach(of: outcome) else { return }
        let age: Int64 = now.wholeMilliseconds - until.wholeMilliseconds
        let agreed: Int64? = agreedTime(at: now)
        let time: Int64 = (agreed ?? slowestTime(at: now)) - age
        let lone: Int64 = walk.donorEpoch.map { $0 + until.wholeMilliseconds } ?? .min
        let wall: Int64 = agreed == nil ? min(time, lone) : time
        let comparison = Comparisons.Comparison(
            until: until, wallMilliseconds: outcome.lacksRoster ? .min : wall, loneMilliseconds: lone,
            namesAll: outcome.namesAll, informedMilliseconds: outcome.isHandedOver ? walk.offeredMilliseconds : .min,
            isTogether: !comparisons.hasAbsent)
        comparisons.note(comparison, with: node)
    }

    /// Runs with each regular heartbeat, after each walk, and when a peer has become ready.
    mutating func advanceComparisons(at now: EngineInstant) -> [Effect] {
        let (upTo, unswept): (Int64?, [ReplicationPeer]) = advanceSweep(at: now)
        let visitors: [ReplicationPeer] = visitorsToCompare(at: now)
        wantedComparisons = Set((visitors + unswept).map(\.nodeID))
        var effects: [Effect] = upTo.map { [.sweep(upTo: $0)] } ?? []
        guard !wantedComparisons.isEmpty else { return effects }
        effects += begin(request(.visit, with: visitors, until: now), at: now).map(Effect.walk)
        return effects + begin(request(.sweep, with: unswept, until: now), at: now).map(Effect.walk)
    }

    /// The peers that may be gone by the time that the proof or a sweep needs a comparison with them.
    private func visitorsToCompare(at now: EngineInstant) -> [ReplicationPeer] {
        guard isReady, !isLeaving, closure == nil, uses(.comparedUntil) else { return [] }
        let hasAbsent: Bool = comparisons.hasAbsent
        guard !isLarge || hasAbsent || sweep.nextExpiry != nil else { return [] }
        let provesInTurns: Bool =
            !proof.holds && (hasAbsent || peersMissNodes) && missesOnlyReplicas
            && !peers.contains { table.state($0.nodeID).report.isSynced }
        let unproved: Set<NodeID> = provesInTurns ? comparisons.lacking(\.namesAll) : []
        // A donor serves few walks at a time. A large cluster that starts as a whole gets by with heartbeats.
        let rank: Int = peers.count { $0.nodeID < own.id.origin }
        let delay: Duration = .seconds(isLarge ? 10 + 2 * rank : rank / 6)
        return peers.filter { peer in
            let node: NodeID = peer.nodeID
            guard let stay = comparisons.stay(of: node), stay.isVisit || unproved.contains(node),
                now - stay.since >= delay, isLarge || (table.state(node).report.isReady && !isOverdue(node, at: now))
            else { return false }
            guard let until = comparisons.until(node), until >= stay.since, !unproved.contains(node) else {
                return true
            }
            // The pauses grow, since the absent replica may stay away for good.
            return hasAbsent && sweep.isDue && !isLarge && now - until >= max(Self.visitInterval, until - stay.since)
        }
    }
}
