internal import ACSReplicatedData
internal import DequeModule
internal import class Foundation.NSCondition
internal import ACSRuntime
internal import Transport

/// Requests that wait for the writer. Local writes and merges have separate queues, so that a long
/// merge does not delay local writes. A merge never runs before a local write that came earlier: the stamp of that write
/// would have to follow the merged ones.
///
/// `@unchecked Sendable`: all state is used under `condition` only.
final class WriteQueue: @unchecked Sendable {
    /// Limits of one transaction. With typical rows and a present-day disk it takes about 30 ms at most.
    static let maxLocalRequests = 1_024
    static let maxMergeRows = 2_000
    static let maxMergeBytes = 4 << 20
    /// The rows of a merge that has its transaction to itself. Each commit writes much of an index again, so large ones
    /// write less. `MergeRequest` ends such a part early when a local request arrives.
    private static let maxLoneMergeRows: Int = 16_000

    /// One piece of the work of a transaction.
    enum Work {
        case local(any LocalRequest)
        case merge(MergeRequest, Range<Int>)
        /// It comes alone, and answers by itself.
        case chore(Chore)

        /// Runs within a transaction. May be called again after that was rolled back.
        func run(_ transaction: inout Transaction) throws(StoreError) {
            switch self {
            case .local(let request): try request.run(&transaction)
            case .chore: break
            case .merge(let request, let range): try request.run(range, &transaction)
            }
        }

        /// Notes the commit, and sends the result if the request is complete.
        func answer() {
            switch self {
            case .local(let request): request.answer()
            case .chore: break
            case .merge(let request, _): request.answer()
            }
        }

        func fail(_ error: StoreError) {
            switch self {
            case .local(let request): request.fail(error)
            case .chore(let chore): chore.fail(error)
            case .merge(let request, _): request.fail(error)
            }
        }

        /// See `LocalRequest.needsRoom`.
        var needsRoom: Bool {
            switch self {
            case .local(let request): request.needsRoom
            case .chore: false
            case .merge(let request, let range): request.rows[range].contains { !$0.header.isDeleted }
            }
        }

        /// See `LocalRequest.arrival`.
        var arrival: Int64? { if case .local(let request) = self { request.arrival } else { nil } }
    }

    let vitals: WriterVitals
    private let condition = NSCondition()
    private let maxRequests: Int
    private let maxBytes: Int
    @exclusivity(unchecked) private var locals = Deque<any LocalRequest>()
    /// Each with the number of local requests that were queued before it, since the start.
    @exclusivity(unchecked) private var merges = Deque<(request: MergeRequest, localsBefore: Int)>()
    /// The number of local requests that were queued since the start.
    @exclusivity(unchecked) private var localCount = 0
    /// Their callers make one at a time: the scrub, and a backup.
    @exclusivity(unchecked) private var chores = Deque<Chore>()
    /// Chores and writes take turns, since several long jobs may each submit one chore after another.
    private var wasChore: Bool = false
    @exclusivity(unchecked) private var bytes = 0
    private var isClosed = false
    @exclusivity(unchecked) private var isWriterWaiting = false
    /// What the writer has taken and not finished; `nil`: nothing.
    @exclusivity(unchecked) private var taken: [Work]?
    @exclusivity(unchecked) private var stall = StallWatch()
    /// See `Store.refuseClients`.
    let refusesClients: AtomicFlag = AtomicFlag()
    /// Whether the writer has begun a client's write, and has not answered it yet.
    let owesClients: AtomicFlag = AtomicFlag()

    init(maxRequests: Int, maxBytes: Int, vitals: WriterVitals) {
        self.vitals = vitals
        self.maxRequests = maxRequests
        self.maxBytes = maxBytes
    }

    /// Queues the request, or fails it at once.
    func submit(_ request: any LocalRequest) {
        let refusal = admit(request.bytes) {
            locals.append(request)
            localCount += 1
        }
        if let refusal { request.fail(refusal) }
    }

    /// Queues the request, or fails it at once.
    func submit(_ request: MergeRequest) {
        if let refusal = admit(request.bytes, { merges.append((request, localCount)) }) { request.fail(refusal) }
    }

