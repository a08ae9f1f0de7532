internal import Keys
package import Transport
internal import TransportKit

/// The UDP plugin: raw UDP packets for messages, TCP on the same port number for exchanges. It uses memberlist's
/// formats, so that Serf agents can be members. `DESIGN.md` beside this file describes the formats and limits.
package final class UDPTransport: Transport {
    package let kind = "udp"
    /// See `Transport`. Holds for UDP and TCP.
    package let boundAddress: PeerAddress
    /// See `Transport`. 1,199 in clear and 1,158 with a key, minus the cluster's label.
    package let maxMessageBytes: Int
    /// See `Transport`. 1 MiB.
    package let maxExchangeMessageBytes = ExchangeSession.maxMessageBytes

    private let inlets: Inlets
    private let directory = PeerDirectory()
    private let port: DatagramPort
    private let hub: ExchangeHub

    private init(_ configuration: UDPTransportConfiguration, _ sockets: consuming BoundSockets) throws(TransportError) {
        var configuration = configuration
        configuration.gossip.packetContentBytes -= ClusterLabel(configuration.cluster).header.count
        if !configuration.keyring.keys.isEmpty { configuration.gossip.packetContentBytes -= PacketSeal.overheadBytes }
        inlets = Inlets(
            maxArrivalBytes: PerChannel(
                membership: configuration.maxMembershipArrivalBytes,
                replication: configuration.maxReplicationArrivalBytes),
            maxExchanges: configuration.maxExchanges)
        boundAddress = sockets.address
        maxMessageBytes = configuration.gossip.packetContentBytes - 1
        port = try DatagramPort(
            descriptor: sockets.takeDatagram(), bound: sockets.address, configuration: configuration, inlets: inlets,
            directory: directory)
        hub = try ExchangeHub(
            listener: sockets.listener, configuration: configuration, inlets: inlets, directory: directory)
    }

    /// Binds UDP and TCP on one port and listens. No messages move before `run`; connections wait in the system's
    /// queue. Throws `invalidConfiguration`, `addressInUse` or `cannotBind`, and then leaves no socket open.
    package static func bind(_ configuration: UDPTransportConfiguration) throws(TransportError) -> UDPTransport {
        try configuration.validate()
        let sockets = try BoundSockets(
            configuration.bindAddress, receiveBufferBytes: configuration.receiveBufferBytes)
        return try UDPTransport(configuration, sockets)
    }

    package func send(_ message: [UInt8], on channel: Channel, to peer: PeerAddress) {
        port.enqueue(.send(message, channel, peer), on: channel)
    }

    package func broadcast(_ message: [UInt8], on channel: Channel, options: BroadcastOptions) {
        port.enqueue(.broadcast(message, channel, options), on: channel)
    }

    package func exchange(on channel: Channel, with peer: PeerAddress) async throws(ExchangeError) -> any Exchange {
        try await hub.dial(peer, on: channel)
    }

    package func arrivals(on channel: Channel) -> BatchQueue<Arrival> { inlets.arrivals[channel] }

    package func exchanges(on channel: Channel) -> BatchQueue<any Exchange> { inlets.exchanges[channel] }

    package var events: BatchQueue<TransportEvent> { inlets.events.queue }

    package var stats: TransportStats {
        var stats = port.stats
        inlets.complete(&stats)
        stats.openExchanges = hub.openCount
        return stats
    }

    package func setPeers(_ peers: [Peer]) {
        directory.setPeers(peers)
        port.setPeers(peers)
    }

    /// See `Transport`. A foreign peer gets memberlist's encryption, and no replication.
    package func introduce(_ peer: PeerAddress, isForeign: Bool) {
        directory.introduce(peer, as: isForeign ? .foreign : .own)
    }

    /// Replaces the keys by the rules of `SharedKeyring`. Never waits.
    func setKeyring(_ ring: Keyring) {
        port.setKeyring(ring)
        hub.setKeyring(ring)
    }

    /// See `Transport`. May be called only once.
    package func run() async throws(TransportError) {
        let result = await withTaskGroup(of: Result<Void, TransportError>.self) { group in
            group.addTask { await self.port.run() }
            group.addTask { await self.hub.run() }
            // When one half ends, by cancellation or failure, the other is cancelled too.
            let first = await group.next() ?? .success(())
            group.cancelAll()
            let second = await group.next() ?? .success(())
            if case .failure = first { return first }
            return second
        }
        inlets.finish()
        try result.get()
    }
}
