internal import ACSZMQWire
internal import Keys
package import Transport
import TransportKit

/// The ZeroMQ transport: PUB/SUB for broadcasts, DEALER/ROUTER for unicasts and exchanges, CURVE with a key.
/// `DESIGN.md` beside this file has the promises, layouts and limits.
package final class ZMQTransport: Transport {
    /// The versions of the protocol that this build speaks.
    package static let versions = Hello.versions

    /// The name of this transport in configurations.
    package let kind = "zmq"
    /// Where the ROUTER listens.
    package let boundAddress: PeerAddress
    /// Where the XPUB listens.
    package let publishAddress: PeerAddress
    /// A frame of 64 KiB without its header and the maximum overhead of one message: 63,473 bytes.
    package let maxMessageBytes = BroadcastPacker.maxMessageBytes(in: Publisher.maxFrameBytes)
    /// 1 MiB.
    package let maxExchangeMessageBytes = ExchangeStream.maxMessageBytes

    private let port: ZMQPort
    private let idle: IdleLoop

    /// Makes and binds all sockets. Takes some milliseconds and sends nothing. Throws `invalidConfiguration`,
    /// `addressInUse`, `cannotBind` or `failed`, and then leaves nothing behind.
    package static func bind(_ configuration: ZMQTransportConfiguration) throws(TransportError) -> ZMQTransport {
        try configuration.validate()
        let port = try ZMQPort(configuration)
        return ZMQTransport(port, try ZMQLoop(port: port, configuration))
    }

    private init(_ port: ZMQPort, _ loop: ZMQLoop) {
        self.port = port
        idle = IdleLoop(loop)
        boundAddress = loop.addresses.router
        publishAddress = loop.addresses.publisher
    }

    /// Never waits. Past `maxWaitingBytes` the oldest message is dropped. See `Transport`.
    package func send(_ message: [UInt8], on channel: Channel, to peer: PeerAddress) {
        guard message.count <= maxMessageBytes else { return port.drop(.tooLarge) }
        port.orders.enqueue(.send(message, peer), on: channel)
    }

    /// Never waits. Past `maxWaitingBytes` the oldest message is dropped. See `Transport`.
    package func broadcast(_ message: [UInt8], on channel: Channel, options: BroadcastOptions) {
        guard max(message.count, options.forListeners?.count ?? 0) <= maxMessageBytes else {
            return port.drop(.tooLarge)
        }
        port.orders.enqueue(.broadcast(message, options), on: channel)
    }

    /// Throws `busy` when this node has opened `maxExchanges` already. See `Transport`.
    package func exchange(on channel: Channel, with peer: PeerAddress) async throws(ExchangeError) -> any Exchange {
        try await port.exchange(on: channel, with: peer)
    }

    /// Bounded by `maxMembershipArrivalBytes` and `maxReplicationArrivalBytes`. See `Transport`.
    package func arrivals(on channel: Channel) -> BatchQueue<Arrival> { port.inlets.arrivals[channel] }

    /// Bounded by `maxExchanges` and `maxExchangesPerHost`. See `Transport`.
    package func exchanges(on channel: Channel) -> BatchQueue<any Exchange> { port.inlets.exchanges[channel] }

    package var events: BatchQueue<TransportEvent> { port.inlets.events.queue }

    package var stats: TransportStats { port.stats }

    /// Links and subscriptions follow this list. See `Transport`.
    package func setPeers(_ peers: [Peer]) { port.orders.setPeers(peers) }

    /// Only counts the members, to tell a large cluster early. See `Transport`.
    package func introduce(_ peer: PeerAddress, isForeign: Bool) { port.orders.introduce(peer) }

    /// Replaces the keys by the rules of `SharedKeyring`. Never waits. A new first key breaks all connections.
    func setKeyring(_ ring: Keyring) { port.orders.setKeyring(ring) }

    /// May be called once. See `Transport`.
    package func run() async throws(TransportError) {
        guard let loop = idle.take() else { throw .failed(reason: "run was called twice") }
        try await port.run(loop)
    }
}
