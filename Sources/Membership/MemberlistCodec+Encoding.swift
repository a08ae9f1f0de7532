internal import Transport

extension MemberlistCodec {
    /// Encodes a message for a datagram. Push/pulls and errors belong on streams only, and are encoded as there.
    package static func encode(_ message: MembershipMessage) -> [UInt8] {
        switch message {
        case .ping(let body): return encode(body)
        case .indirectPing(let body): return encode(body)
        case .ack(let body):
            return map(.ack, [("Payload", { $0.write(body.payload) }), ("SeqNo", { $0.write(body.sequence) })])
        case .nack(let sequence): return map(.nack, [("SeqNo", { $0.write(sequence) })])
        case .suspect(let body): return encode(body, as: .suspect)
        case .dead(let body): return encode(body, as: .dead)
        case .alive(let body):
            return map(.alive, memberFields(body, nameKey: "Node"))
        case .pushPull(let body): return encode(body)
        case .error(let text): return map(.error, [("Error", { $0.write(text) })])
        case .user(let payload): return [Kind.user.rawValue] + payload
        }
    }

    /// Encodes a message for a stream. Only a user message differs from that in a datagram: its length stands in front.
    package static func encodeStream(_ message: MembershipMessage) -> [UInt8] {
        guard case .user(let payload) = message else { return encode(message) }
        return map(.user, [("UserMsgLen", { $0.write(UInt64(payload.count)) })]) + payload
    }

    /// A map's key, and what writes its value.
    private typealias Field = (key: String, write: (inout MessagePackWriter) -> Void)

    private static func encode(_ body: PingBody) -> [UInt8] {
        let fields: [Field] = [("Node", { $0.write(body.node) }), ("SeqNo", { $0.write(body.sequence) })]
        return map(.ping, fields + sourceFields(body.source, body.sourceNode))
    }

    private static func encode(_ body: IndirectPingBody) -> [UInt8] {
        let fields: [Field] = [
            ("Nack", { $0.write(body.wantsNack) }), ("Node", { $0.write(body.node) }),
            ("Port", { $0.write(body.target.port) }), ("SeqNo", { $0.write(body.sequence) }),
        ]
        let target: Field = ("Target", { $0.write(body.target.hostBytes) })
        return map(.indirectPing, fields + sourceFields(body.source, body.sourceNode) + [target])
    }

    private static func encode(_ body: AccusationBody, as kind: Kind) -> [UInt8] {
        map(
            kind,
            [
                ("From", { $0.write(body.from) }), ("Incarnation", { $0.write(body.incarnation) }),
                ("Node", { $0.write(body.node) }),
            ])
    }

    private static func encode(_ body: PushPull) -> [UInt8] {
        var writer = MessagePackWriter(prefix: [Kind.pushPull.rawValue])
        var header: [Field] = [
            ("Join", { $0.write(body.isJoin) }), ("Nodes", { $0.write(UInt64(body.nodes.count)) }),
        ]
        // This key is an addition of this program; memberlist skips unknown keys.
        if let host = body.seenHost {
            header.append(("Seen", { $0.write(PeerAddress(host: host, port: 0).hostBytes) }))
        }
        header.append(("UserStateLen", { $0.write(UInt64(body.userState.count)) }))
        write(header, to: &writer)
        for node in body.nodes {
            write(memberFields(node.member, nameKey: "Name", state: node.state), to: &writer)
        }
        writer.writeUnframed(body.userState)
        return writer.bytes
    }

    /// The fields of a member, sorted by key. `Name` and `Node` both sort between `Meta` and `Port`, so one order
    /// serves an alive message and a push/pull entry. Only the latter has a state.
    private static func memberFields(
        _ body: AliveBody, nameKey: String, state: PushPullNode.State? = nil
    ) -> [Field] {
        let prefix: [UInt8] = body.isMapped ? [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff] : []
        var fields: [Field] = [
            ("Addr", { $0.write(prefix + body.address.hostBytes) }), ("Incarnation", { $0.write(body.incarnation) }),
            ("Meta", { $0.write(body.meta) }), (nameKey, { $0.write(body.node) }),
            ("Port", { $0.write(body.address.port) }),
        ]
        if let state { fields.append(("State", { $0.write(state.rawValue) })) }
        return fields + [("Vsn", { $0.write(body.versions) })]
    }

    private static func sourceFields(_ source: PeerAddress?, _ node: String) -> [Field] {
        var fields: [Field] = []
        if let source { fields.append(("SourceAddr", { $0.write(source.hostBytes) })) }
        if !node.isEmpty { fields.append(("SourceNode", { $0.write(node) })) }
        if let source { fields.append(("SourcePort", { $0.write(source.port) })) }
        return fields
    }

    private static func map(_ kind: Kind, _ fields: [Field]) -> [UInt8] {
        var writer = MessagePackWriter(prefix: [kind.rawValue])
        write(fields, to: &writer)
        return writer.bytes
    }

    private static func write(_ fields: [Field], to writer: inout MessagePackWriter) {
        writer.writeMapHeader(fields.count)
        for field in fields {
            writer.write(field.key)
            field.write(&writer)
        }
    }
}
