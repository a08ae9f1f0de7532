import ACSTestSupport
import Foundation
import Testing
import Transport

@testable import ACSZMQWire
@testable import TransportZMQ

@Suite("The overlay")
struct OverlayTests {
    private func address(_ number: Int) -> PeerAddress { PeerAddress(host: .v4(0x7f00_0001), port: UInt16(1 + number)) }

    /// Passes one change on as replication does. Nodes in `down` are silent, and nobody has noticed that yet.
    private func spread(among count: Int, seed: UInt64, downCount: Int) -> (reached: Int, steps: Int, messages: Int) {
        var generator = SeededGenerator(seed: seed)
        let nodes = (0..<count).map { (address: address($0), stream: generator.next()) }
        func targets(of node: PeerAddress, skipping: [PeerAddress]) -> [PeerAddress] {
            let overlay = Overlay(own: nodes[Int(node.port) - 1].stream, peers: nodes.filter { $0.address != node })
            return overlay.targets(for: BroadcastOptions(skipping: skipping), using: &generator)
        }
        let origin = address(0)
        let down = targets(of: origin, skipping: []).prefix(downCount)
        var (reached, front, steps, messages) = (Set([origin]), [(node: origin, sender: origin)], -1, 0)
        while !front.isEmpty {
            let sent = front.filter { !down.contains($0.node) }.flatMap { node, sender in
                targets(of: node, skipping: [sender, origin]).map { (node: $0, sender: node) }
            }
            (front, steps, messages) = (
                sent.filter { reached.insert($0.node).inserted }, steps + 1, messages + sent.count
            )
        }
        return (reached.count, steps, messages)
    }

    @Test("A change reaches all in few steps, with three messages for each node", arguments: [32, 81, 100, 128])
    func reach(count: Int) {
        for seed in UInt64(1)...20 {
            let found = spread(among: count, seed: seed, downCount: 0)
            #expect(found.reached == count && found.steps <= 7 && found.messages <= 4 + 3 * (count - 1))
        }
    }

    @Test("A change finds its way past two neighbours of its writer that are down", arguments: [32, 100])
    func detour(count: Int) {
        for seed in UInt64(1)...20 {
            let found = spread(among: count, seed: seed, downCount: 2)
            #expect(found.reached == count && found.steps <= 10)
        }
    }

    @Test("The peer with the next stream id is a receiver, as in older builds", arguments: [UInt64(0), 505, .max])
    func successor(own: UInt64) {
        var generator = SeededGenerator(seed: 1)
        let overlay = Overlay(own: own, peers: (1...99).map { (address($0), UInt64(10 * $0)) })
        #expect(overlay.targets(for: BroadcastOptions(), using: &generator).contains(address(own == 505 ? 51 : 1)))
    }

    @Test("A few news go out at once; more wait, and replace older news of their key")
    func news() {
        var batch = NewsBatch()
        let start = ContinuousClock.now
        func take(_ bytes: [UInt8], at milliseconds: Int) -> [UInt8] {
            for byte in bytes { batch.append([byte], BroadcastOptions(replacing: "\(byte % 10)")) }
            return batch.take(at: start + .milliseconds(milliseconds)).flatMap(\.message)
        }
        for byte in UInt8(1)...5 { #expect(take([byte], at: 0) == [byte]) }
        #expect(take([6, 7, 16], at: 199).isEmpty)
        #expect(take([], at: 200) == [16, 7])
        #expect(take([8], at: 201).isEmpty)
        #expect(take([], at: 400) == [8])
        #expect(take([9], at: 401) == [9])
    }

    @Test("The peers of a small cluster are dialled at once, further ones 50 a second")
    func pace() {
        var pace = DialPace()
        let now = ContinuousClock.now + .seconds(10)
        #expect((0..<200).count { _ in pace.take(at: now) } == 31)
        #expect((1...1_000).count { pace.take(at: now + .milliseconds($0)) } == 50)
    }
}

extension FaultTests {
    @Suite("A node with many peers", .timeLimit(.minutes(5)))
    struct LargeClusterTests {
        /// Peers at which no node listens.
        private func absent(_ count: Int) -> [PeerAddress] {
            (0..<count).map { PeerAddress(host: .v4(0x7f00_0100 + UInt32($0)), port: 1) }
        }

