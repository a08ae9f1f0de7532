internal import Transport

/// Decides when expired records become tombstones. See DESIGN.md, "Expiry".
extension ReplicationEngine {
    /// The proof that no replica has renewed the records which expired up to a time.
    struct Sweep: Sendable {
        /// The store's earliest expiry, as of the present input.
        var nextExpiry: Int64?
        var ownClock: SteadyClock = SteadyClock()
        var began: EngineInstant?
        /// `nil`: no proof is under way.
        var upTo: Int64?
        /// The replicas whose data as of `began` is here.
        var compared: Set<NodeID> = []
    }

    /// Another replica's time may be at the other end of the allowed skew, and its renewal may wait for its disk.
    private static let sweepMarginMilliseconds: Int64 = 3_000
    /// A sweep costs a walk with each replica.
    private static let sweepInterval: Duration = .seconds(5)

    /// Call this before each input. Milliseconds since 1970; `nil`: no record has a time to live.
    package mutating func noteExpiry(_ earliest: Int64?) { sweep.nextExpiry = earliest }

    /// Runs with each regular heartbeat, and after each walk.
    mutating func advanceSweep(at now: EngineInstant) -> [Effect] {
        let ownTime = sweep.ownClock.time(wallMilliseconds: gc.wallMilliseconds, at: now)
        guard let earliest = sweep.nextExpiry, isSynced || !uses(.sweepProof), uses(.sweep),
            case let replicas = otherReplicas.map(\.nodeID).filter({ uses(.sweepProof) || table.has($0) }),
            replicas.allSatisfy({ table.has($0) && own.id.origin < $0 }),
            let time = (replicas.isEmpty ? ownTime : agreedTime(at: now)).map({ $0 - Self.sweepMarginMilliseconds })
        else {
            sweep.upTo = nil
            return []
        }
        if sweep.upTo == nil, earliest <= time, sweep.began.map({ now - $0 >= Self.sweepInterval }) ?? true {
            (sweep.began, sweep.upTo, sweep.compared) = (now, time, [])
        }
        guard let upTo = sweep.upTo else { return [] }
        let open = replicas.filter { !sweep.compared.contains($0) }.compactMap { table[$0] }
        guard open.isEmpty else { return begin(request(.sweep, with: open, until: now), at: now).map(Effect.walk) }
        sweep.upTo = nil
        return [.sweep(upTo: min(upTo, time))]
    }

    /// All that `node` had at `began` is here.
    mutating func noteSweepWalk(with node: NodeID, since began: EngineInstant) {
        if sweep.upTo != nil, sweep.began.map({ $0 <= began }) == true { sweep.compared.insert(node) }
    }

    /// The earliest time that the clocks of the present nodes allow; `nil`: no majority of them agrees.
    private func agreedTime(at now: EngineInstant) -> Int64? {
        guard uses(.sweepClock) else { return gc.wallMilliseconds }
        return clocks.earliestAgreed(wallMilliseconds: gc.wallMilliseconds, at: now) { [table] in table.has($0) }
    }
}
