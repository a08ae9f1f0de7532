internal import DequeModule
internal import class Foundation.NSCondition
internal import Replication
internal import Transport

/// Requests that wait for the writer. Local writes and merges have separate queues, so that a long
/// merge does not delay local writes.
///
/// `@unchecked Sendable`: all state is used under `condition` only.
final class WriteQueue: @unchecked Sendable {
    /// Limits of one transaction. With typical rows and a present-day disk it takes about 30 ms at most.
    static let maxLocalRequests = 1_024
    static let maxMergeRows = 2_000
    static let maxMergeBytes = 4 << 20

    /// One piece of the work of a transaction.
    enum Work {
        case local(any LocalRequest)
        case merge(MergeRequest, Range<Int>)
        /// Runs between two transactions, when the tree and the file hold the same rows. It comes alone.
        case chore(any LocalRequest)

        /// Runs within a transaction. May be called again after that was rolled back.
        func run(_ core: WriterCore) throws(StoreError) {
            switch self {
            case .local(let request), .chore(let request): try request.run(core)
            case .merge(let request, let range): try request.run(range, core.rows)
            }
        }

        /// Notes the commit, and sends the result if the request is complete.
        func answer() {
            switch self {
            case .local(let request), .chore(let request): request.answer()
            case .merge(let request, _): request.answer()
            }
        }

        func fail(_ error: StoreError) {
            switch self {
            case .local(let request), .chore(let request): request.fail(error)
            case .merge(let request, _): request.fail(error)
            }
        }
    }

    private let condition = NSCondition()
    private let maxRequests: Int
    private let maxBytes: Int
    private var locals = Deque<any LocalRequest>()
    private var merges = Deque<MergeRequest>()
    /// Their callers make one at a time: the scrub, and a backup.
    private var chores = Deque<any LocalRequest>()
    private var bytes = 0
    private var isClosed = false
    private var isWriterWaiting = false

    init(maxRequests: Int, maxBytes: Int) {
        self.maxRequests = maxRequests
        self.maxBytes = maxBytes
    }

    /// Queues the request, or fails it at once.
    func submit(_ request: any LocalRequest) {
        if let refusal = admit(request.bytes, { locals.append(request) }) { request.fail(refusal) }
    }

    /// Queues the request, or fails it at once.
    func submit(_ request: MergeRequest) {
        if let refusal = admit(request.bytes, { merges.append(request) }) { request.fail(refusal) }
    }

    /// Queues a request that runs outside of a transaction, or fails it at once.
    func submit(chore: any LocalRequest) {
        if let refusal = admit(0, { chores.append(chore) }) { chore.fail(refusal) }
    }

    /// Number of waiting requests. A merge counts as one.
    var waitingCount: Int {
        condition.lock()
        defer { condition.unlock() }
        return locals.count + merges.count
    }

    /// Accepts no more requests. Those that wait are still written.
    func close() {
        condition.lock()
        isClosed = true
        condition.signal()
        condition.unlock()
    }

    /// Waits for work; `nil`: the queue is closed and empty. For the writer alone.
    func next() -> [Work]? {
        condition.lock()
        defer { condition.unlock() }
        while locals.isEmpty && merges.isEmpty && chores.isEmpty {
            if isClosed { return nil }
            isWriterWaiting = true
            condition.wait()
            isWriterWaiting = false
        }
        return take(Self.maxLocalRequests, Self.maxMergeRows)
    }

    /// Takes waiting work up to these limits, and does not wait for more. For the writer alone.
    func takeNow(maxLocalRequests: Int, maxMergeRows: Int) -> [Work] {
        condition.lock()
        defer { condition.unlock() }
        return take(min(maxLocalRequests, Self.maxLocalRequests), min(maxMergeRows, Self.maxMergeRows))
    }

    private func take(_ maxLocalRequests: Int, _ maxMergeRows: Int) -> [Work] {
        if let chore = chores.popFirst() { return [.chore(chore)] }
        var work: [Work] = []
        while work.count < maxLocalRequests, let request = locals.popFirst() {
            bytes -= request.bytes
            work.append(.local(request))
        }
        takeMerges(&work, maxMergeRows)
        return work
    }

    /// Takes the next rows of the waiting merges. A merge with further rows stays the first in its queue.
    private func takeMerges(_ work: inout [Work], _ maxMergeRows: Int) {
        var rowCount = 0
        var byteCount = 0
        while let merge = merges.first {
            if merge.isFinished {
                dropFirstMerge()
                continue
            }
            let start = merge.doneCount
            var end = start
            while end < merge.rows.count, rowCount < maxMergeRows, byteCount < Self.maxMergeBytes {
                byteCount += merge.rows[end].bytes.count
                rowCount += 1
                end += 1
            }
            let isLast = end == merge.rows.count
            if end > start || isLast { work.append(.merge(merge, start..<end)) }
            guard isLast else { return }
            dropFirstMerge()
        }
    }

    private func dropFirstMerge() { if let merge = merges.popFirst() { bytes -= merge.bytes } }

    private func admit(_ requestBytes: Int, _ append: () -> Void) -> StoreError? {
        var wakes = false
        condition.lock()
        defer {
            condition.unlock()
            // Under the lock, the writer would wake only to wait for the lock.
            if wakes { condition.signal() }
        }
        guard !isClosed else { return .closed }
        let waiting = locals.count + merges.count
        guard waiting < maxRequests, waiting == 0 || bytes + requestBytes <= maxBytes else { return .overloaded }
        append()
        bytes += requestBytes
        (wakes, isWriterWaiting) = (isWriterWaiting, false)
        return nil
    }
}
