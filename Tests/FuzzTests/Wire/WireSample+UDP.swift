import Keys
import Transport

@testable import ACSMembership
@testable import TransportKit
@testable import TransportUDP

extension WireSample {
    static func packets() throws -> [WireSample] {
        let (cluster, key) = (try clusterName(), try clusterKey())
        let probe = MemberlistCodec.encode(ping)
        let kinds = cases(of: PacketCodec.Kind.self).map { kind in
            WireSample("udp/part-\(kind)", kind) { kind in
                PacketCodec.encode([[kind.rawValue, 1, 2, 3]])
            } decode: { bytes in
                let part = PacketCodec.Part(channel: .replication, delivery: kind.delivery, message: [1, 2, 3])
                return PacketCodec.decode(bytes[...]).parts == [part] ? kind : nil
            }
        }
        let parts: [PacketCodec.Part] = [
            .init(channel: .membership, delivery: .unicast, message: probe[...]),
            .init(channel: .replication, delivery: .unicast, message: [1]),
            .init(channel: .replication, delivery: .broadcast(reachedEveryone: false), message: [2]),
            .init(channel: .replication, delivery: .broadcast(reachedEveryone: true), message: [3]),
        ]
        let compound = PacketCodec.encode([
            probe, [PacketCodec.Kind.unicast.rawValue, 1], [PacketCodec.Kind.broadcast.rawValue, 2],
            [PacketCodec.Kind.broadcastReachedEveryone.rawValue, 3],
        ])
        func packet(_ name: String, of cluster: ClusterName, key: ClusterKey?) -> WireSample {
            WireSample("udp/packet-\(name)", parts) { _ in
                let nonce = PacketNonce(start: 0x1234, count: 7, random: 0x5678)
                let body = key.map { PacketSeal($0, of: cluster).seal(compound, nonce: nonce) } ?? compound
                return ClusterLabel(cluster).header + body
            } decode: { bytes in
                var opener = PacketOpener(cluster, key: key)
                guard case .content(let content) = opener.open(bytes[...]) else { return nil }
                return PacketCodec.decode(content).parts
            }
        }
        return kinds + [
            packet("clear", of: .standard, key: nil), packet("labelled", of: cluster, key: nil),
            packet("sealed", of: cluster, key: key),
        ]
    }

    static func exchanges() throws -> [WireSample] {
        let cluster = try clusterName()
        let errors: [StreamProtocol.RefusalReason: ExchangeError] = [
            .otherKey: .otherKey, .otherVersion: .otherVersion, .tooMany: .closed,
            .otherCluster: .otherCluster(cluster),
        ]
        let wire = ExchangeSession.wire
        let refusals = cases(of: StreamProtocol.RefusalReason.self).map { reason in
            WireSample("udp/refusal-\(reason)", reason) { reason in
                reason == .otherCluster ? wire.refusal(by: cluster) : wire.refusal(reason)
            } decode: { bytes in
                try wire.error(ofRefusal: bytes[...]) == unwrap(errors[reason]) ? reason : nil
            }
        }
        let clear = try cases(of: Channel.self).flatMap(clearExchange)
        return try refusals + clear + [sealedExchange(), knock()]
    }

    /// One side of an exchange. It sends `message` and ends its direction, as soon as the handshake allows that.
    private struct Side {
        static let message = MemberlistCodec.encodeStream(WireSample.ping)

        private var session: ExchangeSession
        private(set) var channel: Channel?
        private(set) var heard: [[UInt8]] = []

        init(_ role: ExchangeSession.Role, key: Subkey? = nil) throws {
            session = ExchangeSession(
                role: role, cluster: try WireSample.clusterName(), key: key,
                membershipStreamEnd: { MemberlistCodec.streamEnd($0) })
        }

        mutating func start() throws -> [UInt8] { try written(session.start()) }

        mutating func answer(_ bytes: [UInt8]) throws -> [UInt8] {
            try written(session.receive(bytes) + session.look())
        }

