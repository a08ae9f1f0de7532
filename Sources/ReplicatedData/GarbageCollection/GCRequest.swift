package import Transport

/// What garbage collection asks of a store. `Fence.carryOut` has the rules. Each request is part of one transaction.
package enum GCRequest: Hashable, Sendable {
    /// Join this roster with the stored one. Replace the other parts, if they are given.
    case amend(
        Roster, absences: VersionVector? = nil, versions: SeenVersions? = nil, comparisons: SavedComparisons? = nil)
    /// Remember this for the next start.
    case keep(SavedTime)
    /// A reconciliation has brought the state of a peer. Collect, if its watermark is the prepared one.
    case meet(GCState)
    /// A whole reconciliation has brought all rows of a peer. Join its buried creates with the stored ones.
    case bury(VersionVector)
    /// Choose tombstones of at least this age for a round.
    case select(age: Duration)
    /// No round can begin. Only note whether a tombstone has this age.
    case survey(age: Duration)
    /// This replica has all that the leader had. Keep the proposal until the leader has collected.
    case prepare(Proposal, Fence.Ticket)
    /// All replicas have the tombstones. Remove them, and raise the watermark.
    case collect(Proposal, Fence.Ticket)
    /// A donor has refused the rows with these keys and these stamps of presence. Rescue the todos now, and remove
    /// the tombstones when the watermark is here.
    case forget([EncodedRow])
    /// The same refusal from a donor whose watermark this node doubts. If it names todos of this replica, all rows stay.
    case dispute([EncodedRow])
    /// A whole reconciliation has ended that began at this ticket. Take over the donor's watermark.
    case enter(Watermark, Fence.Ticket)
}

/// The answer to a `GCRequest`.
package enum GCAnswer: Hashable, Sendable {
    /// The request is carried out, and has removed these rows.
    case done(removed: [RowHeader])
    /// The replica has changed since the ticket. Nothing was done.
    case outdated
    /// The donor has refused this many todos, and they stay.
    case kept(Int)
    case selected(Selection)
}

/// The tombstones that the leader of a round has chosen.
package struct Selection: Hashable, Sendable {
    /// Limits of one round. Its transaction takes about as long as that of a large merge.
    static let maxCount = 8_192
    static let maxBytes = 384 << 10
    /// The search ends after so many tombstones that are too young. Those behind them have arrived even later.
    static let maxYoungCount: Int = 256

    /// Empty if no tombstone is old enough.
    package internal(set) var tombstones: [EncodedRow] = []
    /// More tombstones may be old enough.
    package internal(set) var isFull = false
    /// The leader's ticket at that moment.
    package let ticket: Fence.Ticket
    /// The leader's wall time at that moment.
    let wall: WallReading
    /// The creates with right stamps that the leader has seen end.
    let timelyBuried: VersionVector

    /// The first tombstones. The others follow in the next round.
    package func prefix(_ count: Int) -> Selection {
        var part: Selection = self
        part.tombstones = Array(tombstones.prefix(count))
        part.isFull = isFull || tombstones.count > count
        return part
    }

    /// The proposal to collect these tombstones; `nil`: there are none, or the watermark would name too many nodes. `state`
    /// must have the buried creates of all replicas.
    package func proposal(after state: GCState, by leader: NodeID) -> Proposal? {
        guard !tombstones.isEmpty else { return nil }
        // A create of a clock that was ahead would stand for all creates of its node until then. That does no harm if
        // the node takes part. A node that is out may have made todos since, which no replica has.
        var buried = state.buried.filter { !wall.isAhead($0.time) || !state.roster.isOut($0.origin) }
        buried.join(timelyBuried)
        return state.watermark.collecting(tombstones, buried: buried, by: leader).map {
            Proposal(watermark: $0, tombstones: tombstones)
        }
    }
}

/// The change that one round makes on every replica.
package struct Proposal: Hashable, Sendable {
    /// The watermark afterwards.
    package let watermark: Watermark
    /// The tombstones to remove. A row that has changed meanwhile stays.
    package let tombstones: [EncodedRow]

    /// Creates a proposal from its parts.
    package init(watermark: Watermark, tombstones: [EncodedRow]) {
        self.watermark = watermark
        self.tombstones = tombstones
    }
}
