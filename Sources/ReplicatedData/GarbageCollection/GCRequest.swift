package import Transport

/// What garbage collection asks of a store. `ReplicaGC.carryOut` has the rules. Each request is part of one transaction.
package enum GCRequest: Hashable, Sendable {
    /// Join this roster with the stored one. Replace the other parts, if they are given. See `GCState.hasKnownCluster`.
    case amend(
        Roster, absences: VersionVector? = nil, hasKnownCluster: Bool = false, comparisons: SavedComparisons? = nil)
    /// Remember this for the next start.
    case keep(SavedTime)
    /// The same for `GCState.meeting`.
    case noteMeeting(GCState.Meeting)
    /// Add these to `GCState.fetchedSites`.
    case noteFetched(FetchedSites)
    /// A reconciliation has brought the state of a peer. Collect, if its watermark is the prepared one.
    case meet(GCState)
    /// A whole reconciliation has brought all rows of a peer. Join its superseded creates with the stored ones.
    case noteSuperseded(VersionVector)
    /// A heartbeat has shown that a peer has this replica's watermark.
    case confirmWatermark
    /// Begin a round if a tombstone is due, or go on with the stored one.
    case open(Round.Plan)
    /// Save that these replicas have had their visit.
    case noteVisits(Set<NodeID>)
    /// All replicas have had their visit. Raise the watermark, and remove a page of the chosen tombstones.
    case close(pageSize: Int)
    /// Only note whether a tombstone has this age.
    case survey(age: Duration)
    /// This replica has all that the leader had. Keep the proposal until the leader has collected.
    case prepare(Proposal, ResurrectionFilter.Generation)
    /// A donor has refused the rows with these keys and these stamps of presence. Rescue the todos now, and remove
    /// the tombstones when the watermark is here.
    case forget([EncodedRow])
    /// The same refusal from a donor whose watermark this node doubts. If it names todos of this replica, all rows stay.
    case dispute([EncodedRow])
    /// A whole reconciliation has ended that began at this generation. Take over the donor's watermark.
    case enter(Watermark, ResurrectionFilter.Generation)
}

/// The answer to a `GCRequest`.
package enum GCAnswer: Hashable, Sendable {
    /// The request is carried out, and has removed these rows.
    case done(removed: [RowHeader])
    /// The replica has changed since the generation. Nothing was done.
    case outdated
    /// The donor has refused this many todos, and they stay.
    case kept(Int)
    /// The donor has refused living rows that cannot be deleted ones. They stay, and travel once the watermark is here.
    case spared(Int, removed: [RowHeader])
    /// The round has further tombstones to choose. Open it again.
    case choosing
    /// The visits can begin. `hasBacklog`: the round leaves due tombstones to the next one.
    case opened(Proposal?, hasBacklog: Bool)
    /// The round has removed these tombstones. `hasMore`: close it again.
    case closed(Proposal?, hasMore: Bool)

    /// The rows that a rejoining replica has given up.
    package var removed: [RowHeader] {
        switch self {
        case .done(let removed), .spared(_, let removed): removed
        case .outdated, .kept, .choosing, .opened, .closed: []
        }
    }
}

/// The change that one round makes on every replica.
package struct Proposal: Hashable, Sendable {
    /// The watermark afterwards.
    package let watermark: Watermark
    /// The tombstones to remove; empty if they are too many for a message. A row that has changed meanwhile stays.
    package let tombstones: [EncodedRow]

    /// Creates a proposal from its parts.
    package init(watermark: Watermark, tombstones: [EncodedRow]) {
        self.watermark = watermark
        self.tombstones = tombstones
    }

    /// What the replicas of one site get.
    package func restricted(to site: SiteID) -> Self {
        Self(watermark: watermark.restricted(to: site), tombstones: tombstones.filter { $0.key.isVisible(at: site) })
    }
}
