internal import ACSMembership

/// The node behind an `RPCServer`. The server's callbacks never block, and any thread may call them.
protocol RPCNode: Sendable {
    /// Whether membership runs. A starting node may wait a few seconds before it answers.
    func hasStarted() async -> Bool
    /// The members to show, including this node.
    func members() async -> [RPCMember]
    /// The sections of `serf info`. `serf rtt` needs `name` in the section `agent`.
    func stats() async -> [String: [String: String]]
    /// A member's network coordinate in Serf's layout; `nil` if the node has none.
    func coordinate(of name: String) async -> MessagePackValue?
    /// Declares that a member has left. `prune` also removes the member from the list.
    func forceLeave(_ name: String, prune: Bool) async
    /// Begins a graceful stop. The client's answer is already sent.
    func leave() async
    /// Reports each answering member once. Returns after `time`, or on cancellation.
    func pingAll(within time: Duration, onAck: @escaping @Sendable (String) -> Void) async
    /// Reports changes of members until it is cancelled.
    func watchMembers(_ onEvent: @escaping @Sendable (RPCMember.Event, RPCMember) -> Void) async
    /// Reports recent log lines, and then new ones until it is cancelled. A line has no line break.
    func watchLog(from level: RPCLogLevel, _ onLine: @escaping @Sendable (String) -> Void) async
}

/// The levels of `serf monitor`, in Serf's spelling.
enum RPCLogLevel: String, Sendable {
    case trace, debug, info, warn, err
}
