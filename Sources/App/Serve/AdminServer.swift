internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSRuntime
internal import ACSServer
internal import Logging
internal import TransportKit

extension HTTPServer {
    /// A second listener for probes and scrapes. It serves health and metrics without TLS and tokens, even if the REST
    /// API needs them.
    ///
    /// - Parameter browsers: the host names that keep out pages with a name of their own for this address.
    static func admin(
        port: UInt16, _ endpoints: [Endpoint], browsers: BrowserRules, observer: any ServerObserver,
        logger: Logger,
        onListening: @escaping @Sendable (UInt16) async -> Void
    ) -> HTTPServer {
        var limits = HTTPLimits()
        // Strangers may reach this listener, so it gets few of the descriptors and little memory.
        limits.maximumConnections = min(64, (OpenFiles.connectionShare ?? 64) / 4)
        var api = API(title: "auto-cluster-sync", version: BuildInfo.version, endpoints: endpoints)
        api.network.allowsOpen = true
        return HTTPServer(
            api,
            port: port, limits: limits, browsers: browsers,
            isTight: { Descriptors.isTight },
            observer: observer,
            logger: logger,
            onListening: onListening)
    }
}
