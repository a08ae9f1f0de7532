import ACSTestSupport
import CACSLibZMQ
import Foundation
import Testing
import Transport

@testable import TransportZMQ

extension FaultTests {
    /// Silent losses of PUB/SUB, and how the plugin handles them.
    @Suite("Slow joiners and slow subscribers", .timeLimit(.minutes(5)))
    struct PublishingTests {
        @Test("Once the publisher reports a joiner as connected, every lost frame is counted")
        func slowJoiner() async throws {
            let publisher = try RunningNode()
            let sent = Counted()
            let broadcasting = Task {
                while !Task.isCancelled {
                    publisher.broadcast(sent.increment(), bytes: 200)
                    try? await publisher.flush()
                    try? await Task.sleep(for: .microseconds(500))
                }
            }
            var joiners: [(node: RunningNode, reported: Int)] = []
            for _ in 0..<10 {
                let joiner = try RunningNode()
                joiner.setPeers([publisher.address])
                publisher.setPeers(joiners.map(\.node.address) + [joiner.address])
                try await eventually("the publisher reports the joiner") {
                    publisher.count(.connected(joiner.address)) > 0
                }
                joiners.append((joiner, sent.value))
            }
            // More messages than the high-water mark of one subscriber.
            try await eventually("much is sent") { sent.value > 1_000 }
            broadcasting.cancel()
            await broadcasting.value
            let last = sent.value
            for (joiner, reported) in joiners {
                try await eventually("the last arrives") { joiner.numbers().last == last }
                let numbers = joiner.numbers()
                // The first frame came before the report, and none after it is missing uncounted.
                let first = try #require(numbers.first)
                #expect(first <= reported + 1)
                let missing = Set(first...last).subtracting(numbers).sorted()
                #expect(numbers == numbers.sorted() && Set(numbers).count == numbers.count)
                // On a very busy machine the queue may overflow. Then the count must be exact.
                try await eventually("what is missing is counted") { joiner.dropped(.lost) >= missing.count }
                #expect(joiner.dropped(.lost) == missing.count)
            }
            #expect(last > 10)
        }

        @Test("A subscriber that never reads costs the others nothing")
        func deafSubscriber() async throws { try await Self.publishBesideDeafSubscriber(isMeasured: false) }

        @Test("A subscriber that never reads costs the publisher no more than its mark")
        func measuredDeafSubscriber() async {
            await #expect(processExitsWith: .success) { try await Self.publishBesideDeafSubscriber(isMeasured: true) }
        }

        private static func publishBesideDeafSubscriber(isMeasured: Bool) async throws {
            let nodes = [try RunningNode(), try RunningNode(), try RunningNode()]
            try await settle(nodes)
            let (publisher, healthy) = (nodes[0], nodes[1...])
            let context = try RawContext()
            let deaf = try RawZMQSocket(ZMQ_SUB, in: context, [ZMQ_RCVHWM: 1, ZMQ_RCVBUF: 4_096])
            deaf.set(ZMQ_SUBSCRIBE, [])
            try deaf.connect(publisher.transport.publishAddress)
            try await eventually("it was subscribed once") {
                publisher.broadcast(0)
                return deaf.receiveNow() != nil
            }
            let before = OwnFigures.residentBytes
            // 120 MB: memory without a bound would show.
            let (count, bytes) = (2_000, 60_000)
            for number in 1...count {
                publisher.broadcast(number, bytes: bytes)
                // Sends no faster than the healthy nodes read, so that only the deaf one could cause their losses.
                if number % 50 == 0 {
                    try await eventually("the healthy ones get everything") {
                        healthy.allSatisfy { $0.numbers().last == number }
                    }
                }
            }
            for node in healthy {
                #expect(node.numbers().filter { $0 > 0 } == Array(1...count))
                #expect(node.dropped(.lost) == 0)
            }
            #expect(publisher.dropped(.sendFailed) == 0)
            guard isMeasured else { return }
            let growth = OwnFigures.residentBytes - before
            #expect(growth < 64 << 20, "\(growth >> 20) MiB more")
            // The deaf subscriber is still connected: it gets the frames that were kept for it, and misses many.
            var kept = 0
            while await deaf.next(within: .milliseconds(500)) != nil { kept += 1 }
            #expect(kept > 100 && kept < count / 2, "\(kept) frames were kept")
        }

        @Test("The frames that a slow link loses are counted exactly", arguments: Channel.allCases)
        func slowLink(channel: Channel) async throws {
            let pair = try ProxiedPair.make()
            try await pair.settle()
            let (publisher, subscriber) = (pair.nodes[0], pair.nodes[1])
            publisher.broadcast(1, on: channel)
            try await eventually("the first arrives") { subscriber.numbers(on: channel) == [1] }
            pair.publishers[0].mode = .hold
            // One frame each, 32 MB in all: more than the high-water mark and the system's buffers hold.
            for number in 2...800 {
                publisher.broadcast(number, bytes: 40_000, on: channel)
                try await publisher.flush()
            }
            pair.publishers[0].mode = .pass
            var last = 800
            try await eventually("a later one arrives") {
                last += 1
                publisher.broadcast(last, on: channel)
                try await publisher.flush()
                return subscriber.numbers(on: channel).contains { $0 > 800 }
            }
            try await eventually("the last arrives") { subscriber.numbers(on: channel).last == last }
            let numbers = subscriber.numbers(on: channel)
            #expect(numbers == numbers.sorted() && Set(numbers).count == numbers.count)
            let missing = last - numbers.count
            #expect(missing > 100)
            try await eventually("the loss is counted") { subscriber.dropped(.lost) >= missing }
            #expect(subscriber.dropped(.lost) == missing)
            #expect(pair.disconnections(of: 0) == 0 && pair.disconnections(of: 1) == 0)
        }
    }
}
