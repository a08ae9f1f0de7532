internal import class Foundation.NSLock

/// Events on their way from any thread to an `EventStream`. A closed inbox takes none.
///
/// `@unchecked Sendable`: `batch` is accessed only under `lock`.
final class EventInbox<Event: ServerEvent>: @unchecked Sendable {
    struct Batch {
        /// Events before `events` are lost.
        var hasGap = false
        var events: [Event] = []
        fileprivate var byteCount = 0
    }

    /// Rings when a batch begins.
    let bell = Bell()
    private let maxBytes: Int
    private let lock = NSLock()
    /// `nil`: the inbox is closed.
    private var batch: Batch?

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    /// Opens or closes the inbox, and discards its events.
    func set(isOpen: Bool) { lock.withLock { batch = isOpen ? Batch() : nil } }

    /// Calls `make` only while the inbox is open. `nil`, or too many bytes, turn all waiting events into a gap.
    func add(_ make: () -> [Event]?) {
        let isFirst = lock.withLock {
            guard var open = batch.take() else { return false }
            let (isFirst, events) = (open.events.isEmpty, make())
            for event in events ?? [] {
                open.events.append(event)
                open.byteCount += event.byteCount
            }
            batch = events == nil || open.byteCount > maxBytes ? Batch(hasGap: true) : open
            return isFirst
        }
        if isFirst { bell.ring() }
    }

    /// `nil`: the inbox is closed.
    func take() -> Batch? {
        lock.withLock {
            defer { if batch != nil { batch = Batch() } }
            return batch
        }
    }
}

/// Wakes one task. Rings that the task has not heard yet count as one.
struct Bell: Sendable {
    /// Ends after `finish`, and when its task is cancelled.
    let rings: AsyncStream<Void>
    private let continuation: AsyncStream<Void>.Continuation

    init() { (rings, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1)) }

    func ring() { continuation.yield() }
    func finish() { continuation.finish() }
}
