internal import Transport

/// Whether comparisons have proved that this node has the cluster's data. `PeerStanding` records the comparisons, and
/// `ReplicationEngine+Synced` has the rule.
struct SyncProof: Sendable {
    /// Comparisons that began before this instant prove nothing.
    private(set) var since = EngineInstant.zero
    private(set) var holds = false
    /// The proof has held at some time since the start.
    private(set) var hasHeld = false

    mutating func give() { (holds, hasHeld) = (true, true) }

    /// This node may lack rows that earlier comparisons could not show.
    mutating func void(at now: EngineInstant) { (since, holds) = (now, false) }

    /// Whether a comparison that counts has shown that the data of this peer is here.
    func covers(_ standing: PeerStanding) -> Bool { standing.coveredUntil.map { $0 >= since } ?? false }
}
