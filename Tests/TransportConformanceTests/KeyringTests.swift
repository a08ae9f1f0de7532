import ACSTestSupport
import Keys
import Testing
import Transport
import TransportKit
import TransportUDP
import TransportZMQ

/// The promises of plugins that declare `followsKeyring`.
@Suite("Keyrings of transports", .timeLimit(.minutes(5)))
struct KeyringTests {
    private static let plugins: [TransportPlugin] = [.udp, .zmq]

    private let old: Keyring.Entry
    private let new: Keyring.Entry

    init() throws { (old, new) = (.sealed(try .random()), .sealed(try .random())) }

    @Test("Two nodes work together if each has the first entry of the other", arguments: plugins)
    func neighbours(plugin: TransportPlugin) async throws {
        for from in [old, .clear] {
            let steps = [[from], [from, new], [new, from], [new]]
            for (one, other) in zip(steps, steps.dropFirst()) {
                try await withPair(plugin, [one, other]) { nodes, _ in try await expectWorking(nodes) }
            }
        }
    }

    @Test("A running node follows its ring, and a removed key ends its exchanges", arguments: plugins)
    func changes(plugin: TransportPlugin) async throws {
        try await withPair(plugin, [[old], [old, new]]) { nodes, rings in
            rings[0].replace(with: try #require(Keyring([new, old])))
            try await expectWorking(nodes)
            let exchange = try await nodes[0].exchange(on: .replication, with: nodes[1].boundAddress)
            rings[0].replace(with: Keyring(key: new.key))
            await #expect(throws: ExchangeError.closed) { try await exchange.receive(within: Patience.time) }
            await #expect(throws: ExchangeError.otherKey) {
                _ = try await nodes[0].exchange(on: .replication, with: nodes[1].boundAddress)
            }
            rings[1].replace(with: Keyring(key: new.key))
            try await expectWorking(nodes)
        }
    }

    private func expectWorking(_ nodes: [any Transport]) async throws {
        for (sender, receiver) in zip(nodes, nodes.reversed()) {
            let (unicast, broadcast) = (SecretStream.random(8), SecretStream.random(8))
            var missing: Set = [unicast, broadcast]
            try await eventually("a unicast, a broadcast and an exchange pass") {
                sender.send(unicast, on: .replication, to: receiver.boundAddress)
                sender.broadcast(broadcast, on: .replication, options: BroadcastOptions(isRepeated: false))
                missing.subtract(receiver.arrivals(on: .replication).takeNow().map(\.message))
                guard missing.isEmpty else { return false }
                try await sender.exchange(on: .replication, with: receiver.boundAddress).close()
                return true
            }
        }
    }

    private func withPair(
        _ plugin: TransportPlugin, _ entries: [[Keyring.Entry]],
        _ body: ([any Transport], [SharedKeyring]) async throws -> Void
    ) async throws {
        let rings = entries.compactMap { Keyring($0) }.map(SharedKeyring.init)
        let nodes = try rings.map { ring in
            var settings = TransportSettings(bindAddress: PeerAddress(host: .v4(0x7f00_0001), port: 0))
            settings.keyring = ring
            return try plugin.make(settings)
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            for (node, other) in zip(nodes, nodes.reversed()) {
                node.setPeers([Peer(address: other.boundAddress)])
                group.addTask { try await node.run() }
            }
            try await body(nodes, rings)
        }
    }
}
