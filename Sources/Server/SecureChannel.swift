internal import ACSAPIValues
internal import ACSOperations
internal import ACSRuntime
internal import HummingbirdCore
internal import Logging
internal import NIOCore
internal import NIOHTTP2
internal import NIOHTTPTypes
internal import NIOHTTPTypesHTTP2
internal import NIOSSL
internal import NIOTLS

/// HTTP/1.1 or HTTP/2 over TLS, as the client prefers (ALPN, RFC 7301).
///
/// Hummingbird's own channels do not fit: they have one TLS context for ever, wait without end for a handshake, leave
/// the limits of HTTP/2 at the library's defaults, and drop streams that arrive while they are cancelled, which traps.
struct SecureChannel: ServerChildChannel {
    enum Connection: Sendable {
        case http1(ServedConnection, isEncrypted: Bool)
        case http2(NIOHTTP2Handler.AsyncStreamMultiplexer<ServedConnection>)
    }

    struct Value: ServerChildChannelValue {
        /// Completes when the handshake is done.
        let connection: EventLoopFuture<Connection>
        let channel: any Channel
    }

    /// The bytes that a stream counts in `CommonRoom.requests`: for its handlers, and for answers that are too small
    /// for `CommonRoom.unsent`.
    static let streamBytes = 16 << 10

    /// New connections use the current context. A connection keeps the context that it began with.
    let context: LockedBox<NIOSSLContext>
    let plain: PlainChannel
    /// Whether a connection may also be without TLS. The responder judges its requests.
    let takesClear: Bool

    private var limits: HTTPLimits { plain.limits }
    private var common: CommonRoom { plain.common }

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        channel.eventLoop.makeCompletedFuture {
            channel.keepSendQueueShort()
            let connectionGuard = TLSConnectionGuard(limits: limits)
            let negotiation = NIOTypedApplicationProtocolNegotiationHandler<Connection> { result, channel in
                connectionGuard.finishHandshake()
                switch result {
                case .negotiated("h2"): return setupHTTP2(channel, logger).map { .http2($0) }
                case .negotiated, .fallback:
                    let isEncrypted: Bool =
                        (try? channel.pipeline.syncOperations.handler(type: NIOSSLServerHandler.self)) != nil
                    return plain.setup(channel: channel, logger: logger).map { .http1($0, isEncrypted: isEncrypted) }
                }
            }
            let pipeline = channel.pipeline.syncOperations
            try pipeline.addHandler(IdleStateHandler(allTimeout: limits.stallTimeout))
            try pipeline.addHandler(connectionGuard)
            try pipeline.addHandler(
                takesClear ? TLSDetector(context.value) : NIOSSLServerHandler(context: context.value))
            try pipeline.addHandler(negotiation)
            return Value(connection: negotiation.protocolNegotiationResult, channel: channel)
        }
    }

    func handle(value: Value, logger: Logger) async {
        // The task is not cancelled, since that would lose the streams that arrive at that moment, and an answer that
        // waits for its client would go on waiting. Cutting the connection ends both.
        let task = Task {
            switch try await value.connection.get() {
            case .http1(let connection, let isEncrypted): await plain.serve(connection, isEncrypted: isEncrypted)
            case .http2(let multiplexer):
                try await withThrowingDiscardingTaskGroup { group in
                    for try await connection in multiplexer.inbound {
                        group.addTask { await plain.serve(connection, isEncrypted: true) }
                    }
                }
            }
        }
        await withTaskCancellationHandler {
            if case .failure(let error) = await task.result { logger.trace("Connection ended: \(error)") }
        } onCancel: {
            value.channel.triggerUserOutboundEvent(TLSConnectionGuard.Cut(), promise: nil)
        }
    }

    private func setupHTTP2(
        _ channel: any Channel, _ logger: Logger
    ) -> EventLoopFuture<NIOHTTP2Handler.AsyncStreamMultiplexer<ServedConnection>> {
        channel.eventLoop.makeCompletedFuture {
            let pipeline = channel.pipeline.syncOperations
            let multiplexer = try pipeline.configureAsyncHTTP2Pipeline(
                mode: .server,
                connectionManagerConfiguration: .init(
                    maxIdleTime: limits.idleTimeout, maxAge: nil, maxGraceTime: nil, keepalive: nil),
                http2HandlerConfiguration: http2Configuration
            ) { setupStream($0) }
            // The manager counts idle time from the moment when the connection becomes active. That was before the
            // handshake, so the event is repeated here.
            let manager = try pipeline.handler(type: NIOHTTP2ServerConnectionManagementHandler.self)
            manager.channelActive(context: try pipeline.context(handler: manager))
            try pipeline.addHandler(HTTP2ErrorGuard(logger: logger))
            return multiplexer
        }
    }

    /// The library's defaults bound everything else: frames of 16 KiB, 64 KiB of a body that was not read yet, and 200
    /// resets or control frames of a client in 30 s. Without the last limit, a few packets a second would keep the server
    /// busy (CVE-2023-44487, CVE-2019-9515).
    private var http2Configuration: NIOHTTP2Handler.Configuration {
        var configuration = NIOHTTP2Handler.Configuration()
        configuration.connection.initialSettings = [
            HTTP2Setting(parameter: .maxConcurrentStreams, value: limits.maximumStreams),
            HTTP2Setting(parameter: .maxHeaderListSize, value: limits.maximumHeaderBytes),
        ]
        // Longer headers need more than the default of 5.
        configuration.connection.maximumSequentialContinuationFrames = max(5, limits.maximumHeaderBytes / (16 << 10))
        return configuration
    }

    private func setupStream(_ channel: any Channel) -> EventLoopFuture<ServedConnection> {
        let place = channel.parent.flatMap { common.places.place(of: $0) }
        let room = common.requests.share(of: place?.network)
        // The only stream of a connection always finds room, since the number of connections bounds these streams.
        let bytes = place?.idleStart == nil ? Self.streamBytes : 0
        guard room.take(bytes) else { return refuse(channel) }
        place?.begin()
        channel.closeFuture.whenComplete { _ in
            place?.end()
            room.give(bytes)
        }
        return channel.eventLoop.makeCompletedFuture {
            let pipeline = channel.pipeline.syncOperations
            try pipeline.addHandler(StreamGuard())
            try pipeline.addHandler(HTTP2FramePayloadToHTTPServerCodec())
            return try ServedConnection(channel, limits: limits, common: common, date: plain.date, http1: nil)
        }
    }

    /// Tells the client that the server did nothing, so the client may send the request again (RFC 9113 §8.7). This
    /// costs less than any answer.
    private func refuse(_ channel: any Channel) -> EventLoopFuture<ServedConnection> {
        channel.getOption(HTTP2StreamChannelOptions.streamID).flatMap { stream in
            let reset = HTTP2Frame(streamID: stream, payload: .rstStream(.refusedStream))
            channel.parent?.writeAndFlush(reset, promise: nil)
            return channel.eventLoop.makeFailedFuture(Problem.crowded)
        }
    }
}
