internal import Transport

/// A member in Serf's terms.
extension Member {
    /// Whether the member is another program, such as a Serf agent. An agent holds no data.
    package var isAgent: Bool { nodeID == nil }

    /// The status that `serf members` shows. Serf shows a suspect as alive.
    package var serfStatus: String { (status == .suspect ? .alive : status).rawValue }

    var serfStatusNumber: UInt64 {
        switch status {
        case .alive, .suspect: 1
        case .leaving: 2
        case .left: 3
        case .failed: 4
        }
    }

    /// The fields of Serf's `Member` without `Status`, which is a number in queries and a text in the RPC.
    package var serfFields: [String: MessagePackValue] {
        [
            "Name": .text(name), "Addr": .bytes(address.hostBytes), "Port": .number(address.port),
            "Tags": .map(tags.values.mapValues { .text($0) }),
            "ProtocolMin": .number(versions.protocolMin), "ProtocolMax": .number(versions.protocolMax),
            "ProtocolCur": .number(versions.protocolCurrent), "DelegateMin": .number(versions.delegateMin),
            "DelegateMax": .number(versions.delegateMax), "DelegateCur": .number(versions.delegateCurrent),
        ]
    }
}

extension MemberTags {
    /// Whether the member is an agent, or serves Serf's RPC.
    var usesSerf: Bool { nodeID == nil || values[Key.rpc] != nil }
}

extension PushPull {
    /// The sender's own entry. `nil` in the list of an agent, which does not say who has sent it.
    var sender: PushPullNode? { SerfCodec.decodeState(userState)?.isSenderFirst == false ? nil : nodes.first }
}
