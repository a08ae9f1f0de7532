import Keys
import Transport

@testable import ACSZMQWire
@testable import TransportZMQ

extension WireSample {
    private static let publisher: UInt64 = 0x0a0b_0c0d_0e0f_1011

    static func zmq() throws -> [WireSample] {
        let cluster = try clusterName()
        let hello = Hello(
            versions: 2...2, stream: publisher, port: 7946, publishPort: 7947, publishHost: addressV6.host,
            cluster: cluster, features: Hello.allFeatures)
        let welcome = Hello(versions: 2...3, stream: publisher, port: 7946, publishPort: 0, features: 1)
        let messages: [(String, LinkMessage)] = [
            ("hello", .hello(hello)), ("welcome", .welcome(welcome)),
            ("refusal", .refusal(versions: 2...3, cluster: cluster)),
            ("unicast", .unicast(.membership, message: [1, 2])),
            ("unicasts", .unicasts(.replication, messages: [[1, 2], [3]])),
            ("relays", .relays(.replication, messages: [[4, 5]])), ("subscribed", .subscribed), ("ping", .ping),
            ("arrived", .arrived(bytes: 70_000)), ("open", .open(exchange: 258, .replication)),
            ("accepted", .accepted(exchange: 258)), ("data", .data(exchange: 258, endsMessage: false, bytes: [6])),
            ("last-data", .data(exchange: 258, endsMessage: true, bytes: [7])),
            ("credit", .credit(exchange: 258, bytes: 70_000)), ("end", .end(exchange: 258)),
        ]
        let resets = cases(of: LinkMessage.ResetReason.self).map {
            ("reset-\($0)", LinkMessage.reset(exchange: 258, $0))
        }
        let links = (messages + resets).map { name, message in
            WireSample("zmq/\(name)", message, encode: { $0.encoded() }, decode: { try LinkMessage.decode($0) })
        }
        let batch = [BroadcastFrame.Message(bytes: [1, 2]), BroadcastFrame.Message(bytes: [3], excluded: [77, 78])]
        let broadcasts =
            cases(of: Channel.self).map { broadcast("\($0)", .messages($0, sequence: 9, batch)) } + [
                broadcast("for-nodes", .messages(.replication, sequence: 9, batch), isForNodes: true),
                broadcast("beat", .beat(StreamHeads(membership: 5, replication: 300))),
            ]
        let key = try clusterKey()
        return try links + broadcasts + [
            curveKeys("links", CurveKeys(linksWith: key)),
            curveKeys("broadcasts", CurveKeys(broadcastsWith: key, of: cluster)),
        ]
    }

    private static func broadcast(_ name: String, _ content: BroadcastFrame.Content, isForNodes: Bool = false)
        -> WireSample
    {
        WireSample("zmq/broadcast-\(name)", BroadcastFrame(stream: publisher, content: content)) { frame in
            switch frame.content {
            case .beat(let heads): return BroadcastFrame.beat(version: 2, stream: frame.stream, heads: heads)
            case .messages(let channel, let sequence, let messages):
                var packer = BroadcastPacker(
                    channel: channel, isForNodes: isForNodes, version: 2, stream: frame.stream, maxFrameBytes: 16_384)
                var last = sequence - 1
                for message in messages { _ = packer.add(message.bytes, excluding: message.excluded, sequence: &last) }
                return try unwrap(packer.flush(sequence: &last))
            }
        } decode: { bytes in
            try BroadcastFrame.decode(bytes)
        }
    }

    /// libzmq does the handshake, with the public keys that each node derives from the cluster key.
    private static func curveKeys(_ name: String, _ keys: CurveKeys) throws -> WireSample {
        let publicKeys = try ["server", "client"].flatMap { side in
            try unwrap(Mirror(reflecting: keys).descendant(side, "publicKey") as? [UInt8])
        }
        return WireSample("zmq/curve-\(name)", computed: publicKeys)
    }
}
