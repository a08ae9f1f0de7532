import ACSTestSupport
import CACSLibZMQ
import CACSSockets
import Foundation
import Keys
import Testing
import Transport

@testable import ACSZMQWire
@testable import TransportZMQ

extension FaultTests {
    /// What `zmq_guard.c` keeps from libzmq.
    @Suite("The guard of libzmq", .timeLimit(.minutes(5)))
    struct GuardTests {
        private static let kinds: [SocketKind] = [.router, .dealer, .publisher, .subscriber]

        @Test("Each frame is a message of its own, so the receive mark counts it", arguments: kinds, [false, true])
        func frames(kind: SocketKind, hasKey: Bool) async throws {
            let pair = try await SocketPair(kind, hasKey: hasKey)
            defer { pair.close() }
            for number: UInt8 in 7...9 { #expect(pair.peer.send([number], hasMore: number < 9) == .sent) }
            var messages: [[[UInt8]]] = []
            try await eventually("the last frame arrives") {
                if let message = pair.own.receiveMessage() { messages.append(message) }
                return messages.last?.last == [9]
            }
            #expect(messages.map { Array($0.dropFirst(kind == .router ? 1 : 0)) } == [[[7]], [[8]], [[9]]])
        }

        /// Without the guard, the first ping after the reset aborts the process.
        @Test(
            "A connection that breaks while its queue is full ends, and nothing else", arguments: kinds, [false, true])
        func brokenWhileFull(kind: SocketKind, hasKey: Bool) async throws {
            let pair = try await SocketPair(kind, hasKey: hasKey)
            defer { pair.close() }
            for _ in 0..<400 { #expect(pair.peer.send([7]) == .sent) }
            // The peer sends all, and closes. Its system answers the next ping with a reset.
            try pair.peer.set(ZMQ_LINGER, 5_000)
            pair.peer.close()
            try await eventually("the connection ends") {
                pair.takeEvents().contains { if case .disconnected = $0 { true } else { false } }
            }
            #expect(pair.own.receiveMessage()?.last == [7])
        }

        @Test("A connection that sends much before a hello ends, and one that has said hello does not")
        func ration() async throws {
            let (node, context) = (try RunningNode(), try RawContext())
            let (stranger, member) = (
                try FakeDialler(context, to: node.address), try FakeDialler(context, to: node.address)
            )
            try await member.greet()
            for fake in [stranger, member] {
                for _ in 0..<100 { _ = fake.socket.sendNow([UInt8](repeating: 0x20, count: 60_000)) }
            }
            try await eventually("all frames of the member arrive, and the first of the stranger") {
                node.dropped(.unsupported) == 100 && node.dropped(.malformed) > 0
            }
            #expect(node.dropped(.malformed) == 1)
        }

        @Test("Without a key libzmq sees no name of a peer, so peers that chose the same name are all served")
        func names() async throws {
            let (node, context) = (try RunningNode(), try RawContext())
            var sockets: [RawZMQSocket] = []
            for _ in 0..<3 {
                let socket = try RawZMQSocket(ZMQ_DEALER, in: context)
                sockets.append(socket)
                socket.set(ZMQ_ROUTING_ID, Array("the same".utf8))
                try socket.connect(node.address)
                #expect(socket.sendNow(LinkMessage.hello(Hello(stream: 5, port: 9, publishPort: 9)).encoded()))
                #expect(await socket.next()?.first?.first == 2, "a welcome")
            }
        }

        @Test(
            "A peer that speaks ZMTP 1 or 2 is disconnected",
            arguments: [[1, 0], [0xff, 0, 0, 0, 0, 0, 0, 0, 1, 0x7f, 1, 5]])
        func measuredOldVersions(greeting: [UInt8]) async throws {
            let node = try RunningNode()
            let connection = cs_connect_stream(node.address.hostBytes, 4, node.address.port, [], 0)
            defer { close(connection) }
            // An empty name, and a frame with the flag MORE in either version.
            let bytes = greeting + (greeting.count == 2 ? [2, 1, 7] : [0, 0, 1, 1, 7])
            try await eventually("it is sent") { send(connection, bytes, bytes.count, CInt(MSG_NOSIGNAL)) > 0 }
            var answer = [UInt8](repeating: 0, count: 64)
            try await eventually("the connection ends", within: .seconds(4)) {
                let count = recv(connection, &answer, answer.count, 0)
                return count == 0 || count < 0 && errno == ECONNRESET
            }
        }
    }
}

/// One socket of a node that no thread reads, connected to a peer's socket. It pings every 20 ms.
private final class SocketPair {
    let own: ZMQSocket
    let peer: ZMQSocket
    private let context: ZMQContext
    private let monitor: ZMQSocket

    init(_ kind: SocketKind, hasKey: Bool) async throws {
        context = try ZMQContext(maxSockets: 16)
        own = try ZMQSocket(kind, in: context)
        // An XSUB can send any frame to an XPUB, and a DEALER needs no routing id to answer a DEALER.
        let peerTypes = [ZMQ_ROUTER: ZMQ_DEALER, ZMQ_DEALER: ZMQ_DEALER, ZMQ_XPUB: ZMQ_XSUB, ZMQ_SUB: ZMQ_XPUB]
        peer = try ZMQSocket(type: peerTypes[kind.type] ?? -1, [.init(name: ZMQ_LINGER, value: 0)], in: context)
        monitor = try ZMQSocket(.monitor, in: context)
        do {
            try await connect(kind, hasKey: hasKey)
        } catch {
            close()
            throw error
        }
    }

    private func connect(_ kind: SocketKind, hasKey: Bool) async throws {
        try own.set(ZMQ_HEARTBEAT_IVL, 20)
        try own.set(ZMQ_HEARTBEAT_TIMEOUT, 1_000)
        // As after a hello.
        try own.set(ZMQ_TCP_KEEPALIVE_CNT, 9)
        if kind == .subscriber { try own.set(ZMQ_SUBSCRIBE, [UInt8]()) }
        try own.monitor(ConnectionEvent.interesting, as: "events")
        try #require(monitor.connect("inproc://events"))
        let (server, client) = kind == .router || kind == .publisher ? (own, peer) : (peer, own)
        if hasKey {
            let keys = CurveKeys(linksWith: try ClusterKey(RunningNode.keyBytes))
            try keys.secureServer(server)
            try keys.secureClient(client)
        }
        let address = try server.bind(PeerAddress(host: .v4(0x7f00_0001), port: 0))
        try #require(client.connect("tcp://\(address)"))
        try await eventually("the handshake is done") { takeEvents().contains(.established) }
        if kind == .subscriber { try await eventually("the subscription arrives") { peer.receiveMessage() != nil } }
    }

    func takeEvents() -> [ConnectionEvent] {
        var events: [ConnectionEvent] = []
        while let event = monitor.receiveMessage()?.first.flatMap(ConnectionEvent.init) { events.append(event) }
        return events
    }

    func close() {
        own.endMonitor()
        for socket in [own, peer, monitor] { socket.close() }
        context.end()
    }
}
