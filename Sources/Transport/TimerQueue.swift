package import HeapModule

/// Timers by instant. Those of the same instant come out in the order in which they were added, so that runs repeat
/// exactly.
///
/// Obsolete timers stay in the queue: the caller checks whether a timer still applies, and `compact` removes the
/// obsolete ones.
package struct TimerQueue<Timer: Sendable>: Sendable {
    /// One timer in the heap.
    @usableFromInline package struct Entry: Comparable, Sendable {
        @usableFromInline let instant: EngineInstant
        /// Number of the entry, counted from the queue's creation.
        @usableFromInline let number: UInt64
        @usableFromInline let timer: Timer

        @inlinable init(instant: EngineInstant, number: UInt64, timer: Timer) {
            self.instant = instant
            self.number = number
            self.timer = timer
        }

        /// Orders by instant, then by number.
        @inlinable package static func < (left: Self, right: Self) -> Bool {
            left.instant == right.instant ? left.number < right.number : left.instant < right.instant
        }

        /// Whether the two are the same entry.
        @inlinable package static func == (left: Self, right: Self) -> Bool { left.number == right.number }
    }

    @usableFromInline var heap = Heap<Entry>()
    @usableFromInline var addedCount: UInt64 = 0
    /// Engines ask for this after each input. A look at the heap would copy a timer.
    @usableFromInline var firstInstant: EngineInstant?

    @inlinable package init() {}

    /// Number of waiting timers, including obsolete ones.
    @inlinable package var count: Int { heap.count }
    /// When the first timer is due.
    @inlinable package var earliest: EngineInstant? { firstInstant }
    /// The timer that is due first.
    @inlinable package var first: Timer? { heap.min?.timer }

    /// Adds a timer, behind those of the same instant.
    @inlinable package mutating func add(_ timer: Timer, at instant: EngineInstant) {
        addedCount += 1
        heap.insert(Entry(instant: instant, number: addedCount, timer: timer))
        firstInstant = min(firstInstant ?? instant, instant)
    }

    /// Removes and returns the first timer that is due at `now`.
    @inlinable package mutating func takeDue(at now: EngineInstant) -> Timer? {
        guard let instant = firstInstant, instant <= now else { return nil }
        defer { firstInstant = heap.min?.instant }
        return heap.removeMin().timer
    }

    /// Keeps only the timers that `isNeeded` holds for.
    @inlinable package mutating func compact(_ isNeeded: (Timer) -> Bool) {
        heap.removeAll { !isNeeded($0.timer) }
        firstInstant = heap.min?.instant
    }
}
