import ACSTestSupport
import CACSLibZMQ
import Foundation
import Testing
import Transport

@testable import ACSZMQWire
@testable import TransportZMQ

extension FaultTests {
    /// How much a node sends to a peer that confirms neither arrival nor reading, and how much it accepts.
    @Suite("Credit of exchanges on the wire", .timeLimit(.minutes(5)))
    struct CreditTests {
        @Test("A peer that gives no credit gets one window; after its end everything is freed")
        func noCredit() async throws { try await giveNoCredit(isFreedWithin: Patience.time) }

        @Test("Its end is noticed within 5 s")
        func measuredNoCredit() async throws { try await giveNoCredit(isFreedWithin: .seconds(5)) }

        private func giveNoCredit(isFreedWithin time: Duration) async throws {
            let (node, context) = (try RunningNode(), try RawContext())
            let fake = try FakeAcceptor(context)
            let (sender, sent) = Self.sendForEver(from: node, to: fake.address, bytes: 65_536)
            let id = try await fake.welcome()
            let number = try await Self.accept(on: fake, id)
            let least: Int = ExchangeStream.windowBytes - ExchangeStream.maxFragmentBytes
            let got = try await Self.gather(fake, moreThan: least) { _, _ in [] }
            #expect(got.cost[number] ?? 0 > least)
            #expect(got.cost[number] ?? 0 <= ExchangeStream.windowBytes)
            // Messages that were handed over and have not gone out are bounded as well.
            #expect(sent.value <= 2 * ExchangeStream.windowBytes / 65_536 + 1)
            let start = ContinuousClock.now
            fake.router.close()
            #expect(await sender.value == .closed)
            #expect(ContinuousClock.now - start < time)
            try await eventually("everything is free") { node.transport.stats.openExchanges == 0 }
        }

        @Test("A peer that gives credit but confirms no arrival gets 1 MiB over all exchanges")
        func nothingArrived() async throws {
            let (node, context) = (try RunningNode(), try RawContext())
            let fake = try FakeAcceptor(context)
            let senders = (0..<8).map { _ in Self.sendForEver(from: node, to: fake.address, bytes: 20_000) }
            let id = try await fake.welcome()
            let least: Int = LinkWindow.windowBytes - ExchangeStream.maxFragmentBytes - ExchangeStream.frameCost
            var got = try await Self.gather(fake, moreThan: least) { message, cost in
                switch message {
                case .open(let number, _): [(.accepted(exchange: number), id)]
                case .data(let number, _, _): [(.credit(exchange: number, bytes: UInt32(cost)), id)]
                default: []
                }
            }
            #expect(got.total > least)
            #expect(got.total <= LinkWindow.windowBytes)
            #expect(got.cost.count > 1)
            // After a confirmation the node goes on.
            try await fake.say(.arrived(bytes: UInt32(got.total)), to: id)
            got = try await Self.gather(fake, moreThan: 0) { _, _ in [] }
            #expect(got.total > 0)
            fake.router.close()
            for sender in senders { #expect(await sender.0.value == .closed) }
        }

        @Test("A full window of unconfirmed data costs no processor time")
        func measuredFullWindowIsIdle() async {
            await #expect(processExitsWith: .success) {
                let (node, context) = (try RunningNode(), try RawContext())
                let fake = try FakeAcceptor(context)
                let sender = Self.sendForEver(from: node, to: fake.address, bytes: 20_000)
                let id = try await fake.welcome()
                _ = try await Self.gather(fake, moreThan: 0) { message, cost in
                    switch message {
                    case .open(let number, _): [(.accepted(exchange: number), id)]
                    case .data(let number, _, _): [(.credit(exchange: number, bytes: UInt32(cost)), id)]
                    default: []
                    }
                }
                let use = try await OwnFigures.use(during: .seconds(1))
                #expect(use.processorShare < 0.2, "\(use)")
                fake.router.close()
                #expect(await sender.0.value == .closed)
            }
        }

