internal import ACSReplicatedData
internal import Transport

/// The expiries that this node has set by a time that may be slow. They move when that time steps forward, and when
/// their lead grows.
struct SlowExpiries: Sendable {
    private static let retryPause: Duration = .seconds(10)

    private enum Phase: Sendable {
        /// They are set by the node's present time. Up to `eagerMilliseconds`, a step moves them without a confirmation.
        case level(eagerMilliseconds: Int64)
        /// The time has stepped at the slow time `before`. If that is taken back, nothing moves.
        case stepped(before: Int64)
        /// The store carries the shift out, or has failed and gets it again at `retryAt`.
        case shifting(ExpiryShift, retryAt: EngineInstant?)
    }

    /// The node's time from which its writes count.
    private(set) var since: Int64
    /// The epoch by which they are set.
    private var epoch: Int64
    /// How far ahead of that epoch they count.
    private(set) var lead: Int64
    private var phase: Phase = .level(eagerMilliseconds: 0)
    /// A new cluster may be slow as a whole. So until then, its agreement verifies nothing.
    private let newUntil: EngineInstant
    /// Until then a time server may yet correct a clock that seems right.
    private let settingUntil: EngineInstant

    init(_ saved: SavedTime, _ time: NodeTime, at now: EngineInstant) {
        let goesOn: Bool = saved.slowSince > 0 && (time.line.isResumed || saved.slowUntil > 0)
        since = goesOn ? saved.slowSince : time.line.epoch + now.wholeMilliseconds
        epoch = saved.slowUntil > 0 ? saved.slowUntil - now.wholeMilliseconds : time.line.epoch
        lead = saved.lead
        newUntil = now + .milliseconds(time.isNewFile ? NodeTime.plausibleMilliseconds : 0)
        settingUntil = now + .milliseconds(NodeTime.settingMilliseconds)
        if time.line.epoch - epoch > WallReading.allowedSkewMilliseconds {
            phase = .stepped(before: saved.slowUntil)
        } else {
            phase = level(time, at: now)
        }
    }

    /// The epoch by which they are set, while that is behind the node's; otherwise `nil`.
    var pendingEpoch: Int64? { if case .level = phase { nil } else { epoch } }

    var isShifting: Bool { if case .shifting = phase { true } else { false } }

    /// Returns the shift that the store has to carry out. `isSupported`: a confirmed peer has the node's time.
    mutating func advance(_ time: NodeTime, isSupported: Bool, at now: EngineInstant) -> ExpiryShift? {
        let change: Int64 = time.line.epoch - epoch
        let step: Int64 = change > WallReading.allowedSkewMilliseconds ? change : 0
        var (before, isDue): (Int64, Bool) = (epoch + now.wholeMilliseconds, time.isConfirmed || step == 0)
        switch phase {
        case .level(let eagerMilliseconds): isDue = isDue || step <= eagerMilliseconds
        case .stepped(let time): before = time
        case .shifting(let shift, let retryAt):
            guard let retryAt, now >= retryAt else { return nil }
            phase = .shifting(shift, retryAt: nil)
            return shift
        }
        guard step > 0 || time.lead - lead > WallReading.allowedSkewMilliseconds else {
            epoch = time.line.epoch
            lead = time.lead
            phase = level(time, at: now)
            let isVerified: Bool =
                time.isConfirmed && !time.line.isResumed && now >= newUntil && (isSupported || now >= settingUntil)
            since = isVerified ? epoch + now.wholeMilliseconds : min(since, epoch + now.wholeMilliseconds)
            return nil
        }
        let shift = ExpiryShift(since: since, before: before, milliseconds: step, oldLead: lead, newLead: time.lead)
        phase = isDue ? .shifting(shift, retryAt: nil) : .stepped(before: before)
        return isDue ? shift : nil
    }

    /// The store has answered.
    mutating func noteShifted(isDone: Bool, at now: EngineInstant) {
        guard case .shifting(let shift, _) = phase else { return }
        phase = isDone ? .level(eagerMilliseconds: 0) : .shifting(shift, retryAt: now + Self.retryPause)
        guard isDone else { return }
        epoch += shift.milliseconds
        lead = shift.newLead
    }

    /// A mistaken step would keep the records for too long. So only a time that is likely to be slow follows one at once.
    private func level(_ time: NodeTime, at now: EngineInstant) -> Phase {
        let isBehind: Bool = time.line.isResumed && (!time.isConfirmed || now < settingUntil) && !time.clock.isTrusted
        let mayBeSlow: Bool = time.line.isResumed || now < newUntil
        return .level(eagerMilliseconds: isBehind ? .max : mayBeSlow ? NodeTime.plausibleMilliseconds : 0)
    }
}
