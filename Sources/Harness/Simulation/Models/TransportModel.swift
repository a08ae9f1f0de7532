internal import ACSZMQWire
internal import Transport
internal import TransportKit
internal import TransportUDP

/// The transport of a simulated cluster.
package enum TransportKind: String, Sendable, CaseIterable {
    case udp
    case zmq
}

/// A transport without its sockets: how it packs, queues and repeats messages, with the codecs of the plugin. `World`
/// decides what happens to packets on their way.
protocol TransportModel: Sendable {
    /// The largest message for `send` and `broadcast`.
    var maxMessageBytes: Int { get }
    /// When `take` has packets to give; `nil` while there are none.
    var nextDeadline: EngineInstant? { get }
    /// How full the queues are.
    var occupancy: [Occupancy] { get }
    mutating func send(_ message: [UInt8], on channel: Channel, to peer: PeerAddress)
    mutating func broadcast(_ message: [UInt8], on channel: Channel, options: BroadcastOptions)
    mutating func setPeers(_ peers: [Peer])
    /// Removes and returns the packets that are due.
    mutating func take(at now: EngineInstant) -> [ModelPacket]
    /// The messages of a packet from `sender`; none where the packet cannot be decoded.
    mutating func receive(_ content: [UInt8], from sender: PeerAddress) -> [(channel: Channel, arrival: Arrival)]
}

/// One packet on its way.
struct ModelPacket: Sendable {
    var destination: PeerAddress
    var content: [UInt8]
    /// It goes by ZeroMQ's publisher, which has a port of its own.
    var isPublished: Bool = false
}

/// Raw UDP, with the gossip and the packet layout of the plugin.
extension Gossip: TransportModel {
    init(seed: UInt64, relays: Bool) {
        var configuration = GossipConfiguration()
        // Without repetitions each message goes out once, to the peers that it is sent to directly.
        if !relays { configuration.transmitFactor = 0 }
        self.init(configuration: configuration, seed: seed)
    }

    mutating func take(at now: EngineInstant) -> [ModelPacket] {
        nextPackets(at: now, limit: 64).map { ModelPacket(destination: $0.destination, content: $0.content) }
    }

    func receive(_ content: [UInt8], from sender: PeerAddress) -> [(channel: Channel, arrival: Arrival)] {
        PacketCodec.decode(content[...]).parts.map { part in
            (part.channel, Arrival(message: Array(part.message), sender: sender, delivery: part.delivery))
        }
    }
}

/// ZeroMQ: frames of the plugin's layout, over connections that can break. A small cluster sends a broadcast to every
/// peer directly, a large one over the plugin's overlay.
struct StreamModel: TransportModel {
    private static let maxFrameBytes = 64 * 1024
    /// Frames on their way to the sockets. They are taken after each input.
    private static let maxOutgoing = 1 << 16

    private var heads = StreamHeads()
    private var peers: [Peer] = []
    private var packers: PerChannel<BroadcastPacker>
    private var outgoing: [ModelPacket] = []

    /// The way of broadcasts in a large cluster.
    private var overlay: Overlay?
    private let place: UInt64?
    private var generator: SeededGenerator

    /// Without `hasOverlay` every cluster is treated as a small one.
    init(stream: UInt64, at address: PeerAddress, hasOverlay: Bool) {
        place = hasOverlay ? Self.place(of: address) : nil
        generator = SeededGenerator(seed: stream)
        packers = PerChannel {
            BroadcastPacker(
                channel: $0, version: Hello.versions.upperBound, stream: max(1, stream),
                maxFrameBytes: Self.maxFrameBytes)
        }
    }

    var maxMessageBytes: Int { BroadcastPacker.maxMessageBytes(in: Self.maxFrameBytes) }
    var nextDeadline: EngineInstant? { outgoing.isEmpty && packers.all.allSatisfy(\.isEmpty) ? nil : .zero }
    var occupancy: [Occupancy] { [Occupancy("frames waiting", outgoing.count, limit: Self.maxOutgoing)] }

    mutating func send(_ message: [UInt8], on channel: Channel, to peer: PeerAddress) {
        let frame = LinkMessage.unicast(channel, message: message).encoded()
        outgoing.append(ModelPacket(destination: peer, content: frame))
    }

    mutating func broadcast(_ message: [UInt8], on channel: Channel, options: BroadcastOptions) {
        if let overlay {
            let frame = LinkMessage.relays(channel, messages: [message]).encoded()
            let targets = overlay.targets(for: options, using: &generator)
            outgoing += targets.map { ModelPacket(destination: $0, content: frame) }
        } else if let frame = packers[channel].add(message, sequence: &heads[channel]) {
            publish(frame)
        }
    }

    mutating func setPeers(_ all: [Peer]) {
        peers = all.filter { !$0.isStandby }
        guard let place, peers.count > ClusterSize.maxDirectPeers else { return overlay = nil }
        overlay = Overlay(own: place, peers: peers.map { ($0.address, Self.place(of: $0.address)) })
    }

    /// The model has no hellos. So a node's place in the rings follows from its address, not from its stream id.
    private static func place(of address: PeerAddress) -> UInt64 {
        var generator = SeededGenerator(
            seed: address.hostBytes.reduce(UInt64(address.port)) { $0 &* 257 &+ UInt64($1) })
        return generator.next()
    }

    mutating func take(at now: EngineInstant) -> [ModelPacket] {
        for channel in Channel.allCases {
            if let frame = packers[channel].flush(sequence: &heads[channel]) { publish(frame) }
        }
        defer { outgoing = [] }
        return outgoing
    }

    mutating func receive(_ content: [UInt8], from sender: PeerAddress) -> [(channel: Channel, arrival: Arrival)] {
        // Messages of a link begin with their type, and broadcasts with their channel. Here one connection carries
        // both.
        if content.first.flatMap(Channel.init) == nil {
            switch try? LinkMessage.decode(content) {
            case .unicast(let channel, let message):
                return [(channel, Arrival(message: message, sender: sender, delivery: .unicast))]
            case .relays(let channel, let messages):
                return messages.map {
                    (channel, Arrival(message: $0, sender: sender, delivery: .broadcast(reachedEveryone: false)))
                }
            default: return []
            }
        }
        guard let frame = try? BroadcastFrame.decode(content),
            case .messages(let channel, _, let messages) = frame.content
        else { return [] }
        return messages.map { message in
            (
                channel,
                Arrival(message: message.bytes, sender: sender, delivery: .broadcast(reachedEveryone: true))
            )
        }
    }

    private mutating func publish(_ frame: [UInt8]) {
        for peer in peers { outgoing.append(ModelPacket(destination: peer.address, content: frame, isPublished: true)) }
    }
}
