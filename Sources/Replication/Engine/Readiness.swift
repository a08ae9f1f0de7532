internal import Transport

/// The phases of a start.
struct Readiness: Sendable {
    private enum Phase: Sendable {
        /// Neither a first sync nor an opening without one has begun.
        case undecided
        case syncing(FirstSync)
        case ready
    }

    private var phase = Phase.undecided
    /// The database had no row at this start.
    private var beganEmpty = false
    private(set) var beganAt = EngineInstant.zero

    var isUndecided: Bool {
        if case .undecided = phase { return true }
        return false
    }

    var isReady: Bool {
        if case .ready = phase { return true }
        return false
    }

    /// The first sync, while it lasts.
    var sync: FirstSync? {
        if case .syncing(let sync) = phase { return sync }
        return nil
    }

    /// All data of this node came from other nodes.
    var isBlank: Bool { beganEmpty && !isReady }

    mutating func noteStart(isEmpty: Bool, at now: EngineInstant) { (beganEmpty, beganAt) = (isEmpty, now) }

    mutating func begin(_ sync: FirstSync) { phase = .syncing(sync) }

    /// Changes the first sync; `nil`: there is none.
    @discardableResult
    mutating func update<Result>(_ body: (inout FirstSync) -> Result) -> Result? {
        guard case .syncing(var sync) = phase else { return nil }
        defer { phase = .syncing(sync) }
        return body(&sync)
    }

    mutating func open() { phase = .ready }
}
