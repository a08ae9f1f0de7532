import ACSTestSupport
import CACSLibZMQ
import Foundation
import Glibc
import Keys
import Testing
import Transport

@testable import ACSZMQWire
@testable import TransportZMQ

extension FaultTests {
    /// Peers that are not members, or do not behave like one: they neither end a node nor keep others out.
    @Suite("Strangers", .timeLimit(.minutes(5)))
    struct StrangerTests {
        @Test("The numbers that a ROUTER gives to connections are unpredictable")
        func numbers() throws {
            var seen: Set<[UInt8]> = []
            for _ in 0..<4 {
                // As in a new process, where libzmq does not seed `rand`.
                srand(1)
                let context = try ZMQContext(maxSockets: 16)
                defer { context.end() }
                let router = try ZMQSocket(.router, in: context)
                defer { router.close() }
                try router.bind(inProcess: "numbers")
                let dealer = try ZMQSocket(.dealer, in: context)
                defer { dealer.close() }
                try #require(dealer.connect("inproc://numbers") && dealer.send([1]) == .sent)
                let id = try #require(router.receiveMessage()).first ?? []
                #expect(id.count == 5 && id.first == 0)
                seen.insert(id)
            }
            #expect(seen.count == 4, "\(seen)")
        }

        /// Some connections keep the peer's name, see `ZMQReactor`. Without the node's names, only one peer is served.
        @Test("With a key the node names connections, so several peers that chose the same name are served")
        func names() async throws {
            let keys = CurveKeys(linksWith: try ClusterKey(RunningNode.keyBytes))
            let node = try RunningNode { $0.key = try ClusterKey(RunningNode.keyBytes) }
            let context = try ZMQContext(maxSockets: 64)
            defer { context.end() }
            var sockets: [ZMQSocket] = []
            defer { for socket in sockets { socket.close() } }
            for _ in 0..<40 {
                let socket = try ZMQSocket(.dealer, in: context)
                sockets.append(socket)
                try socket.set(ZMQ_ROUTING_ID, Array("the same".utf8))
                try keys.secureClient(socket)
                try #require(socket.connect("tcp://\(node.address)"))
                _ = socket.send(LinkMessage.hello(Hello(stream: 5, port: 9, publishPort: 9)).encoded())
            }
            var welcomeCount = 0
            try await eventually("two are welcome") {
                for socket in sockets where socket.events.isReadable {
                    if case .welcome = try LinkMessage.decode(socket.receiveMessage()?.first ?? []) {
                        welcomeCount += 1
                    }
                }
                return welcomeCount >= 2
            }
        }

        @Test("Silent connections keep no member out, and the oldest of them are replaced")
        func silentStrangers() async throws {
            let nodes = try (0..<2).map { _ in
                try RunningNode { ($0.maxConnections, $0.maxHandshakes) = (16, 8) }
            }
            let context = try RawContext()
            // They complete ZMTP's handshake, so that libzmq keeps them.
            let strangers = try (0..<100).map { _ in try FakeDialler(context, to: nodes[0].address) }
            let subscribers = try (0..<100).map { _ in
                let socket = try RawZMQSocket(ZMQ_SUB, in: context, [ZMQ_RECONNECT_IVL: -1])
                try socket.connect(nodes[0].transport.publishAddress)
                return socket
            }
            try await settle(nodes)
            try await expectWorking(nodes[1], nodes[0])
            for stranger in strangers { stranger.socket.close() }
            for subscriber in subscribers { subscriber.close() }
        }
    }
}
