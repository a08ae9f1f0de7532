internal import Transport

/// Decides when a node may start, from the answers of its targets and the time that it has waited for them.
struct StartWatch: Sendable {
    private enum WaitNotice { case none, due, given }

    private let configuration: JoinConfiguration
    /// Whether this node has rows. A node without any waits for those that may have some.
    private var hasData = false
    private var startedAt = EngineInstant.zero
    /// When this node started, or last changed its address.
    private var hereSince = EngineInstant.zero
    /// When the start is decided at the latest. `nil` before the start and after the decision.
    private var deadline: EngineInstant?
    /// The same instant for a node that others answer.
    private var answeredDeadline = EngineInstant.zero
    /// How long a node without data waits for nodes that may have some.
    private var waitsUntil: EngineInstant?
    /// During that wait, the seeds were host names that led to this node alone. Such a name may get further addresses
    /// at any time, so the wait goes on when one other node has come.
    private(set) var awaitsAddresses = false
    private var notice = WaitNotice.none

    init(configuration: JoinConfiguration) { self.configuration = configuration }

    /// Whether the start is not decided yet.
    var isUndecided: Bool { deadline != nil }

    /// Whether the decision may still wait.
    func hasTime(at now: EngineInstant) -> Bool { deadline.map { now < $0 } ?? false }

    var isSettling: Bool { isUndecided || notice == .due }

    /// Whether nodes that still refuse are no longer expected to start.
    func areRefusalsFinal(at now: EngineInstant) -> Bool { now >= startedAt + configuration.joinTimeout }

    /// Whether the targets may not have had time to answer yet.
    func hasJustBegun(at now: EngineInstant) -> Bool { now < earlyEnd }

    /// Whether the first tries of the targets are still worth waiting for.
    func isAsking(at now: EngineInstant) -> Bool { now < startedAt + configuration.hearsayPeriod }

    /// When the targets have had time to answer. This is before a start without answers is decided.
    var earlyEnd: EngineInstant { hereSince + min(configuration.hearsayPeriod, configuration.joinTimeout) / 2 }

    /// Gives the targets new time to answer, because this node has another address and may reach them only from now on.
    mutating func moved(at now: EngineInstant) { hereSince = now }

    /// When the result of one of the functions below may change at the latest.
    var nextDeadline: EngineInstant? { EngineInstant.earlier(deadline, waitsUntil) }

    mutating func begin(hasData: Bool, limit: Duration?, at now: EngineInstant) {
        self.hasData = hasData
        startedAt = now
        hereSince = now
        let hearsayPeriod = min(configuration.hearsayPeriod, configuration.joinTimeout)
        let configured: Duration = configuration.isBootstrap ? hearsayPeriod : configuration.joinTimeout
        let timeout: Duration = min(configured, limit ?? configured)
        answeredDeadline = now + timeout
        deadline = now + (hasData ? min(timeout, configuration.restartTimeout ?? timeout) : timeout)
        waitsUntil = hasData || configuration.isBootstrap ? nil : deadline
    }

    /// Whether one of `targets` has told of another node with this node's name or id.
    func isHeldBack(by targets: some Sequence<JoinTarget>) -> Bool {
        targets.contains(where: \.isTaken) && !configuration.disabled.contains(.startHold)
    }

    /// How this node starts. Returned once, as soon as it is known. `targets`: those that the start waits for.
    mutating func decision(
        _ targets: [JoinTarget], hasMembers: Bool, mayHaveMembers: Bool, vacant: [PeerAddress], at now: EngineInstant
    ) -> StartDecision? {
        guard var deadline else { return nil }
        // The short wait of a restart is for a node that nobody answers.
        if mayHaveMembers, deadline < answeredDeadline {
            deadline = answeredDeadline
            self.deadline = deadline
        }
        let isShutOut = !hasData && !hasMembers && !configuration.isBootstrap && targets.contains(where: \.hasMismatch)
        guard !isShutOut, !isHeldBack(by: targets) else {
            // Another node has this node's name or identity, or has data that this node cannot get. This is checked
            // again, so that the start goes on as soon as that is over.
            if now >= deadline { self.deadline = now + configuration.maxStartBackOff }
            return nil
        }
        guard let decision = judge(targets, deadline, hasMembers, mayHaveMembers, vacant, now) else { return nil }
        self.deadline = nil
        return decision
    }

    private mutating func judge(
        _ targets: [JoinTarget], _ deadline: EngineInstant, _ hasMembers: Bool, _ mayHaveMembers: Bool,
        _ vacant: [PeerAddress], _ now: EngineInstant
    ) -> StartDecision? {
        let others = targets.filter { $0.lastOutcome != .ownAddress }
        // An answer alone is not enough: the node that gave it may announce an address that this node cannot reach.
        if hasMembers { return .joined }
        let period = configuration.refusalPeriod
        let haveAllRefused = others.allSatisfy { target in
            target.leadsOnly(to: vacant) || target.hasRefusedFor.map { $0 >= period } ?? false
        }
        // The wait for members known by hearsay is bounded, since any host can invent members.
        guard haveAllRefused && !(mayHaveMembers && isAsking(at: now)) else {
            guard now >= deadline else { return nil }
            return configuration.isBootstrap ? .first : .alone
        }
        if targets.isEmpty || configuration.isBootstrap { return .first }
        if hasData { return others.isEmpty ? .first : .refused }
        if others.isEmpty, waitsUntil != nil { awaitsAddresses = true }
        if notice == .none { notice = .due }
        return now >= deadline ? .first : nil
    }

    /// Returns `true` once, when no other node is there and this node, which has no data, waits for them.
    mutating func takeWaitNotice() -> Bool {
        guard notice == .due else { return false }
        notice = .given
        return true
    }

    /// Addresses to ask even if the name service no longer gives them: it may leave out a host while nothing listens
    /// there, though a node may still start.
    func stillAwaited(of target: JoinTarget) -> [PeerAddress] {
        waitsUntil != nil && target.countsForStart ? target.refusing : []
    }

    /// Whether `target` is tried on as if it had not answered, because only some of its addresses have.
    func isAwaitingMore(of target: JoinTarget) -> Bool {
        waitsUntil != nil && target.countsForStart && target.hasFailures
    }

    /// Ends the wait of a node without data when its time is over.
    mutating func endWait(at now: EngineInstant) {
        if let instant = waitsUntil, instant <= now { (waitsUntil, awaitsAddresses) = (nil, false) }
    }
}
