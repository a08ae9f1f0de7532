internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// The callers of the driver that wait for an effect of the core. It passes each such effect to its callers, and releases
/// them when the driver ends.
struct WaitingCallers {
    typealias Watcher = @Sendable (MembershipEvent) -> Void
    typealias RolloutEnd = Result<KeyRollout, KeyRollout.Refusal>

    /// By the ids of their waits; `nil` after `end`.
    private var waits: [UInt64: (Wait.End) -> Void]? = [:]
    private var waitCount: UInt64 = 0
    private var retirements: [BatchQueue<RetirementEnd>] = []
    /// The core's answer to the order `evict`, until its caller takes it.
    private var eviction: Result<Roster, EvictionRefusal>?
    private var rollout: BatchQueue<RolloutEnd>?
    private var watchers: [ObjectIdentifier: Watcher] = [:]

    /// Whether the core gets no more ticks, so that a new caller would wait for ever.
    var hasEnded: Bool { waits == nil }

    /// Releases all callers but the watchers, which stay until their tasks are cancelled.
    mutating func end() {
        for ends in retirements { ends.finish() }
        rollout?.finish()
        for reply in (waits.take() ?? [:]).values { reply(Wait.End(.timedOut)) }
    }

    // MARK: - Waits

    /// Returns the id for the core.
    mutating func addWait(_ reply: @escaping (Wait.End) -> Void) -> UInt64 {
        precondition(!hasEnded, "a wait has begun after the end of the driver")
        waitCount += 1
        waits?[waitCount] = reply
        return waitCount
    }

    mutating func endWait(_ id: UInt64, with end: Wait.End) { waits?.removeValue(forKey: id)?(end) }

    // MARK: - Orders of the operator

    /// Whether the node has to stay if the one caller that waits for its retirement gives up.
    var hasOneRetirement: Bool { retirements.count == 1 && !hasEnded }

    /// Returns the queue that gets the end. Several callers may wait for one retirement.
    mutating func addRetirement() -> BatchQueue<RetirementEnd> {
        let ends = BatchQueue<RetirementEnd>(maxCount: 1)
        retirements.append(ends)
        return ends
    }

    mutating func removeRetirement(_ ends: BatchQueue<RetirementEnd>) { retirements.removeAll { $0 === ends } }

    func endRetirements(with end: RetirementEnd) { for ends in retirements { ends.append([end]) } }

    mutating func noteEviction(_ answer: Result<Roster, EvictionRefusal>) { eviction = answer }

    /// The core answers an eviction in the call that orders it.
    mutating func takeEviction() throws(EvictionRefusal) -> Roster {
        guard let answer = eviction.take() else { preconditionFailure("the core has not answered an eviction") }
        return try answer.get()
    }

    /// Returns the queue that gets the end. The caller of an earlier rollout gets none.
    mutating func replaceRollout() -> BatchQueue<RolloutEnd> {
        let ends = BatchQueue<RolloutEnd>(maxCount: 1)
        rollout?.finish()
        rollout = ends
        return ends
    }

    mutating func endRollout(with end: RolloutEnd) { rollout.take()?.append([end]) }

    // MARK: - Watchers of membership

    mutating func addWatcher(for owner: AnyObject, _ watcher: @escaping Watcher) {
        watchers[ObjectIdentifier(owner)] = watcher
    }

    mutating func removeWatcher(for owner: AnyObject) { watchers[ObjectIdentifier(owner)] = nil }

    func report(_ event: MembershipEvent) { for watcher in watchers.values { watcher(event) } }
}
