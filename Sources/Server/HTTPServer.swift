package import ACSAPIValues
package import ACSOperations
package import ACSRuntime
internal import Glibc
internal import HummingbirdCore
package import Logging
internal import NIOCore
package import NIOSSL
internal import ServiceLifecycle

/// Serves an API at an address until it is shut down gracefully. Then the server accepts no more connections, finishes
/// the requests that have begun, and returns. A client that takes an answer slowly can delay the end, so the caller
/// should set a deadline.
package struct HTTPServer: Service {
    private let host: String
    private let port: UInt16
    private let limits: HTTPLimits
    private let tls: LockedBox<NIOSSLContext>?
    private let takesClear: Bool
    private let responder: LockedBox<Responder>
    private let common: CommonRoom
    private let observer: (any ServerObserver)?
    private let logger: Logger
    private let onListening: @Sendable (UInt16) async -> Void

    /// - Parameters:
    ///   - port: 0 takes any free port. `onListening` receives the number.
    ///   - tls: each new connection uses the current context; `nil`: the server speaks HTTP without TLS.
    ///   - browsers: `nil`: no other origin may write, and without tokens and TLS the server answers only to addresses and to
    ///     names without a dot.
    ///   - tokens: each request must have one of them; `nil`: requests need none.
    ///   - unsent: the room for long answers; endpoints that write such answers share it. `nil`: a room of the server's
    ///     own.
    ///   - isTight: whether the process is short of descriptors. Few new connections are served then.
    ///   - logger: for messages of the library, at the level `debug`.
    ///   - onListening: called once, with the port, when the server accepts connections.
    package init(
        _ api: API, host: String = "127.0.0.1", port: UInt16, limits: HTTPLimits = HTTPLimits(),
        tls: LockedBox<NIOSSLContext>? = nil, browsers: BrowserRules? = nil, tokens: AccessTokens? = nil,
        unsent: SharedRoom? = nil, isTight: @escaping @Sendable () -> Bool = { false },
        observer: (any ServerObserver)? = nil, logger: Logger,
        onListening: @escaping @Sendable (UInt16) async -> Void = { _ in }
    ) {
        self.host = host
        self.port = port
        self.limits = limits
        self.tls = tls
        takesClear = api.network.tls == .server
        // A token keeps out a page that points its own name at the server.
        let standard = BrowserRules(hosts: tokens == nil ? [] : nil, settings: api.browserSettings)
        responder = LockedBox(
            Responder(api, limits: limits, browsers: browsers ?? standard, tokens: tokens, observer: observer))
        common = CommonRoom(
            limits: limits, unsent: unsent ?? SharedRoom(maximum: limits.maximumUnsentBytes), isTight: isTight
        ) { [responder] in responder.value.largerBodyLimit(of: $0) }
        self.observer = observer
        self.logger = logger
        self.onListening = onListening
    }

    /// Answers all later requests by another description, also on open connections.
    package func serve(_ api: API) { responder.value = responder.value.serving(api) }

    /// Throws `HTTPServerError` when the address cannot be bound.
    package func run() async throws { try await run(host: host) }

    /// The same at another host than that of the initialiser.
    package func run(host: String) async throws {
        // The library reports each graceful end as an error.
        var libraryLogger = logger
        if logger.logLevel > .debug { libraryLogger.logLevel = .critical }
        do {
            // Only listening can fail. Later failures are those of single connections.
            try await channel.listen(
                at: try await SocketAddress(listeningAt: host, port: port),
                connections: ObservedConnections(limits, observer, libraryLogger),
                onPause: { [observer] in observer?.acceptPaused(reason: String(cString: strerror($0.errnoCode))) },
                logger: libraryLogger, onListening: onListening)
        } catch is CancellationError {
            throw CancellationError()
        } catch {
            throw HTTPServerError.cannotListen(host: host, port: port, reason: Self.reason(error))
        }
    }

    private var channel: any ServerChildChannel {
        let plain = PlainChannel(responder: responder, limits: limits, common: common)
        guard let tls else { return PlacedChannel(places: common.places, connection: plain) }
        let secure = SecureChannel(context: tls, plain: plain, takesClear: takesClear)
        return PlacedChannel(places: common.places, connection: secure)
    }

    private static func reason(_ error: any Error) -> String {
        switch error {
        case let error as IOError: String(cString: strerror(error.errnoCode)).lowercased()
        case is SocketAddressError, is SocketAddressError.UnknownHost: "no such host"
        default: "\(error)"
        }
    }
}

/// The reason why a server does not run. It has bound no port.
package enum HTTPServerError: Error, Equatable, CustomStringConvertible {
    /// `reason` is the error text of the system.
    case cannotListen(host: String, port: UInt16, reason: String)

    /// One sentence for the operator.
    package var description: String {
        switch self {
        case .cannotListen(let host, let port, let reason):
            "cannot listen for HTTP on \(host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]" : host):\(port): \(reason)"
        }
    }
}
