import ACSTestSupport
import Keys
import Testing
import Transport
import TransportKit

@testable import TransportUDP

@Suite("Streams of foreign agents", .enabled(if: ForeignSeal.isAvailable, "needs AES in libsodium"))
struct ForeignStreamTests {
    /// The sessions of one node, in which time stands still.
    private struct Node {
        let cluster: ClusterName
        let ring: Keyring
        let shared: ForeignStreams

        init(_ key: ClusterKey?, cluster: ClusterName = .standard, hasAES: Bool = true) {
            (self.cluster, ring) = (cluster, Keyring(key: key))
            shared = ForeignStreams(ForeignSeal(cluster, keyring: ring, hasAES: hasAES))
        }

        /// The outputs of a new session for `bytes`, as text. A message is its type and its size.
        func hear(_ bytes: [UInt8], as role: ExchangeSession.Role = .acceptor, readBytes: Int = .max) -> [String] {
            var session = ExchangeSession(
                role: role, cluster: cluster, keys: StreamKeys(ring, for: .exchanges, of: cluster), foreign: shared,
                membershipStreamEnd: { _ in .invalid })
            _ = session.start()
            let reads = stride(from: 0, to: bytes.count, by: readBytes).map { bytes[$0...].prefix(readBytes) }
            return (reads.flatMap { session.receive($0) } + session.receiveEnd()).map { output in
                switch output {
                case .write(let bytes): "write \(bytes[0])"
                case .established: "open"
                case .message(let message): "\(message[0]) \(message.count)"
                case .ended: "ended"
                case .replayed: "replayed"
                case .redial: "agent"
                case .failed(let error, let refusal, _): refusal?.description ?? error.description
                }
            }
        }
    }

    private let limit = ExchangeSession.maxMessageBytes
    private let closed = ExchangeError.closed.description
    private let tooLarge = ExchangeError.tooLarge.description

    @Test("Golden streams give their plain message; encrypted ones only once", arguments: [1, Int.max])
    func golden(readBytes: Int) throws {
        let vectors = try Vectors.load().vectors.filter { $0.kind == "stream" }
        #expect(vectors.count > 8)
        for vector in vectors {
            let node = Node(vector.key == nil ? nil : try Vectors.key(), cluster: vector.cluster)
            let (bytes, type) = (try vector.bytes, try #require(vector.types?[0]))
            let words = node.hear(bytes, readBytes: readBytes).map { $0.prefix { $0 != " " } }
            #expect(words == ["open", "\(type)", "ended"], "\(vector.name)")
            guard vector.key != nil else { continue }
            #expect(node.hear(bytes) == ["replayed", closed])
            #expect(Node(nil, cluster: vector.cluster).hear(bytes) == ["sealed"])
            #expect(Node(try .random(), cluster: vector.cluster).hear(bytes) == ["otherKey"])
            #expect(Node(try Vectors.key(), cluster: vector.cluster, hasAES: false).hear(bytes) == ["otherVersion"])
        }
    }

    @Test("Decompression is bounded for a message, a connection, and all connections")
    func bombs() {
        let (node, bomb) = (Node(nil), MemberlistLayers.bomb)
        #expect(node.hear(bomb(limit + 1)) == ["open", tooLarge])
        #expect(node.hear(bomb(limit) + bomb(1)) == ["open", "8 \(limit)", tooLarge])
        #expect((0..<20).count { _ in node.hear(bomb(limit)).last == "ended" } == 7)
        #expect(node.hear(bomb(ForeignStreams.freeBytes)).last == "ended")
        for inner in [[], bomb(1)] { #expect(node.hear(MemberlistLayers.compressed(inner)) == ["open", closed]) }
    }

    @Test("Envelopes are bounded in size, in number, and over all connections")
    func envelopes() throws {
        let node = Node(try .random())
        func envelope(_ count: Int) -> [UInt8] { node.shared.envelope([UInt8](repeating: 6, count: count)) }
        #expect(node.hear([0x0a, 0xff, 0xff, 0xff, 0xff]) == [tooLarge])
        #expect(node.hear(envelope(limit + 1)) == [tooLarge])
        for _ in 0..<3 { #expect(node.hear(envelope(limit)) == ["open", "6 \(limit)", "ended"]) }
        #expect(node.hear(envelope(limit), readBytes: 65_536) == ["tooManyExchanges"])
        #expect(node.hear(envelope(1) + envelope(2)) == ["open", "6 1", closed])
    }

    @Test("An envelope carries neither a user message nor a hello")
    func forbidden() throws {
        let node = Node(try .random())
        #expect(node.hear(node.shared.envelope([8, 1])) == [closed])
        #expect(node.hear(node.shared.envelope([ExchangeSession.clearHello, 1, 1])) == [closed])
    }

    @Test("A compressed error about keys means another key")
    func keyErrors() throws {
        let error = MemberlistLayers.compressed(BareStream.error("No installed keys could decrypt the message"))
        let (node, expected) = (Node(try .random()), [ExchangeError.otherKey.description])
        #expect(Node(nil).hear(error, as: .dialler(.membership)) == expected)
        #expect(node.hear(error, as: .knocker) == expected)
        #expect(node.hear(node.shared.envelope(error), as: .knocker) == expected)
    }

    @Test("A knock tells agents and nodes apart", arguments: [1, Int.max])
    func knocks(readBytes: Int) throws {
        let node = Node(try .random())
        let answers: [([UInt8], String)] = [
            (node.shared.envelope(try Vectors.bytes(named: "stream_ack_compressed")), "agent"),
            (Knock.bytes(sealedBy: node.shared), closed), ([], closed),
            (BareStream.error(BareStream.remoteNotEncrypted), ExchangeError.otherKey.description),
            ([Knock.welcome], "write \(ExchangeSession.sealedHello)"),
            ([0xff], ExchangeError.otherTransport.description),
        ]
        for (answer, expected) in answers {
            #expect(node.hear(answer, as: .knocker, readBytes: readBytes).first == expected)
        }
        for other in [Node(nil), Node(try .random()), Node(node.ring.first.key, hasAES: false)] {
            let heard = other.hear(Knock.bytes(sealedBy: node.shared), readBytes: readBytes)
            #expect(heard.first == "write \(Knock.welcome)")
        }
    }
}
