package import ACSReplicatedData
package import ACSReplication
package import Transport

/// Keeps a node's one time: judges its clock, saves the time, and moves expiries after a step. See DESIGN.md, "Time".
///
/// A plain value. A member's `NodeCore` has one, and a node that stands alone drives one itself.
package struct Timekeeper: Sendable {
    /// What the driver has to do, in this order.
    package enum Effect: Hashable, Sendable {
        /// Read the node's time by this value from now on.
        case hold(ClockHold)
        /// Let the store keep this for the next start. A failure needs no report.
        case save(SavedTime)
        /// Let the store move these expiries, and call `expiriesShifted`.
        case shift(ExpiryShift)
        /// Tell the operator.
        case report(ClockState)
    }

    /// The node's time.
    package private(set) var hold: ClockHold = .none
    /// As of the last relevant change.
    package private(set) var state: ClockState = .alone
    private var time: NodeTime
    private var clocks = PeerClocks()
    private var expiries: SlowExpiries
    private var saved: SavedTime
    /// A peer on this timeline has another time, so it is no time source for the next start.
    private var isDisputed: Bool = false

    /// `saved`, `stamps`: what the file has at the start; `stamps` is the durable bound of the node's stamps.
    /// `heedsLater` is `false` only where the simulator shows what goes wrong without it.
    package init(
        _ saved: SavedTime, stamps: HybridTime, clockMilliseconds: Int64, heedsLater: Bool = true,
        at now: EngineInstant
    ) {
        self.saved = saved
        time = NodeTime(saved, stamps: stamps, clockMilliseconds: clockMilliseconds, heedsLater: heedsLater, at: now)
        expiries = SlowExpiries(saved, time, at: now)
        hold = currentHold(isAgreed: false)
    }

    var occupancy: Occupancy { Occupancy("clocks of others", clocks.count, limit: PeerClocks.limit) }

    /// Call this about once a second, and after heartbeats. `replicaCount`: the other replicas, present or not.
    package mutating func advance(
        _ clockMilliseconds: Int64, peers nodes: [ReplicationPeer] = [], replicaCount: Int, at now: EngineInstant
    ) -> [Effect] {
        let peers: [PeerClock] = clocks.present(nodes, at: now)
        time.advance(clockMilliseconds, peers: peers, replicaCount: replicaCount, at: now)
        let line: Timeline = time.line
        let confirmed: [PeerClock] = peers.filter(\.claim.isConfirmed)
        let isSupported: Bool = confirmed.contains { $0.agrees(with: line.epoch) }
        let seemsSlow: Bool = line.isResumed && confirmed.contains { $0.isLater(than: line.epoch) }
        if !peers.isEmpty {
            isDisputed = peers.contains { $0.claim.timeline == line.id && !$0.agrees(with: line.epoch) }
        }

        let shift: ExpiryShift? = expiries.advance(time, isSupported: isSupported, at: now)
        var effects: [Effect] = []
        let newHold: ClockHold = currentHold(isAgreed: time.isConfirmed && line.isShared && !seemsSlow)
        if newHold.isFar(from: hold) {
            hold = newHold
            effects.append(.hold(newHold))
        }
        if isWorthSaving(memory(at: now)) { effects.append(save(at: now)) }
        if let shift { effects.append(.shift(shift)) }
        let newState: ClockState = currentState(among: confirmed, isSupported: isSupported && !seemsSlow)
        if newState.isNews(after: state) {
            state = newState
            effects.append(.report(newState))
        }
        return effects
    }

    /// The store has carried out `.shift`, or has failed.
    package mutating func expiriesShifted(isDone: Bool, at now: EngineInstant) {
        expiries.noteShifted(isDone: isDone, at: now)
    }

    /// The effect that saves the time at once, as before a stop.
    package mutating func save(at now: EngineInstant) -> Effect {
        saved = memory(at: now)
        return .save(saved)
    }

    // MARK: Peers

    /// `heads`: those of a heartbeat, which begin with the sender's `claim`.
    mutating func note(
        _ milliseconds: UInt64, _ heads: [ReplicationMessage.StreamHead], of node: NodeID, at now: EngineInstant
    ) {
        guard let claim = heads.first.flatMap(ClockClaim.init) else { return }
        clocks.note(milliseconds, claim, of: node, at: now)
    }

    /// What this node's heartbeats say of its time.
    func claim(_ clockMilliseconds: Int64, at now: EngineInstant) -> ClockClaim {
        var claim = ClockClaim()
        claim.offsetMilliseconds =
            hold.reading(clockMilliseconds, at: now).milliseconds - MachineClock.clamped(clockMilliseconds)
        claim.timeline = time.line.id
        claim.isConfirmed = time.isConfirmed
        claim.isShared = time.line.isShared
        claim.isResumed = time.line.isResumed
        claim.isTrusted = time.clock.isTrusted
        return claim
    }

    /// How far the machine's clock of a peer is ahead of this node's time; `nil`: no reading yet.
    package func offsetMilliseconds(of node: NodeID) -> Int64? { clocks[node].map { $0.clockEpoch - time.line.epoch } }

    // MARK: Results

    private func currentHold(isAgreed: Bool) -> ClockHold {
        // Nothing goes by the new time before the expiries have followed a step.
        let lagging: [Int64?] = [time.isConfirmed ? nil : time.confirmedEpoch, expiries.pendingEpoch]
        return ClockHold(
            epoch: time.line.epoch, confirmedEpoch: lagging.compactMap { $0 }.min(), lead: time.lead,
            usesClock: time.usesClock, isAgreed: isAgreed, isConfirmed: time.isConfirmed)
    }

    private func currentState(among confirmed: [PeerClock], isSupported: Bool) -> ClockState {
        let epoch: Int64 = time.line.epoch
        if abs(time.clock.epoch - epoch) > WallReading.allowedSkewMilliseconds {
            return .wrong(byMilliseconds: time.clock.epoch - epoch)
        }
        if !time.isConfirmed { return .unconfirmed(leapMilliseconds: epoch - time.confirmedEpoch) }
        if isSupported { return .right }
        let differences: [Int64] = confirmed.filter { $0.isSettled || $0.isLater(than: epoch) }.map { $0.epoch - epoch }
        return differences.max { abs($0) < abs($1) }.map { .unknown(differenceMilliseconds: $0) } ?? .alone
    }

    private func memory(at now: EngineInstant) -> SavedTime {
        let line: Timeline = time.line
        // A step that waits for its confirmation is forgotten: later writes would move with the earlier ones.
        let pending: Int64? = expiries.isShifting ? expiries.pendingEpoch.map { $0 + now.wholeMilliseconds } : nil
        // The next start would take the lead of a fast clock for the lag of the time.
        let isFast: Bool = time.clock.epoch - line.epoch > WallReading.allowedSkewMilliseconds
        let doubtsClock: Bool = time.clock.wasWrong && !time.clock.isTrusted
        // A confirmed peer with a resumed time may be right, after a quick restart. A shift would then revive expired records.
        let mayBeRight: Bool = isFast || (line.source != nil && time.isConfirmed)
        let isSlow: Bool = line.isResumed && doubtsClock && !mayBeRight
        var memory = SavedTime()
        memory.confirmed = time.confirmedEpoch + now.wholeMilliseconds
        memory.agreed = time.agreed
        // Two clocks that agree behind a third are no reason to forget the timeline on which a peer may still run.
        let hasNewTimeline: Bool = line.isShared && time.lead == 0
        memory.timeline = !hasNewTimeline ? time.sources.timeline : isDisputed ? 0 : line.id
        memory.lead = expiries.lead
        memory.probation = time.probation
        memory.slowSince = line.isResumed || pending != nil ? expiries.since : 0
        memory.slowUntil = pending ?? (isSlow ? line.epoch + now.wholeMilliseconds : 0)
        memory.isConfirmed = time.isConfirmed
        memory.wasClockWrong = time.clock.wasWrong
        return memory
    }

    private func isWorthSaving(_ memory: SavedTime) -> Bool {
        func facts(_ time: SavedTime) -> (Int64, Bool, Bool, Bool, Bool) {
            (time.timeline, time.slowSince > 0, time.slowUntil > 0, time.isConfirmed, time.wasClockWrong)
        }
        let passed: Int64 = memory.confirmed - saved.confirmed
        // After a shift, the next start must not move the expiries again.
        let shifted: Int64 = memory.slowUntil > 0 ? abs(memory.slowUntil - saved.slowUntil - passed) : 0
        return facts(memory) != facts(saved)
            || max(shifted, abs(memory.lead - saved.lead)) > WallReading.allowedSkewMilliseconds
            || passed >= NodeTime.savingMilliseconds || passed < -WallReading.allowedSkewMilliseconds
    }
}
