internal import Transport

/// This node's own place in the roster, and how it enters as a guest.
struct Admission: Sendable {
    /// Whether rounds of collection may have taken place without this node.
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

    /// The waits after the first, second and further walks with one peer whose mark stays different. The peer's disk may be
    /// full, and every node would walk with it.
    private static let waits: [Duration] = [0.05, 0.2, 1, 2, 4, 8, 16, 32, 64].map { .seconds($0) }

    /// Donors that have refused todos of this node in a walk under way.
    private var refusers: Set<NodeID> = []
    /// For each peer the walks since the marks were last equal, and the earliest time of the next one.
    private var attempts: [NodeID: (count: Int, next: EngineInstant)] = [:]
    /// The peer of the walk that `beginsWalk` has allowed.
    private var walkingWith: NodeID?
    /// Since when the stored roster has this node as out.
    private(set) var outSince: EngineInstant?
    /// Lasts beyond the return to the roster, until all replicas have this node's floor.
    private(set) var past = Past.member

    /// Whether this node has shown todos that the cluster has deleted, and may have more of them.
    var isStale: Bool { !refusers.isEmpty }

    /// Whether this node is out of the roster, and serves no clients until it is back.
    var isShutOut: Bool { outSince != nil && past != .evictedUnproven }

    mutating func begin(isNewcomer: Bool) { if isNewcomer { past = .newcomer } }

    /// The next walks need not wait.
    mutating func hasten() { attempts = [:] }

    mutating func noteRoster(_ roster: Roster, own: NodeID, at now: EngineInstant) {
        outSince = roster.isOut(own) ? outSince ?? now : nil
        if outSince != nil { past = roster.isOutUnproven(own) ? .evictedUnproven : .evicted }
    }

    /// All replicas run, and have this node's floor and roster.
    mutating func noteAgreement() { if outSince == nil { past = .member } }

    mutating func forget(_ peers: Set<NodeID>) { for peer in peers { attempts[peer] = nil } }

    mutating func noteRefusal(by donor: NodeID) { refusers.insert(donor) }

    /// Whether to walk with a peer whose heartbeat has this mark. One such walk runs at a time. `isRetired`: this node
    /// does not try to return to the roster.
    mutating func beginsWalk(with peer: NodeID, mark: UInt32, own: UInt32, isRetired: Bool, at now: EngineInstant)
        -> Bool
    {
        guard mark != own || (outSince != nil && !isRetired) else {
            attempts[peer] = nil
            return false
        }
        let (count, next) = attempts[peer] ?? (0, now)
        guard walkingWith == nil, next <= now else { return false }
        // A node that is out serves no clients, so it does not wait for long.
        let wait = Self.waits[min(count, isShutOut || mark == own ? 2 : Self.waits.count - 1)]
        (attempts[peer], walkingWith) = ((count + 1, now + wait), peer)
        return true
    }

    /// A walk that this node led has ended, well or not.
    mutating func walkEnded(with peer: NodeID) {
        refusers.remove(peer)
        if walkingWith == peer { walkingWith = nil }
    }
}
