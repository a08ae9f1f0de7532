package import Transport

/// One memberlist message without the layers that carried it (compound, checksum, sealing).
package enum MembershipMessage: Hashable, Sendable {
    case ping(PingBody)
    case indirectPing(IndirectPingBody)
    case ack(AckBody)
    /// A helper reports that the target of this indirect ping did not answer. This also shows that the helper can be
    /// reached.
    case nack(sequence: UInt32)
    case suspect(AccusationBody)
    case alive(AliveBody)
    case dead(AccusationBody)
    case pushPull(PushPull)
    /// The other side of a stream gives the reason why it gives up.
    case error(String)
    /// An application's own bytes; Serf's messages travel this way.
    case user([UInt8])
}

/// Asks the node with the name `node` to answer.
package struct PingBody: Hashable, Sendable {
    /// Comes back in the ack.
    package var sequence: UInt32
    /// The name of the pinged node. If it is empty, any node that listens there answers.
    package var node: String
    /// The address for the ack; `nil` for the address that the ping came from.
    package var source: PeerAddress?
    /// The sender's name; may be empty.
    package var sourceNode = ""
}

/// Asks a helper to ping `target`: the indirect probe of SWIM §3.1.
package struct IndirectPingBody: Hashable, Sendable {
    /// The asker's sequence number, which comes back in the ack or nack.
    package var sequence: UInt32
    /// The address that the helper pings.
    package var target: PeerAddress
    /// The target's name.
    package var node: String
    /// Whether the asker wants a nack if the target does not answer (Lifeguard §4).
    package var wantsNack = true
    /// The address for the answer; `nil` for the address that the request came from.
    package var source: PeerAddress?
    /// The asker's name; may be empty.
    package var sourceNode = ""
}

/// The answer to a ping, direct or passed on by a helper.
package struct AckBody: Hashable, Sendable {
    /// The sequence number of the ping.
    package var sequence: UInt32
    /// `Coordinate.payload`; `nil` unless a member uses Serf.
    package var payload: [UInt8]?
}

/// The node `from` says that `node` does not answer or has failed. If both are the same node, it says farewell.
package struct AccusationBody: Hashable, Sendable {
    /// The incarnation of `node` that is accused.
    package var incarnation: UInt32
    /// The name of the accused node.
    package var node: String
    /// The name of the accuser.
    package var from: String
}

/// A member's description of itself.
package struct AliveBody: Hashable, Sendable {
    /// The member's incarnation; a higher one replaces the description.
    package var incarnation: UInt32
    package var node: String
    /// Port 0 means the receiver's own port.
    package var address: PeerAddress
    /// The encoded tags (`MemberTags`); a foreign node may send any bytes.
    package var meta: [UInt8]?
    /// The version bytes of the wire, which `ProtocolVersions` reads.
    package var versions = ProtocolVersions.current.bytes
    /// Whether an IPv4 address has 16 bytes on the wire, as that of an agent which listens on all interfaces. The form
    /// must stay: agents compare addresses by their bytes.
    var isMapped = false
}

/// One side's whole member list, sent on a stream.
package struct PushPull: Hashable, Sendable {
    /// Whether the side that opened the stream wants to join.
    package var isJoin: Bool
    /// The members. This program lists itself first.
    package var nodes: [PushPullNode]
    /// An encoded `SerfState`; empty unless a member has used Serf.
    package var userState: [UInt8] = []
    /// In an answer: the host that the request came from. It shows the requester how others see it.
    package var seenHost: PeerAddress.Host?
}

/// One member in a push/pull.
package struct PushPullNode: Hashable, Sendable {
    /// A member's state, with its number on the wire.
    package enum State: UInt8, Hashable, Sendable {
        case alive = 0
        case suspect = 1
        case dead = 2
        case left = 3
    }

    /// Name, address, meta, incarnation and versions.
    package var member: AliveBody
    /// The member's state in the sender's view.
    package var state: State
}
