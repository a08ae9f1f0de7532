internal import ACSReplicatedData
package import Transport

/// Decides when expired records become tombstones. See DESIGN.md, "Expiry".
extension ReplicationEngine {
    /// When this node sweeps.
    struct Sweep: Sendable {
        /// The store's earliest expiry, as of the present input.
        var nextExpiry: Int64?
        /// The wait for nodes with lower ids, before this one reconciles.
        fileprivate var due = Turn()
        /// The same before it writes tombstones. Several nodes may get their last comparison at once.
        fileprivate var proved = Turn()
        /// Since when this node compares itself with all peers anew.
        fileprivate var began: EngineInstant?
        fileprivate var notBefore: EngineInstant = .zero

        var isDue: Bool { due.waiting != nil }
    }

    /// Measures for how long no other node has done the store's earliest work.
    fileprivate struct Turn: Sendable {
        var waiting: (work: Int64, since: EngineInstant)?

        /// `work`: its wall time; `nil`: there is none.
        mutating func hasCome(for work: Int64?, after patience: Duration, at now: EngineInstant) -> Bool {
            guard let work else {
                waiting = nil
                return false
            }
            let since: EngineInstant = waiting.flatMap { work <= $0.work ? $0.since : nil } ?? now
            waiting = (work, since)
            return now - since >= patience
        }
    }

    /// Another replica's time may go back by the allowed skew, and its renewal may wait for its disk.
    private static let sweepMarginMilliseconds: Int64 = 3_000
    /// A sweep costs a reconciliation with each replica.
    private static let sweepPause: Duration = .seconds(2)

    /// See `WallReading.confirmedMilliseconds`.
    package var confirmedMilliseconds: Int64 { gc.confirmedMilliseconds }

    /// The time up to which any node may sweep this node's records. A donor tells it. It is 0 while a copy of the database
    /// runs: that may have renewals and elements under this node's id, of any age, which nobody else has.
    package func sweepableMilliseconds(at now: EngineInstant) -> Int64 {
        copies.hasCopy(at: now) && uses(.copyHold) ? 0 : gc.confirmedMilliseconds
    }

    /// Call this before each input. Milliseconds since 1970; `nil`: no record has a time to live.
    package mutating func noteExpiry(_ earliest: Int64?) { sweep.nextExpiry = earliest }

    /// The replicas that need a comparison before the store's earliest work can be done.
    var awaitedBySweep: [NodeID] {
        guard let earliest = sweep.nextExpiry else { return [] }
        let time: Int64 = min(max(earliest, 0), HybridTime.maxMilliseconds) + Self.sweepMarginMilliseconds
        let unfetched: [NodeID] = ledger.lacking(.writes(upTo: time)).filter(holdsUpSweep)
        // A second comparison helps only when this node has the writes of all.
        return unfetched.isEmpty ? ledger.lacking(.noRenewals(upTo: time)).filter(holdsUpSweep) : unfetched
    }

    /// Whether comparisons of earlier processes stand in for the replicas that this one has not met. What they have proved
    /// stays true, also for an old copy of the file.
    private var maySweepUnsynced: Bool {
        !gc.state.comparisons.isEmpty && isReady && suspension == nil && !isLeaving && !hasObstacle
            && missesOnlyReplicas
            && !ledger.isEmpty && ledger.lacking(.wholeRoster(mayBeSaved: true)).isEmpty
    }

    private func holdsUpSweep(_ node: NodeID) -> Bool { uses(.sweepProof) || table.has(node) }

    /// Returns the time up to which the store is to sweep now, or else the peers to reconcile with.
    mutating func advanceSweep(at now: EngineInstant) -> (upTo: Int64?, open: [ReplicationPeer]) {
        let time: Int64 = sweepableMilliseconds(at: now)
        guard let earliest = sweep.nextExpiry, isSynced || maySweepUnsynced || !uses(.sweepProof), uses(.sweep),
            earliest <= Self.sweepLimit(time), case let rank = sweepRank, rank == 0 || uses(.comparedUntil)
        else {
            restSweep()
            return (nil, [])
        }
        let awaited: [NodeID] = awaitedBySweep
        let passTime: Duration = .seconds(5) + .milliseconds(100) * table.count
        let mayWalk: Bool = sweep.due.hasCome(for: earliest, after: passTime * rank, at: now)
        let maySweep: Bool = sweep.proved.hasCome(
            for: awaited.isEmpty ? earliest : nil, after: Self.sweepPause * rank, at: now)
        guard now >= sweep.notBefore else { return (nil, []) }
        // While a replica is down, the turn of every node comes. A large cluster cannot afford those reconciliations.
        let isInVain: Bool = isLarge && !awaited.allSatisfy(table.has)
        sweep.began = mayWalk && !isInVain ? sweep.began ?? now : nil
        if let began = sweep.began {
            func until(_ peer: ReplicationPeer) -> EngineInstant { ledger[peer.nodeID]?.comparison?.until ?? .zero }
            let open: [ReplicationPeer] = peers.filter { awaited.contains($0.nodeID) || until($0) < began }
            // A peer that has just died does not hold up the work that is proved.
            guard maySweep, open.isEmpty || now - began >= Self.sweepPause else {
                return (nil, open.sorted { until($0) < until($1) })
            }
        }
        guard maySweep else { return (nil, []) }
        restSweep()
        sweep.notBefore = now + Self.sweepPause
        return (Self.sweepLimit(min(time, ledger.least(\.settledMilliseconds, where: holdsUpSweep))), [])
    }

    private mutating func restSweep() {
        sweep.due = Turn()
        sweep.proved = Turn()
        sweep.began = nil
    }

    private static func sweepLimit(_ wallMilliseconds: Int64) -> Int64 {
        max(wallMilliseconds, 0) - sweepMarginMilliseconds
    }

    /// The number of peers that may sweep, and go first.
    private var sweepRank: Int {
        peers.count { $0.nodeID < own.id.origin && (isLarge || table.state($0.nodeID).report.isSynced) }
    }
}
