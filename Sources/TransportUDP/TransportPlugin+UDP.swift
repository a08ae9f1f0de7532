internal import Transport
public import TransportKit

extension TransportPlugin {
    /// The UDP plugin.
    public static let udp = TransportPlugin(kind: "udp", olderSection: "serf", followsKeyring: true) {
        settings throws(TransportError) in
        var configuration = UDPTransportConfiguration()
        configuration.bindAddress = settings.bindAddress
        configuration.cluster = settings.cluster
        configuration.keyring = settings.keyring.current
        configuration.membershipStreamEnd = settings.membershipStreamEnd
        if settings.profile == .wan { configuration.idleTimeout = .seconds(120) }
        let transport = try UDPTransport.bind(configuration)
        settings.keyring.follow { [weak transport] in transport?.setKeyring($0) }
        return transport
    }
}
