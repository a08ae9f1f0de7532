import ACSTestSupport
import CACSLibZMQ
import Foundation
import Testing
import Transport

@testable import ACSZMQWire
@testable import TransportZMQ

/// A libzmq context that belongs to no plugin.
///
/// `@unchecked Sendable`: any thread may use a libzmq context.
final class RawContext: @unchecked Sendable {
    let handle: UnsafeMutableRawPointer

    init() throws { handle = try #require(zmq_ctx_new()) }

    deinit { zmq_ctx_term(handle) }
}

/// A libzmq socket that belongs to no plugin. Its calls never wait.
///
/// `@unchecked Sendable`: only one task uses it at a time, and a task that changes threads brings its memory along.
final class RawZMQSocket: @unchecked Sendable {
    private let context: RawContext
    private var handle: UnsafeMutableRawPointer?

    init(_ type: CInt, in context: RawContext, _ options: [CInt: CInt] = [:]) throws {
        self.context = context
        handle = zmq_socket(context.handle, type)
        try #require(handle != nil)
        set(ZMQ_LINGER, 0)
        for (name, value) in options { set(name, value) }
    }

    deinit { close() }

    func close() {
        if let handle { zmq_close(handle) }
        handle = nil
    }

    func set(_ name: CInt, _ value: CInt) {
        var value = value
        let code = zmq_setsockopt(handle, name, &value, MemoryLayout<CInt>.size)
        #expect(code == 0, "option \(name)")
    }

    func set(_ name: CInt, _ bytes: [UInt8]) {
        let code = zmq_setsockopt(handle, name, bytes, bytes.count)
        #expect(code == 0, "option \(name)")
    }

    /// Binds to any free port of 127.0.0.1.
    func bind() throws -> PeerAddress {
        try #require(zmq_bind(handle, "tcp://127.0.0.1:*") == 0)
        var text = [CChar](repeating: 0, count: 256)
        var size = text.count
        try #require(zmq_getsockopt(handle, ZMQ_LAST_ENDPOINT, &text, &size) == 0)
        let endpoint = String(decoding: text[..<(size - 1)].map { UInt8(bitPattern: $0) }, as: UTF8.self)
        return try #require(PeerAddress(String(endpoint.dropFirst("tcp://".count))))
    }

    func connect(_ address: PeerAddress) throws { try #require(zmq_connect(handle, "tcp://\(address)") == 0) }

    /// Returns `false` when there is no room or no receiver.
    func sendNow(_ frames: [UInt8]...) -> Bool {
        for (index, frame) in frames.enumerated() {
            let more = index < frames.count - 1 ? CInt(ZMQ_SNDMORE) : 0
            if zmq_send(handle, frame, frame.count, CInt(ZMQ_DONTWAIT) | more) < 0 { return false }
        }
        return true
    }

    /// All frames of the next message, if one has arrived.
    func receiveNow() -> [[UInt8]]? {
        var frames: [[UInt8]] = []
        var buffer = [UInt8](repeating: 0, count: 200_000)
        while true {
            let count = zmq_recv(handle, &buffer, buffer.count, CInt(ZMQ_DONTWAIT))
            if count < 0 { return frames.isEmpty ? nil : frames }
            frames.append(Array(buffer.prefix(Int(count))))
            var more: CInt = 0
            var size = MemoryLayout<CInt>.size
            zmq_getsockopt(handle, ZMQ_RCVMORE, &more, &size)
            if more == 0 { return frames }
        }
    }

    /// Waits for the next message.
    func next(within time: Duration = Patience.time) async -> [[UInt8]]? {
        let deadline = ContinuousClock.now + time
        while true {
            if let frames = receiveNow() { return frames }
            if ContinuousClock.now > deadline { return nil }
            try? await Task.sleep(for: .milliseconds(1))
        }
    }
}

/// A bare DEALER that acts as a dialling node and sends what a test tells it to.
final class FakeDialler: Sendable {
    let socket: RawZMQSocket

    init(_ context: RawContext, to address: PeerAddress) throws {
        socket = try RawZMQSocket(ZMQ_DEALER, in: context, [ZMQ_RECONNECT_IVL: -1])
        try socket.connect(address)
    }

    /// Sends a hello and waits for the welcome.
    @discardableResult
    func greet(
        versions: ClosedRange<UInt8> = ZMQTransport.versions, port: UInt16 = 9, within time: Duration = Patience.time
    ) async throws -> Hello {
        let hello = Hello(versions: versions, stream: .random(in: 1 ... .max), port: port, publishPort: 9)
        try await say(.hello(hello))
        guard case .welcome(let welcome)? = await next(within: time) else { throw NoWelcome() }
        return welcome
    }

    struct NoWelcome: Error {}

    func say(_ message: LinkMessage) async throws { try await say(message.encoded()) }

    /// Waits until the socket has room.
    func say(_ frame: [UInt8]) async throws {
        try await eventually("the node reads") { socket.sendNow(frame) }
    }

    func next(within time: Duration = Patience.time) async -> LinkMessage? {
        guard let frames = await socket.next(within: time), let frame = frames.first else { return nil }
        return try? LinkMessage.decode(frame)
    }

    /// Whether the node sends `expected` in time. Other messages before it are dropped.
    func hears(_ expected: LinkMessage, within time: Duration = Patience.time) async -> Bool {
        let deadline = ContinuousClock.now + time
        while ContinuousClock.now < deadline {
            if await next(within: .milliseconds(200)) == expected { return true }
        }
        return false
    }
}

/// A bare ROUTER and a bare XPUB without a high-water mark, which act as a dialled node and
/// send what a test tells them to.
final class FakeAcceptor: Sendable {
    let router: RawZMQSocket
    let publisher: RawZMQSocket
    let address: PeerAddress
    let hello: Hello

    /// `publishHost`: the host of the XPUB according to its welcome.
    init(_ context: RawContext, publishHost: PeerAddress.Host? = nil) throws {
        router = try RawZMQSocket(ZMQ_ROUTER, in: context, [ZMQ_ROUTER_MANDATORY: 1])
        publisher = try RawZMQSocket(ZMQ_XPUB, in: context, [ZMQ_SNDHWM: 0])
        address = try router.bind()
        hello = Hello(
            stream: .random(in: 1 ... .max), port: address.port, publishPort: try publisher.bind().port,
            publishHost: publishHost)
    }

    /// Answers a hello with a welcome. Returns the routing id of the link. The last frames of the link `ended` may still
    /// come before the hello.
    func welcome(after ended: [UInt8]? = nil) async throws -> [UInt8] {
        var frames = try #require(await router.next())
        while frames[0] == ended { frames = try #require(await router.next()) }
        let (id, message) = (frames[0], try LinkMessage.decode(frames[1]))
        guard case .hello = message else { throw FakeDialler.NoWelcome() }
        try await say(.welcome(hello), to: id)
        return id
    }

    func say(_ message: LinkMessage, to id: [UInt8]) async throws { try await say(message.encoded(), to: id) }

    func say(_ frame: [UInt8], to id: [UInt8]) async throws {
        try await eventually("the node reads") { router.sendNow(id, frame) }
    }

    func next(within time: Duration = Patience.time) async -> LinkMessage? {
        guard let frames = await router.next(within: time), frames.count == 2 else { return nil }
        return try? LinkMessage.decode(frames[1])
    }
}
