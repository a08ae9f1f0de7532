internal import Glibc
internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
package import Logging
internal import NIOCore
internal import NIOPosix
package import NIOSSL
package import Runtime
internal import ServiceLifecycle

/// Serves an API at an address until it is shut down gracefully. Then the server accepts no more connections, finishes
/// the requests that have begun, and returns. A client that takes an answer slowly can delay the end, so the caller
/// should set a deadline.
package struct HTTPServer: Service {
    private let host: String
    private let port: UInt16
    private let limits: HTTPLimits
    private let tls: LockedBox<NIOSSLContext>?
    private let responder: Responder
    private let common: CommonRoom
    private let observer: any ServerObserver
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
        observer: any ServerObserver = NoObserver(), logger: Logger,
        onListening: @escaping @Sendable (UInt16) async -> Void = { _ in }
    ) {
        self.host = host
        self.port = port
        self.limits = limits
        self.tls = tls
        // A token, or a certificate, keeps out a page that points its own name at the server.
        let standard = BrowserRules(hosts: tokens == nil && tls == nil ? [] : nil, settings: api.browserSettings)
        responder = Responder(
            api, limits: limits, browsers: browsers ?? standard, tokens: tokens, observer: observer)
        common = CommonRoom(
            limits: limits, unsent: unsent ?? SharedRoom(maximum: limits.maximumUnsentBytes), isTight: isTight)
        self.observer = observer
        self.logger = logger
        self.onListening = onListening
    }

    /// Throws `HTTPServerError` when the address cannot be bound.
    package func run() async throws {
        // At the level `info`, the library repeats the report of `onListening`. It also reports each graceful end as an
        // error.
        var libraryLogger = logger
        if logger.logLevel > .debug { libraryLogger.logLevel = .critical }
        let (onListening, observer) = (onListening, observer)
        let server = channel(HTTPDate()).server(
            configuration: ServerConfiguration(
                address: .hostname(host, port: Int(port)), backlog: 1024,
                availableConnectionsDelegate: ObservedConnections(limits, observer, libraryLogger)),
            onServerRunning: { channel in
                try? await channel.eventLoop.submit {
                    try channel.pipeline.syncOperations.addHandler(
                        AcceptPause { observer.acceptPaused(reason: String(cString: strerror($0.errnoCode))) },
                        position: .first)
                }.get()
                // The port is `nil` if the server was told to stop meanwhile.
                guard let port = channel.localAddress?.port else { return }
                await onListening(UInt16(truncatingIfNeeded: port))
            }, eventLoopGroup: MultiThreadedEventLoopGroup.singleton, logger: libraryLogger)
        do {
            // Only listening can fail. Later failures are those of single connections.
            try await server.run()
        } catch is CancellationError {
            throw CancellationError()
        } catch {
            throw HTTPServerError.cannotListen(host: host, port: port, reason: Self.reason(error))
        }
    }

    private func channel(_ date: HTTPDate) -> any ServerChildChannel {
        let (limits, responder, common) = (limits, responder, common)
        var configuration = HTTP1Channel.Configuration(
            additionalChannelHandlers: [
                IdleStateHandler(allTimeout: limits.stallTimeout),
                ConnectionGuard(date: date), ConnectionLifetime(limits: limits, common: common),
            ])
        configuration.httpDecoder.maxHeaderFieldSize = limits.maximumHeaderFieldBytes
        configuration.httpDecoder.maxHeaderListSize = limits.maximumHeaderBytes
        configuration.httpDecoder.maxHeaderFieldCount = limits.maximumHeaderCount
        let http1 = HTTP1Channel(
            responder: { request, writer, channel in
                try await Self.serve(request, writer, channel, responder, common, limits, date)
            }, configuration: configuration)
        guard let tls else { return PlacedChannel(places: common.places, connection: http1) }
        let stream = HTTP1Channel(
            responder: { request, writer, channel in
                try await Self.serve(request, writer, channel, responder, common, limits, date, isHTTP2: true)
            })
        let secure = SecureChannel(context: tls, limits: limits, common: common, http1: http1, stream: stream)
        return PlacedChannel(places: common.places, connection: secure)
    }

    @concurrent private static func serve(
        _ request: Request, _ writer: consuming ResponseWriter, _ channel: any Channel, _ responder: Responder,
        _ common: CommonRoom, _ limits: HTTPLimits, _ date: HTTPDate, isHTTP2: Bool = false
    ) async throws {
        // The decoder of HTTP/1 refuses long headers itself. The decoder of HTTP/2 checks only the sum of all fields,
        // and its limit is 16 KiB until the client has confirmed the server's settings.
        let isTooLarge = isHTTP2 && !limits.allow(request.headers)
        let awaitsContinue = !isHTTP2 && request.headers.contains(.expect)
        let client = Client(
            isThere: { channel.isActive }, address: { channel.remoteAddress },
            isGuest: common.places.isGuest(isHTTP2 ? channel.parent ?? channel : channel),
            hasRoom: { !common.unsent.share(of: channel.network).isUsedUp }, cut: { channel.close(promise: nil) })
        var response = try await responder.respond(
            to: request, from: client, refusal: isTooLarge ? .headersTooLarge : nil
        ) {
            if awaitsContinue { channel.triggerUserOutboundEvent(HTTP1Rules.BodyWanted(), promise: nil) }
        }
        response.headers.append(HTTPField(name: .date, value: date.now))
        // The library understands a client's `Connection: close` only in lower case.
        if request.headers.value(of: .connection)?.lowercased() == "close" { response.headers[.connection] = "close" }
        if request.method == .head {
            try await writer.writeResponse(response.head)
        } else {
            // The answer counts here until the connection has it. Answers to earlier requests may have to go first.
            let waitingBytes = response.body.contentLength ?? 0
            guard waitingBytes >= SharedRoom.minimumBytes else {
                return try await writer.write(response: response.head, body: response.body)
            }
            let unsent = common.unsent.share(of: channel.network)
            unsent.add(waitingBytes)
            // This runs on the event loop after the write of the answer. The connection's handlers count the answer
            // from that write on, so it counts at every moment.
            defer { channel.eventLoop.execute { unsent.give(waitingBytes) } }
            try await writer.write(response: response.head, body: response.body)
        }
    }

    private static func reason(_ error: any Error) -> String {
        switch error {
        case let error as IOError: String(cString: strerror(error.errnoCode)).lowercased()
        case is SocketAddressError, is SocketAddressError.UnknownHost: "no such host"
        default: "\(error)"
        }
    }
}

extension Channel {
    fileprivate var network: ClientNetwork? { remoteAddress.flatMap { ClientNetwork($0) } }
}

extension HTTPLimits {
    /// Whether the number of fields and their sizes are within the limits.
    fileprivate func allow(_ fields: HTTPFields) -> Bool {
        var (count, totalBytes) = (0, 0)
        // `StreamGuard` adds that field; no client of HTTP/2 sends it.
        for field in fields where field.name != .transferEncoding {
            count += 1
            let bytes = field.name.rawName.utf8.count + field.value.utf8.count
            guard bytes <= maximumHeaderFieldBytes else { return false }
            totalBytes += bytes
        }
        return count <= maximumHeaderCount && totalBytes <= maximumHeaderBytes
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
