package import Transport

/// SWIM membership and failure detection (Das et al. 2002) with Lifeguard (arXiv:1707.00788), by memberlist's rules.
///
/// A plain value without I/O. The caller hands over each input with the time, carries out the returned effects, and
/// calls `advance(to:)` no later than `nextDeadline`. `now` must never decrease between calls. The same seed and inputs
/// give the same effects.
///
/// The engine's own clock leaves out pauses of the process. An input that comes more than `pauseThreshold` after a
/// deadline shows a pause, and all timers move by its length. So a node that was stopped does not accuse members whose
/// answers lie unread in its sockets.
package struct MembershipEngine: Sendable {
    /// One action for the driver.
    package enum Effect: Hashable, Sendable {
        /// One datagram to one address. Best effort.
        case send(MembershipMessage, to: PeerAddress)
        /// A message to all members by gossip. Best effort. A newer message replaces a queued one about the same member
        /// (`about`).
        case broadcast(MembershipMessage, about: String)
        /// Open an exchange, send `localState(isJoin:)`, read the answer and call `merge`. On failure call
        /// `pushPullFailed`.
        case pushPull(with: PeerAddress, isJoin: Bool)
        /// Open an exchange and send the ping. If an ack with its number comes back, call `streamPingAnswered`. Do not
        /// report a failure. An answer that comes after the end of the probe has no effect.
        case streamPing(PingBody, to: PeerAddress)
        /// Ask the name service for the seed's addresses and call `seedResolved`, with no addresses on failure.
        case resolveSeed(String)
        /// Report an event.
        case emit(MembershipEvent)
    }

    /// What a timer is for.
    enum Timer: Hashable, Sendable {
        case probe
        case probeStage(UInt32)
        case relay(UInt32)
        case suspicion(String)
        case confirmation
        /// The next push/pull. `settling` is the interval after it. It grows from the start on until it reaches the
        /// regular interval.
        case pushPull(settling: Duration)
        case sweep
        case addressRefutation
        case farewell
        case agents
    }

    /// The source of a statement about a member, from the least to the most trusted.
    enum Source: Comparable {
        /// Any other peer.
        case anyone
        /// A datagram from a living member's address, or a caller's list where it speaks of the caller's own host.
        case vouched
        /// The list of a peer that this node dialled.
        case dialled
        /// What a peer that this node dialled says about itself.
        case itself
    }

    /// Highest incarnation that is believed. Accusations must be below it, so that there is always room for the
    /// refutation. A node that counts only its own refutations comes nowhere near it.
    package static let maxIncarnation: UInt32 = 1 << 31
    /// Highest incarnation that is believed of an unknown member, unless a peer that this node dialled tells of it.
    package static let maxFirstIncarnation: UInt32 = 1 << 24
    /// Largest step by which one message may raise the incarnation of a known member or of this node. There are two
    /// exceptions: a peer that this node dialled speaks about itself, or its list speaks about this node.
    package static let maxIncarnationStep: UInt32 = 1 << 20
    /// Most corrections per second to peers with an outdated view, such as the accuser of an old incarnation. The limit
    /// keeps this node from flooding a peer with answers.
    package static let maxAnswersPerSecond = 16
    /// Least time between answers to a running copy of this node.
    package static let addressRefutationInterval: Duration = .seconds(1)
    /// Most name conflicts that are remembered. A remembered claimant is not reported again.
    package static let maxReportedConflicts = 64
    /// Number of members that this node tells about its move over a stream.
    static let toldOfMove = 3
    /// How often the engine looks for failed and left members to forget.
    static let sweepInterval: Duration = .seconds(5)

    /// The settings given to `init`.
    package let configuration: MembershipConfiguration
    /// Counters since the engine was created.
    package internal(set) var stats = MembershipStats()
    var clock: OwnClock<Timer>
    var generator: SeededGenerator
    var own: SelfState
    var table: MemberTable
    var lane: ConfirmationLane
    var rush: JoinRush
    var prober: Prober
    var health: LocalHealth
    /// The running suspicions, by name. Go through them sorted, so that timers are always added in the same order.
    var suspicions: [String: Suspicion] = [:]
    var joiner: SeedJoiner
    var serf: SerfLayer
    var vivaldi: Vivaldi
    var dialOuts: DialOutWatch = DialOutWatch()
    var linkWatch = LinkWatch()
    var duty: WatchDuty = .shared
    /// The effects of the present input.
    private var effects: [Effect] = []
    private var answers = RateWindow(every: .seconds(1))

    /// Creates a node that knows no other member. `configuration` must pass `validate()`. All randomness follows from
    /// `seed`. In production it should be unpredictable, since ping numbers come from it.
    package init(
        configuration: MembershipConfiguration = MembershipConfiguration(), local: LocalMember, seed: UInt64,
        at now: EngineInstant = .zero
    ) {
        let faults = configuration.validate()
        precondition(faults.isEmpty, "unusable membership configuration: \(faults)")
        self.configuration = configuration
        clock = OwnClock(
            at: now, pauseThreshold: configuration.pauseThreshold, pauseGrace: configuration.pauseGrace)
        var sequences = SequenceNumbers(key: seed)
        // Peers can observe the generator's choices. Its seed must not reveal the key of the ping numbers.
        generator = SeededGenerator(seed: sequences.nextWord())
        own = SelfState(local, at: now)
        table = MemberTable(fixedOrderLimit: Self.smallClusterLimit(configuration))
        lane = ConfirmationLane(configuration)
        rush = JoinRush(at: now)
        prober = Prober(sequences: sequences)
        health = LocalHealth(limit: configuration.localHealthLimit)
        joiner = SeedJoiner(configuration: configuration.joining, local: local)
        serf = SerfLayer(isInUse: local.tags.usesSerf)
        vivaldi = Vivaldi(seed: local.nodeID.rawValue)
        // Random first delays keep nodes that start together from probing in step.
        clock.add(.probe, in: generator.duration(in: .zero...configuration.probeInterval))
        let settling = configuration.firstPushPullInterval
        clock.add(.pushPull(settling: settling), in: generator.duration(in: .zero...settling))
        clock.add(.sweep, in: Self.sweepInterval)
    }

    // MARK: - Time

    /// Earliest instant at which `advance(to:)` has work.
    package var nextDeadline: EngineInstant? { nextOwnDeadline.map { clock.outsideTime(at: $0) } }

    /// The engine's own time at `now`, which leaves out pauses of the process. `lastSeen` and `statusChangedAt` are in
    /// this time.
    package func ownTime(at now: EngineInstant) -> EngineInstant { clock.ownTime(at: now) }

    /// Runs all timers that are due. Hand over all messages that have arrived before this call.
    package mutating func advance(to now: EngineInstant) -> [Effect] {
        enter(now)
        while let timer = clock.takeDue() { fire(timer) }
        compactTimers()
        runJoiner()
        return takeEffects()
    }

    private var nextOwnDeadline: EngineInstant? {
        guard !isLeaving, let joining = joiner.nextDeadline else { return clock.earliestTimer }
        return clock.earliestTimer.map { min($0, joining) } ?? joining
    }

    private mutating func fire(_ timer: Timer) {
        switch timer {
        case .probe: probeTick()
        case .probeStage(let sequence): probeStageEnded(sequence)
        case .relay(let sequence): relayEnded(sequence)
        case .suspicion(let name): suspicionEnded(name)
        case .confirmation:
            lane.timerFired()
            confirmWaiting()
        case .pushPull(let settling): pushPullTick(settling: settling)
        case .sweep: sweep()
        case .addressRefutation: addressRefutationDue()
        case .farewell: sayFarewell()
        case .agents: askAgents()
        }
    }

    /// An obsolete timer stays in the queue until it is due. Removing them here bounds the queue when forged messages
    /// start and end suspicions without pause.
    private mutating func compactTimers() {
        guard clock.timerCount > maxTimers else { return }
        let prober = prober
        clock.compact { timer in
            switch timer {
            case .probe, .confirmation, .pushPull, .sweep, .addressRefutation, .farewell, .agents: true
            case .probeStage(let sequence), .relay(let sequence): prober.isAwaited(sequence)
            case .suspicion: false
            }
        }
        for (name, suspicion) in suspicions.sorted(by: { $0.key < $1.key }) {
            clock.add(.suspicion(name), at: suspicion.deadline)
        }
    }

    /// Above this number the obsolete timers are removed.
    var maxTimers: Int { 2 * (prober.pingCount + suspicions.count) + 1_024 }

    // MARK: - One input

    /// Every input begins with this call, which sets the engine's clock and detects pauses.
    mutating func enter(_ now: EngineInstant) {
        joiner.setClusterSize(clusterSize)
        guard let lateness = clock.enter(now, deadline: nextOwnDeadline) else { return }
        stats.pauses += 1
        emit(.pauseNoticed(lateness))
    }

    mutating func perform(_ effect: Effect) { effects.append(effect) }

    mutating func emit(_ event: MembershipEvent) { effects.append(.emit(event)) }

    /// Sends a correction to a peer with an outdated view, at most `maxAnswersPerSecond`.
    mutating func answer(_ message: MembershipMessage, to peer: PeerAddress) {
        if answers.take(of: Self.maxAnswersPerSecond, at: clock.time) { perform(.send(message, to: peer)) }
    }

    /// Every input ends with this call.
    mutating func takeEffects() -> [Effect] {
        // An answered probe must not wake the node again: waking is most of the cost of an idle node.
        while case .probeStage(let sequence)? = clock.firstTimer, !prober.isAwaited(sequence) { clock.removeFirst() }
        defer { effects = [] }
        return effects
    }
}
