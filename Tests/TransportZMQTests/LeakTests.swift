import ACSTestSupport
import Foundation
import Testing
import Transport

@testable import TransportZMQ

extension FaultTests {
    /// What is left after many peers have come and gone, and what an idle cluster costs. Each test has its own process.
    @Suite("Leaks and idleness")
    struct LeakTests {
        @Test("Peers that come and go, and dead addresses, leave no descriptors, threads or open exchanges behind")
        func nothingIsLeft() async {
            await #expect(processExitsWith: .success) {
                let hub = try RunningNode()
                try await Self.joinAndLeave(hub, 0)
                for round in 0..<5 { try await Self.joinLeaveAndClose(hub, round) }
                let before = try await Self.figures(of: hub)
                for round in 0..<20 { try await Self.joinLeaveAndClose(hub, round) }
                try await Self.dialDeadAddresses(hub, 0..<100)
                _ = try await Self.figures(of: hub, downTo: before.descriptors)
                // The thread pool of the tests may have grown.
                try await eventually("no thread is left") { OwnFigures.now.threads <= before.threads + 2 }
            }
        }

        @Test("Peers that come and go leave no descriptors, threads, memory or open exchanges behind")
        func measuredComingAndGoing() async {
            let result = await #expect(processExitsWith: .success, observing: [\.standardErrorContent]) {
                let variable = ProcessInfo.processInfo.environment["AUTO_CLUSTER_SYNC_LEAK_ROUNDS"]
                let rounds = variable.flatMap { Int($0) } ?? 150
                let hub = try RunningNode()
                try await Self.joinAndLeave(hub, 0)
                for round in 0..<20 { try await Self.joinLeaveAndClose(hub, round) }
                let before = try await Self.figures(of: hub)
                for round in 0..<rounds { try await Self.joinLeaveAndClose(hub, round) }
                let after = try await Self.figures(of: hub, downTo: before.descriptors)
                Self.say("\(rounds) rounds: before \(before), after \(after)")
                // The thread pool of the tests may have grown.
                #expect(after.threads <= before.threads + 2, "\(after)")
                // The node tests links of peers only after 30 s of silence. So the links of the last rounds may still
                // exist, up to the limit of connections.
                let links = min(2 * rounds, ZMQTransportConfiguration().maxConnections)
                let growth = after.residentBytes - before.residentBytes
                #expect(growth < 4 << 20 + links * 4_096, "\(growth >> 10) KiB after \(rounds) rounds")
            }
            print(String(decoding: result?.standardErrorContent ?? [], as: UTF8.self))
        }

        @Test("Thousands of dead addresses leave nothing behind")
        func measuredDeadAddresses() async {
            let result = await #expect(processExitsWith: .success, observing: [\.standardErrorContent]) {
                let hub = try RunningNode()
                let idle = try await Self.figures(of: hub)
                try await Self.dialDeadAddresses(hub, 0..<500)
                // Each link would have four descriptors.
                let before = try await Self.figures(of: hub, downTo: idle.descriptors)
                try await Self.dialDeadAddresses(hub, 500..<2_000)
                let after = try await Self.figures(of: hub, downTo: idle.descriptors)
                Self.say("dead addresses: before \(before), after \(after)")
                #expect(after.threads <= before.threads + 2, "\(after)")
                #expect(after.residentBytes - before.residentBytes < 16 << 20)
            }
            print(String(decoding: result?.standardErrorContent ?? [], as: UTF8.self))
        }

        @Test("A settled cluster of three is idle, even with a dead and a silent peer")
        func measuredIdleness() async {
            let result = await #expect(processExitsWith: .success, observing: [\.standardErrorContent]) {
                let nodes = [try RunningNode(), try RunningNode(), try RunningNode()]
                try await settle(nodes)
                let settled = try await OwnFigures.use(during: .seconds(2))
                Self.say("idle: \(settled)")
                #expect(settled.processorShare < 0.1 && settled.wakeUps < 200)
                // Open exchanges must not cause wake-ups either.
                var exchanges: [any Exchange] = []
                for _ in 0..<10 {
                    let (ours, theirs) = try await openExchange(from: nodes[0], to: nodes[1])
                    exchanges += [ours, theirs]
                }
                nodes[0].setPeers([nodes[1].address, PeerAddress(host: .v4(0x7f00_0009), port: 1)])
                let context = try RawContext()
                let silent = try FakeAcceptor(context)
                nodes[1].setPeers([nodes[0].address, silent.address])
                let busy = try await OwnFigures.use(during: .seconds(2))
                Self.say("idle with failures: \(busy)")
                #expect(busy.processorShare < 0.1 && busy.wakeUps < 500)
                #expect(exchanges.count == 20 && silent.address.port > 0)
            }
            print(String(decoding: result?.standardErrorContent ?? [], as: UTF8.self))
        }

        private static func say(_ text: String) { FileHandle.standardError.write(Data((text + "\n").utf8)) }

        private static func dialDeadAddresses(_ hub: RunningNode, _ rounds: Range<Int>) async throws {
            for round in rounds {
                // Ports of 127.0.0.0/8 where nothing listens.
                hub.setPeers(
                    (0..<4).map { PeerAddress(host: .v4(0x7f01_0000 + UInt32(round % 5_000 * 4 + $0)), port: 1) })
                hub.broadcast(round)
                try await hub.flush()
                if round % 20 == 0 { try? await Task.sleep(for: .milliseconds(20)) }
            }
        }

        /// Waits until the round has left no exchange, and no descriptor of a link or subscription.
        private static func joinLeaveAndClose(_ hub: RunningNode, _ round: Int) async throws {
            let before = OwnFigures.now.descriptors
            try await joinAndLeave(hub, round)
            try await eventually("nothing is left") {
                hub.transport.stats.openExchanges == 0 && OwnFigures.now.descriptors <= before
            }
        }

        private static func joinAndLeave(_ hub: RunningNode, _ round: Int) async throws {
            hub.forget()
            let peers = [try RunningNode(), try RunningNode()]
            hub.setPeers(peers.map(\.address))
            for peer in peers { peer.setPeers([hub.address]) }
            try await eventually("all are connected") {
                peers.allSatisfy { hub.count(.connected($0.address)) > 0 && $0.count(.connected(hub.address)) > 0 }
            }
            for (index, peer) in peers.enumerated() { try await pass(round, peer, hub, isHubDialling: index == 0) }
            // Some peers leave before they are removed from the list, some after. One leaves with an open exchange.
            let (ours, theirs) = try await openExchange(from: hub, to: peers[1])
            if round % 2 == 0 { hub.setPeers([]) }
            for peer in peers { try await peer.stop() }
            hub.setPeers([])
            #expect(await ending(of: theirs) == .closed)
            #expect(await ending(of: ours) == .closed)
        }

        private static func pass(_ round: Int, _ peer: RunningNode, _ hub: RunningNode, isHubDialling: Bool)
            async throws
        {
            let heard = peer.numbers().count
            hub.broadcast(round)
            try await eventually("it is heard") { peer.numbers().count > heard }
            let (ours, theirs) = try await openExchange(
                from: isHubDialling ? hub : peer, to: isHubDialling ? peer : hub)
            try await theirs.send(numbered(round, bytes: 100_000))
            #expect(try await ours.receive()?.count == 100_000)
            ours.close()
            #expect(await ending(of: theirs) == nil)
        }

        /// Figures of an idle process, once it has no more than `limit` descriptors: libzmq takes some time to close its
        /// sockets.
        private static func figures(of hub: RunningNode, downTo limit: Int = .max) async throws -> OwnFigures {
            hub.setPeers([])
            hub.broadcast(0)
            try await hub.flush()
            try await eventually("at most \(limit) descriptors are left") { OwnFigures.now.descriptors <= limit }
            return .now
        }
    }
}
