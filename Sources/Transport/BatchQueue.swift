// `NSLock` is this module's only use of Foundation. On Linux ThreadSanitizer understands it, but reports false races
// with `Synchronization.Mutex`.
public import DequeModule
internal import class Foundation.NSLock

/// The lock of `BatchQueue`. Wrapping `NSLock` keeps Foundation out of inlinable code.
@usableFromInline final class QueueLock: Sendable {
    private let lock = NSLock()

    @usableFromInline init() {}
    @usableFromInline func take() { lock.lock() }
    @usableFromInline func release() { lock.unlock() }
}

/// A bounded queue from many threads to one consumer task, which takes elements in batches.
///
/// Above `maxBytes` or `maxCount` the queue drops its oldest elements and counts them: new messages are worth more than
/// old ones, and anti-entropy repairs the loss.
///
/// All methods are inlinable, so that other modules get code specialised for their element type.
///
/// `@unchecked Sendable`: `lock` guards all mutable state. It is not recursive, so the runtime need not check for exclusive access.
public final class BatchQueue<Element: Sendable>: @unchecked Sendable {
    @usableFromInline let lock = QueueLock()
    @usableFromInline let maxBytes: Int
    @usableFromInline let maxCount: Int
    @usableFromInline let size: @Sendable (Element) -> Int
    @usableFromInline @exclusivity(unchecked) var elements = Deque<Element>()
    @usableFromInline @exclusivity(unchecked) var bytes = 0
    @usableFromInline @exclusivity(unchecked) var dropped = 0
    @usableFromInline @exclusivity(unchecked) var isFinished = false
    /// Whether a burst has enlarged the storage of `elements`. Only a small storage is kept for the next batch.
    @usableFromInline @exclusivity(unchecked) var hasGrown: Bool = false
    /// Resumed exactly once, since only `takeWaiter` hands it out.
    @usableFromInline @exclusivity(unchecked) var waiter: UnsafeContinuation<Void, Never>?

    /// `size` gives the bytes of an element, for `maxBytes`. An element larger than `maxBytes` is dropped at once.
    @inlinable public init(maxBytes: Int = .max, maxCount: Int, size: @escaping @Sendable (Element) -> Int = { _ in 1 })
    {
        precondition(maxBytes > 0 && maxCount > 0, "a queue needs room: \(maxBytes) bytes, \(maxCount) elements")
        self.maxBytes = maxBytes
        self.maxCount = maxCount
        self.size = size
    }

    /// Adds `batch` at the end. Returns the elements that were dropped to keep the bounds, the oldest first; after
    /// `finish`, all of `batch`.
    ///
    /// The caller gets the dropped elements so that none is released under a lock. Releasing the last reference to an
    /// exchange closes it, which takes a lock of its plugin. A plugin must therefore hold no lock of its own while it
    /// appends exchanges and releases the returned ones. The consumer is resumed after the queue's lock is released.
    @discardableResult
    @inlinable public func append(_ batch: some Collection<Element>) -> [Element] {
        lock.take()
        if isFinished {
            lock.release()
            return Array(batch)
        }
        var lost: [Element] = []
        for element in batch {
            let elementBytes = size(element)
            guard elementBytes <= maxBytes else {
                lost.append(element)
                continue
            }
            elements.append(element)
            bytes += elementBytes
            if elements.count > 64 { hasGrown = true }
            while bytes > maxBytes || elements.count > maxCount { lost.append(takeOldest()) }
        }
        dropped += lost.count
        let waiter = !elements.isEmpty ? takeWaiter() : nil
        lock.release()
        waiter?.resume()
        return lost
    }

    /// Waits for elements and takes at most `limit`. Returns `nil` when the calling task is cancelled, and after
    /// `finish` once the queue is empty. Only one task may wait at a time. `limit` must be positive: a loop over empty
    /// batches would never suspend.
    @inlinable public func next(limit: Int = .max) async -> [Element]? {
        precondition(limit > 0, "a batch of \(limit) elements")
        while !Task.isCancelled {
            switch take(limit) {
            case .batch(let batch): return batch
            case .finished: return nil
            case .empty: await wait()
            }
        }
        return nil
    }

    /// Takes the elements that are queued now, at most `limit`, without waiting.
    @inlinable public func takeNow(limit: Int = .max) -> [Element] {
        if case .batch(let batch) = take(limit) { return batch }
        return []
    }

    /// Ends the queue: later elements are not added, queued ones can still be taken.
    @inlinable public func finish() {
        lock.take()
        isFinished = true
        let waiter = takeWaiter()
        lock.release()
        waiter?.resume()
    }

    /// Number and total size of the queued elements.
    public var waiting: (count: Int, bytes: Int) {
        lock.take()
        defer { lock.release() }
        return (elements.count, bytes)
    }

    /// Elements dropped since the start.
    public var droppedCount: Int {
        lock.take()
        defer { lock.release() }
        return dropped
    }

    @usableFromInline enum Taken { case batch([Element]), empty, finished }

    @inlinable func take(_ limit: Int) -> Taken {
        lock.take()
        if elements.isEmpty {
            defer { lock.release() }
            return isFinished ? .finished : .empty
        }
        if elements.count <= limit, !hasGrown {
            let all: [Element] = Array(elements)
            elements.removeAll(keepingCapacity: true)
            bytes = 0
            lock.release()
            return .batch(all)
        }
        if elements.count <= limit {
            hasGrown = false
            var all = Deque<Element>()
            swap(&all, &elements)
            bytes = 0
            lock.release()
            return .batch(Array(all))
        }
        let batch = Array(elements.prefix(limit))
        elements.removeFirst(batch.count)
        for element in batch { bytes -= size(element) }
        lock.release()
        return .batch(batch)
    }

    @inlinable func wait() async {
        await withTaskCancellationHandler {
            await withUnsafeContinuation { continuation in
                lock.take()
                let isNeeded = elements.isEmpty && !isFinished && !Task.isCancelled
                if isNeeded {
                    precondition(waiter == nil, "a BatchQueue has one consumer")
                    waiter = continuation
                }
                lock.release()
                if !isNeeded { continuation.resume() }
            }
        } onCancel: {
            lock.take()
            let waiter = takeWaiter()
            lock.release()
            waiter?.resume()
        }
    }

    /// Called with the lock held.
    @inlinable func takeWaiter() -> UnsafeContinuation<Void, Never>? {
        defer { waiter = nil }
        return waiter
    }

    /// Called with the lock held.
    @inlinable func takeOldest() -> Element {
        let element = elements.removeFirst()
        bytes -= size(element)
        return element
    }
}
