import ACSTestSupport
import Foundation
import Keys
import Testing
import Transport

@testable import TransportZMQ

extension FaultTests {
    /// Connections that break or stand still, and peers that restart.
    @Suite("Broken connections and restarts", .timeLimit(.minutes(5)))
    struct BrokenConnectionTests {
        enum Cut: CaseIterable { case everything, links, publishers }

        @Test("Each cut is reported and healed, and the lost frames are counted", arguments: Cut.allCases)
        func cut(what: Cut) async throws { try await cut(what, isReportedWithin: Patience.time) }

        /// Silence alone would show a cut after 6 s.
        @Test("Each cut is reported at once", arguments: Cut.allCases)
        func measuredCut(what: Cut) async throws { try await cut(what, isReportedWithin: .seconds(5)) }

        private func cut(_ what: Cut, isReportedWithin time: Duration) async throws {
            let pair = try ProxiedPair.make()
            try await pair.settle()
            let sent = Counted()
            let broadcasting = Task {
                while !Task.isCancelled {
                    pair.nodes[0].broadcast(sent.increment(), bytes: 1_000)
                    try? await pair.nodes[0].flush()
                    try? await Task.sleep(for: .milliseconds(1))
                }
            }
            try await eventually("broadcasts arrive") { !pair.nodes[1].numbers().isEmpty }
            for _ in 0..<3 {
                let (ours, theirs) = try await pair.openExchange()
                let connections = [0, 1].map(pair.connections), disconnections = [0, 1].map(pair.disconnections)
                if what != .links { for proxy in pair.publishers { proxy.cut() } }
                if what != .publishers { for proxy in pair.links { proxy.cut() } }
                if what == .publishers {
                    // The links still work, and so do their exchanges.
                    try await theirs.send(numbered(3))
                    #expect(try await ours.receive() == numbered(3))
                } else {
                    #expect(await ending(of: ours) == .closed)
                    #expect(await ending(of: theirs) == .closed)
                    try await eventually("both report the end", within: time) {
                        [0, 1].allSatisfy { pair.disconnections(of: $0) > disconnections[$0] }
                    }
                }
                try await eventually("both are connected again") {
                    [0, 1].allSatisfy { pair.connections(of: $0) > connections[$0] }
                }
                let marker = sent.value + 1
                try await eventually("later broadcasts arrive") {
                    (pair.nodes[1].numbers().last ?? 0) > marker
                }
            }
            broadcasting.cancel()
            await broadcasting.value
            try await eventually("the last arrives") { pair.nodes[1].numbers().last == sent.value }
            let numbers = pair.nodes[1].numbers()
            #expect(numbers == numbers.sorted() && Set(numbers).count == numbers.count)
            let missing = sent.value - (numbers.first ?? 1) + 1 - numbers.count
            try await eventually("the loss is counted") { pair.nodes[1].dropped(.lost) >= missing }
            #expect(pair.nodes[1].dropped(.lost) == missing)
            try await expectWorking(pair.nodes[0], pair.nodes[1], at: pair.addresses[1])
        }

        @Test(
            "A peer restarted at its address is heard again, without frames of its old start", arguments: [true, false])
        func restart(atSamePublishAddress: Bool) async throws {
            let node = try RunningNode()
            let old = try RunningNode { $0.publishAddress = PeerAddress("127.0.0.1:0") }
            try await settle([node, old])
            let address = old.address
            let (ours, theirs) = try await openExchange(from: node, to: old)
            for number in 1...50 { old.broadcast(number) }
            try await eventually("the old start is heard") { node.numbers().count == 50 }
            try await old.stop()
            #expect(await ending(of: ours) == .closed)
            #expect(await ending(of: theirs) == .closed)
            try await eventually("the end is reported") { node.count(.disconnected(address)) == 1 }
            // A message to a dead peer must not wait for its restart.
            let dropCount = node.dropped(.unreachable)
            node.transport.send(numbered(66), on: .replication, to: address)
            try await eventually("the message is dropped") { node.dropped(.unreachable) > dropCount }
            let again = try RunningNode {
                $0.bindAddress = address
                if atSamePublishAddress { $0.publishAddress = old.transport.publishAddress }
            }
            #expect((again.transport.publishAddress == old.transport.publishAddress) == atSamePublishAddress)
            again.setPeers([node.address])
            try await eventually("it is connected") {
                again.count(.connected(node.address)) == 1 && node.count(.connected(address)) == 2
            }
            for number in 101...150 { again.broadcast(number) }
            try await eventually("the new start is heard") { node.numbers().count == 100 }
            #expect(node.numbers() == Array(1...50) + Array(101...150))
            #expect(again.numbers().isEmpty)
            #expect(node.dropped(.lost) == 0)
            try await expectWorking(node, again)
            try await expectWorking(again, node)
        }

