import Transport

/// Broadcasts of membership that wait to be relayed together.
///
/// In a large cluster that starts, every node passes on news about every other node. A frame for each would cost more than
/// all connections together. So while more than four broadcasts come in 200 ms, those of each 200 ms go out together.
/// Fewer go out at once: a suspicion and its refutation must not wait at every step of their way.
struct NewsBatch {
    /// As memberlist's interval of gossip.
    private static let interval: Duration = .milliseconds(200)
    private static let maxPromptCount = 4
    /// With this many bytes the batch is due at once.
    private static let maxBytes = 256 * 1024

    private var waiting: [(message: [UInt8], options: BroadcastOptions)] = []
    /// The places in `waiting`, by the key of `BroadcastOptions.replacing`.
    private var places: [String: Int] = [:]
    private var bytes = 0
    private var intervalEnd = ContinuousClock.now
    /// Broadcasts in this interval, and whether the last one had too many.
    private var count = 0
    private var wasBusy = false

    mutating func append(_ message: [UInt8], _ options: BroadcastOptions) {
        count += 1
        bytes += message.count + UnicastQueue.messageCost
        if let place = options.replacing.flatMap({ places[$0] }) { return waiting[place] = (message, options) }
        if let key = options.replacing { places[key] = waiting.count }
        waiting.append((message, options))
    }

    /// When `take` has something to give.
    var nextDeadline: ContinuousClock.Instant? { waiting.isEmpty ? nil : intervalEnd }

    /// The broadcasts that are due, in order.
    mutating func take(at now: ContinuousClock.Instant) -> [(message: [UInt8], options: BroadcastOptions)] {
        guard !waiting.isEmpty else { return [] }
        if intervalEnd <= now {
            wasBusy = count > Self.maxPromptCount && now < intervalEnd + Self.interval
            (intervalEnd, count) = (now + Self.interval, 0)
        } else if wasBusy || count > Self.maxPromptCount, bytes < Self.maxBytes {
            return []
        }
        defer { (waiting, places, bytes) = ([], [:], 0) }
        return waiting
    }
}
