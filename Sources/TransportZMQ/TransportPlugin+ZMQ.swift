internal import Transport
public import TransportKit

extension TransportPlugin {
    private static let publishAddress = TransportOption(
        "publish_addr", .address,
        help:
            "Address on which zmq publishes changes. Peers learn the port when they connect. Default: the host of bind_addr and any "
            + "free port; behind a firewall choose a fixed port.")

    private static let publishAdvertiseAddress = TransportOption(
        "publish_advertise_addr", .address,
        help:
            "Address at which other nodes reach publish_addr, where ports or addresses are mapped, as for a container. Port 0: the same "
            + "port. Without encrypt_key its host must be that of advertise_addr. Default: publish_addr.")

    /// The ZeroMQ transport.
    public static let zmq = TransportPlugin(
        kind: "zmq", options: [publishAddress, publishAdvertiseAddress], followsKeyring: true
    ) {
        settings throws(TransportError) in
        var configuration = ZMQTransportConfiguration()
        configuration.bindAddress = settings.bindAddress
        configuration.publishAddress = settings.addresses[publishAddress.name]
        configuration.advertiseAddress = settings.advertiseAddress
        configuration.publishAdvertiseAddress = settings.addresses[publishAdvertiseAddress.name]
        configuration.cluster = settings.cluster
        configuration.profile = settings.profile
        if settings.profile == .wan { configuration.idleTimeout = .seconds(120) }
        configuration.keyring = settings.keyring.current
        let transport = try ZMQTransport.bind(configuration)
        settings.keyring.follow { [weak transport] in transport?.setKeyring($0) }
        return transport
    }.with(aliases: ["zeromq", "0mq"])
}
