internal import Transport

/// This node's own place in the roster: how it enters as a guest, and how it leaves for good.
struct Admission: Sendable {
    /// The waits after the first, second and further walks with one peer whose mark stays different. The peer's disk may be
    /// full, and every node would walk with it.
    private static let waits: [Duration] = [0.05, 0.2, 1, 2, 4, 8, 16, 32, 64].map { .seconds($0) }

    /// Donors that have refused todos of this node in a walk under way.
    private var refusers: Set<NodeID> = []
    /// For each peer the walks since the marks were last equal, and the earliest time of the next one.
    private var attempts: [NodeID: (count: Int, next: EngineInstant)] = [:]
    /// The peer of the walk that `beginsWalk` has allowed.
    private var walkingWith: NodeID?
    /// The operator has told this node to leave for good.
    private(set) var isRetiring = false
    /// Since when the stored roster has this node as out.
    private(set) var outSince: EngineInstant?
    /// A peer has all data of this retiring node, and knows that it is out.
    private(set) var isRetired = false

    /// Whether this node has shown todos that the cluster has deleted, and may have more of them.
    var isStale: Bool { !refusers.isEmpty }

    mutating func setRetiring(_ isRetiring: Bool) {
        (self.isRetiring, isRetired, attempts) = (isRetiring, false, [:])
    }

    mutating func noteRoster(isOut: Bool, at now: EngineInstant) { outSince = isOut ? outSince ?? now : nil }

    mutating func forget(_ peers: Set<NodeID>) { for peer in peers { attempts[peer] = nil } }

    mutating func noteRefusal(by donor: NodeID) { refusers.insert(donor) }

    /// Whether to walk with a peer whose heartbeat has this mark. One such walk runs at a time.
    mutating func beginsWalk(with peer: NodeID, mark: UInt32, own: UInt32, at now: EngineInstant) -> Bool {
        guard mark != own || (outSince != nil && !isRetired) else {
            attempts[peer] = nil
            return false
        }
        let (count, next) = attempts[peer] ?? (0, now)
        guard walkingWith == nil, next <= now else { return false }
        // A node that is out serves no clients, so it does not wait for long.
        let wait = Self.waits[min(count, outSince == nil ? Self.waits.count - 1 : 2)]
        (attempts[peer], walkingWith) = ((count + 1, now + wait), peer)
        return true
    }

    /// A walk that this node led has ended; `outcome` is `nil` after a failure. Returns whether the node may return to the
    /// roster.
    mutating func walkEnded(with peer: NodeID, _ outcome: WalkOutcome?, began: EngineInstant) -> Bool {
        refusers.remove(peer)
        if walkingWith == peer { walkingWith = nil }
        guard let outcome, let outSince else { return false }
        if isRetiring, outSince <= began, outcome.isPeerSynced, outcome.isHandedOver, outcome.hasPeerRoster {
            isRetired = true
        }
        return !isRetiring && !outcome.isBehind
    }
}
