import ACSTestSupport
import Keys
import Testing
import Transport

@testable import TransportUDP

@Suite("Foreign agents on sockets", .serialized, .enabled(if: ForeignSeal.isAvailable, "needs AES in libsodium"))
struct ForeignSocketTests {
    private let old: ClusterKey
    private let new: ClusterKey

    init() throws { (old, new) = (try .random(), try .random()) }

    @Test("Packets follow hints and traffic, and replication never travels in AES")
    func packets() async throws {
        try await withNode([.sealed(old)]) { node in
            let agent = try RawSocket()
            var seal = ForeignSeal(.standard, keyring: Keyring(key: old))
            func nextPacket() async throws -> [UInt8] {
                node.send([8, 1], on: .membership, to: agent.address)
                return try await agent.next()
            }
            func deliver(_ packet: [UInt8]?) async throws {
                agent.send(packet ?? [], to: node.boundAddress)
                try await eventually("it arrives") { !node.arrivals(on: .membership).takeNow().isEmpty }
            }
            #expect(try await nextPacket().first == PacketSeal.version)
            try await deliver(seal.seal(PacketCodec.encode([[0xd0, 1], [8, 2]])))
            node.send([1], on: .replication, to: agent.address)
            let answer = try await nextPacket()
            #expect(seal.open(answer[...]) == .success([8, 1]))
            try await eventually("both changes are dropped") { node.stats.drops[.unsupported] == 2 }
            #expect(node.arrivals(on: .replication).takeNow().isEmpty)
            try await deliver(PacketSeal(old, of: .standard).seal([8], nonce: .init(start: 1, count: 1, random: 1)))
            #expect(try await nextPacket().first == PacketSeal.version)
            node.introduce(agent.address, isForeign: true)
            #expect(try await nextPacket().first == ForeignSeal.version)
        }
    }

    @Test("An agent's exchange outlives the removal of a key, and is answered with the new key")
    func removal() async throws {
        try await withNode([.sealed(old), .sealed(new)]) { node in
            let agent = ForeignStreams(ForeignSeal(.standard, keyring: Keyring(key: new)))
            let (stream, question) = (try #require(RawStream(node.boundAddress)), agent.envelope([6, 1]))
            stream.write(question)
            let exchange = try #require(await node.exchanges(on: .membership).next()?.first)
            #expect(try await exchange.receive() == [6, 1])
            node.setKeyring(Keyring(key: new))
            try await exchange.send([6, 2])
            var answer: [UInt8] = []
            try await eventually("the answer comes") {
                answer += stream.read()
                return agent.open(answer.dropFirst(5), header: Array(answer.prefix(5))) == .success([6, 2])
            }
            RawStream(node.boundAddress)?.write(question)
            try await eventually("the recording is dropped") { node.stats.drops[.replayed] == 1 }
        }
    }

    @Test("A knock reaches a node that lacks the dialler's first key, and corrects a wrong hint")
    func ownNode() async throws {
        try await withNode([.sealed(new), .sealed(old)]) { dialler in
            try await withNode([.clear, .sealed(old)]) { acceptor in
                dialler.introduce(acceptor.boundAddress, isForeign: true)
                await #expect(throws: ExchangeError.otherTransport) {
                    _ = try await dialler.exchange(on: .replication, with: acceptor.boundAddress)
                }
                for channel in Channel.allCases {
                    try await dialler.exchange(on: channel, with: acceptor.boundAddress).send([0xee])
                    #expect(try await acceptor.exchanges(on: channel).next()?.first?.receive() == [0xee])
                }
                #expect(acceptor.stats.refusals.isEmpty)
            }
        }
    }

    @Test("After a knock an agent is dialled in AES")
    func redials() async throws {
        try await withNode([.sealed(old)]) { node in
            let keys = ForeignStreams(ForeignSeal(.standard, keyring: Keyring(key: old)))
            let agent = try RawServer(keys.envelope([Knock.ackType, 0x80]), keys.envelope([6, 3]))
            #expect(try await node.exchange(on: .membership, with: agent.address).receive() == [6, 3])
        }
    }

    private func withNode(_ entries: [Keyring.Entry], _ body: (UDPTransport) async throws -> Void) async throws {
        var configuration = UDPTransportConfiguration()
        configuration.keyring = try #require(Keyring(entries))
        let node = try UDPTransport.bind(configuration)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await node.run() }
            defer { group.cancelAll() }
            try await body(node)
        }
    }
}