        @Test("A peer that sends beyond its credit gets a reset, and what it sent within stays readable")
        func beyondCredit() async throws {
            let (node, context) = (try RunningNode(), try RawContext())
            let fake = try FakeDialler(context, to: node.address)
            try await fake.greet()
            try await fake.say(.open(exchange: 1, .replication))
            #expect(await fake.hears(.accepted(exchange: 1)))
            let exchange = try await node.accept()
            let bytes = [UInt8](repeating: 7, count: 16_384 - ExchangeStream.frameCost)
            for _ in 0..<16 { try await fake.say(.data(exchange: 1, endsMessage: true, bytes: bytes)) }
            #expect(!(await fake.hears(.reset(exchange: 1, .closed), within: .milliseconds(300))))
            // The window is exactly full. One more frame is tolerated.
            for _ in 0..<2 { try await fake.say(.data(exchange: 1, endsMessage: true, bytes: bytes)) }
            #expect(await fake.hears(.reset(exchange: 1, .closed)))
            for _ in 0..<16 { #expect(try await exchange.receive() == bytes) }
            #expect(await ending(of: exchange) == .closed)
            try await eventually("it is forgotten") { node.transport.stats.openExchanges == 0 }
        }

        @Test("A fragmented message of 1 MiB is accepted, one more byte causes a reset", arguments: [0, 1])
        func largestMessage(extra: Int) async throws {
            let (node, context) = (try RunningNode(), try RawContext())
            let fake = try FakeDialler(context, to: node.address)
            try await fake.greet()
            try await fake.say(.open(exchange: 1, .replication))
            let exchange = try await node.accept()
            let fragment = [UInt8](repeating: 3, count: 32_768)
            for index in 0..<32 {
                try await fake.say(.data(exchange: 1, endsMessage: extra == 0 && index == 31, bytes: fragment))
                // Waits for the credit, which comes for each quarter of a window except the last.
                if index % 2 == 1, index < 31 { #expect(await fake.hears(.credit(exchange: 1, bytes: 2 * 33_792))) }
            }
            if extra > 0 {
                try await fake.say(.data(exchange: 1, endsMessage: true, bytes: [1]))
                #expect(await fake.hears(.reset(exchange: 1, .closed)))
                #expect(await ending(of: exchange) == .closed)
            } else {
                #expect(try await exchange.receive()?.count == 1 << 20)
            }
        }

        @Test("More credit than was used causes a reset", arguments: [1, UInt32.max])
        func tooMuchCredit(bytes: UInt32) async throws {
            let (node, context) = (try RunningNode(), try RawContext())
            let fake = try FakeDialler(context, to: node.address)
            try await fake.greet()
            try await fake.say(.open(exchange: 1, .replication))
            let exchange = try await node.accept()
            for _ in 0..<2 { try await fake.say(.credit(exchange: 1, bytes: bytes)) }
            #expect(await fake.hears(.reset(exchange: 1, .closed)))
            #expect(await ending(of: exchange) == .closed)
        }

        @Test("When a dialling peer is gone, the node frees what that peer had not read")
        func deadDialler() async throws { try await loseDialler(isFreedWithin: Patience.time) }

        @Test("The node does so within 5 s")
        func measuredDeadDialler() async throws { try await loseDialler(isFreedWithin: .seconds(5)) }

        private func loseDialler(isFreedWithin time: Duration) async throws {
            let (node, context) = (try RunningNode(), try RawContext())
            let fake = try FakeDialler(context, to: node.address)
            try await fake.greet()
            var senders: [Task<ExchangeError?, Never>] = []
            for number in 1...5 {
                try await fake.say(.open(exchange: UInt32(number), .replication))
                let exchange = try await node.accept()
                senders.append(Task { await Self.fill(exchange, bytes: 60_000, Counted()) })
            }
            #expect(await fake.hears(.accepted(exchange: 5)))
            let start = ContinuousClock.now
            fake.socket.close()
            for sender in senders { #expect(await sender.value == .closed) }
            #expect(ContinuousClock.now - start < time)
            try await eventually("everything is free") { node.transport.stats.openExchanges == 0 }
        }

        // MARK: Helpers

        private static func sendForEver(
            from node: RunningNode, to address: PeerAddress, bytes: Int
        ) -> (Task<ExchangeError?, Never>, Counted) {
            let sent = Counted()
            let task = Task { () -> ExchangeError? in
                do throws(ExchangeError) {
                    let exchange = try await node.transport.exchange(on: .replication, with: address)
                    return await fill(exchange, bytes: bytes, sent)
                } catch {
                    return error
                }
            }
            return (task, sent)
        }

        private static func fill(_ exchange: any Exchange, bytes: Int, _ sent: Counted) async -> ExchangeError? {
            do throws(ExchangeError) {
                while true {
                    try await exchange.send(numbered(sent.value, bytes: bytes))
                    sent.increment()
                }
            } catch {
                return error
            }
        }

        private static func accept(on fake: FakeAcceptor, _ id: [UInt8]) async throws -> UInt32 {
            guard case .open(let number, _) = await fake.next() else { throw FakeDialler.NoWelcome() }
            try await fake.say(.accepted(exchange: number), to: id)
            return number
        }

        private struct Gathered {
            var cost: [UInt32: Int] = [:]
            var total: Int { cost.values.reduce(0, +) }
        }

        /// Answers each message, until none arrives for 300 ms after `least` bytes, or there is far too much data.
        private static func gather(
            _ fake: FakeAcceptor, moreThan least: Int, _ answer: (LinkMessage, Int) -> [(LinkMessage, [UInt8])]
        ) async throws -> Gathered {
            var got = Gathered()
            let deadline: ContinuousClock.Instant = .now + Patience.time
            while got.total < 4 << 20,
                let message = await fake.next(within: got.total > least ? .milliseconds(300) : deadline - .now)
            {
                var cost = 0
                if case .data(let number, _, let bytes) = message {
                    cost = bytes.count + ExchangeStream.frameCost
                    got.cost[number, default: 0] += cost
                }
                for (message, id) in answer(message, cost) { try await fake.say(message, to: id) }
            }
            return got
        }
    }
}
