import ACSTestSupport
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NIOSSL
import Testing

/// A connection that sends and receives bytes as they are, to say things that a proper client would not. Unlike the
/// `HTTPClient` of the process tests, it can stop within a request, read slowly, and stay open.
///
/// It takes 64 KiB that no test waits for. A server that has more to say has to wait.
struct RawConnection: Sendable {
    private struct Inbox {
        var bytes: [UInt8] = []
        /// The number of bytes that do not count for `text` any more.
        var forgottenCount = 0
        /// Nothing is read beyond this number of bytes.
        var limit = 65_536
        var isHeldBack = false
        var isClosed = false

        var text: String { String(decoding: bytes[forgottenCount...], as: UTF8.self) }
    }

    private let channel: any Channel
    private let inbox: NIOLockedValueBox<Inbox>

    /// Connects to 127.0.0.1.
    ///
    /// - Parameters:
    ///   - source: an address of this machine, so that one test can have several clients.
    ///   - tls: what is sent and received goes over TLS.
    ///   - receiveBufferBytes: what the system takes for this connection; `nil`: what it likes.
    ///   - opening: what the event loop sends as soon as it has connected. Beside tests that compute, a test's task may
    ///     wait for a thread until a server with short limits has given it up.
    init(
        port: Int, source: String = "127.0.0.1", tls: NIOSSLContext? = nil, receiveBufferBytes: Int? = nil,
        opening: some Sequence<UInt8> = []
    ) async throws {
        let inbox = NIOLockedValueBox(Inbox())
        self.inbox = inbox
        let opening = ByteBuffer(bytes: opening)
        var bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(to: try SocketAddress(ipAddress: source, port: 0))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    if let tls {
                        let handler = try NIOSSLClientHandler(context: tls, serverHostname: nil)
                        try channel.pipeline.syncOperations.addHandler(handler)
                    }
                    try channel.pipeline.syncOperations.addHandler(Receiver(inbox: inbox, opening: opening))
                }
            }
        if let receiveBufferBytes {
            bootstrap = bootstrap.channelOption(.socketOption(.so_rcvbuf), value: receiveBufferBytes)
        }
        channel = try await bootstrap.connect(host: "127.0.0.1", port: port).get()
    }

    /// Runs `body` with a connection that is closed afterwards.
    static func with<Value: Sendable>(
        port: Int, source: String = "127.0.0.1", tls: NIOSSLContext? = nil, receiveBufferBytes: Int? = nil,
        opening: some Sequence<UInt8> = [], _ body: @Sendable (RawConnection) async throws -> Value
    ) async throws -> Value {
        let connection = try await RawConnection(
            port: port, source: source, tls: tls, receiveBufferBytes: receiveBufferBytes, opening: opening)
        defer { connection.close() }
        return try await body(connection)
    }

    /// All that came.
    var bytes: [UInt8] { inbox.withLockedValue { $0.bytes } }
    /// What came since the last answer.
    var text: String { inbox.withLockedValue { $0.text } }
    /// Whether the server has not closed it.
    var isOpen: Bool { inbox.withLockedValue { !$0.isClosed } }

    func close() { channel.close(promise: nil) }

    func send(_ text: String) async throws { try await send(Array(text.utf8)) }

    func send(_ bytes: [UInt8]) async throws { try await channel.writeAndFlush(ByteBuffer(bytes: bytes)) }

    /// Waits until `condition` holds for `bytes`, or the server has closed in whatever way. Returns whether it holds.
    func receive(until condition: ([UInt8]) -> Bool) async throws -> Bool {
        let wasHeldBack = inbox.withLockedValue { inbox in
            inbox.limit = .max
            return inbox.isHeldBack
        }
        if wasHeldBack { channel.read() }
        defer { inbox.withLockedValue { $0.limit = $0.bytes.count + 65_536 } }
        try await eventually("the server says what is expected, or closes") {
            !isOpen || condition(bytes)
        }
        return condition(bytes)
    }

    /// What came, as soon as it contains `text`; `nil` when the server closed before.
    func receive(until text: String) async throws -> String? {
        guard try await receive(until: { _ in self.text.contains(text) }) else { return nil }
        return takeText()
    }

    /// What came until the server closed.
    @discardableResult
    func receiveAll() async throws -> String {
        _ = try await receive { _ in false }
        return text
    }

    /// Waits until the server has closed, and takes nothing meanwhile. Only a write can tell, since the server's last
    /// packet waits behind the answer.
    func waitForCutOff() async throws {
        try await eventually("the server closes") { (try? await send("\r\n")) == nil }
    }

    /// A whole answer without a chunked body, or what came until the server closed.
    func answer(to request: String) async throws -> String {
        _ = takeText()
        // A server that has closed meanwhile answers nothing.
        try? await send(request)
        _ = try await receive { _ in text.contains("\r\n\r\n") && (text.hasSuffix("}\n") || text.hasSuffix("]\n")) }
        return text
    }

    private func takeText() -> String {
        inbox.withLockedValue { inbox in
            defer { inbox.forgottenCount = inbox.bytes.count }
            return inbox.text
        }
    }

    private final class Receiver: ChannelDuplexHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundIn = ByteBuffer

        private let inbox: NIOLockedValueBox<Inbox>
        private let opening: ByteBuffer

        init(inbox: NIOLockedValueBox<Inbox>, opening: ByteBuffer) { (self.inbox, self.opening) = (inbox, opening) }

        func channelActive(context: ChannelHandlerContext) {
            if opening.readableBytes > 0 { context.channel.writeAndFlush(opening, promise: nil) }
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let buffer = unwrapInboundIn(data)
            inbox.withLockedValue { $0.bytes += buffer.readableBytesView }
        }

        func read(context: ChannelHandlerContext) {
            let isHeldBack = inbox.withLockedValue { inbox in
                inbox.isHeldBack = inbox.bytes.count >= inbox.limit
                return inbox.isHeldBack
            }
            if !isHeldBack { context.read() }
        }

        func channelInactive(context: ChannelHandlerContext) { inbox.withLockedValue { $0.isClosed = true } }
        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    }
}
