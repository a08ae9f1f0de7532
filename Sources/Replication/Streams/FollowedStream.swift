internal import Transport

/// The stream of one origin as this node receives it: the numbers that arrived, those that other peers
/// report, and the pulls for a gap.
struct FollowedStream: Hashable, Sendable {
    let start: UInt64
    private(set) var window: StreamWindow
    /// When the gap opened; `nil`: there is none.
    private(set) var gapSince: EngineInstant?
    /// No pull goes out earlier.
    private(set) var nextPull = EngineInstant.zero
    /// The highest number that other peers have reported; see `noteHeard`.
    private var heardEnd: UInt64 = 0
    /// Reconciliations with other peers have brought every change up to this number.
    private(set) var coveredEnd: UInt64 = 0
    /// The number from which the stream is followed, as long as only the first sync can bring the changes before it.
    private var opened: UInt64?
    /// Pulls since the last one that helped.
    private var pulls = 0
    /// A pull went out since the gap opened, and no reconciliation has ended since.
    private var hasPulled = false

    /// How the gap has changed since the last call of `noteGap`.
    enum GapChange: Hashable {
        /// There is no gap, and there was none.
        case none
        case opened
        case stays
        /// `afterPull`: pulls have closed the gap, without a reconciliation.
        case closed(afterPull: Bool)
    }

    /// How far a stream was known to go at one moment.
    struct Extent: Sendable {
        /// A restarted origin has another one.
        let start: UInt64
        let end: UInt64
        /// The losses up to then. A reconciliation does not repair later ones.
        let lossCount: Int
    }

    /// The next step for a gap.
    enum PullStep: Hashable {
        case wait(until: EngineInstant)
        case ask([ClosedRange<UInt64>])
    }

    /// `isExpectant`: the first sync is to bring the changes before the window.
    init(start: UInt64, window: StreamWindow, isExpectant: Bool = false) {
        self.start = start
        self.window = window
        if isExpectant { opened = window.head }
    }

    var extent: Extent { Extent(start: start, end: window.end, lossCount: window.lossCount) }

    /// Changes that were sent before this node followed the stream may be missing.
    var lacksBeginning: Bool { opened ?? 0 > 0 }

    /// A change exists that has not arrived, by the stream's own numbers or by the reports of other peers.
    var hasGap: Bool { window.hasGap || heardEnd > max(window.end, coveredEnd) }

    /// Notes an arrival. `isNew`: it is no duplicate. `hasMoved`: the window's head has moved on.
    mutating func insert(_ sequence: UInt64) -> (isNew: Bool, hasMoved: Bool) {
        let head = window.head
        let isNew = window.insert(sequence)
        useCover()
        let hasMoved = window.head != head
        if hasMoved { pulls = 0 }
        return (isNew, hasMoved)
    }

    /// See `StreamWindow.skip`.
    mutating func skip(_ numbers: ClosedRange<UInt64>) {
        window.skip(numbers)
        useCover()
    }

    /// The origin says that `sequence` is the last number it has sent.
    mutating func noteEnd(_ sequence: UInt64) {
        window.noteEnd(sequence)
        useCover()
    }

    /// The first sync brings the changes up to `sequence`. Changes after it that were sent before this node followed
    /// the stream are missing.
    mutating func expect(upTo sequence: UInt64) {
        guard let opened, sequence < opened else { return }
        window.reopen(from: sequence, opened: opened)
        self.opened = sequence
    }

    /// A reconciliation with another node has brought every change up to `sequence`. The window moves no further than
    /// the numbers that the origin itself has told.
    mutating func noteCovered(upTo sequence: UInt64) {
        expect(upTo: sequence)
        opened = nil
        coveredEnd = max(coveredEnd, sequence)
        useCover()
    }

    private mutating func useCover() {
        let sequence = min(coveredEnd, window.end)
        guard sequence > window.head else { return }
        // A loss without a number may be of a later change, so it still counts.
        window.repaired(upTo: sequence, lossCount: window.lossCount - 1)
        pulls = 0
    }

    /// Another peer reports that the stream has reached `sequence`. Believed only as far as one
    /// pull can ask; `false`: no news.
    mutating func noteHeard(_ sequence: UInt64) -> Bool {
        guard sequence > max(window.end, heardEnd, coveredEnd),
            sequence - window.end <= UInt64(ReplicationMessage.Pull.maxNumbers)
        else { return false }
        heardEnd = sequence
        return true
    }

    /// Forgets what other peers have reported, since pulls have not brought it; `false`: the stream has
    /// a gap by its own numbers too.
    mutating func forgetHeard() -> Bool {
        guard !window.hasGap else { return false }
        heardEnd = 0
        return true
    }

    /// A message has arrived, but the store could not merge it.
    mutating func noteLost() { window.noteLost() }

    /// Every change up to `sequence` is here, even if messages were lost on the way. Later changes may have overtaken that
    /// news, and a loss may then be of one of them.
    mutating func noteEqual(upTo sequence: UInt64) {
        expect(upTo: sequence)
        opened = nil
        window.repaired(upTo: sequence, lossCount: window.lossCount - (sequence < window.end ? 1 : 0))
    }

    /// A reconciliation with the origin has ended well. It repairs only the stream that was followed when it began.
    mutating func noteRepaired(_ extent: Extent?) {
        if let extent, extent.start == start {
            opened = nil
            window.repaired(upTo: extent.end, lossCount: extent.lossCount)
            pulls = 0
        }
        hasPulled = false
    }

    /// Notes whether there is a gap now. A new gap waits for `planPulls`.
    mutating func noteGap(at now: EngineInstant) -> GapChange {
        guard hasGap else {
            guard gapSince != nil else { return .none }
            gapSince = nil
            return .closed(afterPull: hasPulled)
        }
        guard gapSince == nil else { return .stays }
        gapSince = now
        return .opened
    }

    /// A gap has opened. Its first pull may go out at `instant`.
    mutating func planPulls(from instant: EngineInstant) {
        hasPulled = false
        pulls = 0
        nextPull = instant
    }

    /// Asks for the missing numbers if one pull can bring them all, at most `limit` times in a row; `nil`: a
    /// reconciliation has to repair the gap. `timeout`: how long the answer may take. `parked`: numbers that may yet
    /// arrive without a pull; see `DeltaInbox`.
    mutating func takePull(without parked: Set<UInt64>, limit: Int, timeout: Duration, at now: EngineInstant)
        -> PullStep?
    {
        let most: Int = ReplicationMessage.Pull.maxNumbers
        guard var missing = window.missing(limit: most + parked.count, heardEnd: heardEnd), !missing.isEmpty else {
            return nil
        }
        if !parked.isEmpty {
            missing = missing.joined().filter { !parked.contains($0) }.map { $0...$0 }
            guard !missing.isEmpty else { return .wait(until: now + timeout) }
            guard missing.count <= most else { return nil }
        }
        guard now >= nextPull else { return .wait(until: nextPull) }
        guard pulls < limit else { return nil }
        pulls += 1
        hasPulled = true
        nextPull = now + timeout
        return .ask(missing)
    }
}
