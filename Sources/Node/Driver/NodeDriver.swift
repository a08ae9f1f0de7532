package import ACSCluster
package import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import Logging
internal import Transport
internal import TransportKit

/// Drives a node core: awaits an input, calls the core, and carries out its effects.
///
/// One function, which does not suspend, calls the core and hands off the effects. Work that takes time (a dial, an
/// exchange, a look-up) runs in a task of its own, and its result comes back as an input. The task that brought rows
/// awaits their merge, so a slow disk fills the transport's bounded queue and nothing else.
package actor NodeDriver {
    private enum Merge {
        case rows(ReplicationEngine.MergeToken, [EncodedRow])
        case deltas(Rebuilding)
    }

    private enum Job {
        case dial(ExchangeID, PeerAddress)
        case serve(ExchangeID, any Exchange)
        case resolve(String)
        case adopt(ClusterIdentity)
        case collect(GCRequest)
        case saveKeys(KeyringFile)
        case shiftExpiries(ExpiryShift)
        case endBulkLoad
        case takeEdits
    }

    private var core: NodeCore
    /// `nil` until `connect`. The core meanwhile sees a network in which nobody answers.
    private var transport: (any Transport)?
    private let connections = BatchQueue<any Transport>(maxCount: 1)
    private let keys: NodeKeys
    private let store: Store
    private let clock: EngineClock
    private let heldClock: HeldClock
    private let alarm: WakeTimer
    private let gate: ServingGate
    private var log: NodeLog
    /// The exchanges that the core has at a time, and the seeds, bound the number of jobs.
    private let jobs = BatchQueue<Job>(maxCount: 8_192)
    private let saves = BatchQueue<[KnownMember]>(maxCount: 1)
    private let sweeps = BatchQueue<Int64>(maxCount: 1)
    private let farewells = BatchQueue<Void>(maxCount: 1)
    private var watchers: [ObjectIdentifier: @Sendable (MembershipEvent) -> Void]
    /// Callers that wait for the end of a retirement.
    private var retirements: [BatchQueue<RetirementEnd>] = []
    /// The core's answer to the order `evict`, until its caller takes it.
    private var eviction: Result<Roster, EvictionRefusal>?
    /// The caller that waits for the end of a rollout.
    private var rollouts: BatchQueue<Result<KeyRollout, KeyRollout.Refusal>>?
    private var links: [ExchangeID: ExchangeLink] = [:]
    /// The requests that wait, by the ids of their waits; `nil` after the end of `run`.
    private var waiters: [UInt64: (Wait.End) -> Void]? = [:]
    private var waitCount: UInt64 = 0
    private var hasSkippedNumber: Bool = false
    /// As of the last input.
    private var damageCount: Int = 0
    nonisolated let positions: Positions = Positions()
    nonisolated let commitWaits: CommitWaits = .init()
    /// The result of the hand-over, and the value of `editedRowCount` that it covers.
    private var handOver: (hasBegun: Bool, isSafe: Bool, editedRowCount: Int?) = (false, false, nil)
    private var acceptedCount: UInt64 = 0
    /// The deadline until which the timer sleeps.
    private var armedDeadline = EngineInstant.zero

    init(
        core: NodeCore, keys: NodeKeys, store: Store, clock: HeldClock, gate: ServingGate,
        onEvent: @escaping @Sendable (MembershipEvent) -> Void, logger: Logger
    ) throws {
        self.core = core
        self.keys = keys
        self.store = store
        self.clock = clock.engine
        heldClock = clock
        self.gate = gate
        watchers = [ObjectIdentifier(gate): onEvent]
        alarm = try WakeTimer(clock: clock.engine)
        log = NodeLog(logger: logger, cluster: core.membership.local.cluster?.name ?? "", clock: clock)
    }

    /// Looks for `seeds` and for the members of an earlier run. Runs until cancelled.
    func run(seeds: [String]) async {
        await feed(.begin(seeds: seeds, knownMembers: await knownMembers(), isBulkLoading: store.isBulkLoading))
        await withDiscardingTaskGroup { group in
            group.addTask { await self.listen() }
            group.addTask { await self.announceCommits() }
            group.addTask { await self.confirmLateWrites() }
            group.addTask { await self.keepTime() }
            group.addTask { await self.keepMembers() }
            group.addTask { await self.runJobs() }
            group.addTask { await self.sweep() }
        }
        commitWaits.end()
        for ends in retirements { ends.finish() }
        rollouts?.finish()
        for waiter in (waiters.take() ?? [:]).values { waiter(Wait.End(.timedOut)) }
    }

    /// Call this once, before `run` or while it runs.
    func connect(over transport: any Transport) {
        self.transport = transport
        core.limitMessages(toBytes: transport.maxMessageBytes)
        connections.append([transport])
    }

    /// The time of the engines.
    nonisolated var now: EngineInstant { clock.now }

    /// The core ends each wait within seconds.
    func wait(_ wait: Wait) async -> Wait.End {
        await withCheckedContinuation { continuation in begin(wait) { continuation.resume(returning: $0) } }
    }

    private func begin(_ wait: Wait, then reply: @escaping (Wait.End) -> Void) {
        guard waiters != nil else { return reply(Wait.End(.timedOut)) }
        waitCount += 1
        waiters?[waitCount] = reply
        _ = take(.wait(wait, id: waitCount))
    }

    /// See `ReplicationEngine.limitWaits`.
    func limitWaits(to patience: Duration) { core.limitWaits(to: clock.now + patience) }

    /// Gives a number of the stream to no message. A peer holds it only after a comparison, so with all that is stored here.
    func skipNumber() {
        hasSkippedNumber = true
        _ = take(.commitsDropped)
        confirmWrites()
    }

    /// The same once in a start, since the confirmations of all later writes wait for that comparison.
    func skipFirstNumber() { if !hasSkippedNumber { skipNumber() } }

    /// Makes sure that other nodes have this node's changes, says farewell, and gives the farewell time to spread. The
    /// core has a deadline for this.
    func leave() async {
        handOver.hasBegun = true
        await feed(.leave)
        _ = await farewells.next()
        try? await Task.sleep(for: NodeCore.farewell)
    }

    /// Whether the store has noticed writes of other programs that came too late for a successful hand-over.
    var hasLateEdits: Bool {
        handOver.isSafe && (store.waitingEditCount > 0 || editedRowCount != handOver.editedRowCount)
    }

    private var editedRowCount: Int {
        let changes: OutsideChanges = store.outsideChanges
        return changes.takenOver + changes.edited + changes.removed
    }

    /// Leaves the roster, and waits until another node has everything. `nil`: the node has stopped, or it stays since
    /// the task was cancelled.
    func retire() async -> RetirementEnd? {
        guard waiters != nil else { return nil }
        let ends = BatchQueue<RetirementEnd>(maxCount: 1)
        retirements.append(ends)
        defer { retirements.removeAll { $0 === ends } }
        await feed(.retire)
        if let end = await ends.next()?.first { return end }
        if retirements.count == 1, waiters != nil { await feed(.stay) }
        return nil
    }

    /// The roster without the member `name`, for the store to note.
    func evict(_ name: String, isForced: Bool) throws(EvictionRefusal) -> Roster {
        _ = take(.evict(name, isForced: isForced))
        guard let answer = eviction.take() else { preconditionFailure("the core has not answered an eviction") }
        return try answer.get()
    }

    /// Runs a command on the keys of the cluster, for one caller at a time. Throws `KeyRollout.Refusal`. If the task is
    /// cancelled, the command goes on until the next one.
    func rollKeys(_ change: KeyChange?, isForced: Bool) async throws -> KeyRollout {
        guard waiters != nil, !Task.isCancelled else { throw CancellationError() }
        let ends = BatchQueue<Result<KeyRollout, KeyRollout.Refusal>>(maxCount: 1)
        rollouts?.finish()
        rollouts = ends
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
        watchers[ObjectIdentifier(cancellation)] = onEvent
        if let command { await feed(.serf(command)) }
        _ = await cancellation.next()
        watchers[ObjectIdentifier(cancellation)] = nil
    }

    /// Reads the current state of the core.
    package func look<Answer: Sendable>(_ read: @Sendable (NodeCore, Moment) -> Answer) -> Answer { read(core, moment) }

    // MARK: - Inputs

    private var moment: Moment {
        let (time, wall): (EngineInstant, Int64) = (clock.now, heldClock.machineMilliseconds)
        let state: Store.ReplicaState = store.replicaState
        return Moment(
            time: time, clockMilliseconds: wall, summary: state.summary, cluster: state.cluster,
            gc: state.gc, tombstoneCount: state.tombstoneCount, rescuedCount: state.rescuedCount,
            damageCount: state.damageCount, recordVersion: state.recordVersion, nextExpiry: state.nextSweep)
    }

    /// Hands one input to the core, and awaits the merges that it asks for.
    private func feed(_ input: NodeCore.Input) async {
        var merges: [Merge] = take(input)
        while !merges.isEmpty {
            switch merges.removeFirst() {
            case .deltas(let request): merges += take(.rebuilt(await store.rebuild(request)))
            case .rows(let token, let rows):
                do {
                    let outcome = try await store.merge(rows, from: .unknown)
                    merges += take(.merged(token, outcome))
                } catch {
                    log.noteStoreFailure(error, at: clock.now)
                    merges += take(.mergeFailed(token))
                }
            }
        }
    }

    private func listen() async {
        guard let transport = await connections.next()?.first else { return }
        await withDiscardingTaskGroup { group in
            for channel in Channel.allCases {
                group.addTask { await self.receive(transport.arrivals(on: channel), on: channel) }
                group.addTask { await self.accept(transport.exchanges(on: channel), on: channel) }
            }
            group.addTask { await self.report(transport.events) }
        }
    }

    private func receive(_ arrivals: BatchQueue<Arrival>, on channel: Channel) async {
        // `feed` returns when the merges of the last batch are over, so the core wants more.
        while let batch = await arrivals.next(limit: Self.wantedArrivals(of: &core, on: channel)) {
            await feed(.arrived(batch, on: channel))
        }
    }

    private func announceCommits() async {
        var (takenCount, droppedCount) = (0, 0)
        while var rows = await store.committed.next(limit: 4_096) {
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
        while await commitWaits.lateGroups.next() != nil { confirmWrites() }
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

    private func sweep() async {
        while let time = await sweeps.next()?.last {
            do { try await store.sweep(upTo: time) } catch { log.noteStoreFailure(error, at: clock.now) }
        }
    }

    private func report(_ queue: BatchQueue<TransportEvent>) async {
        while let events = await queue.next() {
            for event in events { log.note(event, at: clock.now) }
            for case .unheard(let peer, let publisher) in events { await feed(.unheard(peer, publisher: publisher)) }
            if events.contains(where: { if case .connected = $0 { true } else { false } }) { await feed(.connected) }
        }
    }

    private func keepTime() async {
        while !Task.isCancelled {
            armedDeadline = core.nextDeadline
            await alarm.wait(until: armedDeadline)
            guard !Task.isCancelled else { return }
            await takeWaiting()
            await feed(.tick)
        }
    }

    /// Handles the membership messages that wait now, before the timers. After a pause of the process, both are due: an
    /// answer that has arrived must count before the time-out of its question. The messages come in parts, so other
    /// inputs have their turns.
    private func takeWaiting() async {
        guard let arrivals = transport?.arrivals(on: .membership) else { return }
        var count = arrivals.waiting.count
        while count > 0, !Task.isCancelled {
            let batch = arrivals.takeNow(limit: min(count, core.wantedArrivals(on: .membership)))
            guard !batch.isEmpty else { return }
            await feed(.arrived(batch, on: .membership))
            count -= batch.count
            await Task.yield()
        }
    }

    // MARK: - Effects

    /// Calls the core and hands off its effects. Returns the merges, which the caller awaits.
    private func take(_ input: NodeCore.Input) -> [Merge] {
        var merges: [Merge] = []
        let moment = moment
        var movesGate = !gate.isOpen
        for effect in core.handle(input, at: moment) {
            switch effect {
            case .send(let message, let channel, let peer): transport?.send(message, on: channel, to: peer)
            case .broadcast(let message, let channel, let options):
                transport?.broadcast(message, on: channel, options: options)
            case .setPeers(let peers): transport?.setPeers(peers)
            case .introduce(let peer, let isForeign): transport?.introduce(peer, isForeign: isForeign)
            case .saveKeys(let file): jobs.append([.saveKeys(file)])
            case .setKeys(let ring): keys.shared.replace(with: ring)
            case .keysRolled(let end): rollouts.take()?.append([end])
            case .dial(let id, let peer):
                links[id] = ExchangeLink()
                jobs.append([.dial(id, peer)])
            case .exchange(let id, let step): links[id]?.steps.append([step])
            case .abandon(let id): links[id]?.abandon()
            case .farewellSaid: farewells.append([()])
            case .holdClock(let hold): heldClock.set(hold)
            case .shiftExpiries(let shift): jobs.append([.shiftExpiries(shift)])
            case .merge(let token, let rows): merges.append(.rows(token, rows))
            case .rebuild(let request): merges.append(.deltas(request))
            case .resolve(let seed): jobs.append([.resolve(seed)])
            case .adopt(let cluster): jobs.append([.adopt(cluster)])
            case .collect(let request): jobs.append([.collect(request)])
            case .saveMembers(let members): saves.append([members])
            case .eviction(let answer): eviction = answer
            case .waitEnded(let id, let end): if let reply = waiters?.removeValue(forKey: id) { reply(end) }
            case .sweep(let time): sweeps.append([time])
            case .endBulkLoad: jobs.append([.endBulkLoad])
            case .takeEdits: jobs.append([.takeEdits])
            case .openAPI: gate.set(Self.unavailability(of: &core, at: moment))
            case .emit(let event):
                if case .replication(.handedOver(.safe)) = event { handOver.isSafe = true }
                if case .replication(.closed) = event { movesGate = true }
                if case .replication(.retirementEnded(let end)) = event {
                    for ends in retirements { ends.append([end]) }
                }
                if case .membership(let event) = event { for watcher in watchers.values { watcher(event) } }
                if case .clock(let state) = event { heldClock.note(state) }
                log.note(event, at: clock.now)
            }
        }
        if movesGate || moment.damageCount != damageCount { positions.forgetHeld() }
        damageCount = moment.damageCount
        gate.isDeltasVersionCommon.set(core.replication.isCommon(WireVersion.deltas))
        if movesGate { gate.set(Self.unavailability(of: &core, at: moment)) }
        let deadline = core.nextDeadline
        // The ack of a probe puts the deadline off. Changes do so too often to set the timer each time.
        let mayBeAck = if case .arrived(_, on: .membership) = input { true } else { false }
        if mayBeAck, let age = Self.ageOfCompleteData(of: &core, at: moment) {
            // Whole seconds, so that the history notes it once a second at most.
            gate.caughtUpTo.value = (store.wallMilliseconds - Int64(age / .milliseconds(1))) / 1_000 * 1_000
        }
        if deadline < armedDeadline || (mayBeAck && deadline > armedDeadline) {
            armedDeadline = deadline
            alarm.move(to: deadline)
        }
        return merges
    }

    /// Without `inout` the compiler copies the whole core for this question.
    @inline(never)
    private static func ownHead(of core: inout NodeCore) -> UInt64 { core.replication.ownHead.head }

    @inline(never)
    private static func wantedArrivals(of core: inout NodeCore, on channel: Channel) -> Int {
        core.wantedArrivals(on: channel)
    }

    @inline(never)
    private static func unavailability(of core: inout NodeCore, at moment: Moment) -> Unavailability? {
        core.unavailability(at: moment)
    }

    @inline(never)
    private static func ageOfCompleteData(of core: inout NodeCore, at moment: Moment) -> Duration? {
        core.replication.ageOfCompleteData(at: moment.time)
    }

    private func runJobs() async {
        await withDiscardingTaskGroup { group in
            while let batch = await jobs.next() {
                for job in batch { group.addTask { await self.run(job) } }
            }
            group.cancelAll()
        }
    }

    private func run(_ job: Job) async {
        switch job {
        case .resolve(let seed): await feed(.resolved(seed, await Resolver.shared.addresses(of: seed)))
        case .serve(let id, let exchange): await converse(id, over: exchange)
        case .saveKeys(let file): await feed(.keysSaved(isDone: await keys.save(file)))
        case .adopt(let cluster):
            // The core asks again if this fails.
            do { try await store.adopt(cluster) } catch { log.noteStoreFailure(error, at: clock.now) }
        case .endBulkLoad:
            do { try await store.endBulkLoad() } catch { log.noteStoreFailure(error, at: clock.now) }
            await feed(.bulkLoadEnded)
        case .shiftExpiries(let shift):
            var isDone: Bool = true
            do { try await store.shiftExpiries(shift) } catch {
                log.noteStoreFailure(error, at: clock.now)
                isDone = false
            }
            await feed(.expiriesShifted(isDone: isDone))
        case .takeEdits:
            let isForHandOver: Bool = handOver.hasBegun && handOver.editedRowCount == nil
            // The upkeep meets the same failure, and reports it.
            let isDone: Bool = (try? await store.takeWaitingEdits()) != nil
            if isForHandOver, isDone { handOver.editedRowCount = editedRowCount }
            await feed(.editsTaken(isDone: isDone))
        case .collect(let request):
            var answer: GCAnswer?
            do { answer = try await store.collect(request) } catch { log.noteStoreFailure(error, at: clock.now) }
            await feed(.collected(request, answer))
        case .dial(let id, let peer):
            do throws(ExchangeError) {
                guard let exchange = try await transport?.exchange(on: id.channel, with: peer) else { throw .noAnswer }
                links[id]?.attach(exchange)
                await feed(.exchange(id, .opened))
                await converse(id, over: exchange)
            } catch {
                links[id] = nil
                await feed(.exchange(id, .ended(error)))
            }
        }
    }

    // MARK: - Exchanges

    private func accept(_ exchanges: BatchQueue<any Exchange>, on channel: Channel) async {
        while let batch = await exchanges.next() {
            for exchange in batch {
                acceptedCount += 1
                let id = ExchangeID.accepted(acceptedCount, on: channel)
                links[id, default: ExchangeLink()].attach(exchange)
                await feed(.accepted(id, from: exchange.peer))
                jobs.append([.serve(id, exchange)])
            }
        }
    }

    /// Carries out the core's steps on one exchange, until the exchange is over.
    private func converse(_ id: ExchangeID, over exchange: any Exchange) async {
        var end: ExchangeError?
        if let steps = links[id]?.steps {
            var memory = BatchMemory()
            do throws(ExchangeError) {
                while let step = await steps.next(limit: 1)?.first {
                    memory.note(step)
                    guard try await follow(step, id, over: exchange) else { break }
                }
            } catch { end = error }
        }
        exchange.close()
        links[id] = nil
        await feed(.exchange(id, .ended(end)))
    }

    /// Carries out one step. Returns `false` when the exchange is over.
    private func follow(
        _ step: ExchangeStep, _ id: ExchangeID, over exchange: any Exchange
    ) async throws(ExchangeError) -> Bool {
        // A page is larger than the window of an exchange, so the next one is read while this one is sent.
        var readAhead: Task<Result<StoreAnswer, StoreError>, Never>?
        if case .ask(let question) = step.next, case .page = question { readAhead = Task { await answer(question) } }
        for plain in step.messages {
            let message: [UInt8] = step.mayCompress ? await Self.compressed(plain) : plain
            try await exchange.send(message)
            await feed(.exchange(id, .sent(byteCount: message.count)))
        }
        switch step.next {
        case .close: return false
        case .receive:
            guard let message = try await exchange.receive() else { return false }
            await feed(.exchange(id, .received(message)))
        case .ask(let question):
            let result: Result<StoreAnswer, StoreError> =
                if let readAhead { await readAhead.value } else { await answer(question) }
            switch result {
            case .success(let answer): await feed(.exchange(id, .answered(answer)))
            case .failure(let error):
                log.noteStoreFailure(error, at: clock.now)
                await feed(.exchange(id, .storeFailed))
            }
        }
        return true
    }

    @concurrent
    private static func compressed(_ message: [UInt8]) async -> [UInt8] { ReconciliationMessage.compressed(message) }

    private func answer(_ question: StoreQuestion) async -> Result<StoreAnswer, StoreError> {
        do { return .success(try await store.answer(question)) } catch { return .failure(error) }
    }

    // MARK: - Members of earlier runs

    private func knownMembers() async -> [KnownMember] {
        do {
            return try await store.knownMembers()
        } catch {
            log.noteMembersFailure(error, at: clock.now)
            return []
        }
    }

    /// Saves the members that the core wants to keep. Nothing else waits for this.
    private func keepMembers() async {
        while let members = await saves.next()?.last {
            do {
                try await store.saveKnownMembers(members)
            } catch { log.noteMembersFailure(error, at: clock.now) }
        }
    }
}
