internal import ACSReplicatedData
internal import Transport

/// This node's own place in the roster, and how it enters as a guest.
struct Admission: Sendable {
    /// Whether rounds of garbage collection may have taken place without this node.
    enum Past: Sendable {
        /// They have all waited for it.
        case member
        /// It has rows, and no other node knew its id at its start: it was restored or adopted, or stood alone.
        case newcomer
        /// It has left, or was evicted.
        case evicted
        /// It was evicted by a node whose own file may be an old one.
        case evictedUnproven
    }

    /// Donors that have refused todos of this node in a reconciliation under way.
    private var refusers: Set<NodeID> = []
    /// Since when the stored roster has this node as out.
    private(set) var outSince: EngineInstant?
    /// Lasts beyond the return to the roster, until all replicas have this node's watermark.
    private(set) var past = Past.member

    /// Whether this node has shown todos that the cluster has deleted, and may have more of them.
    var isStale: Bool { !refusers.isEmpty }

    /// Whether this node is out of the roster, and serves no clients until it is back.
    var isShutOut: Bool { outSince != nil && past != .evictedUnproven }

    mutating func begin(isNewcomer: Bool) { if isNewcomer { past = .newcomer } }

    mutating func noteRoster(_ roster: Roster, own: NodeID, at now: EngineInstant) {
        outSince = roster.isOut(own) ? outSince ?? now : nil
        if outSince != nil { past = roster.isOutUnproven(own) ? .evictedUnproven : .evicted }
    }

    /// All replicas run, and have this node's watermark and roster.
    mutating func noteAgreement() { if outSince == nil { past = .member } }

    mutating func noteRefusal(by donor: NodeID) { refusers.insert(donor) }

    /// A reconciliation that this node led has ended, well or not.
    mutating func walkEnded(with peer: NodeID) { refusers.remove(peer) }
}