        @Test(
            "A node that starts during a dial is taken for no other transport and no other key",
            arguments: [false, true])
        func startsDuringDial(hasKey: Bool) async throws {
            let key = hasKey ? try ClusterKey(RunningNode.keyBytes) : nil
            @Sendable func start(at address: PeerAddress) throws -> RunningNode {
                try RunningNode { ($0.key, $0.bindAddress) = (key, address) }
            }
            let dialler = try RunningNode { $0.key = key }
            var errors: Set<ExchangeError> = []
            // About one start in four falls between a refused connection and its diagnosis.
            for _ in 0..<30 {
                let first = try start(at: PeerAddress(host: .v4(0x7f00_004d), port: 0))
                let address = first.address
                try await first.stop()
                async let second = start(at: address)
                let deadline = ContinuousClock.now + Patience.time
                var exchange: (any Exchange)?
                while exchange == nil, .now < deadline {
                    do throws(ExchangeError) {
                        exchange = try await dialler.transport.exchange(on: .replication, with: address)
                    } catch { errors.insert(error) }
                }
                #expect(exchange != nil)
                try await second.stop()
            }
            #expect(errors.isSubset(of: [.refused, .closed, .noAnswer]))
        }

        @Test("Connections that swallow everything end, and are replaced")
        func halfOpen() async throws { try await swallow(endWithin: Patience.time, replaceWithin: Patience.time) }

        @Test("Connections that swallow everything end within 10 s, and are replaced within 5 s of the end")
        func measuredHalfOpen() async throws { try await swallow(endWithin: .seconds(10), replaceWithin: .seconds(5)) }

        private func swallow(endWithin endTime: Duration, replaceWithin replaceTime: Duration) async throws {
            let pair = try ProxiedPair.make()
            try await pair.settle()
            let (ours, theirs) = try await pair.openExchange()
            let connections = [0, 1].map(pair.connections)
            let start = ContinuousClock.now
            for proxy in pair.links + pair.publishers { proxy.mode = .swallow }
            async let (ourEnd, theirEnd) = (ending(of: ours), ending(of: theirs))
            try await eventually("both report the end", within: endTime) {
                [0, 1].allSatisfy { pair.disconnections(of: $0) == 1 }
            }
            #expect(await ourEnd == .closed)
            #expect(await theirEnd == .closed)
            #expect(ContinuousClock.now - start < endTime)
            for proxy in pair.links + pair.publishers { proxy.mode = .pass }
            try await eventually("both are connected again", within: replaceTime) {
                [0, 1].allSatisfy { pair.connections(of: $0) > connections[$0] }
            }
            try await expectWorking(pair.nodes[0], pair.nodes[1], at: pair.addresses[1])
        }

        @Test("A peer known by two addresses is still heard after one of them is removed", arguments: [0, 1])
        func twoAddresses(left: Int) async throws {
            let node = try RunningNode()
            let other = try RunningNode { $0.bindAddress = PeerAddress(host: .v4(0), port: 0) }
            let addresses = [1, 2].map { PeerAddress(host: .v4(0x7f00_0000 + $0), port: other.address.port) }
            node.setPeers(addresses)
            try await eventually("it is heard by both") {
                other.broadcast(1)
                return Set(node.received().map(\.sender)) == Set(addresses)
            }
            node.setPeers([addresses[left]])
            node.broadcast(0)
            try await node.flush()
            try await eventually("it is still heard") {
                other.broadcast(2)
                return node.numbers().contains(2)
            }
        }
    }
}

/// Counts from any thread.
///
/// `@unchecked Sendable`: the count is touched under `lock` only.
final class Counted: @unchecked Sendable {
    private let lock = NSLock()
    private var count = 0

    var value: Int { lock.withLock { count } }

    @discardableResult
    func increment(by amount: Int = 1) -> Int {
        lock.withLock {
            count += amount
            return count
        }
    }
}
