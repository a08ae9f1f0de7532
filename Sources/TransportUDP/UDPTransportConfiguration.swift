package import Keys
package import Transport

/// Settings of `UDPTransport`. The defaults suit a local network; `validate()` reports invalid settings.
package struct UDPTransportConfiguration: Sendable {
    /// The address to bind for UDP and TCP. Port 0 means any port that is free for both. Default 127.0.0.1:0.
    package var bindAddress = PeerAddress(host: .v4(0x7f00_0001), port: 0)
    /// The name of the cluster. Nodes of other clusters are refused. Default `default`.
    package var cluster = ClusterName.standard
    /// The keys at the start. Default: in clear.
    package var keyring = Keyring(key: nil)
    /// The key that seals; `nil` means in clear. Setting it replaces the whole ring.
    package var key: ClusterKey? {
        get { keyring.first.key }
        set { keyring = Keyring(key: newValue) }
    }
    /// Finds the end of a message in a clear stream of the membership channel. Such streams are memberlist's and have
    /// no lengths in front of their messages. With the default all membership exchanges in clear fail.
    package var membershipStreamEnd: StreamFraming.Finder = { _ in .invalid }
    /// Fan-out, queues and pacing. The transport sets `packetContentBytes`.
    package var gossip = GossipConfiguration()
    /// The seed for the random choices of gossip; `nil` means a random one.
    package var seed: UInt64?
    /// The most bytes of membership messages waiting for the consumer, with 64 added for each message. Default 4 MiB.
    package var maxMembershipArrivalBytes = 4 * 1024 * 1024
    /// The same for replication. Default 16 MiB.
    package var maxReplicationArrivalBytes = 16 * 1024 * 1024
    /// The most open exchanges that peers dialled, counted from the end of their handshake. The same limit applies
    /// separately to exchanges that this node dialled. Default 128.
    package var maxExchanges = 128
    /// The most open exchanges that one host dialled (an IPv4 address, or the /64 of an IPv6 one). Default 64, because
    /// several nodes may share a host.
    package var maxExchangesPerHost = 64
    /// The most connections in their handshake; a new one displaces an old one. Default 256.
    package var maxHandshakes = 256
    /// The time limit for connecting. Default 3 s, which is between the second and the third attempt of TCP.
    package var connectTimeout: Duration = .seconds(3)
    /// The time limit for the two sides to agree on version and key. Default 5 s.
    package var handshakeTimeout: Duration = .seconds(5)
    /// An exchange without progress is closed after this time. Default 30 s.
    package var idleTimeout: Duration = .seconds(30)
    /// How long `close` waits for the peer to take the sent messages. Default 5 s.
    package var lingerTimeout: Duration = .seconds(5)
    /// The requested receive buffer for packets. Default 4 MiB; without the right to exceed it, the system's limit
    /// `net.core.rmem_max` applies.
    package var receiveBufferBytes = 4 * 1024 * 1024

    package init() {}

    /// Throws `invalidConfiguration` with all invalid settings and their allowed values.
    package func validate() throws(TransportError) {
        var faults = gossip.faults()
        let counts = [
            ("maxMembershipArrivalBytes", maxMembershipArrivalBytes, 4_096),
            ("maxReplicationArrivalBytes", maxReplicationArrivalBytes, 4_096),
            ("maxExchanges", maxExchanges, 1), ("maxExchangesPerHost", maxExchangesPerHost, 1),
            ("maxHandshakes", maxHandshakes, 1),
            ("receiveBufferBytes", receiveBufferBytes, 65_536),
        ]
        for (key, value, least) in counts where value < least || value > 1 << 30 {
            faults.append("\(key) is \(value), it must be between \(least) and \(1 << 30)")
        }
        let times = [
            ("connectTimeout", connectTimeout), ("handshakeTimeout", handshakeTimeout), ("idleTimeout", idleTimeout),
            ("lingerTimeout", lingerTimeout),
        ]
        for (key, value) in times where value <= .zero || value > .seconds(3_600) {
            faults.append("\(key) is \(value), it must be positive and at most an hour")
        }
        if !faults.isEmpty { throw .invalidConfiguration(reason: faults.joined(separator: "; ")) }
    }
}
