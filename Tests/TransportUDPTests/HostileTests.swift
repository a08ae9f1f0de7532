import ACSTestSupport
import CACSSockets
import Foundation
import Keys
import Testing
import Transport

@testable import TransportUDP

/// Packets and connections from senders that are not nodes, and what an eavesdropper can see.
@Suite("Hostile and foreign traffic", .serialized)
struct HostileTests {
    private static let keyBytes = [UInt8](1...32)
    /// The hello of a dialler that wants a replication exchange.
    private static let clearHello: [UInt8] = [0xd4, 1, 1, 7] + Array("default".utf8) + [1]

    @Test("10,000 random and mutated packets do no harm", arguments: [false, true])
    func randomPackets(isKeyed: Bool) async throws {
        let key = isKeyed ? try ClusterKey(Self.keyBytes) : nil
        try await withTransports([key, key]) { nodes in
            let socket = try RawSocket()
            var generator = SeededGenerator(seed: 3)
            let start = ContinuousClock.now
            let valid = PacketCodec.encode([[8, 1, 2], [0xd1, 3], [4] + [UInt8](repeating: 1, count: 60)])
            let seal = key.map { PacketSeal($0, of: .standard) }
            var nonce = PacketNonce()
            for round in 0..<10_000 {
                nonce.advance()
                var bytes = seal?.seal(valid, nonce: nonce) ?? valid
                if round % 2 == 0 {
                    bytes = (0..<Int.random(in: 0..<100, using: &generator)).map { _ in
                        .random(in: 0...255, using: &generator)
                    }
                } else {
                    for _ in 0..<3 {
                        bytes[Int.random(in: bytes.indices, using: &generator)] ^= .random(
                            in: 1...255, using: &generator)
                    }
                    bytes.removeLast(Int.random(in: 0..<10, using: &generator))
                }
                socket.send(bytes, to: nodes[0].boundAddress)
                if round % 50 == 0 { try await Task.sleep(for: .milliseconds(1)) }
            }
            try await eventually("an honest message arrives") {
                // The flood may still fill the socket's buffer.
                nodes[1].send([8, 77], on: .membership, to: nodes[0].boundAddress)
                return nodes[0].arrivals(on: .membership).takeNow().contains { $0.message == [8, 77] }
            }
            if isKeyed { #expect(nodes[0].arrivals(on: .replication).takeNow().isEmpty) }
            // Each refusal is reported once, and each of a few causes once a second, however slow the machine is.
            let seconds = (ContinuousClock.now - start) / .seconds(1)
            #expect(Double(nodes[0].events.takeNow().count) < 20 + 4 * seconds)
        }
    }

    @Test("A node takes the 1,400 bytes of a released one, and sends at most 1,200")
    func packetSizes() async throws {
        let key = try ClusterKey(Self.keyBytes)
        try await withTransports([key]) { nodes in
            let (node, socket) = (nodes[0], try RawSocket())
            let message = [UInt8](repeating: 8, count: 1_400 - PacketSeal.overheadBytes)
            let packet = PacketSeal(key, of: .standard).seal(message, nonce: .init(start: 1, count: 1, random: 1))
            socket.send(packet, to: node.boundAddress)
            try await eventually("it arrives") {
                node.arrivals(on: .membership).takeNow().contains { $0.message == message }
            }
            node.send(Array(message.prefix(node.maxMessageBytes)), on: .replication, to: socket.address)
            #expect(try await socket.next().count == 1_200)
        }
    }

    @Test("A captured packet does not show the message, and cannot be opened after a change")
    func capture() async throws {
        let key = try ClusterKey(Self.keyBytes)
        try await withTransports([key, key]) { nodes in
            let socket = try RawSocket()
            let secret = Array("a secret text that nobody may read".utf8)
            nodes[0].send(secret, on: .replication, to: socket.address)
            var packet = try await socket.next()
            #expect(packet.first == 2 && packet.count == secret.count + 1 + PacketSeal.overheadBytes)
            for start in 0..<(secret.count - 4) {
                #expect(!packet.indices.contains { packet[$0...].starts(with: secret[start..<(start + 4)]) })
            }
            socket.send(packet, to: nodes[1].boundAddress)
            try await eventually("the unchanged packet is opened") {
                nodes[1].arrivals(on: .replication).takeNow().contains { $0.message == secret }
            }
            packet[40] ^= 1
            socket.send(packet, to: nodes[1].boundAddress)
            try await eventually("the changed packet is refused") {
                nodes[1].events.takeNow().contains(.refused(.otherKey, socket.address))
            }
            #expect(nodes[1].arrivals(on: .replication).takeNow().isEmpty)
        }
    }

    @Test("Recorded packets are accepted once, from any address")
    func replays() async throws {
        let key = try ClusterKey(Self.keyBytes)
        try await withTransports([key, key]) { nodes in
            let recorder = try RawSocket()
            for number in 0..<20 as Range<UInt8> {
                nodes[0].send([8, number], on: .membership, to: recorder.address)
                nodes[0].send([number], on: .replication, to: recorder.address)
            }
            var packets: [[UInt8]] = []
            var messageCount = 0
            try await eventually("all packets are recorded") {
                let packet = recorder.receive()
                if !packet.isEmpty {
                    packets.append(packet)
                    let content = PacketSeal(key, of: .standard).open(packet[...]) ?? []
                    messageCount += PacketCodec.decode(content[...]).parts.count
                }
                return messageCount >= 40
            }
            let senders = [recorder, try RawSocket()]
            for round in 0..<100 {
                for packet in packets { senders[round % 2].send(packet, to: nodes[1].boundAddress) }
                try await Task.sleep(for: .milliseconds(1))
            }
            try await eventually("the repetitions are dropped") {
                nodes[1].stats.drops[.replayed] ?? 0 >= 90 * packets.count
            }
            let arrived = Channel.allCases.flatMap { nodes[1].arrivals(on: $0).takeNow().map(\.message) }
            #expect(arrived.count == 40 && Set(arrived).count == 40)
            // The receiver still accepts new packets of the sender.
            nodes[0].send([8, 99], on: .membership, to: nodes[1].boundAddress)
            try await eventually("a new packet is accepted") {
                nodes[1].arrivals(on: .membership).takeNow().contains { $0.message == [8, 99] }
            }
        }
    }

    @Test("Membership messages in clear have memberlist's format")
    func clearBytes() async throws {
        try await withTransports([nil]) { nodes in
            let socket = try RawSocket()
            nodes[0].send([8, 1], on: .membership, to: socket.address)
            #expect(try await socket.next() == [8, 1])
        }
    }

    @Test("Random bytes on connections do no harm", arguments: [false, true])
    func randomStreams(isKeyed: Bool) async throws {
        let key = isKeyed ? try ClusterKey(Self.keyBytes) : nil
        try await withTransports([key, key]) { nodes in
            var generator = SeededGenerator(seed: 9)
            for round in 0..<300 {
                let starts: [[UInt8]] = [Self.clearHello, [0xd8, 1, 1], [8], [0xff], []]
                let bytes = starts[round % 5] + (0..<200).map { _ in UInt8.random(in: 0...255, using: &generator) }
                RawStream(nodes[0].boundAddress)?.write(bytes)
            }
            try await eventually("a member still gets in") { await Self.works(from: nodes[1], to: nodes[0]) }
        }
    }

    @Test(
        "A dial to a server of another protocol reports the right error",
        arguments: [
            ([UInt8]("HTTP/1.1 400 Bad Request\r\n\r\n".utf8), ExchangeError.otherTransport),
            ([0xff, 0, 0, 0, 0, 0, 0, 0, 1, 0x7f], .otherTransport), ([0xd4, 9], .otherVersion),
            ([0xdf, 2], .otherVersion), ([0xdf, 1], .otherKey),
        ])
    func foreignServer(answer: [UInt8], expected: ExchangeError) async throws {
        for isKeyed in [false, true] where !(isKeyed && answer[0] == 0xd4) {
            let server = try RawServer(answer)
            try await withTransports([isKeyed ? try ClusterKey(Self.keyBytes) : nil]) { nodes in
                do throws(ExchangeError) {
                    _ = try await nodes[0].exchange(on: .replication, with: server.address)
                    Issue.record("an exchange with something else")
                } catch {
                    #expect(error == expected)
                }
            }
        }
    }

    @Test("A node with a key answers a clear memberlist stream with memberlist's error")
    func memberlistError() async throws {
        try await withTransports([try ClusterKey(Self.keyBytes)]) { nodes in
            let stream = try #require(RawStream(nodes[0].boundAddress))
            stream.write([8, 0, 0, 0, 1, 5])
            var answer: [UInt8] = []
            try await eventually("the error comes") {
                answer += stream.read()
                return String(decoding: answer, as: UTF8.self).contains("remote state is not encrypted")
            }
            #expect(answer.starts(with: [0x0d, 0x81, 0xa5]))
        }
    }

    @Test("A dialler with an unknown version is refused with the reason")
    func otherVersion() async throws {
        try await withTransports([nil]) { nodes in
            let stream = try #require(RawStream(nodes[0].boundAddress))
            stream.write([0xd4, 2, 9] + Self.clearHello.dropFirst(3))
            var answer: [UInt8] = []
            try await eventually("the reason comes") {
                answer += stream.read()
                return answer == [0xdf, 2]
            }
        }
    }

    @Test("A message in two parts arrives although the peer keeps its stream open")
    func lateEnd() async throws {
        let counter = LookCounter(messageBytes: 100_000)
        try await withTransports([nil], membershipStreamEnd: counter.end) { nodes in
            let stream = try #require(RawStream(nodes[0].boundAddress))
            stream.write([UInt8](repeating: 8, count: 99_999))
            try await eventually("the first part is there") { counter.bytes >= 99_999 }
            stream.write([9])
            #expect(try await Self.accept(nodes[0], .membership).receive()?.count == 100_000)
        }
    }

    @Test("Silent strangers keep no member out", arguments: [false, true])
    func silentStrangers(isKeyed: Bool) async throws {
        let key = isKeyed ? try ClusterKey(Self.keyBytes) : nil
        try await withTransports([key, key], handshakeTimeout: .seconds(60), maxExchanges: 4) { nodes in
            let strangers = (0..<300).map { _ in RawStream(nodes[0].boundAddress) }
            for _ in 0..<3 {
                let exchange = try await nodes[1].exchange(on: .replication, with: nodes[0].boundAddress)
                exchange.close()
            }
            // At most 256 connections are in their handshake. The three closed exchanges may still be in their
            // farewell.
            try await eventually("only handshakes are left") { nodes[0].stats.openExchanges <= 256 }
            #expect(strangers.allSatisfy { $0 != nil })
            #expect(nodes[0].stats.refusals.isEmpty)
        }
    }

    @Test("An empty message ends the exchange")
    func emptyMessages() async throws {
        try await withTransports([nil]) { nodes in
            let stream = try #require(RawStream(nodes[0].boundAddress))
            stream.write(Self.clearHello + [0, 0, 0, 1, 9])
            let exchange = try await Self.accept(nodes[0], .replication)
            stream.write([UInt8](repeating: 0, count: 40))
            #expect(try await exchange.receive() == [9])
            await #expect(throws: ExchangeError.closed) { _ = try await exchange.receive(within: Patience.time) }
        }
    }

    @Test("A peer that sends but never reads is cut off while messages for it are unsent")
    func sendingOnly() async throws {
        try await withTransports([nil], idleTimeout: .milliseconds(500)) { nodes in
            let stream = try #require(RawStream(nodes[0].boundAddress))
            stream.write(Self.clearHello)
            let exchange = try await Self.accept(nodes[0], .replication)
            let sending = Task { () -> ExchangeError? in
                do throws(ExchangeError) {
                    while true { try await exchange.send([UInt8](repeating: 1, count: 100_000)) }
                } catch {
                    return error
                }
            }
            let drips = Task {
                while !Task.isCancelled {
                    stream.write([0, 0, 0, 1, 7])
                    try await Task.sleep(for: .milliseconds(20))
                }
            }
            #expect(await sending.value == .closed)
            drips.cancel()
        }
    }

    @Test("Bytes that arrive after a close are not searched for messages")
    func afterClose() async throws {
        let counter = LookCounter(messageBytes: 10)
        try await withTransports([nil], membershipStreamEnd: counter.end) { nodes in
            var stream = RawStream(nodes[0].boundAddress)
            stream?.write([UInt8](repeating: 8, count: 10))
            let exchange = try await Self.accept(nodes[0], .membership)
            #expect(try await exchange.receive()?.count == 10)
            exchange.close()
            try await eventually("the node has closed its side") { stream?.hasEnded == true }
            let before = counter.bytes
            for _ in 0..<20 { stream?.write([UInt8](repeating: 8, count: 100)) }
            stream = nil
            try await eventually("the node has read everything") { nodes[0].stats.openExchanges == 0 }
            #expect(counter.bytes == before)
        }
    }

    private static func accept(_ node: UDPTransport, _ channel: Channel) async throws -> any Exchange {
        var exchange: (any Exchange)?
        try await eventually("an exchange is opened") {
            exchange = node.exchanges(on: channel).takeNow().first
            return exchange != nil
        }
        return try #require(exchange)
    }

    private static func works(from dialler: UDPTransport, to acceptor: UDPTransport) async -> Bool {
        _ = acceptor.exchanges(on: .replication).takeNow()
        return await (try? dialler.exchange(on: .replication, with: acceptor.boundAddress)) != nil
    }

    private func withTransports(
        _ keys: [ClusterKey?], membershipStreamEnd: @escaping StreamFraming.Finder = { _ in .invalid },
        handshakeTimeout: Duration = .milliseconds(500), idleTimeout: Duration = .seconds(30), maxExchanges: Int = 512,
        _ body: @Sendable ([UDPTransport]) async throws -> Void
    ) async throws {
        let nodes = try keys.map { key in
            var configuration = UDPTransportConfiguration()
            configuration.key = key
            (configuration.handshakeTimeout, configuration.idleTimeout) = (handshakeTimeout, idleTimeout)
            (configuration.maxExchanges, configuration.maxExchangesPerHost) = (maxExchanges, maxExchanges)
            configuration.membershipStreamEnd = membershipStreamEnd
            return try UDPTransport.bind(configuration)
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for node in nodes { group.addTask { try await node.run() } }
            defer { group.cancelAll() }
            try await body(nodes)
        }
    }
}
