package import Transport

/// Knows up to when the rows have the edits: the writes that other programs have committed to the node's database. See
/// DESIGN.md, "Waiting edits".
///
/// The store gets one request at a time, and each covers only the edits before it. So steady edits delay no answer for ever.
package struct EditBarrier: Hashable, Sendable {
    private enum Request: Hashable, Sendable {
        case idle
        case running(since: EngineInstant)
        case failed(at: EngineInstant)
    }

    private static let retryPause: Duration = .seconds(1)

    private let isNeeded: Bool
    private var request: Request = .idle
    /// The time of the latest question that still waits.
    private var wanted: EngineInstant?
    private var takenUpTo: EngineInstant?

    /// `isNeeded`: see `ReplicationConfiguration.awaitsEdits`.
    init(isNeeded: Bool) { self.isNeeded = isNeeded }

    /// Whether the rows have all edits from before this time.
    package func covers(_ instant: EngineInstant) -> Bool { lagMilliseconds(at: instant) == 0 }

    /// The rows have all edits that were so old at this time; `.max`: an edit of any age may wait.
    package func lagMilliseconds(at instant: EngineInstant) -> UInt32 {
        guard isNeeded else { return 0 }
        guard let takenUpTo else { return .max }
        return takenUpTo >= instant ? 0 : UInt32(clamping: (instant - takenUpTo).wholeNanoseconds / 1_000_000 + 1)
    }

    /// The lag that a donor tells. A store that fails may never take its edits over, so the peer should not wait for them.
    func toldLagMilliseconds(at instant: EngineInstant) -> UInt32 {
        if case .failed = request, !covers(instant) { .max } else { lagMilliseconds(at: instant) }
    }

    /// An answer depends on the edits up to now.
    package mutating func want(at now: EngineInstant) { if !covers(now) { wanted = now } }

    /// Whether the store has to get a request now. Call this after each input.
    package mutating func takeRequest(at now: EngineInstant) -> Bool {
        guard wanted != nil else { return false }
        switch request {
        case .running: return false
        case .failed(let time) where now - time < Self.retryPause: return false
        case .idle, .failed:
            request = .running(since: now)
            return true
        }
    }

    mutating func noteAnswer(isDone: Bool, at now: EngineInstant) {
        guard case .running(let since) = request else { return }
        request = isDone ? .idle : .failed(at: now)
        if isDone { takenUpTo = since }
        if let wanted, covers(wanted) { self.wanted = nil }
    }
}
