import Keys
import Transport

@testable import ACSCluster
@testable import ACSMembership
@testable import ACSReplication

extension WireSample {
    static let ping = MembershipMessage.ping(
        PingBody(sequence: 70_000, node: "north", source: addressV4, sourceNode: "office"))

    static func membership() throws -> [WireSample] {
        typealias Key = MemberTags.Key
        let tags = MemberTags([
            Key.http: "http://192.0.2.1:8080", Key.version: "0.7.0", Key.channels: "mr",
            Key.replication: "4-5", Key.node: "\(nodeA)", Key.role: "node",
            Key.cluster: ClusterTag(name: "shops", id: 0xabc, stage: .founded).text, Key.transport: "udp",
            Key.rpc: "1", Key.declaration: "0123abcd", Key.idle: "30",
        ])
        let member = AliveBody(incarnation: 300, node: "north", address: addressV4, meta: try tags.meta())
        let accusation = AccusationBody(incarnation: 300, node: "north", from: "office")
        let indirect = IndirectPingBody(
            sequence: 7, target: addressV6, node: "south", wantsNack: true, source: addressV4, sourceNode: "office")
        let ack = MembershipMessage.ack(AckBody(sequence: 70_000, payload: [1, 2, 3]))
        let datagrams: [(String, MembershipMessage)] = [
            ("ping", ping), ("indirect-ping", .indirectPing(indirect)), ("ack", ack), ("nack", .nack(sequence: 7)),
            ("suspect", .suspect(accusation)), ("alive", .alive(member)), ("dead", .dead(accusation)),
            ("user", .user([9, 8, 7])),
        ]
        let lists = cases(of: PushPullNode.State.self).map { state -> (String, MembershipMessage) in
            let other = AliveBody(incarnation: 1, node: "south", address: addressV6)
            let nodes = [PushPullNode(member: member, state: .alive), PushPullNode(member: other, state: state)]
            let list = PushPull(isJoin: state == .alive, nodes: nodes, userState: [5, 6], seenHost: addressV4.host)
            return ("push-pull-\(state)", .pushPull(list))
        }
        let streamed = lists + [("ping", ping), ("ack", ack), ("error", .error("no")), ("user", .user([9, 8, 7]))]
        let stages = cases(of: ClusterStage.self).map { stage in
            WireSample(
                "tags/cluster-\(stage)", ClusterTag(name: "shops", id: 0xabc, stage: stage),
                encode: { Array($0.text.utf8) }, decode: { ClusterTag(String(decoding: $0, as: UTF8.self)) })
        }
        let meta = WireSample("tags/all", tags, encode: { try $0.meta() }, decode: { MemberTags(meta: $0) })
        return datagrams.map(datagram) + streamed.map(onStream) + stages + [meta]
    }

    private static func datagram(_ name: String, _ message: MembershipMessage) -> WireSample {
        WireSample(
            "membership/\(name)", message, encode: { MemberlistCodec.encode($0) },
            decode: { try MemberlistCodec.decode($0) })
    }

    private static func onStream(_ name: String, _ message: MembershipMessage) -> WireSample {
        WireSample("membership/stream-\(name)", message) { message in
            MemberlistCodec.encodeStream(message)
        } decode: { bytes in
            MemberlistCodec.streamEnd(bytes[...]) == .complete(bytes.count)
                ? try MemberlistCodec.decodeStream(bytes) : nil
        }
    }

    static func keys() throws -> [WireSample] {
        let key = try clusterKey()
        let names = [KeyName(of: key), KeyName(number: 0x0a0b_0c0d)]
        let requests: [(String, KeyRequest)] = [
            ("look", .look), ("claim", .claim), ("add", .change(.add(key), ticket: 77)),
            ("use", .change(.use(names[1]), ticket: 77)), ("remove", .change(.remove(names[1]), ticket: 77)),
        ]
        var messages = requests.map { ($0, KeyMessage.question($1, receiver: "north", sealing: names[0])) }
        messages.append(("answer", .answer(KeyAnswer(names: names, ticket: 78))))
        let objections: [KeyAnswer.Objection: String] = [
            .acceptsClear: "acceptsClear", .fixedKey: "fixedKey", .noRoom: "noRoom", .lacksKey: "lacksKey",
            .sealsWithKey: "sealsWithKey", .overtaken: "overtaken", .cannotSave: "cannotSave",
        ]
        messages += try cases(of: KeyAnswer.Objection.self).map {
            ("answer-\(try unwrap(objections[$0]))", .answer(KeyAnswer(names: names, ticket: 78, objection: $0)))
        }
        return messages.map { WireSample("keys/\($0)", $1, encode: { $0.encoded }, decode: { KeyMessage($0) }) }
    }
}
