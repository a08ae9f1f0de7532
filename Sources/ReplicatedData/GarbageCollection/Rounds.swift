internal import Transport

/// A replica's part in the rounds of garbage collection: as the leader it chooses the tombstones, and otherwise it keeps the
/// leader's proposal. The durable `Round` is in the `GCState`. This value removes no row.
///
/// A tombstone does not name the create that it has ended, yet the watermark has to cover that create. So each replica notes
/// the latest superseded create of each node, and the leader gathers these in its visits.
struct Rounds: Sendable {
    /// The retention on a nearly full disk. The delete of a small row frees nothing until its tombstone goes.
    private static let shortRetention: Duration = .seconds(10)

    /// The tombstones of `GCState.prepared`, if its proposal has come to this process, and has listed them.
    private var listed: [EncodedRow] = []
    /// The part of `GCState.superseded` that this process has seen end, without stamps that were ahead.
    private var timelySuperseded = VersionVector()
    /// The rows that one transaction has room to remove.
    private var removableCount: Int = .max

    mutating func limitRemovals(to rowCount: Int) { removableCount = rowCount }

    /// A round holds for one roster and one watermark, and a list for its proposal.
    ///
    /// A replica that comes or goes may bring rows which the leader has not gathered, and so may one with another watermark.
    /// Call this at the start and after each request.
    mutating func endOutdated(_ state: inout GCState) {
        if state.round?.base != state.base { state.round = nil }
        if state.prepared == nil { listed = [] }
    }

    // MARK: What a round has to know

    mutating func noteSuperseded(_ row: RowHeader, _ state: inout GCState, at wall: WallReading) {
        guard !row.isDeleted else { return }
        state.superseded.raise(to: row.presenceStamp)
        if !wall.isAhead(row.presenceStamp.time) { timelySuperseded.raise(to: row.presenceStamp) }
    }

    /// Notes the create that a merge has ended, and a delete that has come late.
    ///
    /// The retention has to pass on each replica, since a backup from before the delete's arrival lacks it.
    mutating func noteMerge(of row: RowHeader, over stored: EncodedRow?, _ state: inout GCState, at wall: WallReading) {
        let isLate: Bool
        if let stored, case let old = stored.header {
            guard old.presenceStamp != row.presenceStamp else { return }
            guard old.presenceStamp < row.presenceStamp else { return noteSuperseded(row, &state, at: wall) }
            noteSuperseded(old, &state, at: wall)
            // A sweep dates its tombstones back. They are not late, since all copies expire by themselves.
            isLate = row.isDeleted && stored.record?.isAlive(at: wall.milliseconds) ?? !old.isDeleted
        } else {
            // A new node cannot know when the others got this delete. One under the watermark has had its retention.
            isLate = row.isDeleted && !state.watermark.covers(row)
        }
        if isLate { state.delays.note(from: row.presenceStamp.time.milliseconds, until: wall.milliseconds) }
    }

    /// A replica that is back gets this node's deletes only now.
    func replaceAbsences(with absences: VersionVector, _ state: inout GCState, at wall: WallReading) {
        for absence in state.absences.stamps
        where absences[absence.origin] == nil && !state.roster.isOut(absence.origin) {
            state.delays.note(from: absence.time.milliseconds, until: wall.milliseconds)
        }
        state.absences = absences
    }

    // MARK: Leading

    func survey<Rows: CollectableRows>(
        age: Duration, of sites: Set<SiteID>? = nil, _ rows: Rows, _ state: inout GCState, at wall: WallReading
    ) throws(Rows.Failure) {
        let first: TombstoneSearch = search(age: age, of: sites, size: 1, state, at: wall)
        state.hasOverdueTombstones = try first.page(after: Arrivals(), upTo: .end, in: rows).isFull
    }

