internal import Transport

/// The phases of a start.
struct Readiness: Sendable {
    /// The first sync, while it lasts.
    var sync: FirstSync?
    private(set) var isReady = false
    /// The database had no row at this start.
    private var beganEmpty = false
    private(set) var beganAt = EngineInstant.zero

    /// Neither a first sync nor an opening without one has begun.
    var isUndecided: Bool { sync == nil && !isReady }

    /// All data of this node came from other nodes.
    var isBlank: Bool { beganEmpty && !isReady }

    mutating func noteStart(isEmpty: Bool, at now: EngineInstant) { (beganEmpty, beganAt) = (isEmpty, now) }

    mutating func open() { (sync, isReady) = (nil, true) }
}
