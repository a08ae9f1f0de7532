internal import DequeModule
internal import Glibc
package import Transport
import TransportKit

/// Decides which message goes to which peer in which packet: epidemic broadcast with piggybacking (SWIM §4.1, with
/// memberlist's numbers), unicasts, packing and pacing. Works without I/O.
///
/// A plain value: pass messages in, then call `nextPackets` until it returns none, and again at `nextDeadline` at the
/// latest. The same seed and inputs give the same packets. The packets are in clear; the caller seals them.
package struct Gossip: Sendable {
    /// One packet to one peer.
    package struct Packet: Hashable, Sendable {
        /// The address to send to.
        package var destination: PeerAddress
        /// The packet in clear, without the cluster's label.
        package var content: [UInt8]
    }

    struct Destination: Sendable {
        /// `nil` for an address that is not a peer: it gets only messages that are sent to it alone.
        var channels: Channels?
        var waiting = PerChannel<Deque<Int>>(repeating: [])
        /// When the next packet would be due with even spacing; see `burstTime`.
        var nextDue = EngineInstant.zero
        var isActive = false
        /// Whether the last packet had no room for replication although some waited. Replication then goes first in the
        /// next packet.
        var owesReplication = false

        func hasWaiting(_ channel: Channel) -> Bool { !waiting[channel].isEmpty }
        var isIdle: Bool { waiting.membership.isEmpty && waiting.replication.isEmpty }

        /// Adds a waiting part. Returns whether this has made the destination active.
        mutating func add(_ number: Int, on channel: Channel) -> Bool {
            waiting[channel].append(number)
            defer { isActive = true }
            return !isActive
        }
    }

    /// The most remembered addresses that are not peers. Messages to further ones are dropped.
    static let maxStrangers = 4_096

    let configuration: GossipConfiguration
    /// A token bucket in one instant (GCRA): a peer may get `burstPackets`, and so be this far ahead of even spacing.
    let burstTime: Duration
    private var generator: SeededGenerator
    var destinations: [PeerAddress: Destination] = [:]
    /// The peers of each channel, in an order that sampling shuffles.
    var peers = PerChannel<[PeerAddress]>(repeating: [])
    /// The number of peers on any channel. All of them are in `destinations`.
    var peerAddressCount = 0
    /// The standby peers. They get the gossip of membership, which needs no connection and repairs losses, but no other broadcast.
    private var standby: Set<PeerAddress> = []
    var waitingParts: PerChannel<WaitingParts>
    var queues: PerChannel<BroadcastQueue>
    /// The destinations with waiting messages, in turn.
    var active = Deque<PeerAddress>()
    var ready = Deque<Packet>()
    var nextRound: EngineInstant?
    var heldBackUntil: EngineInstant?
    var news: NewsRate
    /// The messages put into packets, by channel.
    private(set) var sent = PerChannel(repeating: TransportStats.Traffic())
    private var drops: [DropCause: Int] = [:]
    private var countedDrops = 0

    /// `configuration` must have no faults.
    package init(configuration: GossipConfiguration = GossipConfiguration(), seed: UInt64) {
        self.configuration = configuration
        burstTime = configuration.packetInterval * (configuration.burstPackets - 1)
        generator = SeededGenerator(seed: seed)
        news = NewsRate(maxPromptCount: configuration.maxPromptNews, in: configuration.gossipInterval)
        waitingParts = PerChannel { WaitingParts(maxBytes: configuration.maxBytes(for: $0)) }
        queues = PerChannel { BroadcastQueue(maxBytes: configuration.maxBytes(for: $0)) }
    }

    /// The largest message for `send` and `broadcast`: it fits into one packet with its type byte.
    package var maxMessageBytes: Int { configuration.packetContentBytes - 1 }

    /// The number of peers that understand `channel`.
    package func peerCount(on channel: Channel) -> Int { peers[channel].count }

    /// The number of broadcasts on `channel` that are still to be repeated.
    package func queuedCount(on channel: Channel) -> Int { queues[channel].count }

    /// How full the queues are, in bytes, and how many addresses that are not peers are remembered.
    package var occupancy: [Occupancy] {
        Channel.allCases.flatMap { channel in
            let limit = configuration.maxBytes(for: channel)
            return [
                Occupancy("bytes of \(channel) waiting", waitingParts[channel].bytes, limit: limit),
                Occupancy("bytes of \(channel) to repeat", queues[channel].bytes, limit: limit),
            ]
        } + [Occupancy("strangers", strangerCount, limit: Self.maxStrangers)]
    }

    /// The deliveries that still wait for particular peers, and the bytes held for them.
    package func waiting(on channel: Channel) -> TransportStats.Traffic {
        let parts = waitingParts[channel]
        return .init(messages: parts.deliveries, bytes: parts.bytes)
    }

    /// Whether messages still wait for their first packet. Queued repetitions do not count, nor do messages that
    /// `isStorm` has moved to the gossip rounds.
    package var hasWaiting: Bool { !active.isEmpty || !ready.isEmpty }

    /// The earliest time at which `nextPackets` returns packets; `nil` when nothing waits.
    @inline(__always)  // A call would copy the whole value out of its owner.
    package var nextDeadline: EngineInstant? {
        if !ready.isEmpty || (!active.isEmpty && heldBackUntil == nil) { return .zero }
        return EngineInstant.earlier(nextRound, heldBackUntil)
    }

    /// Counts a part that was put into a packet. On `replication` the type byte in front does not belong to the
    /// message.
    mutating func noteSent(_ part: [UInt8], on channel: Channel) {
        sent[channel].add(bytes: channel == .replication ? part.count - 1 : part.count)
    }

    /// The number of messages dropped since the last call, by cause.
    package mutating func takeDrops() -> [DropCause: Int] {
        var total: Int = waitingParts.membership.droppedCount + waitingParts.replication.droppedCount
        total += queues.membership.droppedCount + queues.replication.droppedCount
        if total > countedDrops { drops[.sendQueueFull, default: 0] += total - countedDrops }
        countedDrops = total
        defer { drops = [:] }
        return drops
    }
}

