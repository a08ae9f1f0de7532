internal import Transport

/// Tries to reach possible members: seeds, members of earlier runs, and members that failed.
///
/// Each target is tried for ever with exponential back-off and jitter, unless a living member is at its address. So
/// clusters that never knew each other merge, and members that were cut off are found again. `decision` says once how
/// this node starts. A plain value inside `MembershipEngine`, on the engine's own clock.
///
/// After the start, `maxRetriesPerSecond` limits the tries of all targets together. If more are due, the next one is
/// the target that is latest by the measure of its own longest back-off. So each target gets its share, and members
/// that failed lately get a larger one than those that failed long ago.
package struct SeedJoiner: Sendable {
    /// How one try ended.
    package enum Outcome: String, Hashable, Sendable {
        /// The push/pull succeeded.
        case joined
        /// Nothing listens there.
        case refused
        case noAnswer
        /// The name service does not know the host, or does not answer.
        case resolutionFailed
        case otherKey
        case otherTransport
        case otherVersion
        /// The address leads back to this node.
        case ownAddress
        /// The cluster there has another node with this node's name.
        case nameConflict
        /// A copy of this node's database runs there, or may run there.
        case copy
        case otherCluster
    }

    /// An action for the engine. Its result comes back through `resolved` or `report`.
    enum Step: Hashable, Sendable {
        case resolve(String)
        case pushPull(PeerAddress)
    }

    /// Most addresses that are kept for one host name.
    private static let maxAddressesKept = 256
    private static let maxCallers = 8
    /// Longest wait between tries while a hub looks for the missing members.
    private static let restingBackOff: Duration = .seconds(600)

    private let configuration: JoinConfiguration
    private var local: LocalMember
    private var targets: [JoinTarget] = []
    private var start: StartWatch
    /// When the next rate-limited try may begin.
    private var nextRetry = EngineInstant.zero
    private var clusterSize = 1
    private var isResting: Bool = false
    /// When the next try begins, or one under way is given up.
    private var nextTry: EngineInstant?

    /// When `advance` has work, or a result of the functions about the start may change.
    var nextDeadline: EngineInstant? {
        guard let next = start.nextDeadline else { return nextTry }
        return nextTry.map { min($0, next) } ?? next
    }

    /// `local` tells which addresses are this node's own.
    init(configuration: JoinConfiguration, local: LocalMember) {
        self.configuration = configuration
        start = StartWatch(configuration: configuration)
        self.local = local
    }

    /// Takes over this node's new address, which changes the addresses that are its own.
    mutating func setLocal(_ local: LocalMember, at now: EngineInstant) {
        if local.address != self.local.address { start.moved(at: now) }
        self.local = local
    }

    private func isOwn(_ address: PeerAddress) -> Bool { local.isOwn(address) }

    /// Begins to try seeds (`host:port`) and members of an earlier run. Call `advance` and `decision` next. `hasData`:
    /// this node has rows, and need not wait for other nodes that may have some. `limit` shortens `joinTimeout`.
    mutating func begin(
        seeds: [String], knownMembers: [KnownMember], hasData: Bool, limit: Duration? = nil, at now: EngineInstant
    ) {
        start.begin(hasData: hasData, limit: limit, at: now)
        for seed in seeds where targets.count < configuration.maxSeeds {
            let address = PeerAddress(seed)
            if let address, isOwn(address) { continue }
            add(
                JoinTarget(
                    .seed(seed), address.map { [$0] } ?? [], countsForStart: true, backOff: configuration.firstBackOff,
                    firstTry: now, at: now))
        }
        for member in knownMembers where !isOwn(member.address) {
            add(
                JoinTarget(
                    .member(member.name), [member.address], countsForStart: member.nodeID != nil, known: member,
                    backOff: configuration.firstBackOff, firstTry: now, at: now))
        }
        refreshDeadline()
    }

    /// The known addresses of all targets.
    var addresses: [PeerAddress] { targets.flatMap(\.addresses) }

    /// Members of earlier runs that have neither joined nor left since this run began.
    var missedMembers: [KnownMember] { targets.compactMap(\.known) }

    /// Sets the number of living members, including this node. All of them try the same failed member.
    mutating func setClusterSize(_ count: Int) { clusterSize = count }

    /// Makes the tries rare while a hub looks for the missing members, or frequent again.
    mutating func setResting(_ isResting: Bool, at now: EngineInstant) {
        guard isResting != self.isResting else { return }
        self.isResting = isResting
        for index in targets.indices where !targets[index].isUnderWay {
            targets[index].nextTry = min(targets[index].nextTry, now + longestBackOff(targets[index], at: now))
        }
        refreshDeadline()
    }

    /// Begins to try a member that failed.
    mutating func memberFailed(_ name: String, _ address: PeerAddress, at now: EngineInstant) {
        remove(.member(name))
        let backOff = min(configuration.maxMemberBackOff, configuration.maxStartBackOff)
        add(
            JoinTarget(
                .member(name), [address], countsForStart: false, backOff: backOff, firstTry: now + backOff, at: now))
        refreshDeadline()
    }

    /// Stops the tries of a member that is living, left or forgotten. For a living one pass its node id and address:
    /// the tries of members of an earlier run with the same id or address stop too.
    mutating func memberSettled(_ name: String, nodeID: NodeID? = nil, address: PeerAddress? = nil) {
        guard !targets.isEmpty else { return }
        targets.removeAll { target in
            guard target.name != .member(name) else { return true }
            guard let known = target.known else { return false }
            return known.address == address || (nodeID != nil && known.nodeID == nodeID)
        }
        refreshDeadline()
    }

    /// Brings the next try of `address` forward after a member has left it: another node may soon start there.
    mutating func memberLeft(_ address: PeerAddress, at now: EngineInstant) {
        for index in targets.indices where !targets[index].isUnderWay && targets[index].addresses.contains(address) {
            targets[index].nextTry = min(targets[index].nextTry, now + longestBackOff(targets[index], at: now))
        }
        refreshDeadline()
    }

    /// Begins the tries that are due, and ends those without a result in time.
    mutating func advance(
        to now: EngineInstant, isLiving: (PeerAddress) -> Bool, using generator: inout SeededGenerator
    ) -> [Step] {
        guard let due = nextDeadline, due <= now else { return [] }
        start.endWait(at: now)
        var steps: [Step] = []
        var underWay = targets.count { $0.isUnderWay }
        var late: [Int] = []
        for index in targets.indices where targets[index].nextTry <= now {
            if targets[index].isUnderWay {
                // When the try began, `nextTry` was set to its time limit.
                endTry(index, .noAnswer, at: now, using: &generator)
                underWay -= 1
            } else if targets[index].isSettled(isLiving: isLiving) {
                targets[index].nextTry = now + longestBackOff(targets[index], at: now)
            } else if keepsDistance(targets[index]) {
                late.append(index)
            } else if underWay < configuration.maxAttemptsAtOnce {
                steps += beginTry(index, at: now)
                underWay += 1
            } else {
                targets[index].nextTry = now + configuration.firstBackOff
            }
        }
        if nextRetry <= now, let index = mostOverdue(late, at: now) {
            if underWay < configuration.maxAttemptsAtOnce {
                steps += beginTry(index, at: now)
                nextRetry = now + configuration.retryDistance
            } else {
                nextRetry = now + configuration.firstBackOff
            }
        }
        targets.removeAll { $0.isCaller && ($0.lastOutcome != nil || $0.isSettled(isLiving: isLiving)) }
        refreshDeadline()
        return Self.unique(steps)
    }

    /// Takes the addresses that the name service gave for `seed`; none if it failed.
    mutating func resolved(
        _ seed: String, _ addresses: [PeerAddress], at now: EngineInstant, isLiving: (PeerAddress) -> Bool,
        using generator: inout SeededGenerator
    ) -> [Step] {
        defer { refreshDeadline() }
        guard let index = targets.firstIndex(where: { $0.name == .seed(seed) && $0.isResolving }) else { return [] }
        guard !addresses.isEmpty else {
            endTry(index, .resolutionFailed, at: now, using: &generator)
            return []
        }
        let named = Self.unique(addresses + start.stillAwaited(of: targets[index]))
        let others = Array(named.filter { !isOwn($0) }.prefix(Self.maxAddressesKept))
        var missing = others.filter { !isLiving($0) }
        let hasLiving = missing.count < others.count
        if missing.count > configuration.maxAddressesPerSeed {
            // A random choice each time, so that each address has its turn.
            missing = Array(missing.shuffled(using: &generator).prefix(configuration.maxAddressesPerSeed))
        }
        let steps = targets[index].resolved(others, asking: missing, hasLiving: hasLiving)
        if steps.isEmpty {
            endTry(index, others.isEmpty ? .ownAddress : .joined, at: now, using: &generator)
            // Members live at all addresses. The name is still resolved now and then, since there may be new ones.
            if !others.isEmpty {
                targets[index].nextTry = now + generator.duration(in: around(configuration.slowBackOff))
            }
        }
        return steps
    }

    /// Reports a successful push/pull with `address`. `place` is the address that the answering node gives for itself.
    mutating func listCame(
        from address: PeerAddress, of place: PeerAddress?, at now: EngineInstant, using generator: inout SeededGenerator
    ) {
        for index in targets.indices { targets[index].noteList(from: address, of: place ?? address) }
        report(.joined, from: address, at: now, using: &generator)
    }

    /// Reports how a push/pull with `address` ended.
    mutating func report(
        _ outcome: Outcome, from address: PeerAddress, at now: EngineInstant, using generator: inout SeededGenerator
    ) {
        for index in targets.indices.reversed() {
            guard let summary = targets[index].answered(outcome, from: address) else { continue }
            endTry(index, summary, at: now, using: &generator)
        }
        targets.removeAll { $0.isCaller && $0.lastOutcome != nil }
        hastenCallers(at: now)
        refreshDeadline()
    }

    /// Whether a target of `begin` may still lead to a cluster, and no target has `address`.
    func mayLeadElsewhere(than address: PeerAddress, at now: EngineInstant) -> Bool {
        mayLead(at: now) && !targets.contains { !$0.isCaller && $0.addresses.contains(address) }
    }

    private func mayLead(at now: EngineInstant) -> Bool {
        start.hasJustBegun(at: now) && targets.contains { $0.countsForStart && !$0.isCaller && !$0.hasLed }
    }

    /// Plans one try of `address`, for the time when the targets of `begin` have led somewhere or had their time. The
    /// start waits for its result.
    mutating func callLater(_ address: PeerAddress) {
        guard targets.count(where: \.isCaller) < Self.maxCallers else { return }
        add(
            JoinTarget(
                .caller(address), [address], countsForStart: true, backOff: configuration.firstBackOff,
                firstTry: start.earlyEnd, at: start.earlyEnd))
        refreshDeadline()
    }

    /// Drops the planned tries of callers, because this node has found its cluster.
    mutating func dropCallers() {
        guard targets.contains(where: \.isCaller) else { return }
        targets.removeAll(where: \.isCaller)
        refreshDeadline()
    }

    private mutating func hastenCallers(at now: EngineInstant) {
        guard !mayLead(at: now) else { return }
        for index in targets.indices where targets[index].isCaller && !targets[index].isUnderWay {
            targets[index].nextTry = min(targets[index].nextTry, now)
        }
    }

    /// How this node starts. Returned once, as soon as it is known. `hasMembers`: a confirmed member is alive, whether
    /// or not a seed led to it. `mayHaveMembers`: a member known by hearsay is still being pinged. `vacant`: addresses
    /// that answer, but lead to no data. `hasList`: the member list of another node was accepted.
    mutating func decision(
        at now: EngineInstant, hasMembers: Bool, mayHaveMembers: Bool, hasList: Bool, vacant: [PeerAddress]
    ) -> StartDecision? {
        // Gossip may overtake the first list. Only a list shows whether another node has this node's name or identity.
        if hasMembers, !hasList, start.hasTime(at: now), awaited.contains(where: \.isUnderWay) { return nil }
        guard start.isUndecided,
            let decision = start.decision(
                awaited, hasMembers: hasMembers, mayHaveMembers: mayHaveMembers, vacant: vacant, at: now)
        else { return nil }
        refreshDeadline()
        return decision
    }

    /// Whether this node delays its start because another node has its name or its identity.
    var isHeldBack: Bool { start.isUndecided && start.isHeldBack(by: awaited) }

    /// Whether a copy of this node's database is the reason for `isHeldBack`.
    var isHeldBackByCopy: Bool { start.isUndecided && awaited.contains { $0.lastOutcome == .copy } }

    /// Whether the start is not decided yet.
    var isStarting: Bool { start.isUndecided }

    /// Whether a decision or a notice about the start may still come.
    var isSettling: Bool { start.isSettling }

    /// Whether the configuration or an earlier run names a node that may exist and that this node has never met. Such a
    /// node is silent, or it refuses connections and may be about to start.
    func mayMissSomebody(at now: EngineInstant, isLiving: (PeerAddress) -> Bool) -> Bool {
        let mayStart = !start.areRefusalsFinal(at: now)
        let awaitsSilent = !configuration.isBootstrap && !configuration.disabled.contains(.silentSeeds)
        return start.awaitsAddresses
            || awaited.contains { target in
                let mayReturn = target.hasBeenSilent && target.known == nil && awaitsSilent
                return target.mayBeMissed(mayStart: mayStart || mayReturn, isLiving: isLiving)
            }
    }

    /// Returns `true` once, when no other node is there and this node, which has no data, waits for them.
    mutating func takeWaitNotice() -> Bool { start.takeWaitNotice() }

    /// The seeds and callers at which no member lives. Host names that lead to this node alone are among them as long
    /// as they may hide the other nodes.
    func missingSeeds(hasMembers: Bool, isLiving: (PeerAddress) -> Bool) -> [MissingSeed] {
        let seeds = awaited.filter { $0.known == nil }
        let missing = seeds.compactMap { $0.missingSeed { isLiving($0) || isOwn($0) } }
        guard missing.isEmpty, start.awaitsAddresses || (!hasMembers && seeds.allSatisfy(\.leadsOnlyHere)) else {
            return missing
        }
        return seeds.map { MissingSeed(seed: $0.text, outcome: .ownAddress) }
    }

    /// Whether the first answer of a seed, or of a member of an earlier run, may come at any moment.
    func isAsking(at now: EngineInstant, isLiving: (PeerAddress) -> Bool) -> Bool {
        start.isAsking(at: now) && targets.contains { $0.countsForStart && $0.isUnanswered(isLiving: isLiving) }
    }

    /// The targets that the start waits for.
    private var awaited: [JoinTarget] { targets.filter(\.countsForStart) }

    private mutating func add(_ target: JoinTarget) {
        guard !targets.contains(where: { $0.name == target.name }) else { return }
        targets.append(target)
    }

    private mutating func remove(_ name: JoinTarget.Name) { targets.removeAll { $0.name == name } }

    private mutating func beginTry(_ index: Int, at now: EngineInstant) -> [Step] {
        targets[index].begin(until: now + configuration.attemptLimit)
    }

    private mutating func endTry(
        _ index: Int, _ outcome: Outcome, at now: EngineInstant, using generator: inout SeededGenerator
    ) {
        let wasJoined = targets[index].lastOutcome == .joined
        targets[index].end(outcome, at: now)
        let longest = longestBackOff(targets[index], at: now)
        var wait = min(targets[index].backOff, longest)
        targets[index].backOff = min(wait * 2, longest)
        switch (outcome, targets[index].name) {
        case (.joined, .seed) where start.isAwaitingMore(of: targets[index]): break
        case (.joined, .seed), (.ownAddress, _):
            wait = isAwaitedAtStart(targets[index]) ? longest : max(longest, configuration.settledSeedBackOff)
            targets[index].backOff = configuration.firstBackOff
        case (.joined, .member) where !wasJoined:
            // The member answers, but is still listed as failed. It has just learnt that, and will refute soon.
            wait = configuration.maxStartBackOff
            targets[index].backOff = min(wait * 2, longest)
        default: break
        }
        var next = now + generator.duration(in: around(wait))
        if start.isUndecided, let since = targets[index].refusingSince {
            // The next try comes at the end of `refusalPeriod` and not one back-off later, so that its refusal can end
            // the period.
            let periodEnd = since + configuration.refusalPeriod
            if now < periodEnd { next = min(next, periodEnd) }
        }
        targets[index].nextTry = next
    }

    /// Whether the start waits for this target. Such targets are few, and are tried more often and without the rate
    /// limit.
    private func isAwaitedAtStart(_ target: JoinTarget) -> Bool { start.isUndecided && target.countsForStart }

    private func keepsDistance(_ target: JoinTarget) -> Bool { !isAwaitedAtStart(target) }

    private func longestBackOff(_ target: JoinTarget, at now: EngineInstant) -> Duration {
        if isAwaitedAtStart(target) { return configuration.maxStartBackOff }
        if isResting { return Self.restingBackOff }
        let usual: Duration
        switch target.name {
        case .seed: usual = configuration.maxSeedBackOff
        case .member, .caller:
            if now - target.addedAt > configuration.longFailed { return configuration.slowBackOff }
            usual = configuration.maxMemberBackOff
        }
        return min(max(usual, configuration.retryDistance * clusterSize), configuration.slowBackOff)
    }

    private func around(_ wait: Duration) -> ClosedRange<Duration> { wait * 3 / 4...wait * 5 / 4 }

    /// The target that is latest by the measure of its own longest back-off.
    private func mostOverdue(_ late: [Int], at now: EngineInstant) -> Int? {
        var most: (index: Int, lateness: Double)?
        for index in late {
            let lateness = (now - targets[index].nextTry) / longestBackOff(targets[index], at: now)
            if most.map({ lateness > $0.lateness }) ?? true { most = (index, lateness) }
        }
        return most?.index
    }

    private mutating func refreshDeadline() {
        var next: EngineInstant?
        for target in targets {
            // A deadline in the past would look like a pause of the process.
            let canWait = keepsDistance(target) && !target.isUnderWay
            let instant = canWait ? max(target.nextTry, nextRetry) : target.nextTry
            next = min(next ?? instant, instant)
        }
        nextTry = next
    }

    private static func unique<Value: Hashable>(_ values: [Value]) -> [Value] {
        var seen: Set<Value> = []
        return values.filter { seen.insert($0).inserted }
    }
}
