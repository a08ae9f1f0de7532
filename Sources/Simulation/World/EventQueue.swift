internal import Transport

/// Events by time; those of one instant keep the order in which they were added. The queue sorts places instead of the
/// events themselves, because moving events took a fifth of a run.
struct EventQueue<Event> {
    private var places = TimerQueue<Int>()
    private var events: [Event?] = []
    private var freePlaces: [Int] = []

    /// When the first event is due; `nil` for an empty queue.
    var earliest: EngineInstant? { places.earliest }

    mutating func add(_ event: Event, at instant: EngineInstant) {
        if let free = freePlaces.popLast() {
            events[free] = event
            places.add(free, at: instant)
        } else {
            places.add(events.count, at: instant)
            events.append(event)
        }
    }

    /// Removes and returns the first event that is due at `now`.
    mutating func takeDue(at now: EngineInstant) -> Event? {
        guard let place = places.takeDue(at: now) else { return nil }
        freePlaces.append(place)
        return events[place].take()
    }
}
