import Transport
import TransportKit

/// Counts of the messages that this node has sent and received, and the messages that arrived in this
/// turn. Confined to the owner thread.
final class Traffic {
    /// Counts of the unicasts and relays over all links.
    let unicasts = UnicastTally()
    private var broadcasts = PerChannel(repeating: TransportStats.Traffic())
    private var received = PerChannel(repeating: TransportStats.Traffic())
    /// What the port was told last, by channel.
    private var published = PerChannel(repeating: TransportStats.OfChannel())
    private var arrivals = PerChannel<[Arrival]>(repeating: [])

    func append(_ message: [UInt8], from sender: PeerAddress, _ delivery: Arrival.Delivery, on channel: Channel) {
        arrivals[channel].append(Arrival(message: message, sender: sender, delivery: delivery))
    }

    /// Adds messages that arrived in one frame.
    func append(_ messages: [[UInt8]], from sender: PeerAddress, _ delivery: Arrival.Delivery, on channel: Channel) {
        arrivals[channel] += messages.lazy.map { Arrival(message: $0, sender: sender, delivery: delivery) }
    }

    /// Counts a broadcast, which goes out once, for each of its `count` receivers.
    func noteBroadcast(_ message: [UInt8], on channel: Channel, to count: Int) {
        broadcasts[channel].messages += count
        broadcasts[channel].bytes += count * message.count
    }

    /// Hands the messages that arrived in this turn to their consumers.
    func handOverArrivals(to port: ZMQPort) {
        for channel in Channel.allCases where !arrivals[channel].isEmpty {
            for arrival in arrivals[channel] { received[channel].add(bytes: arrival.message.count) }
            port.inlets.deliver(arrivals[channel], on: channel)
            arrivals[channel] = []
        }
    }

    /// Reports the counts that have changed to the port.
    func publishStats(to port: ZMQPort) {
        for channel in Channel.allCases {
            var stats = TransportStats.OfChannel()
            stats.sent.messages = unicasts.sent[channel].messages + broadcasts[channel].messages
            stats.sent.bytes = unicasts.sent[channel].bytes + broadcasts[channel].bytes
            stats.received = received[channel]
            stats.sendQueue = unicasts.waiting[channel]
            guard stats != published[channel] else { continue }
            published[channel] = stats
            port.figures.publish(stats, on: channel)
        }
    }
}
