/// Reads and writes single memberlist messages: a type byte, then a MessagePack map whose keys are Go's field names.
///
///     00 ping           Node, SeqNo u32, SourceAddr?, SourceNode?, SourcePort?
///     01 indirect ping  Nack, Node, Port u16, SeqNo u32, SourceAddr?, SourceNode?, SourcePort?, Target
///     02 ack            Payload bytes or nil, SeqNo u32
///     03 suspect        From, Incarnation u32, Node
///     04 alive          Addr, Incarnation u32, Meta bytes or nil, Node, Port u16, Vsn 6 bytes
///     05 dead           From, Incarnation u32, Node
///     06 push/pull      streams only: map {Join, Nodes, Seen?, UserStateLen}, one map per node, UserStateLen bytes
///                       node: Addr, Incarnation, Meta, Name, Port, State, Vsn
///     08 user           datagram: all that follows; stream: map {UserMsgLen}, then as many bytes
///     0b nack           SeqNo u32
///     0d error          streams only: Error
///
/// Fields marked `?` are left out when empty. Addresses are 4 bytes for IPv4 and 16 for IPv6. Keys are written sorted.
/// The transport removes compounds (07), compression (09), sealing on streams (0a), checksums (0c) and labels (f4). This
/// codec refuses them as `.unsupported`. Bytes after a datagram's message are ignored, as in memberlist.
package enum MemberlistCodec {
    /// The first byte of a message.
    enum Kind: UInt8 {
        case ping = 0, indirectPing, ack, suspect, alive, dead, pushPull
        case user = 8
        case nack = 11
        case error = 13
    }

    /// Most members in one push/pull, as in memberlist. The engine bounds how many of them it keeps.
    package static let maxPushPullNodes = 1 << 20
    /// Largest message on a stream, in bytes. 65,536 members of 250 bytes each fit.
    package static let maxStreamBytes = 20 << 20

    /// Decodes one message from a datagram, or from one part of a compound.
    package static func decode(_ bytes: [UInt8]) throws(MembershipWireError) -> MembershipMessage {
        try decode(bytes[...], isStream: false)
    }

    /// Decodes one message from a stream. Push/pulls are accepted only here.
    package static func decodeStream(_ bytes: [UInt8]) throws(MembershipWireError) -> MembershipMessage {
        try decode(bytes[...], isStream: true)
    }

    private static func decode(
        _ bytes: ArraySlice<UInt8>, isStream: Bool
    ) throws(MembershipWireError) -> MembershipMessage {
        guard let first = bytes.first else { throw .empty }
        guard let kind = Kind(rawValue: first) else { throw .unsupported(first) }
        var reader = MessagePackReader(bytes.dropFirst())
        switch (kind, isStream) {
        case (.ping, _): return .ping(try ping(&reader))
        case (.indirectPing, false): return .indirectPing(try indirectPing(&reader))
        case (.ack, _): return .ack(try ack(&reader))
        case (.nack, false): return .nack(sequence: try ack(&reader).sequence)
        case (.suspect, false): return .suspect(try accusation(&reader))
        case (.dead, false): return .dead(try accusation(&reader))
        case (.alive, false): return .alive(try alive(&reader, nameKey: "Node").member)
        case (.user, false): return .user(Array(bytes.dropFirst()))
        case (.user, true): return .user(try streamUser(&reader, in: bytes))
        case (.pushPull, true): return .pushPull(try pushPull(&reader, in: bytes))
        case (.error, _): return .error(try errorText(&reader))
        case (.indirectPing, true), (.nack, true), (.suspect, true), (.dead, true), (.alive, true), (.pushPull, false):
            throw .unsupported(first)
        }
    }
}

/// Why bytes are not a message that this program accepts. The caller counts the message and drops it.
package enum MembershipWireError: Error, Hashable, Sendable {
    /// No bytes at all.
    case empty
    /// A message type or layer that this program does not support, or not at this place, such as a push/pull in a
    /// datagram.
    case unsupported(UInt8)
    /// The body is not MessagePack of the expected kind.
    case malformed(MessagePackError)
    /// The named field has an invalid value.
    case invalidField(String)
    /// The named count or length is above its limit.
    case tooLarge(String)
}
