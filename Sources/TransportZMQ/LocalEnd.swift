internal import ACSRuntime
internal import ACSZMQWire
import Transport

/// What this start of the node tells its peers, and the address that its links come from.
struct LocalEnd {
    /// The addresses that the ROUTER and the XPUB listen on.
    struct Addresses: Sendable {
        var router: PeerAddress
        var publisher: PeerAddress
    }

    let addresses: Addresses
    /// The id of this start, within which its broadcasts are numbered.
    let streamID = UInt64.random(in: 1 ... .max)
    private let configuration: ZMQTransportConfiguration

    init(_ configuration: ZMQTransportConfiguration, addresses: Addresses) {
        (self.configuration, self.addresses) = (configuration, addresses)
    }

    /// The content of this node's hello and welcome.
    var hello: Hello {
        let router = configuration.advertiseAddress ?? addresses.router
        var published = configuration.publishAdvertiseAddress ?? addresses.publisher
        if published.port == 0 { published = published.with(port: addresses.publisher.port) }
        let isElsewhere = !published.isUnspecified && published.host != router.host
        return Hello(
            versions: configuration.versions, stream: streamID, port: router.port, publishPort: published.port,
            publishHost: isElsewhere ? published.host : nil, cluster: configuration.cluster, features: Hello.allFeatures
        )
    }

    /// The local address for a connection to `address`; `nil` leaves the choice to the system. A node that is bound to
    /// one address connects from it, since its peers know it by that address.
    func source(towards address: PeerAddress) -> PeerAddress? {
        let own = addresses.router
        return own.isUnspecified || own.isV6 != address.isV6 ? nil : own.with(port: 0)
    }

    /// The endpoint that libzmq connects to.
    func endpoint(of address: PeerAddress) -> String {
        // Naming the source binds a port for this connection alone. With thousands of connections on a machine, the
        // search for a free one costs more than all the rest. So the source is named only if the system would take another.
        guard let source = source(towards: address),
            SourceAddress.towards(address.hostBytes, port: address.port) != source.hostBytes
        else { return "tcp://\(address)" }
        return "tcp://\(source);\(address)"
    }
}

extension PeerAddress {
    var isV6: Bool {
        if case .v6 = host { true } else { false }
    }
}
