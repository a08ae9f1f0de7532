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
    /// How long a node without data waits for nodes that refuse connections.
    private var waitsUntil: EngineInstant?
    /// When a node that opened because all others refused may take itself for the whole cluster.
    private var settlesAt: EngineInstant?
    private var notice = WaitNotice.none

    init(configuration: JoinConfiguration) { self.configuration = configuration }

    /// Whether the start is not decided yet.
    var isUndecided: Bool { deadline != nil }

    /// Whether the decision may still wait.
    func hasTime(at now: EngineInstant) -> Bool { deadline.map { now < $0 } ?? false }

    var isSettling: Bool { isUndecided || settlesAt != nil || notice == .due }

    /// Whether nodes that still refuse are no longer expected to start.
    func areRefusalsFinal(at now: EngineInstant) -> Bool { now >= startedAt + configuration.joinTimeout }

    /// Whether the targets may not have had time to answer yet.
    func hasJustBegun(at now: EngineInstant) -> Bool { now < earlyEnd }

    /// When the targets have had time to answer. This is before a start without answers is decided.
    var earlyEnd: EngineInstant { hereSince + min(configuration.hearsayPeriod, configuration.joinTimeout) / 2 }

    /// Gives the targets new time to answer, because this node has another address and may reach them only from now on.
    mutating func moved(at now: EngineInstant) { hereSince = now }

    /// When the result of one of the functions below may change at the latest.
    var nextDeadline: EngineInstant? { [deadline, waitsUntil, settlesAt].compactMap { $0 }.min() }

    mutating func begin(hasData: Bool, at now: EngineInstant) {
        self.hasData = hasData
        startedAt = now
        hereSince = now
        let hearsayPeriod = min(configuration.hearsayPeriod, configuration.joinTimeout)
        deadline = now + (configuration.isBootstrap ? hearsayPeriod : configuration.joinTimeout)
        waitsUntil = hasData || configuration.isBootstrap ? nil : deadline
    }

    /// How this node starts. Returned once, as soon as it is known. `targets`: those that the start waits for.
    mutating func decision(
        _ targets: [JoinTarget], hasMembers: Bool, mayHaveMembers: Bool, vacant: [PeerAddress], at now: EngineInstant
    ) -> StartDecision? {
        guard let deadline else { return nil }
        guard !targets.contains(where: \.isTaken) else {
            // Another node has this node's name or identity. This is checked again, so that the start goes on as soon
            // as that node has gone.
            if now >= deadline { self.deadline = now + configuration.maxStartBackOff }
            return nil
        }
        guard let decision = judge(targets, deadline, hasMembers, mayHaveMembers, vacant, now) else { return nil }
        if decision == .refused { settlesAt = deadline }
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
        let hasAsked = now >= startedAt + configuration.hearsayPeriod
        // The wait for members known by hearsay is bounded, since any host can invent members.
        guard haveAllRefused && (!mayHaveMembers || hasAsked) else {
            guard now >= deadline else { return nil }
            return configuration.isBootstrap ? .first : .alone
        }
        if others.isEmpty || configuration.isBootstrap { return .first }
        if hasData { return .refused }
        if notice == .none { notice = .due }
        return now >= deadline ? .first : nil
    }

    /// Returns `true` once, when all other nodes refuse connections and this node, which has no data, waits for them.
    mutating func takeWaitNotice() -> Bool {
        guard notice == .due else { return false }
        notice = .given
        return true
    }

    /// Whether the answer of `target` is still awaited. For a node without data a refusal is no answer yet, and one
    /// address of a name does not answer for the others.
    func isAwaiting(_ target: JoinTarget, isLiving: (PeerAddress) -> Bool) -> Bool {
        if waitsUntil != nil && target.mayStart(isLiving: isLiving) { return true }
        return target.lastOutcome == nil && !target.addresses.contains(where: isLiving)
    }

    /// Addresses to ask even if the name service no longer gives them: it may leave out a host while nothing listens
    /// there, though a node may still start.
    func stillAwaited(of target: JoinTarget) -> [PeerAddress] {
        waitsUntil != nil && target.countsForStart ? target.refusing : []
    }

    /// Whether `target` is tried on as if it had not answered, because only some of its addresses have.
    func isAwaitingMore(of target: JoinTarget) -> Bool {
        waitsUntil != nil && target.countsForStart && target.hasRefusals
    }

    /// Ends the wait of a node without data when its time is over. From then on a refusal is an answer.
    mutating func endWait(at now: EngineInstant) {
        if let instant = waitsUntil, instant <= now { waitsUntil = nil }
    }

    /// Returns `true` once, for a node that opened because all others refused connections: after its wait for them, if
    /// they still refuse.
    mutating func hasJustSettled(_ targets: [JoinTarget], hasMembers: Bool, at now: EngineInstant) -> Bool {
        guard let instant = settlesAt, instant <= now else { return false }
        settlesAt = nil
        return !hasMembers && targets.allSatisfy { [.refused, .ownAddress].contains($0.lastOutcome) }
    }
}