    /// Queues a request that runs outside of a transaction, or fails it at once.
    func submit(chore: Chore) {
        if let refusal = admit(0, { chores.append(chore) }) { chore.fail(refusal) }
    }

    /// Number of waiting requests. A merge counts as one.
    var waitingCount: Int { condition.withLock { locals.count + merges.count } }

    var hasLocalRequests: Bool { condition.withLock { !locals.isEmpty } }

    /// Call this as a part of upkeep or of a job begins. The result tells whether the part has to end: see `Pace`. Without a writer
    /// thread it never does, so the simulator does not depend on the processor.
    func beginPart(at start: ContinuousClock.Instant = .now) -> () -> Bool {
        guard vitals.thread.value != nil else { return { false } }
        return { .now - start >= Pace.slice && self.hasOtherWrites }
    }

    /// Whether a write waits in the queue, or for the commit that it shares with the running request.
    private var hasOtherWrites: Bool { condition.withLock { locals.count + merges.count > 0 || taken?.count ?? 0 > 1 } }

    /// See `Store.isIdle`.
    var isIdle: Bool { condition.withLock { taken == nil && locals.isEmpty && merges.isEmpty && chores.isEmpty } }

    var hasChores: Bool { condition.withLock { !chores.isEmpty } }

    /// The arrival of the oldest write of a client that is not finished.
    var oldestArrival: Int64? {
        condition.withLock { ((taken ?? []).compactMap(\.arrival) + locals.compactMap(\.arrival)).min() }
    }

    /// See `Store.diskFault`.
    var diskFault: DiskFault? { condition.withLock { stall.isStalled ? .hanging : vitals.fault } }

    /// See `StallWatch.isStuck`.
    var isStuck: Bool { condition.withLock { stall.isStuck } }

    /// Looks whether the writer stands still: see `StallWatch`. If so, all waiting requests fail, and further ones fail
    /// at once. The writes of clients and the merges that the writer has taken fail too, though they may still be
    /// committed. Its other requests go on waiting, since their callers must know what they have changed.
    func watch() {
        let isComputing: Bool = vitals.takeActivity()
        condition.lock()
        let wasStalled = stall.isStalled
        let progress: Int? = taken == nil ? nil : vitals.progress.value
        stall.look(
            progress: progress, isComputing: isComputing, extraLooks: vitals.syncLooks, bytes: vitals.logBytes.value)
        guard stall.isStalled, !wasStalled else { return condition.unlock() }
        let (begun, waiting, waitingMerges) = (taken ?? [], locals.map(Work.local) + chores.map(Work.chore), merges)
        (locals, chores, merges, bytes) = ([], [], [], 0)
        condition.unlock()
        for piece in begun {
            switch piece {
            case .local(let request): if request.arrival != nil { request.fail(.diskHangs) }
            case .merge(let request, _): request.giveUp()
            case .chore: break
            }
        }
        for request in waiting { request.fail(.diskHangs) }
        for merge in waitingMerges { merge.request.giveUp() }
    }

    /// Accepts no more requests. Those that wait are still written.
    func close() {
        condition.lock()
        isClosed = true
        condition.signal()
        condition.unlock()
    }

    /// Waits for work; `nil`: the queue is closed and empty. For the writer alone.
    /// `maxCount`: a further limit of requests, and of merged rows.
    func next(maxCount: Int) -> [Work]? {
        noteFinished()
        condition.lock()
        defer { condition.unlock() }
        while locals.isEmpty && merges.isEmpty && chores.isEmpty {
            if isClosed { return nil }
            isWriterWaiting = true
            condition.wait()
            isWriterWaiting = false
        }
        taken = take(min(maxCount, Self.maxLocalRequests), maxCount)
        return taken
    }

    /// Takes waiting work up to these limits, and does not wait for more. For the writer alone.
    func takeNow(maxLocalRequests: Int, maxMergeRows: Int) -> [Work] {
        condition.lock()
        defer { condition.unlock() }
        let work = take(min(maxLocalRequests, Self.maxLocalRequests), maxMergeRows)
        if !work.isEmpty { taken = work }
        return work
    }