        @Test("Broadcasts go as relays over one shared link, and by subscription again when the cluster has shrunk")
        func relays() async throws {
            // The first node tells a port at which nothing listens, so no other node can dial it.
            let hidden = PeerAddress(host: .v4(0x7f00_0001), port: 1)
            let (caller, called) = (try RunningNode { $0.advertiseAddress = hidden }, try RunningNode())
            caller.setPeers([called.address] + absent(30))
            called.setPeers([hidden] + absent(30))
            func arrives(_ delivery: Arrival.Delivery, at node: RunningNode, _ send: () -> Void) async throws {
                try await eventually("\(delivery) arrives") {
                    send()
                    return node.transport.arrivals(on: .replication).takeNow().contains { $0.delivery == delivery }
                }
            }
            try await arrives(.broadcast(reachedEveryone: false), at: called) { caller.broadcast(1, bytes: 20) }
            try await arrives(.broadcast(reachedEveryone: false), at: caller) { called.broadcast(2, bytes: 20) }
            try await arrives(.unicast, at: caller) { called.transport.send([3], on: .replication, to: hidden) }
            #expect(called.count(.connected(hidden)) == 0)
            caller.setPeers([called.address])
            called.setPeers([hidden])
            try await arrives(.broadcast(reachedEveryone: true), at: caller) { called.broadcast(4, bytes: 20) }
        }

        @Test("Of two links between a pair, one ends, and messages still pass both ways")
        func spareLink() async throws {
            let nodes = try await settledPair { $0.spareTimeout = .milliseconds(50) }
            let ports = nodes.map { String(format: ":%04X", $0.address.port) }
            // The kernel lists each established connection with its remote address in the third column.
            func linkCount() throws -> Int {
                let table = try FileHandle(forReadingAtPath: "/proc/net/tcp")?.readToEnd() ?? Data()
                return String(decoding: table, as: UTF8.self).split(separator: "\n").count { line in
                    let columns = line.split(separator: " ")
                    return columns.count > 3 && columns[3] == "01" && ports.contains { columns[2] == "0100007F" + $0 }
                }
            }
            try await eventually("both have dialled") { (try? linkCount()) == 2 }
            for (node, other) in zip(nodes, nodes.reversed()) { node.setPeers([other.address] + absent(30)) }
            try await eventually("one link is left") { (try? linkCount()) == 1 }
            for (node, other) in zip(nodes, nodes.reversed()) {
                try await eventually("a broadcast arrives") {
                    node.broadcast(77)
                    return other.numbers().contains(77)
                }
                #expect(node.count(.disconnected(other.address)) == 0)
            }
        }

        @Test("Two nodes hear each other while only one of them takes the cluster for large")
        func disagreement() async throws {
            let (large, small) = (try RunningNode(), try RunningNode())
            large.setPeers([small.address] + absent(30))
            small.setPeers([large.address] + absent(20))
            for (node, other) in [(large, small), (small, large)] {
                try await eventually("a broadcast arrives") {
                    node.broadcast(77)
                    return other.numbers().contains(77)
                }
            }
            #expect(small.count(.connected(large.address)) == 0)
        }

        @Test("A joiner that has heard of many members relays before they are its peers")
        func joiner() async throws {
            let (joiner, member) = (try RunningNode(), try RunningNode())
            for address in absent(31) { joiner.transport.introduce(address, isForeign: false) }
            joiner.setPeers([member.address])
            try await eventually("a broadcast arrives without a subscription") {
                joiner.broadcast(77)
                return member.numbers().contains(77)
            }
        }

        @Test("A cluster above the supported size is reported")
        func tooMany() async throws {
            let node = try RunningNode()
            node.setPeers(absent(Mesh.maxNodes))
            try await eventually("it is reported") { node.count(.tooManyNodes(limit: Mesh.maxNodes)) == 1 }
        }
    }
}
