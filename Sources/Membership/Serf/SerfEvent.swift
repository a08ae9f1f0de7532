/// Something that Serf's messages have brought. Names come from the network, and may have any characters.
package enum SerfEvent: Hashable, Sendable {
    /// An operator has run `serf event`. This program only passes the event on.
    case userEvent(name: String, byteCount: Int)
    /// A member has asked a query.
    case query(name: String, from: String)
    /// A member has acknowledged the query of `SerfCommand.ping`. The same ack may come more than once.
    case acknowledged(id: UInt32, by: String)
    /// An operator has run `serf keys`. Reply with `SerfCommand.answer` or `.refuse`.
    case keysAsked(SerfKeyRequest)
}

/// An order to the part of the engine that speaks Serf.
package enum SerfCommand: Sendable {
    /// Makes a failed member `left` on all members. A member that runs refutes this.
    case forceLeave(String, prunes: Bool)
    /// Asks all members for an ack.
    case ping(id: UInt32, timeout: Duration)
    /// `keys`: base64, the sealing key first; empty unless the request lists them. `objection`: why the request failed.
    /// The engine passes the request on to the other members only now.
    case answer(SerfKeyRequest, keys: [String], objection: String?)
    /// Refuses the request, and does not pass it on. A node that accepts clear messages must do so: it would seal the
    /// request of a stranger, or send a key in clear.
    case refuse(SerfKeyRequest, objection: String)
}

/// One of the queries of `serf keys`. Printing and reflection do not show the key.
package struct SerfKeyRequest: Hashable, Sendable, CustomReflectable {
    /// The name of the query.
    package enum Action: String, Sendable {
        case list = "_serf_list-keys"
        case install = "_serf_install-key"
        case use = "_serf_use-key"
        case remove = "_serf_remove-key"
    }

    /// What the operator wants.
    package let action: Action
    let query: SerfQuery

    /// The key, of any length; empty if the query has none.
    package var key: [UInt8] { SerfCodec.key(in: query.payload ?? []) }

    /// Shows only the action.
    package var customMirror: Mirror { Mirror(self, children: ["action": action]) }
}
