import Transport

/// Broadcasts of membership that wait to be relayed together.
///
/// In a large cluster that starts, every node passes on news about every other node. A frame for each would cost more than
/// all connections together. So the first broadcast goes out at once, and those of the next 200 ms go out together.
struct NewsBatch {
    /// As memberlist's interval of gossip.
    private static let interval: Duration = .milliseconds(200)
    /// With this many bytes the batch is due at once.
    private static let maxBytes = 256 * 1024

    private var waiting: [(message: [UInt8], options: BroadcastOptions)] = []
    /// The places in `waiting`, by the key of `BroadcastOptions.replacing`.
    private var places: [String: Int] = [:]
    private var bytes = 0
    private var notBefore = ContinuousClock.now

    mutating func append(_ message: [UInt8], _ options: BroadcastOptions) {
        bytes += message.count + UnicastQueue.messageCost
        if let place = options.replacing.flatMap({ places[$0] }) { return waiting[place] = (message, options) }
        if let key = options.replacing { places[key] = waiting.count }
        waiting.append((message, options))
    }

    /// When `take` has something to give.
    var nextDeadline: ContinuousClock.Instant? { waiting.isEmpty ? nil : notBefore }

    /// The broadcasts that are due, in order.
    mutating func take(at now: ContinuousClock.Instant) -> [(message: [UInt8], options: BroadcastOptions)] {
        guard !waiting.isEmpty, notBefore <= now || bytes >= Self.maxBytes else { return [] }
        defer { (waiting, places, bytes, notBefore) = ([], [:], 0, now + Self.interval) }
        return waiting
    }
}
