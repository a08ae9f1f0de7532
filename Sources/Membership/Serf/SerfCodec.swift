internal import Transport

/// Reads and writes Serf's messages: a type byte, then a MessagePack map whose keys are Go's field names.
///
///     00 leave intent    LTime, Node, Prune
///     01 join intent     LTime, Node
///     02 state           in a push/pull: EventLTime, Events, LTime, LeftMembers, QueryLTime, SenderFirst, StatusLTimes
///     03 user event      CC, LTime, Name, Payload
///     04 query           Addr, Filters, Flags (1 ack, 2 no gossip), ID, LTime, Name, Payload, Port, RelayFactor,
///                        SourceNode, Timeout in nanoseconds
///     05 response        Flags (1 ack), From, ID, LTime, Payload
///     06 name holder     in a response: `Member.serfFields` and Status, or nil
///     07 key request     in a query: Key
///     08 key response    in a response: Keys, Message, PrimaryKey, Result
///     09 relay           DestAddr {IP, Port, Zone}, DestName; a whole response follows
///
/// `SenderFirst` is an addition of this program; agents skip unknown keys.
package enum SerfCodec {
    private enum Kind: UInt8 {
        case leave = 0, join, state, event, query, response, nameHolder, keyRequest, keyResponse, relay
    }

    /// Decodes the payload of a user message.
    package static func decode(_ bytes: [UInt8]) throws(MembershipWireError) -> SerfMessage {
        guard let first = bytes.first else { throw .empty }
        var reader = MessagePackReader(bytes.dropFirst())
        let fields = try SerfFields(&reader)
        switch Kind(rawValue: first) {
        case .leave:
            return .intent(SerfIntent(kind: fields.prunes ? .prune : .leave, node: fields.node, time: fields.time))
        case .join: return .intent(SerfIntent(kind: .join, node: fields.node, time: fields.time))
        case .event:
            return .event(time: fields.time, name: fields.name, payload: fields.payload, coalesces: fields.coalesces)
        case .query: return .query(try fields.query())
        case .response: return .response(fields.response)
        case .relay:
            guard let inner = read(.response, bytes[reader.position...]) else { throw .invalidField("relayed") }
            return .relay(inner.response, to: try fields.address(), name: fields.node)
        case .state, .nameHolder, .keyRequest, .keyResponse, nil: throw .unsupported(first)
        }
    }

    /// Decodes the user state of a push/pull; `nil` if it is empty or invalid.
    package static func decodeState(_ bytes: [UInt8]) -> SerfState? { read(.state, bytes[...])?.state }

    /// The key in the payload of a key request; empty if there is none.
    package static func key(in payload: [UInt8]) -> [UInt8] { read(.keyRequest, payload[...])?.payload ?? [] }

    /// Whether a filter is a list of names (00, array) that has `name`. A filter by tag (01) never matches: its regular
    /// expression comes from the network, and could take any time.
    package static func filter(_ filter: [UInt8], admits name: String) -> Bool {
        var reader = MessagePackReader(filter.dropFirst())
        guard filter.first == 0, let count = try? reader.arrayHeader() else { return false }
        let names = try? (0..<count).map { _ in try reader.bytes() }
        return names?.contains(Array(name.utf8)) ?? false
    }

    private static func read(_ kind: Kind, _ bytes: ArraySlice<UInt8>) -> SerfFields? {
        var reader = MessagePackReader(bytes.dropFirst())
        return bytes.first == kind.rawValue ? try? SerfFields(&reader) : nil
    }

    // MARK: - Encoding

    /// Encodes the payload of a user message.
    package static func encode(_ message: SerfMessage) -> [UInt8] {
        switch message {
        case .intent(let intent):
            var fields: [String: MessagePackValue] = ["LTime": .number(intent.time), "Node": .text(intent.node)]
            if intent.kind != .join { fields["Prune"] = .bool(intent.kind == .prune) }
            return map(intent.kind == .join ? .join : .leave, fields)
        case .event(let time, let name, let payload, let coalesces):
            return map(
                .event,
                ["CC": .bool(coalesces), "LTime": .number(time), "Name": .text(name), "Payload": .bytes(payload)])
        case .query(let query): return encode(query)
        case .response(let response):
            return map(
                .response,
                [
                    "Flags": .unsigned(response.isAck ? 1 : 0), "From": .text(response.from),
                    "ID": .number(response.id), "LTime": .number(response.time), "Payload": .bytes(response.payload),
                ])
        case .relay(let response, let address, let name):
            let place = MessagePackValue.map([
                "IP": .bytes(address.hostBytes), "Port": .number(address.port), "Zone": .text(""),
            ])
            return map(.relay, ["DestAddr": place, "DestName": .text(name)]) + encode(.response(response))
        }
    }

    private static func encode(_ query: SerfQuery) -> [UInt8] {
        let flags: UInt64 = (query.wantsAck ? 1 : 0) | (query.isGossiped ? 0 : 2)
        let filters: MessagePackValue = query.filters.isEmpty ? .none : .array(query.filters.map { .bytes($0) })
        return map(
            .query,
            [
                "Addr": .bytes(query.address.hostBytes), "Filters": filters, "Flags": .unsigned(flags),
                "ID": .number(query.id), "LTime": .number(query.time), "Name": .text(query.name),
                "Payload": .bytes(query.payload), "Port": .number(query.address.port),
                "RelayFactor": .number(query.relayFactor),
                "SourceNode": .text(query.sourceNode), "Timeout": .number(query.timeoutNanoseconds),
            ])
    }

    /// Encodes the user state of a push/pull. This program keeps no user events, so the state has none.
    package static func encode(_ state: SerfState) -> [UInt8] {
        map(
            .state,
            [
                "EventLTime": .number(state.eventTime), "LTime": .number(state.memberTime),
                "LeftMembers": .array(state.leftMembers.map { .text($0) }), "QueryLTime": .number(state.queryTime),
                "SenderFirst": .bool(state.isSenderFirst),
                "StatusLTimes": .map(state.statusTimes.mapValues { .unsigned($0) }),
            ])
    }

    /// The answer to `_serf_conflict`; `nil`: no known member has the name.
    static func encode(nameHolder member: Member?) -> [UInt8] {
        guard let member else { return [Kind.nameHolder.rawValue] + MessagePackValue.none.encoded }
        var fields = member.serfFields
        fields["Status"] = .unsigned(member.serfStatusNumber)
        return map(.nameHolder, fields)
    }

    /// The answer to a key request.
    static func encode(keys: [String], objection: String?) -> [UInt8] {
        map(
            .keyResponse,
            [
                "Keys": .array(keys.map { .text($0) }), "Message": .text(objection ?? ""),
                "PrimaryKey": .text(keys.first ?? ""), "Result": .bool(objection == nil),
            ])
    }

    private static func map(_ kind: Kind, _ fields: [String: MessagePackValue]) -> [UInt8] {
        [kind.rawValue] + MessagePackValue.map(fields).encoded
    }
}
