package import Transport

/// Thins out repeated events. The first one is logged at once. Further ones are only counted until the interval is
/// over; the next line has the count. So a peer with a wrong key makes one line, not one a second.
package struct RepeatedLog: Sendable {
    /// The most kinds of events at a time. Beyond that the oldest is forgotten, and would be logged again.
    private static let maxKeys = 256

    private struct Entry {
        var loggedAt: EngineInstant
        var repeats: Int
    }

    private let interval: Duration
    private var entries: [String: Entry] = [:]
    private var order: [String] = []

    /// At most one line in `interval` for each kind of event.
    package init(interval: Duration = .seconds(600)) { self.interval = interval }

    /// Counts an event. Returns how many events were not logged since the last line, if a line is due now; `nil`: no
    /// line.
    package mutating func note(_ key: String, at now: EngineInstant) -> Int? {
        if let entry = entries[key] {
            guard now - entry.loggedAt >= interval else {
                entries[key]?.repeats += 1
                return nil
            }
            entries[key] = Entry(loggedAt: now, repeats: 0)
            return entry.repeats
        }
        if order.count >= Self.maxKeys { entries[order.removeFirst()] = nil }
        order.append(key)
        entries[key] = Entry(loggedAt: now, repeats: 0)
        return 0
    }

    /// Forgets events that are over. The next one is logged at once.
    mutating func clear(_ key: String) {
        guard entries.removeValue(forKey: key) != nil else { return }
        order.removeAll { $0 == key }
    }
}
