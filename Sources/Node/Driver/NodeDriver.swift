package import ACSCluster
package import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import Logging
internal import Transport

/// Drives a node core: awaits an input, calls the core, and carries out its effects.
///
/// One function, which does not suspend, calls the core and hands off the effects. Work that takes time (a dial, an
/// exchange, a look-up) runs in a task of its own, and its result comes back as an input. The task that brought rows
/// awaits their merge. Each turn of a loop suspends, so that no task keeps the actor from the others.
///
/// The driver only connects the core with parts that own their state. A part that suspends takes the driver as an `isolated`
/// parameter, so it runs on this actor and reaches the core without a hop.
package actor NodeDriver {
    enum Merge: Sendable {
        case rows(MergeToken, [EncodedRow])
        case deltas(Rebuilding)
    }

    /// The core has a deadline in each second. No busy machine delays it by this much.
    private static let maxTickPause: Duration = .seconds(20)

    private var core: NodeCore
    private let store: Store
    private let clock: HeldClock
    private var log: NodeLog
    var network = DriverNetwork()
    private let jobs: BackgroundJobs
    private var callers = WaitingCallers()
    private var handOver = HandOverWatch()
    private var alarm: WakeTimer
    private var gateKeeper: GateKeeper
    /// `nil` unless the timers run.
    private let lastTick: LockedBox<EngineInstant?> = LockedBox(nil)
    nonisolated let positions = Positions()
    nonisolated let commitWaits = CommitWaits()
    /// The open `.takeChanges` of the core.
    nonisolated let changeRequests = BatchQueue<Void>(maxCount: 1)

    init(
        core: NodeCore, keys: NodeKeys, store: Store, clock: HeldClock, gate: ServingGate,
        onEvent: @escaping @Sendable (MembershipEvent) -> Void, logger: Logger
    ) throws {
        self.core = core
        self.store = store
        self.clock = clock
        log = NodeLog(logger: logger, cluster: core.membership.local.cluster?.name ?? "", clock: clock)
        jobs = BackgroundJobs(store: store, keys: keys)
        alarm = try WakeTimer(clock: clock.engine)
        gateKeeper = GateKeeper(gate: gate, positions: positions)
        callers.addWatcher(for: gate, onEvent)
    }

    /// Looks for `seeds` and for the members of an earlier run. Runs until cancelled.
    func run(seeds: [String]) async {
        var members: [KnownMember] = []
        do { members = try await store.knownMembers() } catch { noteMembersFailure(error) }
        await feed(.begin(seeds: seeds, knownMembers: members, isBulkLoading: store.isBulkLoading))
        await withDiscardingTaskGroup { group in
            group.addTask { await self.listen() }
            group.addTask { await self.announceCommits() }
            group.addTask { await self.confirmLateWrites() }
            group.addTask { await self.keepTime() }
            group.addTask { await self.jobs.run(for: self) }
        }
        commitWaits.end()
        callers.end()
    }

    /// Call this once, before `run` or while it runs.
    func connect(over transport: any Transport) {
        core.limitMessages(toBytes: transport.maxMessageBytes)
        network.connect(over: transport)
    }

    /// The time of the engines.
    nonisolated var now: EngineInstant { clock.engine.now }

    /// Whether the timers stand still for good. It needs no turn of the actor.
    nonisolated var isStuck: Bool { lastTick.value.map { now - $0 > Self.maxTickPause } ?? false }

    /// Reads the current state of the core.
    package func look<Answer: Sendable>(_ read: @Sendable (NodeCore, Moment) -> Answer) -> Answer { read(core, moment) }

    // MARK: - Waits and orders

    /// The core ends each wait within seconds.
    func wait(_ wait: Wait) async -> Wait.End {
        await withCheckedContinuation { continuation in begin(wait) { continuation.resume(returning: $0) } }
    }

    private func begin(_ wait: Wait, then reply: @escaping (Wait.End) -> Void) {
        guard !callers.hasEnded else { return reply(Wait.End(.timedOut)) }
        _ = take(.wait(wait, id: callers.addWait(reply)))
    }

    /// See `ReplicationEngine.limitWaits`.
    func limitWaits(to patience: Duration) { core.limitWaits(to: now + patience) }

    /// Gives a number of the stream to no message. A peer holds it only after a comparison, so with all that is stored here.
    func skipNumber() {
        commitWaits.hasSkippedNumber.set(true)
        _ = take(.commitsDropped)
        confirmWrites()
    }

    /// The same once in a start, since the confirmations of all later writes wait for that comparison.
    func skipFirstNumber() { if !commitWaits.hasSkippedNumber.isSet { skipNumber() } }

    /// Makes sure that other nodes have this node's changes, says farewell, and gives the farewell time to spread. The
    /// core has a deadline for this.
    func leave() async {
        handOver.begin()
        await feed(.leave)
        await handOver.waitForFarewell()
        try? await Task.sleep(for: NodeCore.farewell)
    }

    /// Whether the store has noticed writes of other programs that came too late for a successful hand-over.
    var hasLateEdits: Bool { handOver.hasLateEdits(in: store) }

    /// Leaves the roster, and waits until another node has everything. `nil`: the node has stopped, or it stays since
    /// the task was cancelled.
    func retire() async -> RetirementEnd? {
        guard !callers.hasEnded else { return nil }
        let ends: BatchQueue<RetirementEnd> = callers.addRetirement()
        defer { callers.removeRetirement(ends) }
        await feed(.retire)
        if let end = await ends.next()?.first { return end }
        if callers.hasOneRetirement { await feed(.stay) }
        return nil
    }

    /// The roster without the member `name`, for the store to note.
    func evict(_ name: String, isForced: Bool) throws(EvictionRefusal) -> Roster {
        _ = take(.evict(name, isForced: isForced))
        return try callers.takeEviction()
    }

    /// Runs a command on the keys of the cluster, for one caller at a time. Throws `KeyRollout.Refusal`. If the task is
    /// cancelled, the command goes on until the next one.
    func rollKeys(_ change: KeyChange?, isForced: Bool) async throws -> KeyRollout {
        guard !callers.hasEnded, !Task.isCancelled else { throw CancellationError() }
        let ends: BatchQueue<WaitingCallers.RolloutEnd> = callers.replaceRollout()
        await feed(.rollKeys(change, isForced: isForced))
        guard let end = await ends.next()?.first else { throw CancellationError() }
        return try end.get()
    }

    /// Announces another address of this node from now on.
    func move(to place: LocalMember) async { await feed(.moved(place)) }

    /// Makes a failed member `left` on all members.
    package func forceLeave(_ name: String, prune: Bool) async { await feed(.serf(.forceLeave(name, prunes: prune))) }

    /// Reports the events of membership until the task is cancelled. The watcher sees all results of `command`.
    package func watchMembers(
        after command: SerfCommand? = nil, _ onEvent: @escaping @Sendable (MembershipEvent) -> Void
    ) async {
        let cancellation = BatchQueue<Void>(maxCount: 1)
        callers.addWatcher(for: cancellation, onEvent)
        if let command { await feed(.serf(command)) }
        _ = await cancellation.next()
        callers.removeWatcher(for: cancellation)
    }

    // MARK: - Inputs

    private var moment: Moment {
        let (time, wall): (EngineInstant, Int64) = (now, clock.machineMilliseconds)
        let state: Store.ReplicaState = store.replicaState
        return Moment(
            time: time, clockMilliseconds: wall, summary: state.summary, cluster: state.cluster,
            gc: state.gc, tombstoneCount: state.tombstoneCount, rescuedCount: state.rescuedCount,
            damageCount: state.damageCount, nextExpiry: state.nextSweep, lifeExtension: state.lifeExtension,
            openCommit: state.openCommit, sites: state.siteSummaries)
    }

    /// Hands one input to the core, and awaits the merges that it asks for.
    func feed(_ input: NodeCore.Input) async { await carryOut(take(input)) }

    /// Awaits these merges, and those that follow from their results.
    func carryOut(_ first: [Merge]) async {
        var merges: [Merge] = first
        while !merges.isEmpty {
            switch merges.removeFirst() {
            case .deltas(let request): merges += take(.rebuilt(await store.rebuild(request)))
            case .rows(let token, let rows):
                do {
                    let outcome = try await store.merge(rows, from: .unknown)
                    merges += take(.merged(token, outcome))
                } catch {
                    noteStoreFailure(error)
                    merges += take(.mergeFailed(token))
                }
            }
        }
    }

    private func listen() async {
        guard let transport = await network.connectedTransport() else { return }
        await TransportListener(transport).run(for: self)
    }

    private func keepTime() async {
        defer { lastTick.value = nil }
        while !Task.isCancelled {
            lastTick.value = now
            alarm.arm(for: core.nextDeadline)
            await alarm.wait()
            guard !Task.isCancelled else { return }
            if let transport = network.transport { await TransportListener(transport).takeWaiting(for: self) }
            // Timers wait for no disk.
            for merge in take(.tick) { jobs.add(.merge(merge)) }
        }
    }

    private func announceCommits() async {
        var (takenCount, droppedCount) = (0, 0)
        while var rows = await store.committed.nextTurn(limit: 4_096) {
            // A commit enters the queue at once, so the rest of a batch is there.
            while rows.last?.isJoinedToNext == true, let next = store.committed.takeNow(limit: 1).first {
                rows.append(next)
            }
            // The queue drops its oldest rows, so taken and dropped rows together are the first ones.
            let dropped = store.committed.droppedCount
            if dropped > droppedCount { await feed(.commitsDropped) }
            await feed(.committed(rows))
            (takenCount, droppedCount) = (takenCount + rows.count, dropped)
            confirmWrites(numberedRowCount: takenCount + droppedCount)
        }
    }

    private func confirmLateWrites() async {
        while await commitWaits.lateGroups.nextTurn() != nil { confirmWrites() }
    }

    /// Answers the writes whose rows have their numbers, or begins their waits for replicas.
    private func confirmWrites(numberedRowCount: Int = 0) {
        let head: UInt64 = Self.ownHead(of: &core)
        for group in commitWaits.takeNumbered(rowCount: numberedRowCount, head: head) {
            func answer(_ end: Wait.End?) { for reply in group.replies { reply(Confirmation(head: head, end: end)) } }
            if group.concerns.isEmpty {
                answer(nil)
            } else {
                begin(.replicas(group.concerns, upTo: head), then: answer)
            }
        }
    }

    // MARK: - Effects

    /// Calls the core and hands off its effects. Returns the merges, which the caller awaits.
    private func take(_ input: NodeCore.Input) -> [Merge] {
        var merges: [Merge] = []
        let moment = moment
        gateKeeper.beginInput()
        for effect in core.handle(input, at: moment) {
            switch effect {
            case .send(let message, let channel, let peer): network.transport?.send(message, on: channel, to: peer)
            case .broadcast(let message, let channel, let options):
                network.transport?.broadcast(message, on: channel, options: options)
            case .setPeers(let peers): network.transport?.setPeers(peers)
            case .introduce(let peer, let isForeign): network.transport?.introduce(peer, isForeign: isForeign)
            case .dial(let id, let peer):
                network.beginDial(id)
                jobs.add(.dial(id, peer))
            case .exchange(let id, let step): network.steps(of: id)?.append([step])
            case .abandon(let id): network.abandon(id)
            case .takeChanges: changeRequests.append(CollectionOfOne(()))
            case .merge(let token, let rows): merges.append(.rows(token, rows))
            case .rebuild(let request): merges.append(.deltas(request))
            case .saveKeys(let file): jobs.add(.saveKeys(file))
            case .setKeys(let ring): jobs.use(ring)
            case .shiftExpiries(let shift): jobs.add(.shiftExpiries(shift))
            case .resolve(let seed): jobs.add(.resolve(seed))
            case .adopt(let cluster): jobs.add(.adopt(cluster))
            case .collect(let request): jobs.add(.collect(request))
            case .endBulkLoad: jobs.add(.endBulkLoad)
            case .takeEdits: jobs.add(.takeEdits)
            case .saveMembers(let members): jobs.save(members)
            case .sweep(let time): jobs.sweep(upTo: time)
            case .waitEnded(let id, let end): callers.endWait(id, with: end)
            case .keysRolled(let end): callers.endRollout(with: end)
            case .eviction(let answer): callers.noteEviction(answer)
            case .farewellSaid: handOver.noteFarewell()
            case .holdClock(let hold): clock.set(hold)
            case .beginServing: gateKeeper.setGate(by: &core, at: moment)
            case .emit(let event): report(event)
            }
        }
        let mayBeAck = if case .arrived(_, on: .membership) = input { true } else { false }
        let isTick: Bool = if case .tick = input { true } else { false }
        gateKeeper.endInput(of: &core, at: moment, isTurn: mayBeAck || isTick)
        if mayBeAck { gateKeeper.noteCompleteData(of: &core, at: moment, in: store) }
        // The ack of a probe puts the deadline off. Changes do so too often to set the timer each time.
        alarm.move(to: core.nextDeadline, mayPostpone: mayBeAck)
        return merges
    }

    private func report(_ event: NodeEvent) {
        if case .replication(.handedOver(.safe)) = event { handOver.noteSafe() }
        if case .replication(.closed) = event { gateKeeper.noteUnavailable() }
        if case .replication(.retirementEnded(let end)) = event { callers.endRetirements(with: end) }
        if case .membership(let event) = event { callers.report(event) }
        if case .clock(let state) = event { clock.note(state) }
        // Membership goes on alone, but the node does not.
        if case .membership(.startDecided(let decision)) = event, decision != .joined, Self.staysClosed(&core) {
            return
        }
        log.note(event, at: now)
    }

    @inline(never)
    private static func staysClosed(_ core: inout NodeCore) -> Bool { core.replication.awaitsFirstMeeting }

    /// Without `inout` the compiler copies the whole core for this question.
    @inline(never)
    private static func ownHead(of core: inout NodeCore) -> UInt64 { core.replication.ownHead.head }

    // MARK: - For the parts

    /// Tells the core of an exchange that a peer has opened, and gives the exchange a task.
    func serve(_ exchange: any Exchange, on channel: Channel) async {
        let id: ExchangeID = network.accept(exchange, on: channel)
        await feed(.accepted(id, from: exchange.peer))
        jobs.add(.serve(id, exchange))
    }

    /// Carries out the effect `.takeEdits`.
    func takeEdits() async {
        let isForHandOver: Bool = handOver.awaitsEdits
        // The upkeep meets the same failure, and reports it.
        let isDone: Bool = (try? await store.takeWaitingEdits()) != nil
        if isForHandOver, isDone { handOver.noteEditsTaken(by: store) }
        await feed(.editsTaken(isDone: isDone))
    }

    func askStore(_ question: StoreQuestion) async -> Result<StoreAnswer, StoreError> {
        do { return .success(try await store.answer(question)) } catch { return .failure(error) }
    }

    func note(_ event: TransportEvent) { log.note(event, at: now) }

    func noteStoreFailure(_ error: any Error) { log.noteStoreFailure(error, at: now) }

    func noteMembersFailure(_ error: any Error) { log.noteMembersFailure(error, at: now) }
}
