import ACSTestSupport
import Keys
import Testing
import Transport
import TransportKit

@testable import TransportZMQ

extension FaultTests {
    /// Where a node tells its peers that it publishes.
    @Suite("Addresses of publishers", .timeLimit(.minutes(5)))
    struct PublishAddressTests {
        /// Two nodes that reach each other at other addresses and ports than those they are bound to.
        private struct MappedPair {
            var nodes: [RunningNode] = []
            var shown: [PeerAddress] = []
            private var proxies: [Proxy] = []

            init(key: ClusterKey?) throws {
                func host(_ last: UInt32) -> PeerAddress { PeerAddress(host: .v4(0x7f00_0000 + last), port: 0) }
                for index in 0..<2 as Range<UInt32> {
                    let free = try (0..<2).map { _ in try StreamSocket.listen(on: host(41 + index)) }
                    for (socket, _) in free { socket.close() }
                    let node = try RunningNode {
                        $0.bindAddress = host(31 + index)
                        ($0.advertiseAddress, $0.publishAdvertiseAddress) = (free[0].1, free[1].1)
                        $0.key = key
                    }
                    nodes.append(node)
                    shown.append(free[0].1)
                    let source = host(42 - index)
                    proxies.append(try Proxy(at: free[0].1, to: node.address, from: source))
                    proxies.append(try Proxy(at: free[1].1, to: node.transport.publishAddress, from: source))
                }
            }

            func stop() { for proxy in proxies { proxy.stop() } }
        }

        @Test("Nodes with mapped ports hear and answer each other", arguments: [false, true])
        func mappedPorts(isKeyed: Bool) async throws {
            let pair = try MappedPair(key: isKeyed ? try ClusterKey(RunningNode.keyBytes) : nil)
            defer { pair.stop() }
            let (nodes, shown) = (pair.nodes, pair.shown)
            for index in 0..<2 { nodes[index].setPeers([shown[1 - index]]) }
            try await eventually("both are connected") {
                [0, 1].allSatisfy { nodes[$0].count(.connected(shown[1 - $0])) > 0 }
            }
            try await expectWorking(nodes[0], nodes[1], at: shown[1])
            nodes[0].transport.send(numbered(7), on: .membership, to: shown[1])
            try await eventually("the sender is known by where it is reached") {
                nodes[1].received(on: .membership).map(\.sender) == [shown[0]]
            }
        }

        @Test("A node of another cluster at a dead peer's address is refused for its cluster, not for its key")
        func reusedAddresses() async throws {
            let key = try ClusterKey(RunningNode.keyBytes)
            let nodes = try await settledPair { $0.key = key }
            let (address, published) = (nodes[1].address, nodes[1].transport.publishAddress)
            try await nodes[1].stop()
            let stranger = try RunningNode {
                ($0.bindAddress, $0.publishAddress, $0.key) = (address, published, key)
                $0.cluster = ClusterName("staging") ?? .standard
            }
            try await eventually("it is dialled several times") {
                (stranger.transport.stats.refusals[.otherCluster(nil)] ?? 0) >= 4
            }
            #expect(stranger.refusals(.otherCluster(.standard)) == [nodes[0].address])
            #expect(Set(stranger.transport.stats.refusals.keys) == [.otherCluster(nil)])
        }

        @Test("An unreachable publisher is reported once, with both addresses of its node")
        func unheard() async throws {
            // The system never gives this port to a socket that asks for any.
            let closed = PeerAddress(host: .v4(0x7f00_0001), port: 1)
            let (node, other) = (try RunningNode(), try RunningNode { $0.publishAdvertiseAddress = closed })
            node.setPeers([other.address])
            let event = TransportEvent.unheard(other.address, publisher: closed)
            try await eventually("it is told") { node.count(event) > 0 }
            #expect(node.count(event) == 1 && node.count(.connected(other.address)) == 0)
        }

        @Test("Without a key, a welcome directs no node to another host")
        func foreignHost() async throws {
            let (node, context) = (try RunningNode(), try RawContext())
            let fake = try FakeAcceptor(context, publishHost: .v4(0x7f00_0009))
            node.setPeers([fake.address])
            _ = try await fake.welcome()
            for _ in 0..<3 { #expect(await fake.publisher.next() != nil) }
        }

        @Test("Only a node with a key may publish at another host than the one where it is reached")
        func otherHost() throws {
            var configuration = ZMQTransportConfiguration()
            configuration.publishAdvertiseAddress = PeerAddress(host: .v4(0x7f00_0009), port: 9)
            #expect(throws: TransportError.self) { try configuration.validate() }
            configuration.key = try ClusterKey(RunningNode.keyBytes)
            try configuration.validate()
            configuration.key = nil
            configuration.advertiseAddress = PeerAddress(host: .v4(0x7f00_0009), port: 8)
            try configuration.validate()
        }
    }
}