    /// Whether a client's write may run now. For the writer alone, once it has the database's lock.
    func beginClientWrite() -> Bool {
        // In this order, either this write sees the refusal, or the stop sees this write.
        _ = owesClients.setFirst()
        return !refusesClients.isSet
    }

    /// The work that was taken last is finished. For the writer alone.
    func noteFinished() {
        owesClients.set(false)
        condition.lock()
        let finished = taken
        (taken, stall) = (nil, StallWatch())
        if merges.first?.request.isFinished == true { dropFirstMerge() }
        condition.unlock()
        // A request may hold the last reference to the store, which closes this queue.
        withExtendedLifetime(finished) {}
    }

    private func take(_ maxLocalRequests: Int, _ maxMergeRows: Int) -> [Work] {
        wasChore = !chores.isEmpty && (!wasChore || locals.isEmpty && merges.isEmpty)
        if wasChore { return [.chore(chores.removeFirst())] }
        var work: [Work] = []
        work.reserveCapacity(min(locals.count + merges.count, maxLocalRequests))
        while work.count < maxLocalRequests, let request = locals.popFirst() {
            bytes -= request.bytes
            work.append(.local(request))
        }
        takeMerges(&work, maxMergeRows)
        return work
    }

    /// Takes the next rows of the waiting merges. A merge with further rows stays the first in its queue. It is cut between
    /// two batches, unless one of them exceeds a whole transaction, as on a nearly full disk.
    ///
    /// The shared declarations end a transaction. Their rights take effect after its commit, so a later row in it could be
    /// read by a withdrawn right.
    private func takeMerges(_ work: inout [Work], _ maxMergeRows: Int) {
        var rowCount = 0
        var byteCount = 0
        while let (merge, localsBefore) = merges.first, localsBefore <= localCount - locals.count {
            if merge.isFinished {
                dropFirstMerge()
                continue
            }
            let start = merge.doneCount
            var end = start
            let isFirst: Bool = rowCount == 0
            let limit: Int = min(maxMergeRows, work.isEmpty ? Self.maxLoneMergeRows : Self.maxMergeRows)
            var hasDeclarations: Bool = false
            while end < merge.rows.count, rowCount < limit, byteCount < Self.maxMergeBytes, !hasDeclarations {
                hasDeclarations = merge.rows[end].key == .sharedDeclarations
                byteCount += merge.rows[end].bytes.count
                rowCount += 1
                end += 1
            }
            let isLast = end == merge.rows.count
            if !isLast {
                let last: Int? = merge.rows[start..<end].lastIndex { !$0.isJoinedToNext }
                end = last.map { $0 + 1 } ?? (isFirst ? end : start)
            }
            if end > start || isLast { work.append(.merge(merge, start..<end)) }
            // A long part may end early.
            guard isLast, !hasDeclarations, end - start <= Self.maxMergeRows else { return }
            dropFirstMerge()
        }
    }

    private func dropFirstMerge() { if let merge = merges.popFirst() { bytes -= merge.request.bytes } }

    private func admit(_ requestBytes: Int, _ append: () -> Void) -> StoreError? {
        var wakes = false
        condition.lock()
        defer {
            condition.unlock()
            if wakes { LoopTurn.atEnd(wakeWriter) }
        }
        guard !isClosed else { return .closed }
        guard !stall.isStalled else { return .diskHangs }
        let waiting = locals.count + merges.count
        guard waiting < maxRequests, waiting == 0 || bytes + requestBytes <= maxBytes else { return .overloaded }
        append()
        bytes += requestBytes
        wakes = isWriterWaiting
        return nil
    }

    /// Each request that has found the writer asleep calls this, so none depends on the turn of another loop.
    private func wakeWriter() {
        let wakes: Bool = condition.withLock { exchange(&isWriterWaiting, with: false) }
        // Under the lock, the writer would wake only to wait for the lock.
        if wakes { condition.signal() }
    }
}
