public import Transport

/// The queues that a plugin hands to its users (arrivals and exchanges by channel, and events), and how they end.
public final class Inlets: Sendable {
    /// The overhead in bytes that counts for each waiting message.
    public static let arrivalOverheadBytes = 64
    /// The most messages that can wait, whatever their size.
    public static let maxArrivals = 1 << 20

    /// The queues for `Transport.arrivals(on:)`.
    public let arrivals: PerChannel<BatchQueue<Arrival>>
    /// The queues for `Transport.exchanges(on:)`. They never overflow, because the number of open exchanges is bounded.
    public let exchanges: PerChannel<BatchQueue<any Exchange>>
    /// The source of `Transport.events`.
    public let events = EventSink()

    /// `maxArrivalBytes` bounds the waiting messages, with 64 bytes added for each. `maxExchanges` is the plugin's
    /// bound on exchanges that peers open.
    public init(maxArrivalBytes: PerChannel<Int>, maxExchanges: Int) {
        arrivals = maxArrivalBytes.map {
            BatchQueue(maxBytes: $0, maxCount: Self.maxArrivals) { $0.message.count + Self.arrivalOverheadBytes }
        }
        exchanges = PerChannel { _ in BatchQueue(maxCount: maxExchanges) }
    }

    /// Hands messages to the consumer and counts those dropped because its queue was full. Best called once for all
    /// messages of one read.
    @_specialize(where Batch == [Arrival])
    public func deliver<Batch: Collection<Arrival>>(_ batch: Batch, on channel: Channel) {
        let lost = arrivals[channel].append(batch).count
        if lost > 0 { events.dropped(.receiveQueueFull, count: lost) }
    }

    /// Hands over an exchange that a peer has opened. The caller must hold no lock: an exchange that finds no room, or
    /// comes after `finish`, is closed.
    public func deliver(_ exchange: any Exchange, on channel: Channel) {
        exchanges[channel].append(CollectionOfOne(exchange))
    }

    /// Adds the figures of the queues and the events to `stats`.
    public func complete(_ stats: inout TransportStats) {
        for channel in Channel.allCases {
            let waiting = arrivals[channel].waiting
            stats[channel].receiveQueue = .init(messages: waiting.count, bytes: waiting.bytes)
        }
        (stats.drops, stats.refusals) = events.totals
    }

    /// Must be the last step of `run`. Reports the remaining drops, finishes every queue and closes the exchanges that
    /// were not taken. Waiting messages can still be taken.
    public func finish() {
        events.report(isLast: true)
        for queue in arrivals.all { queue.finish() }
        for queue in exchanges.all {
            queue.finish()
            for exchange in queue.takeNow() { exchange.close() }
        }
        events.queue.finish()
    }
}
