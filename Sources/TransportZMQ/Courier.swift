internal import ACSZMQWire
import DequeModule
import Transport
import TransportKit

/// Chooses the connections for each message that tasks have queued. Confined to the owner thread.
final class Courier {
    private enum Way {
        case dialled(Dial)
        case accepted(AcceptedLink)
        case nowhere(DropCause)
    }

    private let shared: SharedParts
    private let mesh: Mesh
    private var news = NewsBatch()
    private var generator = SeededGenerator(seed: .random(in: .min ... .max))
    /// The ways of the messages that are not pumped yet. All of them are of one channel.
    private var ways: [PeerAddress: Way] = [:]
    /// Consecutive messages often have the same address.
    private var last: (address: PeerAddress, way: Way)?

    init(_ shared: SharedParts, mesh: Mesh) { (self.shared, self.mesh) = (shared, mesh) }

    /// Sends the messages of one channel, in order.
    func carryOut(_ commands: CommandQueue.Commands, on channel: Channel) {
        let isLarge = shared.peers.isLarge
        var broadcasts = mesh.publisher.begin(on: channel, forPeers: !isLarge)
        for case let command? in commands {
            switch command {
            case .send(let message, let address): enqueue(message, on: channel, to: address, isRelay: false)
            case .broadcast(let message, let options):
                // A large cluster publishes too: for programs that follow it, and for nodes that know few peers so far.
                mesh.publisher.add(message, options, to: &broadcasts)
                if isLarge, channel == .membership {
                    news.append(message, options)
                } else if isLarge {
                    relay(message, on: channel, options)
                } else if mayBeUnheard(on: channel) {
                    for address in mesh.overlay(of: channel).peers where !options.skipping.contains(address) {
                        enqueue(message, on: channel, to: address, isRelay: true)
                    }
                }
            }
        }
        mesh.publisher.finish(&broadcasts)
        pump()
    }

    /// When `advance` has something to do.
    var nextDeadline: ContinuousClock.Instant? { news.nextDeadline }

    /// Relays the news of membership that are due.
    func advance(to now: ContinuousClock.Instant) {
        for (message, options) in news.take(at: now) { relay(message, on: .membership, options) }
        pump()
    }

    /// Relays all news, since the connections are about to close.
    func flush() { if let due = news.nextDeadline { advance(to: due) } }

    /// Peers that take the cluster for large do not subscribe. So a node with more than a few peers also sends its
    /// broadcasts over its links, as long as subscriptions are missing.
    private func mayBeUnheard(on channel: Channel) -> Bool {
        shared.peers.count > ClusterSize.maxPromptPeers
            && mesh.publisher.subscriberCount < mesh.overlay(of: channel).peers.count
    }

    private func relay(_ message: [UInt8], on channel: Channel, _ options: BroadcastOptions) {
        for address in mesh.overlay(of: channel).targets(for: options, using: &generator) {
            enqueue(message, on: channel, to: address, isRelay: true)
        }
    }

    private func enqueue(_ message: [UInt8], on channel: Channel, to address: PeerAddress, isRelay: Bool) {
        if last?.address != address {
            let way = ways[address] ?? way(to: address, on: channel)
            (last, ways[address]) = ((address, way), way)
        }
        var lost = 0
        switch last?.way {
        case .dialled(let dial): lost = dial.link.enqueue(unicast: message, on: channel, isRelay: isRelay)
        case .accepted(let accepted): lost = accepted.link.enqueue(unicast: message, on: channel, isRelay: isRelay)
        case .nowhere(let cause): shared.events.dropped(cause)
        case nil: break
        }
        if lost > 0 { shared.events.dropped(.sendQueueFull, count: lost) }
    }

    private func way(to address: PeerAddress, on channel: Channel) -> Way {
        if shared.peers.takes(channel, address) == false { return .nowhere(.unsupported) }
        if let link = mesh.sharedLink(to: address) { return .accepted(link) }
        return mesh.dialler.dial(forMessageTo: address).map { .dialled($0) } ?? .nowhere(.unreachable)
    }

    private func pump() {
        guard last.take() != nil else { return }
        for way in ways.values {
            switch way {
            case .dialled(let dial): mesh.dialler.pump(dial)
            case .accepted(let link): mesh.acceptor.pump(link)
            case .nowhere: break
            }
        }
        ways.removeAll(keepingCapacity: true)
    }
}