    /// Begins a round if a tombstone is due, or goes on with the stored one. `nil`: that one only has to be closed.
    func open<Rows: CollectableRows>(_ plan: Round.Plan, _ rows: Rows, _ state: inout GCState, at wall: WallReading)
        throws(Rows.Failure) -> GCAnswer?
    {
        var round = Round(leader: plan.leader, base: state.base)
        if let stored = state.round, stored.leader == plan.leader { round = stored }
        precondition(round.base == state.base, "a round goes on under another roster or watermark")
        guard round.stage != .collecting else { return nil }
        let sites: Set<SiteID>? = plan.hasSeparateSites ? Self.sites(ofRoundBy: plan.leader, state) : nil
        if round.stage == .over {
            try survey(age: plan.age, of: sites, rows, &state, at: wall)
            guard state.hasOverdueTombstones else { return .done(removed: []) }
            round.begin()
        }
        var hasBacklog: Bool = false
        if round.stage == .choosing {
            // A create of a clock that was ahead would stand for all creates of its node until then. That does no harm if
            // the node takes part. A node that is out may have made todos since, which no replica has.
            var superseded: VersionVector = state.superseded.filter {
                !wall.isAhead($0.time) || !state.roster.isOut($0.origin)
            }
            superseded.join(timelySuperseded)
            let now = HybridTime(milliseconds: min(wall.milliseconds, Stamp.maxMilliseconds))
            let due: TombstoneSearch = search(age: plan.age, of: sites, size: plan.pageSize, state, at: wall)
            hasBacklog = try round.choose(due, isBounded: plan.isBounded, in: rows) { [state] earlier, tombstones in
                (earlier ?? state.watermark)
                    .collecting(tombstones, superseded: superseded, by: plan.leader, for: sites ?? [], at: now)
            }
        }
        precondition([.choosing, .visiting].contains(round.stage), "a round that is \(round.stage) has been opened")
        state.round = round
        guard round.stage == .visiting else { return .choosing }
        return .opened(try round.proposal(limit(plan.pageSize), in: rows), hasBacklog: hasBacklog)
    }

    /// The round after its next page of tombstones, and that page. `nil`: no round is ready for that.
    func nextPage<Rows: CollectableRows>(of size: Int, _ rows: Rows, _ state: GCState) throws(Rows.Failure)
        -> (round: Round, page: Proposal?)?
    {
        guard var round = state.round, [.visiting, .collecting].contains(round.stage) else { return nil }
        precondition(round.base == state.base, "a round collects under another roster or watermark")
        let page: Proposal? = try round.collect(limit(size), in: rows)
        return (round, page)
    }

    /// A removal ends any round but the one whose page it was.
    func resume(_ round: Round, _ state: inout GCState) {
        precondition([.collecting, .over].contains(round.stage), "a round that is \(round.stage) has removed a page")
        var round: Round = round
        round.base = state.base
        state.round = round
    }

    /// The sites whose tombstones a round collects. It visits the replicas of most, and so gets their rows.
    ///
    /// A site without a replica may return with rows that only it has. The leader may refuse those only if its database has
    /// followed that site: it has led rounds before, and the last one has held for the site.
    private static func sites(ofRoundBy leader: NodeID, _ state: GCState) -> Set<SiteID> {
        let followed: Set<SiteID> = state.watermark.hasLeader(leader) ? state.watermark.sites : []
        return followed.union(state.roster.replicas.map(\.site))
    }

    private func search(age: Duration, of sites: Set<SiteID>?, size: Int, _ state: GCState, at wall: WallReading)
        -> TombstoneSearch
    {
        let age: Duration = state.isDiskNearlyFull ? min(age, Self.shortRetention) : age
        var search = TombstoneSearch(age: age, at: wall, limit(size))
        search.sites = sites
        return search
    }

    private func limit(_ size: Int) -> TombstoneSearch.Limit {
        TombstoneSearch.Limit(size: size, rowCount: removableCount)
    }

    // MARK: Following

    /// Keeps a proposal until its leader has collected.
    ///
    /// Creates follow its time even if this replica `hasLostRows` since the visit began, and so cannot vouch for it. The round
    /// of a proposal may succeed without this node learning of it, and a create below its watermark would be refused.
    mutating func prepare(_ proposal: Proposal, hasLostRows: Bool, _ state: inout GCState, at wall: WallReading)
        -> GCAnswer
    {
        let isWrong: Bool = wall.isAgreed && wall.isAhead(state.proposed)
        state.proposed = max(isWrong ? .zero : state.proposed, proposal.watermark.time)
        guard !hasLostRows else { return .outdated }
        state.prepared = proposal.watermark
        listed = proposal.tombstones
        return .done(removed: [])
    }

    /// The kept proposal, if a peer has this watermark of it, and so its round has succeeded.
    func listedProposal(for watermark: Watermark, _ state: GCState) -> Proposal? {
        state.prepared == watermark && !listed.isEmpty ? Proposal(watermark: watermark, tombstones: listed) : nil
    }
}