// MARK: Input

extension Gossip {
    /// Replaces the list of peers. Messages that already wait for a removed peer are still sent.
    package mutating func setPeers(_ list: [Peer]) {
        var told: [PeerAddress: Channels] = Dictionary(minimumCapacity: list.count)
        for peer in list { told[peer.address, default: []].formUnion(peer.isStandby ? .membership : peer.channels) }
        standby = Set(list.lazy.filter(\.isStandby).map(\.address))
        if told.count > configuration.maxPeers {
            let kept = Set(told.keys.sorted().prefix(configuration.maxPeers))
            told = told.filter { kept.contains($0.key) }
        }
        // In a large cluster peers mostly come and go one at a time, so only differences are applied. They are sorted
        // by address, so that the same inputs give the same packets.
        let changed = told.filter { destinations[$0.key]?.channels != $0.value }.keys.sorted()
        let known = changed.count { destinations[$0]?.channels != nil }
        let hasLost = told.count < peerAddressCount + changed.count - known
        if known > 0 || hasLost {
            for address in destinations.keys where destinations[address]?.channels != told[address] {
                destinations[address]?.channels = nil
            }
            for channel in Channel.allCases {
                peers[channel].removeAll { destinations[$0]?.channels == nil }
            }
        }
        for address in changed {
            guard let channels = told[address] else { continue }
            destinations[address, default: Destination()].channels = channels
            for channel in Channel.allCases where channels.has(channel) { peers[channel].append(address) }
        }
        peerAddressCount = told.count
        if hasLost { forgetIdleStrangers(keeping: 0) }
    }

    /// Sends one message to one address, which need not be a peer. For a peer that does not understand `channel` the
    /// message is dropped.
    package mutating func send(_ message: [UInt8], on channel: Channel, to peer: PeerAddress) {
        guard let part = part(message, on: channel, kind: .unicast) else { return }
        if let channels = destinations[peer]?.channels, !channels.has(channel), !standby.contains(peer) {
            drops[.unsupported, default: 0] += 1
            return
        }
        // A flood from many addresses must not fill the memory with answers.
        guard strangerCount < Self.maxStrangers || destinations[peer] != nil else {
            drops[.sendQueueFull, default: 0] += 1
            return
        }
        enqueue(part, on: channel, key: nil, isRepeated: false, to: [peer])
    }

