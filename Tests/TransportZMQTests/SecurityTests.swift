import ACSTestSupport
import CACSLibZMQ
import Foundation
import Keys
import Testing
import Transport

@testable import ACSZMQWire
@testable import TransportZMQ

extension FaultTests {
    /// Which clients may connect to a node with a key, and which versions work together.
    @Suite("Keys and versions on the wire", .timeLimit(.minutes(5)))
    struct SecurityTests {
        /// The keys that a foreign socket has.
        enum Knowledge: CaseIterable {
            case nothing, otherKey
            /// The public keys of the servers, as after a leak, and a key pair of its own.
            case serverKey
            /// The keys of the cluster's nodes. This case shows that the others fail only because of their keys.
            case clusterKey

            func secure(_ socket: ZMQSocket, _ kind: SocketKind) throws {
                switch self {
                case .nothing: break
                case .otherKey: try Self.keys([UInt8](101...132), kind).secureClient(socket)
                case .clusterKey: try Self.keys(RunningNode.keyBytes, kind).secureClient(socket)
                case .serverKey:
                    try Self.keys(RunningNode.keyBytes, kind).secureClient(socket)
                    var (publicKey, secretKey) = ([CChar](repeating: 0, count: 41), [CChar](repeating: 0, count: 41))
                    try #require(zmq_curve_keypair(&publicKey, &secretKey) == 0)
                    try socket.set(ZMQ_CURVE_PUBLICKEY, Self.bytes(publicKey))
                    try socket.set(ZMQ_CURVE_SECRETKEY, Self.bytes(secretKey))
                }
            }

            private static func keys(_ key: [UInt8], _ kind: SocketKind) throws -> CurveKeys {
                let key = try ClusterKey(key)
                if case .dealer = kind { return CurveKeys(linksWith: key) }
                return CurveKeys(broadcastsWith: key, of: .standard)
            }

            /// libzmq also accepts keys in Z85, followed by a zero.
            private static func bytes(_ text: [CChar]) throws -> [UInt8] {
                var key = [UInt8](repeating: 0, count: 32)
                try #require(zmq_z85_decode(&key, text) != nil)
                return key
            }

            /// The cause under which the node counts the attempt.
            var cause: DropCause { self == .nothing ? .clearText : .otherKey }
            var refusal: Refusal { self == .nothing ? .clearText : .otherKey }
        }

        @Test(
            "Only clients with the cluster key read the broadcasts of a node with a key", arguments: Knowledge.allCases)
        func subscribers(knowledge: Knowledge) async throws {
            let nodes = try await Self.keyedPair()
            var (number, frames) = (0, 0)
            // A client without a key may hang up before the node has recognised it, and comes again.
            try await eventually("the client is let in, or refused") {
                try await Self.withSocket(.subscriber, knowledge, to: nodes[0].transport.publishAddress) { socket in
                    try socket.set(ZMQ_SUBSCRIBE, [])
                    for _ in 0..<20 {
                        number += 1
                        nodes[0].broadcast(number)
                        try await eventually("the honest peer hears it") { nodes[1].numbers().last == number }
                        while socket.events.isReadable, socket.receiveMessage() != nil { frames += 1 }
                    }
                }
                return frames > 0 || nodes[0].dropped(knowledge.cause) > 0
            }
            #expect((frames > 0) == (knowledge == .clusterKey), "\(frames) frames")
            try await Self.expectReported(knowledge, by: nodes[0])
        }

        @Test("Only clients with the cluster key get an answer from a node with a key", arguments: Knowledge.allCases)
        func dealers(knowledge: Knowledge) async throws {
            let nodes = try await Self.keyedPair()
            var answers = 0
            // A client without a key may hang up before the node has recognised it, and comes again.
            try await eventually("the client is answered, or refused") {
                try await Self.withSocket(.dealer, knowledge, to: nodes[0].address) { socket in
                    _ = socket.send(LinkMessage.hello(Hello(stream: 5, port: 9, publishPort: 9)).encoded())
                    _ = socket.send(LinkMessage.unicast(.replication, message: numbered(666)).encoded())
                    let deadline = ContinuousClock.now + .milliseconds(300)
                    while answers == 0, ContinuousClock.now < deadline {
                        while socket.events.isReadable, socket.receiveMessage() != nil { answers += 1 }
                        try await Task.sleep(for: .milliseconds(5))
                    }
                    if answers > 0 { try await eventually("the message arrives") { nodes[0].numbers().contains(666) } }
                }
                return answers > 0 || nodes[0].dropped(knowledge.cause) > 0
            }
            #expect((answers > 0) == (knowledge == .clusterKey), "\(answers) answers")
            #expect(nodes[0].numbers().contains(666) == (knowledge == .clusterKey))
            try await Self.expectReported(knowledge, by: nodes[0])
            try await expectWorking(nodes[0], nodes[1])
        }

        private static func keyedPair() async throws -> [RunningNode] {
            try await settledPair { $0.key = try ClusterKey(RunningNode.keyBytes) }
        }

        private static func expectReported(_ knowledge: Knowledge, by node: RunningNode) async throws {
            if knowledge == .clusterKey { return #expect(node.refusals(.otherKey).isEmpty) }
            try await eventually("it is reported") {
                let named = node.refusals(knowledge.refusal)
                return !named.isEmpty && named.allSatisfy { $0.host == node.address.host || $0.isUnspecified }
            }
        }

        private static func withSocket(
            _ kind: SocketKind, _ knowledge: Knowledge, to address: PeerAddress,
            _ body: (ZMQSocket) async throws -> Void
        ) async throws {
            let context = try ZMQContext(maxSockets: 16)
            defer { context.end() }
            let socket = try ZMQSocket(kind, in: context)
            defer { socket.close() }
            try knowledge.secure(socket, kind)
            try #require(socket.connect("tcp://\(address)"))
            try await body(socket)
        }

        // MARK: Versions

        @Test("Nodes with overlapping versions work together")
        func overlappingVersions() async throws {
            let nodes = [try RunningNode { $0.versions = 1...1 }, try RunningNode { $0.versions = 1...3 }]
            try await settle(nodes)
            try await expectWorking(nodes[0], nodes[1])
            try await expectWorking(nodes[1], nodes[0])
            #expect(nodes.allSatisfy { $0.refusals(.otherVersion).isEmpty })
        }

        @Test("Nodes without a common version tell each other so", arguments: [true, false])
        func otherVersion(isDiallerNewer: Bool) async throws {
            let ranges: [ClosedRange<UInt8>] = isDiallerNewer ? [2...3, 1...1] : [1...1, 2...3]
            let nodes = try ranges.map { versions in try RunningNode { $0.versions = versions } }
            #expect(await exchangeError(nodes[0], with: nodes[1].address) == .otherVersion)
            try await eventually("the acceptor reports it") { nodes[1].refusals(.otherVersion) == [nodes[0].address] }
            nodes[0].setPeers([nodes[1].address])
            nodes[0].transport.send(numbered(1), on: .membership, to: nodes[1].address)
            try await eventually("it is counted at both") {
                nodes[1].dropped(.unsupported) > 1 && nodes[0].dropped(.unreachable) > 0
            }
            // Reported once, however many attempts there are.
            #expect(nodes[1].refusals(.otherVersion).count == 1)
            #expect(nodes[1].numbers(on: .membership).isEmpty)
            #expect(await exchangeError(nodes[0], with: nodes[1].address) == .otherVersion)
        }
    }
}
