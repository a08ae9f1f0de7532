internal import Transport

/// The requests that wait at this node, and the confirmations of writes that it gets and owes.
struct Waits: Sendable {
    struct Entry: Sendable {
        let id: UInt64
        let wait: Wait
        let began: EngineInstant
        /// Meanwhile this node has given rows up as a guest. Peers then confirm its stream without those rows.
        var isGivenUp: Bool = false
    }

    /// A writer wants to know when its stream is in this node's store.
    struct Debt: Sendable {
        let wanted: ReplicationMessage.StreamHead
        var told: UInt64 = 0
    }

    /// Questions and answers may get lost.
    static let askInterval: Duration = .milliseconds(100)
    /// A writer asks about a number this far beyond its head. Its peers then confirm each commit up to there, without
    /// a further question.
    static let lookahead: UInt64 = 64

    var entries: [Entry] = []
    var latest: LatestWaits = LatestWaits()
    /// See `ReplicationEngine.limitWaits`.
    var deadline: EngineInstant?
    /// How far each peer has stored this node's stream.
    var confirmed: [NodeID: UInt64] = [:]
    /// The same for replicas that are no peers. Their failure would go unnoticed, so this lapses when nothing waits.
    var relayed: [NodeID: UInt64] = [:]
    /// See `listConfirmedHeads`. It is stored only to reuse its memory.
    private(set) var confirmedHeads: [UInt64] = []
    var debts: [NodeID: Debt] = [:]
    /// The number of this node's stream in the last question for confirmations.
    var askedHead: UInt64 = 0
    /// When the questions are repeated; `nil`: nothing waits. Time-outs are noticed then too.
    var nextAsk: EngineInstant?
    /// When the store last passed a row over. The streams have counted it, so they prove nothing until a later comparison.
    var passedOverAt: EngineInstant?

    /// Whether a reconciliation that begins now has to count as a comparison.
    var needComparisons: Bool { !latest.rounds.isEmpty || entries.contains { $0.wait.isCatchUp } }

    func areCutShort(at now: EngineInstant) -> Bool { deadline.map { $0 <= now } ?? false }

    /// Looks the replicas up in `confirmed`, once for all waits.
    mutating func listConfirmedHeads(of replicas: [NodeID]) {
        confirmedHeads.removeAll(keepingCapacity: true)
        for node in replicas { confirmedHeads.append(confirmed[node] ?? relayed[node] ?? 0) }
    }

    mutating func confirm(upTo head: UInt64, by node: NodeID) { confirmed[node] = max(confirmed[node] ?? 0, head) }

    func invariants(peers: [NodeID], ownHead: UInt64) -> KeyValuePairs<String, Bool> {
        [
            "only peers confirm, and no more than was sent": confirmed.allSatisfy {
                peers.contains($0) && $1 <= ownHead
            },
            "each wait has a time-out": entries.isEmpty || nextAsk != nil,
        ]
    }

    mutating func forget(_ node: NodeID) { (confirmed[node], debts[node]) = (nil, nil) }
}
