/// The state that Serf adds to memberlist. A cluster without agents and without Serf's RPC sends none of it.
struct SerfLayer: Sendable {
    /// Whether a living member is an agent, or serves Serf's RPC.
    var isInUse: Bool
    /// The other members that agents have listed lately, and that may be nodes with this cluster's data.
    var listedNodes: Set<String> = []
    /// Whether the timer for a push/pull with agents runs.
    var willAskAgents = false
    /// Whether this node has sent its leave intent, but not its farewell.
    var delaysFarewell = false
    var intents = Intents()
    var events = RecentMessages()
    var queries = RecentMessages()
    /// The cluster's clocks when this node joined. An earlier message may be a recorded one.
    var joinedAt: (member: UInt64, query: UInt64)?

    /// Whether push/pulls carry a state. The clocks must outlive the agents: a new agent continues them.
    var hasState: Bool { isInUse || [intents.clock, events.clock, queries.clock].contains { $0.time > 1 } }
}
