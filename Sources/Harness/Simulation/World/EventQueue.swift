internal import HeapModule
internal import Transport

/// Events by time; those of one instant keep the order in which they were added. The queue sorts places instead of the
/// events themselves, because moving events took a fifth of a run.
struct EventQueue<Event> {
    private var entries = Heap<Entry>()
    private var addedCount: UInt64 = 0
    private var events: [Event?] = []
    private var freePlaces: [Int] = []

    /// When the first event is due; `nil` for an empty queue.
    var earliest: EngineInstant? { entries.min?.instant }

    mutating func add(_ event: Event, at instant: EngineInstant) {
        let place = freePlaces.popLast() ?? events.count
        if place == events.count { events.append(event) } else { events[place] = event }
        addedCount += 1
        entries.insert(Entry(instant: instant, number: addedCount, place: place))
    }

    /// Removes and returns the first event that is due at `now`.
    mutating func takeDue(at now: EngineInstant) -> Event? {
        guard let earliest, earliest <= now else { return nil }
        let place = entries.removeMin().place
        freePlaces.append(place)
        return events[place].take()
    }
}

/// The compiler specialises a heap of these. It does not specialise a `TimerQueue`, which costs a tenth of a run.
private struct Entry: Comparable {
    let instant: EngineInstant
    let number: UInt64
    let place: Int

    static func < (left: Self, right: Self) -> Bool { (left.instant, left.number) < (right.instant, right.number) }
}
