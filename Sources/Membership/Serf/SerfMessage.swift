package import Transport

/// One of Serf's messages: the payload of a memberlist user message. `SerfCodec` has the format.
package enum SerfMessage: Hashable, Sendable {
    case intent(SerfIntent)
    /// `serf event`.
    case event(time: UInt64, name: String, payload: [UInt8]?, coalesces: Bool)
    case query(SerfQuery)
    case response(SerfResponse)
    /// The receiver passes the response on to that member.
    case relay(SerfResponse, to: PeerAddress, name: String)
}

/// A member joins or leaves on purpose. An agent shows a member as `failed` if it ends without a leave intent.
package struct SerfIntent: Hashable, Sendable {
    /// What the member does.
    package enum Kind: Hashable, Sendable {
        case join, leave
        /// The member leaves, and the others forget it at once.
        case prune
    }

    var kind: Kind
    var node: String
    /// The Lamport time of the member clock. The latest intent about a member counts.
    var time: UInt64
}

/// A question to all members.
package struct SerfQuery: Hashable, Sendable {
    /// The query of `serf reachability`. It wants only acks.
    static let pingName = "_serf_ping"
    /// An agent asks who has its name. The agent quits unless most answers name its address.
    static let conflictName = "_serf_conflict"

    /// The Lamport time of the query clock.
    var time: UInt64
    var id: UInt32
    /// Where the responses go.
    var address: PeerAddress
    var sourceNode: String
    var name: String
    var payload: [UInt8]?
    /// Encoded conditions. Only a member that meets all of them responds.
    var filters: [[UInt8]] = []
    var wantsAck = false
    var isGossiped = true
    var timeoutNanoseconds: UInt64 = 0
    /// Through how many other members an agent sends its response again.
    var relayFactor: UInt8 = 0
}

/// A member's ack of a query, or its answer.
package struct SerfResponse: Hashable, Sendable {
    /// The time and the id of the query.
    var time: UInt64
    var id: UInt32
    var from: String
    var isAck: Bool
    var payload: [UInt8]?
}

/// Serf's part of a push/pull: its three Lamport clocks, and the latest intents.
package struct SerfState: Hashable, Sendable {
    var memberTime: UInt64
    var eventTime: UInt64
    var queryTime: UInt64
    /// The time of each member's last join intent.
    var statusTimes: [String: UInt64] = [:]
    /// Each name stands for a leave intent, one step after the member's status time.
    var leftMembers: [String] = []
    /// This program lists itself first. An agent lists the members in any order.
    var isSenderFirst = false
}
