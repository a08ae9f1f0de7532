internal import ACSReplicatedData
internal import Transport

/// This node's own place in the roster, and whether it is rejoining. See DESIGN.md, "Rejoining".
struct Admission: Sendable {
    /// Whether rounds of garbage collection may have taken place without this node.
    enum Past: Sendable {
        /// As far as its file knows, every round has waited for it.
        case member
        /// It has rows, and no other node knew its id at its start: it was restored or adopted, or stood alone.
        case newcomer
        /// It has left, or was evicted.
        case evicted
        /// It was evicted by a node with neither proof nor majority, whose own file may be an old one.
        case evictedUnproven
    }

    /// An eviction spreads faster than the watermark of the node that has ordered it. If that node is out too, the
    /// replicas may agree for a moment without it.
    private static let watermarkDelay: Duration = .seconds(3)

    private var earliestAgreement: EngineInstant = .zero
    /// Since when the stored roster has this node as out.
    private(set) var outSince: EngineInstant?
    /// Lasts beyond the return to the roster, until all replicas have this node's watermark.
    private(set) var past: Past = .member

    var isOut: Bool { outSince != nil }

    /// Whether this node is out of the roster by an order that it has to believe.
    var isShutOut: Bool { isOut && past != .evictedUnproven }

    /// An evicted node without peers cannot rejoin, and serves like any node that is cut off.
    func isRejoining(hasPeers: Bool) -> Bool { isShutOut && hasPeers }

    mutating func noteNewcomer() { past = .newcomer }

    mutating func noteRoster(_ roster: Roster, own: NodeID, at now: EngineInstant) {
        if isOut { earliestAgreement = now + Self.watermarkDelay }
        outSince = roster.isOut(own) ? outSince ?? now : nil
        if isOut { past = roster.isOutUnproven(own) ? .evictedUnproven : .evicted }
    }

    /// All replicas run, and have this node's watermark and roster.
    mutating func noteAgreement(at now: EngineInstant) { if !isOut, now >= earliestAgreement { past = .member } }
}
