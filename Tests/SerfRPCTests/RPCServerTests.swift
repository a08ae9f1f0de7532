import ACSMembership
import NIOCore
import NIOPosix
import Testing

@testable import AutoClusterSync

@Suite("Bounds of the server", .timeLimit(.minutes(5)))
struct RPCServerTests {
    private let node = LoudNode()

    @Test("A silent client is closed")
    func admission() async throws {
        try await serve(RPCLimits(admissionTime: .milliseconds(20))) { try await talk(to: $0, [], expecting: []) }
    }

    @Test("A connection beyond the limit is closed")
    func connections() async throws {
        try await serve(RPCLimits(connectionCount: 1, admissionTime: .seconds(600))) { port in
            try await talk(to: port, handshake, expecting: answer()) { try await talk(to: port, [], expecting: []) }
        }
    }

    @Test("Queries and streams beyond the limits are refused")
    func streams() async throws {
        let ping: [String: MessagePackValue] = ["Name": .text("_serf_ping"), "Timeout": .unsigned(.max)]
        let steps = [
            (handshake, answer()), (request("query", ping), answer()),
            (request("stream", [:]), answer("Stream with given sequence exists")),
            (request("query", ping, sequence: 2), answer("Too many queries are running", sequence: 2)),
            (request("stream", [:], sequence: 3), answer(sequence: 3)),
            (request("stream", [:], sequence: 4), answer("Too many streams on this connection", sequence: 4)),
        ]
        try await serve(RPCLimits(queryCount: 1, streamCount: 2, admissionTime: .seconds(600))) {
            try await talk(to: $0, steps.flatMap(\.0), expecting: steps.flatMap(\.1))
        }
    }

    @Test("A monitor ends if its client stops it, or does not read", arguments: [true, false])
    func monitorEnds(isStopped: Bool) async throws {
        var bytes = handshake + request("monitor", ["LogLevel": .text(isStopped ? "ERR" : "DEBUG")])
        if isStopped { bytes += request("stop", ["Stop": .unsigned(1)]) }
        try await serve(RPCLimits(recordCount: 4, admissionTime: .seconds(600), writeTime: .seconds(1))) { port in
            try await talk(to: port, bytes, expecting: answer()) { for await _ in node.monitorEnd.stream {} }
        }
    }

    @Test("The time for a write does not count how long the server's own tasks wait for a thread")
    func busyServer() async throws {
        let late = LateExecutor(loop: MultiThreadedEventLoopGroup.singleton.next(), delay: .milliseconds(20))
        let steps = [(handshake, answer()), (request("stream", [:]), answer())]
        try await withTaskExecutorPreference(late) {
            try await serve(RPCLimits(admissionTime: .seconds(600), writeTime: .milliseconds(5))) {
                try await talk(to: $0, steps.flatMap(\.0), expecting: steps.flatMap(\.1))
            }
        }
    }

    private func serve(_ limits: RPCLimits, _ body: (UInt16) async throws -> Void) async throws {
        var server = RPCServer(node: node, key: nil)
        server.limits = limits
        let (ports, bound) = AsyncStream.makeStream(of: UInt16.self)
        try await withThrowingDiscardingTaskGroup { [server] group in
            group.addTask { try await server.run(host: "127.0.0.1", port: 0) { bound.yield($0) } }
            for await port in ports.prefix(1) { try await body(port) }
            group.cancelAll()
        }
    }

    /// An empty `expected` waits for the end of the connection. The client stays connected during `then`.
    private func talk(
        to port: UInt16, _ bytes: [UInt8], expecting expected: [UInt8], then: () async throws -> Void = {}
    ) async throws {
        let socket = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(host: "127.0.0.1", port: Int(port)) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try RPCConnection.Socket(wrappingChannelSynchronously: channel)
                }
            }
        try await socket.executeThenClose { inbound, _ in
            socket.channel.writeAndFlush(ByteBuffer(bytes: bytes), promise: nil)
            var (buffers, received) = (inbound.makeAsyncIterator(), [UInt8]())
            while expected.isEmpty || received.count < expected.count, let buffer = try await buffers.next() {
                received += buffer.readableBytesView
            }
            #expect(received.starts(with: expected))
            try await then()
            withExtendedLifetime(buffers) {}
        }
    }
}

/// Runs each job after a delay, as a machine does whose threads are all busy.
private final class LateExecutor: TaskExecutor {
    private let loop: any EventLoop
    private let delay: TimeAmount

    init(loop: any EventLoop, delay: TimeAmount) { (self.loop, self.delay) = (loop, delay) }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        loop.scheduleTask(in: delay) { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}

/// A node without members that logs without end at the level `debug`.
private struct LoudNode: RPCNode {
    let monitorEnd = AsyncStream.makeStream(of: Void.self)

    func hasStarted() -> Bool { true }
    func members() -> [RPCMember] { [] }
    func stats() -> [String: [String: String]] { [:] }
    func coordinate(of name: String) -> MessagePackValue? { nil }
    func forceLeave(_ name: String, prune: Bool) {}
    func leave() {}
    func pingAll(within time: Duration, onAck: @escaping @Sendable (String) -> Void) async {
        try? await Task.sleep(for: time)
    }

    func watchMembers(_ onEvent: @escaping @Sendable (RPCMember.Event, RPCMember) -> Void) async {
        try? await Task.sleep(for: .seconds(600))
    }

    func watchLog(from level: RPCLogLevel, _ onLine: @escaping @Sendable (String) -> Void) async {
        let line = String(repeating: "a", count: 1 << 18)
        while (try? await Task.sleep(for: .milliseconds(5))) != nil { if level == .debug { onLine(line) } }
        monitorEnd.continuation.finish()
    }
}