    /// Sends one message to every peer that understands `channel`. In a large cluster it goes to some of them, which
    /// relay it; see `GossipConfiguration`.
    package mutating func broadcast(
        _ message: [UInt8], on channel: Channel, options: BroadcastOptions
    ) {
        let peerCount = peerCount(on: channel)
        let targets = targets(on: channel, skipping: options.skipping)
        // A skipped peer already has the message. The message reaches every peer if all others are targets.
        let reachesEveryone = targets.count >= peers[channel].count - skippedCount(channel, options.skipping)
        guard
            let part = part(message, on: channel, kind: reachesEveryone ? .broadcastReachedEveryone : .broadcast)
        else { return }
        if let key = options.replacing {
            waitingParts[channel].removeReplaced(by: key)
            queues[channel].removeReplaced(by: key)
        }
        guard !targets.isEmpty else { return }
        guard !options.isRepeated || !isStorm(message, on: channel) else {
            // The message gets no separate packet. The next gossip round, which is due now, or an earlier packet
            // carries it.
            queues[channel].add(part, key: options.replacing, transmits: 0)
            if nextRound == nil { nextRound = .zero }
            return
        }
        // The message is queued for repetition when the last of these packets is made, so that none of them carries it
        // twice.
        // Replication retransmits what a peer has missed, so only its epidemics need repetitions.
        let needsRepetition: Bool = options.isRepeated && (channel == .membership || !reachesEveryone)
        let isRepeated: Bool = needsRepetition && targets.count < transmitLimit(peerCount: peerCount)
        enqueue(part, on: channel, key: options.replacing, isRepeated: isRepeated, to: targets)
    }

    /// The number of transmissions of one broadcast: memberlist's limit, 4 x ceil(log10(N + 1)), for N nodes including
    /// this one.
    package func transmitLimit(nodeCount: Int) -> Int {
        configuration.transmitFactor * Int(log10(Double(nodeCount + 1)).rounded(.up))
    }

    /// Whether too many alive messages were broadcast lately. Further ones share the packets of the next gossip round
    /// instead of getting separate packets.
    private mutating func isStorm(_ message: [UInt8], on channel: Channel) -> Bool {
        guard channel == .membership, message.first == PacketCodec.aliveType,
            peerCount(on: channel) > ClusterSize.maxPromptPeers
        else { return false }
        news.count()
        return news.isHigh
    }

    func transmitLimit(peerCount: Int) -> Int { transmitLimit(nodeCount: peerCount + 1) }

    /// The number of peers to which a broadcast is sent at once.
    package func fanOut(peerCount: Int) -> Int {
        if peerCount <= configuration.directPeers { return peerCount }
        return min(peerCount, max(configuration.minFanOut, Int(log(Double(peerCount)).rounded(.up)) + 2))
    }

    private mutating func targets(on channel: Channel, skipping: [PeerAddress]) -> [PeerAddress] {
        let count = peerCount(on: channel)
        if count > configuration.directPeers {
            return sample(fanOut(peerCount: count), on: channel, skipping: skipping)
        }
        return skipping.isEmpty ? peers[channel] : peers[channel].filter { !skipping.contains($0) }
    }

    private func skippedCount(_ channel: Channel, _ skipping: [PeerAddress]) -> Int {
        Set(skipping).count { destinations[$0]?.channels?.has(channel) ?? false }
    }

    /// The part for `message`. `nil` when the message cannot be sent; the drop is counted.
    private mutating func part(_ message: [UInt8], on channel: Channel, kind: PacketCodec.Kind) -> [UInt8]? {
        guard message.count <= maxMessageBytes else {
            drops[.tooLarge, default: 0] += 1
            return nil
        }
        switch channel {
        case .membership:
            guard PacketCodec.isMembershipMessage(message[...]) else {
                drops[.unsupported, default: 0] += 1
                return nil
            }
            return message
        case .replication:
            var part: [UInt8] = []
            part.reserveCapacity(message.count + 1)
            part.append(kind.rawValue)
            part += message
            return part
        }
    }

    private mutating func enqueue(
        _ part: [UInt8], on channel: Channel, key: String?, isRepeated: Bool, to targets: [PeerAddress]
    ) {
        let number = waitingParts[channel].add(
            part, key: key, readers: targets.count, isRepeated: isRepeated)
        for address in targets {
            if destinations[address, default: Destination()].add(number, on: channel) {
                active.append(address)
                heldBackUntil = nil
            }
        }
    }

    /// Chooses `count` random peers of `channel`, except those in `skipping`.
    mutating func sample(_ count: Int, on channel: Channel, skipping: [PeerAddress]) -> [PeerAddress] {
        let total = peers[channel].count
        var chosen: [PeerAddress] = []
        for position in 0..<total {
            if chosen.count == count { break }
            peers[channel].swapAt(position, Int.random(in: position..<total, using: &generator))
            let address = peers[channel][position]
            if !skipping.contains(address) { chosen.append(address) }
        }
        return chosen
    }
}