        private mutating func written(_ outputs: [ExchangeSession.Output]) throws -> [UInt8] {
            var bytes: [UInt8] = []
            for output in outputs {
                switch output {
                case .write(let more): bytes += more
                case .established(let channel, let writer):
                    self.channel = channel
                    bytes += writer.frame(Self.message) + writer.end()
                case .message(let message): heard.append(message)
                case .ended: break
                case .replayed, .redial, .failed: throw Misread(description: "an exchange ends with \(output)")
                }
            }
            return bytes
        }
    }

    /// All that the dialler and the acceptor write, by turns.
    private static func turns(on channel: Channel, key: Subkey?) throws -> [[UInt8]] {
        var dialler = try Side(.dialler(channel), key: key)
        var acceptor = try Side(.acceptor, key: key)
        let hello = try dialler.start()
        let answer = try acceptor.start() + acceptor.answer(hello)
        let proof = try dialler.answer(answer)
        return [hello, answer, proof, try acceptor.answer(proof)]
    }

    private static func clearExchange(on channel: Channel) throws -> [WireSample] {
        let written = try turns(on: channel, key: nil)
        let directions: [(String, [UInt8], ExchangeSession.Role)] = [
            ("dialler", written[0] + written[2], .acceptor), ("acceptor", written[1] + written[3], .dialler(channel)),
        ]
        return directions.map { name, bytes, listener in
            WireSample("udp/exchange-\(channel)-\(name)", [Side.message]) { _ in
                bytes
            } decode: { bytes in
                var side = try Side(listener)
                _ = try side.start() + side.answer(bytes)
                return side.channel == channel ? side.heard : nil
            }
        }
    }

    /// The four turns of a sealed exchange, in a row.
    ///
    /// No session can read a recording, since it has its own random bytes in the keys. So this decoder follows the
    /// comment of `StreamSession`. It has to read both the release's exchange and that of two present sessions.
    private static func sealedExchange() throws -> WireSample {
        let key = try clusterKey().subkey(for: .exchanges, of: clusterName())
        let frames: [[UInt8]] = [[1], [Channel.replication.rawValue], Side.message, [], Side.message, []]
        return WireSample("udp/exchange-sealed", frames, isReproducible: false) { _ in
            try turns(on: .replication, key: key).flatMap { $0 }
        } decode: { bytes in
            var reader = ByteReader(bytes)
            let hello = Array(try reader.slice(9 + 32))
            let answer = Array(try reader.slice(2 + 32))
            guard hello.starts(with: [0xd8, 1, 1, 5] + "shops".utf8), answer.starts(with: [0xd8, 1]) else { return nil }
            func direction(_ number: UInt8) throws -> SecretStream {
                let subkey = key.derived(from: hello + answer + [number])
                return try unwrap(SecretStream(receivingWith: subkey, header: Array(try reader.slice(24))))
            }
            func frame(of stream: SecretStream) throws -> [UInt8] {
                let length = Int(try reader.integer(UInt32.self))
                let (message, isLast) = try unwrap(stream.pull(try reader.slice(length)))
                return try unwrap(isLast == message.isEmpty ? message : nil)
            }
            let toDialler = try direction(2)
            let proof = try frame(of: toDialler)
            let toAcceptor = try direction(1)
            let rest = try [toAcceptor, toAcceptor, toAcceptor, toDialler, toDialler].map(frame)
            return reader.isAtEnd ? [proof] + rest : nil
        }
    }

    /// The acceptor's answer to a knock. A knock has random bytes, and nodes read only its length and its beginning.
    private static func knock() throws -> WireSample {
        let (cluster, key) = (try clusterName(), try clusterKey())
        let foreign = ForeignStreams(ForeignSeal(cluster, keyring: Keyring(key: key)))
        let beginning: [UInt8] = [0x0a, 0, 0, 0, 44, 1] + "acs?".utf8
        return WireSample("udp/knock", [0xd9] as [UInt8], isReproducible: false) { _ in
            // A processor without AES cannot knock, but still has to answer.
            ForeignSeal.isAvailable ? Knock.bytes(sealedBy: foreign) : beginning + Array(repeating: 0, count: 39)
        } decode: { bytes in
            var acceptor = try Side(.acceptor, key: key.subkey(for: .exchanges, of: cluster))
            return try acceptor.answer(ClusterLabel(cluster).header + bytes)
        }
    }
}
