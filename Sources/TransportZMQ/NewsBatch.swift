import Transport
import TransportKit

/// Broadcasts of membership that wait to be relayed together.
///
/// In a large cluster that starts, every node passes on news about every other node. A frame for each would cost more than
/// all connections together. So while more than four broadcasts come in 200 ms, those of each 200 ms go out together.
/// Fewer go out at once: a suspicion and its refutation must not wait at every step of their way.
struct NewsBatch {
    /// With this many bytes the batch is due at once.
    private static let maxBytes = 256 * 1024

    private var waiting: [(message: [UInt8], options: BroadcastOptions)] = []
    /// The places in `waiting`, by the key of `BroadcastOptions.replacing`.
    private var places: [String: Int] = [:]
    private var bytes = 0
    /// The interval is memberlist's interval of gossip.
    private var rate = NewsRate(maxPromptCount: 4, in: .milliseconds(200))
    private let start = ContinuousClock.now

    mutating func append(_ message: [UInt8], _ options: BroadcastOptions) {
        rate.count()
        bytes += message.count + UnicastQueue.messageCost
        if let place = options.replacing.flatMap({ places[$0] }) { return waiting[place] = (message, options) }
        if let key = options.replacing { places[key] = waiting.count }
        waiting.append((message, options))
    }

    /// When `take` has something to give.
    var nextDeadline: ContinuousClock.Instant? { waiting.isEmpty ? nil : start + (rate.intervalEnd - .zero) }

    /// The broadcasts that are due, in order.
    mutating func take(at now: ContinuousClock.Instant) -> [(message: [UInt8], options: BroadcastOptions)] {
        guard !waiting.isEmpty else { return [] }
        if !rate.enter(.zero + (now - start)), rate.isHigh, bytes < Self.maxBytes { return [] }
        defer { (waiting, places, bytes) = ([], [:], 0) }
        return waiting
    }
}
