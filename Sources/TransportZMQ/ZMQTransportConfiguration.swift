package import Keys
package import Transport

/// Settings of `ZMQTransport`. The defaults suit a local network; `validate()` reports unsuitable values. `SocketKind`
/// has the options of libzmq.
package struct ZMQTransportConfiguration: Sendable {
    /// Where the ROUTER listens: the address that peers and seeds use. Port 0 takes a free port. Default 127.0.0.1:0.
    package var bindAddress = PeerAddress(host: .v4(0x7f00_0001), port: 0)
    /// Where the XPUB listens. Peers learn it from hello and welcome. Default: the host of `bindAddress` and a port
    /// that the system chooses. Set it where a firewall needs to know the port.
    package var publishAddress: PeerAddress?
    /// Where peers reach the ROUTER, if not at `bindAddress`. Hello and welcome tell only the port; peers
    /// take the host from the connection.
    package var advertiseAddress: PeerAddress?
    /// Where peers reach the XPUB, if not at `publishAddress`. Port 0: the port of the XPUB. Without a key peers use
    /// only the port, at the host where they reach the ROUTER; another host is then a fault.
    package var publishAdvertiseAddress: PeerAddress?
    /// The name of the cluster. Nodes of other clusters are refused. Default `default`.
    package var cluster = ClusterName.standard
    /// With `wan`, sockets get `SocketKind.meteredPings`.
    package var profile: NetworkProfile = .lan
    /// The keys at the start. Default: in clear.
    package var keyring = Keyring(key: nil)
    /// The key that seals; `nil` means in clear. Setting it replaces the whole ring.
    package var key: ClusterKey? {
        get { keyring.first.key }
        set { keyring = Keyring(key: newValue) }
    }
    /// The versions of the protocol that this node speaks. Default: all that this build knows. Tests
    /// of an upgrade set another range.
    package var versions = ZMQTransport.versions
    /// Maximum size of the membership messages that wait for their consumer, 64 bytes added for each. Default 4 MiB.
    package var maxMembershipArrivalBytes = 4 * 1024 * 1024
    /// The same for replication. Default 16 MiB.
    package var maxReplicationArrivalBytes = 16 * 1024 * 1024
    /// Maximum size of the messages per channel that wait for the owner thread, 64 bytes added for each. Default 8 MiB.
    package var maxWaitingBytes = 8 * 1024 * 1024
    /// Maximum number of open exchanges that peers opened, and of those that this node opened. Default 128 each.
    package var maxExchanges = 128
    /// Maximum number of open exchanges that one IP address opened. Default 64: several nodes may share a host.
    package var maxExchangesPerHost = 64
    /// Maximum number of connections of members to each of the two bound sockets. One host may have a
    /// quarter of them. Default 4,096.
    package var maxConnections = 4_096
    /// Maximum number of connections to each bound socket whose other side has not shown yet that it is a member. A new
    /// one replaces an old one. Default 256.
    package var maxHandshakes = 256
    /// Maximum number of links that this node makes. Default 4,096.
    package var maxLinks = 4_096
    /// Maximum time for a link to come up, and for a peer to accept an exchange. Default 5 s.
    package var answerTimeout: Duration = .seconds(5)
    /// An exchange without progress for this long is closed. Default 30 s.
    package var idleTimeout: Duration = .seconds(30)
    /// How long `close` waits for the peer to take what was sent. Default 5 s.
    package var lingerTimeout: Duration = .seconds(5)
    /// A link to an address that is not a peer's is closed when unused for this long. Default 30 s.
    package var strangerTimeout: Duration = .seconds(30)
    /// In a large cluster, the second link between two nodes is closed when unused for this long. Default 5 s.
    package var spareTimeout: Duration = .seconds(5)

    package init() {}

    /// Throws `invalidConfiguration` with all faults, each with the name of its setting.
    package func validate() throws(TransportError) {
        var faults: [String] = []
        let counts = [
            ("maxMembershipArrivalBytes", maxMembershipArrivalBytes, 4_096),
            ("maxReplicationArrivalBytes", maxReplicationArrivalBytes, 4_096),
            ("maxWaitingBytes", maxWaitingBytes, 65_536),
            ("maxExchanges", maxExchanges, 1), ("maxExchangesPerHost", maxExchangesPerHost, 1),
            ("maxConnections", maxConnections, 1), ("maxHandshakes", maxHandshakes, 1),
            ("maxLinks", maxLinks, 1),
        ]
        for (key, value, least) in counts where value < least || value > 1 << 30 {
            faults.append("\(key) is \(value), it must be between \(least) and \(1 << 30)")
        }
        let times = [
            ("answerTimeout", answerTimeout), ("idleTimeout", idleTimeout), ("lingerTimeout", lingerTimeout),
            ("strangerTimeout", strangerTimeout), ("spareTimeout", spareTimeout),
        ]
        for (key, value) in times where value <= .zero || value > .seconds(3_600) {
            faults.append("\(key) is \(value), it must be positive and at most an hour")
        }
        let (reached, heard) = (
            advertiseAddress ?? bindAddress, publishAdvertiseAddress ?? publishAddress ?? bindAddress
        )
        if key == nil, reached.host != heard.host, !reached.isUnspecified, !heard.isUnspecified {
            faults.append(
                "it publishes at \(heard), which is another host than that of \(reached): that needs a cluster key")
        }
        if versions.lowerBound == 0 { faults.append("versions is \(versions), versions begin with 1") }
        if !faults.isEmpty { throw .invalidConfiguration(reason: faults.joined(separator: "; ")) }
    }
}
