package import Transport

/// The rows of a store, as a `Fence` changes them within one transaction.
package protocol FencedRows {
    associatedtype Failure: Error

    /// Hands over tombstones without a stamp after `time`, with their numbers of arrival and in that order, until `take`
    /// returns `false`. A changed tombstone has arrived anew.
    func tombstones(
        of kind: RowKey.Kind, upTo time: HybridTime, arrivals: ClosedRange<Int64>, _ take: (EncodedRow, Int64) -> Bool
    ) throws(Failure)

    /// The greatest number of arrival; 0: there is no tombstone.
    func lastArrival(of kind: RowKey.Kind) throws(Failure) -> Int64

    /// Removes and returns the row with this key if it meets the condition. A todo goes to the rescued ones, and so
    /// does a record that has not expired.
    mutating func remove(_ key: RowKey, where condition: (EncodedRow) -> Bool) throws(Failure) -> RowHeader?
}

/// Keeps deleted rows out of a replica after their tombstones are gone. The writer of a store owns the fence, tells it
/// of each write, and rolls it back with a failed transaction. See DESIGN.md, "The watermark".
package struct Fence: Sendable {
    /// Counts the changes that spoil a proof. A proof holds only if its count is the same as at its beginning.
    package struct Ticket: Hashable, Sendable {
        /// Rows came that an awaited watermark may have ended.
        fileprivate var arrivals = 0
        /// Rows were removed, or the watermark rose.
        fileprivate var removals = 0

        /// The ticket at the start of a process.
        package init() {}
    }

    /// Which collected deletes the sender of some rows has applied.
    package struct Trust: Sendable {
        fileprivate let hasWatermark: Bool
        fileprivate let hasAwaited: Bool
        /// The sender's watermark, unless this replica is known to have it.
        fileprivate let lacked: Watermark?

        /// Whether the rows have come without their sender's state of garbage collection.
        package var isBroadcast: Bool { lacked?.isUnknown == true }
    }

    /// What a store does with a row of a peer.
    package enum Verdict: Sendable {
        case merge
        /// The row may be deleted, and its sender has to give it up.
        case refuse
        /// The stored row may be deleted. Both stay apart until the sender has judged it in a reconciliation.
        case postpone
    }

    /// Two writes that cross on a sound link are younger than this when they meet.
    private static let crossingMilliseconds: Int64 = 1_000
    /// The retention on a nearly full disk. The delete of a small row frees nothing until its tombstone goes.
    private static let shortRetention: Duration = .seconds(10)

    /// The durable part.
    package private(set) var state: GCState
    /// The counts of this moment.
    package private(set) var ticket = Ticket()
    /// The join of this replica's watermark and the watermarks that it has met since its start.
    private var awaited: Watermark
    /// The tombstones of `state.prepared`, if its proposal has come to this process, and has listed them.
    private var listed: [EncodedRow] = []
    /// The count of arrivals when this replica gave up tombstones of its prepared round ahead of the watermark.
    private var preparedUntil: Int?
    private var collected: CollectedKeys

    /// The part of `state.buried` that this process has seen end, without stamps that were ahead.
    private var timelyBuried = VersionVector()
    /// Refused tombstones. They keep their rows out until the watermark is here.
    private var refused: [RowKey: EncodedRow] = [:]
    /// The last wall time at which this process knew no other replica, as after `restore`.
    private var aloneUntilMilliseconds: Int64 = .min
    private var removableCount: Int = .max
    private var ownWrites = OwnWrites()
    /// The offline creates whose other lives have all come from replicas with the awaited watermark.
    private var vouched: Set<RowKey> = []

    /// The fence at the start of a process.
    package init(_ state: GCState = GCState()) {
        self.state = state
        (awaited, collected) = (state.watermark, CollectedKeys(under: state.watermark))
        self.state.knowsWatermark = false
        endOutdatedRound()
    }

    // MARK: Writes and merges

    /// The time that a create of `node` has to follow, since its key may have had a tombstone. A wrong clock may have led
    /// the watermark ahead. The create then follows only the stamps of its own node, so that no fence refuses it.
    package func timeBeforeCreate(by node: NodeID, at wall: WallReading) -> HybridTime {
        func isWrong(_ time: HybridTime) -> Bool { wall.isAgreed && wall.isAhead(time) }
        let time = isWrong(awaited.time) ? awaited.stamps[node] ?? .zero : awaited.time
        return isWrong(state.proposed) ? time : max(time, state.proposed)
    }

    /// The tag for the stamp of a client's write; `nil`: it needs none. `writer`: see `WriteTerms`.
    package func tag(of writer: UInt64, on node: NodeID, at wall: WallReading) -> StartTag? {
        OwnWrites.areTagged(on: node, state, at: wall) ? StartTag(writer: writer) : nil
    }

    /// Notes that this node has written a row while it had this tag. Only a create, an increment or an element can be taken
    /// for a collected one.
    package mutating func noteWrite(
        of row: EncodedRow, over old: EncodedRow?, by node: NodeID, clock: HybridTime, tag: StartTag
    ) {
        guard case let header = row.header, !header.isDeleted else { return }
        if old?.header.presenceStamp != header.presenceStamp, header.presenceStamp.origin == node {
            noteWrite(header.presenceStamp, clock: clock, tag: tag)
        }
        let hasNewEntry: Bool = row.record?.entries.contains { $0.stamp == header.latestStamp } == true
        // An entry beyond the clock follows a stored one, and no forgotten one.
        if hasNewEntry, header.latestStamp.origin == node, header.latestStamp.time <= clock {
            noteWrite(header.latestStamp, clock: clock, tag: tag)
        }
    }

    /// The same for the stamp of such a write. A write by SQL has no tag. Beyond the `clock`, its time may be that of any row.
    package mutating func noteWrite(_ stamp: Stamp, clock: HybridTime, tag: StartTag) {
        guard tag.marks(stamp.time) || stamp.time <= clock && !state.knowsWatermark else { return }
        ownWrites.note(stamp, isAhead: stamp.time > clock, &state)
    }

    /// Notes that the store has written a tombstone, with its number of arrival.
    package mutating func noteTombstone(of kind: RowKey.Kind, arrival: Int64) {
        state.round?.noteTombstone(of: kind, arrival: arrival)
    }

    /// No collected tombstone of this record is later. A create ends the lives up to then, since old copies may still come.
    package func collectedUpTo(_ key: RowKey) -> HybridTime { collected[key] }

    /// Whether this replica has yet to adopt a watermark whose tombstones it never had. A member that has only
    /// restarted within a round has had them.
    package var hasMissedDeletes: Bool { awaited.time > max(state.watermark.time, state.proposed) }

    /// Whether the awaited watermark is that of a round which has visited this replica. None of its living rows is then a
    /// deleted one, and it only has to learn which tombstones have gone.
    private var isPrepared: Bool { state.prepared == awaited || preparedUntil == ticket.arrivals }

    /// `watermark`: the sender's watermark before it read the rows. A broadcast may be of any age, and counts as without one.
    package func trust(in watermark: Watermark) -> Trust {
        let applied: Watermark = watermark.isDoubted ? Watermark() : watermark
        let hasDeletes: Bool = state.watermark.includes(watermark) || isPrepared && awaited.includes(watermark)
        return Trust(
            hasWatermark: applied.includes(state.watermark), hasAwaited: applied.includes(awaited),
            lacked: watermark.isUnknown || !hasDeletes ? watermark : nil)
    }

    /// Keeps a life that may be deleted apart from the other lives of its key. `merged`: the merge of both rows.
    package func judge(
        _ row: EncodedRow, over stored: EncodedRow?, in merged: EncodedRow, _ trust: Trust, at wall: WallReading
    ) -> Verdict {
        if !trust.hasWatermark, row.addsLife(under: state.watermark, to: stored, in: merged) { return .refuse }
        guard let stored, let watermark = trust.lacked else { return .merge }
        // Lives that are together already gain nothing by waiting, and a part of a record may lack some.
        if let theirs = row.record, stored.record?.has(life: theirs.presence.stamp) == true { return .merge }
        guard watermark.isUnknown else {
            let mayBeDeleted: Bool = !row.header.isDeleted && stored.addsLife(under: watermark, to: row, in: merged)
            return mayBeDeleted && !spares(stored) ? .postpone : .merge
        }
        guard let ours = stored.record, let theirs = row.record, let merged = merged.record else { return .merge }
        // The clock of a node with an old file may be as old.
        let now: Int64 = max(wall.milliseconds, theirs.latestStamp.time.milliseconds)
        func isOld(_ stamp: Stamp) -> Bool { stamp.time.milliseconds < now - Self.crossingMilliseconds }
        let isDoubtful: Bool =
            ours.addsLife(to: theirs, in: merged, isOld: isOld)
            || ours.losesOldValues(to: theirs, in: merged) { isOld($0.stamp) }
        return isDoubtful ? .postpone : .merge
    }

    /// Whether a merge has to ask for `endangeredEntries`.
    package var hasOfflineWrites: Bool { !ownWrites.isEmpty(state) }

    /// See `UserRecord.endangeredEntries`.
    package func endangeredEntries(of stored: EncodedRow?, in merged: EncodedRow, on node: NodeID) -> [UserRecord.Field]
    {
        guard let stored = stored?.record, let merged = merged.record else { return [] }
        return stored.endangeredEntries(in: merged, on: node) { ownWrites.contains($0, state) }
    }

    /// Whether a row of a reconciliation, which `judge` admits, has a life that may be deleted. Only `stored` ends that
    /// life then, so the sender must not take the watermark before it has that version.
    package func isOutlived(_ row: EncodedRow, by stored: EncodedRow?, _ trust: Trust) -> Bool {
        guard !trust.hasWatermark, !trust.isBroadcast, let stored, !row.header.isDeleted else {
            return false
        }
        if row.header.presenceStamp < stored.header.presenceStamp, state.watermark.covers(row.header) { return true }
        return row.addsLife(under: state.watermark, to: stored, in: row)
    }

    /// The watermark that this replica has met, if it lacks some of its deletes; otherwise an empty one.
    package var pendingWatermark: Watermark { state.watermark == awaited || isPrepared ? Watermark() : awaited }

    /// Whether `row` stays out, since it may be collected and no living row has its key. Ask this before `judge`.
    package func refuses(_ row: RowHeader, over stored: RowHeader?, _ trust: Trust) -> Bool {
        guard !trust.hasWatermark, state.watermark.covers(row) else { return false }
        guard let stored else { return true }
        return stored.isDeleted && !row.isDeleted && stored.presenceStamp < row.presenceStamp
    }

    /// Whether the store keeps a rescued copy of `stored`, which a merge turns into `merged`. No sweep has waited for an
    /// evicted or new node, so the tombstone may end a renewal that the sweep has not seen. And a create may end a life
    /// that nobody has deleted. And values under the pending watermark lose to `row` without a conflict.
    package func rescues(
        _ stored: EncodedRow, endedBy row: EncodedRow, in merged: EncodedRow, on node: NodeID, at wall: WallReading
    )
        -> Bool
    {
        guard let stored = stored.record, let row = row.record, let merged = merged.record else { return false }
        if stored.mayLoseElement(in: merged, on: node) { return true }
        if !row.marks.isEmpty, !pendingWatermark.isEmpty, stored.mayBeAlive(at: wall),
            stored.losesOldValues(to: row, in: merged, isOld: { awaited.covers($0) })
        {
            return true
        }
        guard merged.isDeleted else { return stored.isCutShort(in: merged, at: wall) }
        guard let renewal = stored.fields.shown(UserRecord.expiryName)?.stamp, renewal > merged.presence.stamp else {
            return false
        }
        let isBeforeJoining: Bool = renewal.origin == node && renewal.time.milliseconds <= aloneUntilMilliseconds
        return (state.roster.isOut(node) || isBeforeJoining) && stored.mayBeAlive(at: wall)
    }

    /// Notes a merge of `row` that has changed `stored`.
    package mutating func noteMerge(of row: EncodedRow, over stored: EncodedRow?, _ trust: Trust, at wall: WallReading)
    {
        let header: RowHeader = row.header
        if !trust.hasAwaited, row.addsLife(under: awaited, to: stored, in: row) {
            ticket.arrivals += 1
            vouched.remove(row.key)
        } else if hasOfflineWrites, let stored, isOfflineCreate(stored),
            row.addsLife(under: awaited, to: stored, in: row)
        {
            vouched.insert(row.key)
        }
        if let stored, case let old = stored.header {
            guard old.presenceStamp != header.presenceStamp else { return }
            guard old.presenceStamp < header.presenceStamp else { return bury(header, at: wall) }
            bury(old, at: wall)
            // A sweep dates its tombstones back. They are not late, since all copies expire by themselves.
            if header.isDeleted, stored.record?.isAlive(at: wall.milliseconds) ?? !old.isDeleted {
                state.delays.note(from: header.presenceStamp.time.milliseconds, until: wall.milliseconds)
            }
        } else if header.isDeleted, !state.watermark.covers(header) {
            // A new node cannot know when the others got this delete. One under the watermark has had its retention.
            state.delays.note(from: header.presenceStamp.time.milliseconds, until: wall.milliseconds)
        }
        if !trust.hasAwaited, !header.isDeleted, awaited.covers(header) { ticket.arrivals += 1 }
    }

    /// Notes that a delete or a later create has ended this row.
    package mutating func bury(_ row: RowHeader, at wall: WallReading) {
        guard !row.isDeleted else { return }
        state.buried.raise(to: row.presenceStamp)
        if !wall.isAhead(row.presenceStamp.time) { timelyBuried.raise(to: row.presenceStamp) }
    }

    /// Notes that the writes of another program have ended these creates.
    package mutating func noteEnded(_ creates: VersionVector) { state.buried.join(creates) }

    /// The replica takes over the identity `new`. A cluster that was founded without it has a history in which its watermark
    /// has no part. The watermark goes then, since it may cover living todos there. Each founder had agreed before.
    package mutating func noteAdoption(of new: ClusterIdentity, after old: ClusterIdentity, on node: NodeID) {
        guard new.isFounded, old.stage == .begun || !old.isSameCluster(as: new), !state.watermark.isEmpty else {
            return
        }
        // Another leader may be a founder, and keep its rounds. Without them this replica would take their deleted rows back.
        if state.watermark.hasLeader(besides: node), old.isSameCluster(as: new) { return }
        (state.watermark, awaited, refused) = (Watermark(), Watermark(), [:])
        collected = CollectedKeys(under: state.watermark)
        ticket.arrivals += 1
        noteRemoval()
    }

    /// Rows have changed in unknown ways, by damage or by another program. `buried`: the creates that have ended.
    package mutating func noteReload(buried: VersionVector) {
        state.buried.join(buried)
        state.forgetProofs()
        ticket.arrivals += 1
        noteRemoval()
    }

    // MARK: Requests

    /// Call this before each request. `rowCount`: the rows that one transaction has room to remove.
    package mutating func noteDisk(isNearlyFull: Bool, rowCount: Int = .max) {
        (state.isDiskNearlyFull, removableCount) = (isNearlyFull, rowCount)
    }

    /// Carries out one request. After an error the caller rolls back both rows and fence.
    package mutating func carryOut<Rows: FencedRows>(
        _ request: GCRequest, on rows: inout Rows, at wall: WallReading
    ) throws(Rows.Failure) -> GCAnswer {
        if state.roster.replicas.count <= 1 { aloneUntilMilliseconds = wall.milliseconds }
        defer { endOutdatedRound() }
        switch request {
        case .amend(let roster, let absences, let hasKnownCluster, let comparisons):
            join(roster)
            if hasKnownCluster { state.hasKnownCluster = true }
            if let comparisons { state.comparisons = comparisons }
            if let absences { replaceAbsences(with: absences, at: wall) }
        case .meet(let peer):
            meet(peer)
            guard state.prepared == peer.watermark, !listed.isEmpty else { break }
            return .done(removed: try collect(Proposal(watermark: peer.watermark, tombstones: listed), &rows))
        case .confirmWatermark: state.knowsWatermark = true
        case .keep(let time): state.time = time
        case .bury(let buried): state.buried.join(buried)
        case .open(let plan): return try open(plan, &rows, at: wall)
        case .noteVisits(let nodes): if state.round?.stage == .visiting { state.round?.visited.formUnion(nodes) }
        case .close(let pageSize): return try close(pageSize: pageSize, &rows)
        case .survey(let age): try survey(age: age, rows, at: wall)
        case .prepare(let proposal, let earlier):
            // The round of an earlier proposal may have succeeded elsewhere.
            let isWrong = wall.isAgreed && wall.isAhead(state.proposed)
            state.proposed = max(isWrong ? .zero : state.proposed, proposal.watermark.time)
            guard earlier.removals == ticket.removals else { return .outdated }
            (state.prepared, listed) = (proposal.watermark, proposal.tombstones)
        case .forget(let named): return try forget(named, &rows, at: wall)
        case .dispute(let named): return try dispute(named, &rows, at: wall)
        case .enter(let watermark, let earlier): return try enter(watermark, since: earlier, &rows)
        }
        return .done(removed: [])
    }

    private mutating func meet(_ peer: GCState) {
        // The retention of a replica that this node has never met counts from the peer's time.
        state.absences.join(peer.absences.filter { !state.roster.knows($0.origin) })
        join(peer.roster)
        ownWrites.meet(peer, hasNewRounds: !awaited.includes(peer.watermark), &state)
        expect(peer.watermark)
        state.knowsWatermark = true
    }

    private mutating func join(_ roster: Roster) {
        let old: Roster = state.roster
        state.roster.join(roster)
        ownWrites.noteRoster(state.roster, after: old)
    }

    /// A replica that is back gets this node's deletes only now.
    private mutating func replaceAbsences(with absences: VersionVector, at wall: WallReading) {
        for absence in state.absences.stamps
        where absences[absence.origin] == nil && !state.roster.isOut(absence.origin) {
            state.delays.note(from: absence.time.milliseconds, until: wall.milliseconds)
        }
        state.absences = absences
    }

    // MARK: Leading a round

    private func search(age: Duration, size: Int, at wall: WallReading) -> TombstoneSearch {
        TombstoneSearch(age: state.isDiskNearlyFull ? min(age, Self.shortRetention) : age, at: wall, limit(size))
    }

    private func limit(_ size: Int) -> TombstoneSearch.Limit {
        TombstoneSearch.Limit(size: size, rowCount: removableCount)
    }

    private mutating func survey<Rows: FencedRows>(age: Duration, _ rows: Rows, at wall: WallReading)
        throws(Rows.Failure)
    {
        let first: TombstoneSearch = search(age: age, size: 1, at: wall)
        state.hasOverdueTombstones = try first.page(after: Arrivals(), upTo: .end, in: rows).isFull
    }

    private mutating func open<Rows: FencedRows>(_ plan: Round.Plan, _ rows: inout Rows, at wall: WallReading)
        throws(Rows.Failure) -> GCAnswer
    {
        var round = Round(leader: plan.leader, base: state.base)
        if let stored = state.round, stored.leader == plan.leader { round = stored }
        guard round.stage != .collecting else { return try close(pageSize: plan.pageSize, &rows) }
        if round.stage == .over {
            try survey(age: plan.age, rows, at: wall)
            guard state.hasOverdueTombstones else { return .done(removed: []) }
            round.begin()
        }
        var hasBacklog: Bool = false
        if round.stage == .choosing {
            // A create of a clock that was ahead would stand for all creates of its node until then. That does no harm if
            // the node takes part. A node that is out may have made todos since, which no replica has.
            var buried: VersionVector = state.buried.filter { !wall.isAhead($0.time) || !state.roster.isOut($0.origin) }
            buried.join(timelyBuried)
            let now = HybridTime(milliseconds: min(wall.milliseconds, Stamp.maxMilliseconds))
            let due: TombstoneSearch = search(age: plan.age, size: plan.pageSize, at: wall)
            hasBacklog = try round.choose(due, isBounded: plan.isBounded, in: rows) { [state] earlier, tombstones in
                (earlier ?? state.watermark).collecting(tombstones, buried: buried, by: plan.leader, at: now)
            }
        }
        state.round = round
        guard round.stage == .visiting else { return .choosing }
        return .opened(try round.proposal(limit(plan.pageSize), in: rows), hasBacklog: hasBacklog)
    }

    /// The watermark rises with the first page, since it has to keep out the rows of each removed tombstone.
    private mutating func close<Rows: FencedRows>(pageSize: Int, _ rows: inout Rows) throws(Rows.Failure) -> GCAnswer {
        guard var round = state.round, [.visiting, .collecting].contains(round.stage) else { return .outdated }
        let page: Proposal? = try round.collect(limit(pageSize), in: rows)
        if let page { _ = try collect(page, &rows) }
        round.base = state.base
        state.round = round
        return .closed(page, hasMore: round.stage == .collecting)
    }

    private mutating func endOutdatedRound() { if state.round?.base != state.base { state.round = nil } }

    private mutating func collect<Rows: FencedRows>(_ proposal: Proposal, _ rows: inout Rows) throws(Rows.Failure)
        -> [RowHeader]
    {
        raise(to: proposal.watermark)
        collected.add(proposal.tombstones)
        return try remove(proposal.tombstones, &rows) { $0.header.isDeleted && $0.bytes == $1.bytes }
    }

    // MARK: Rejoining

    private mutating func enter<Rows: FencedRows>(_ watermark: Watermark, since earlier: Ticket, _ rows: inout Rows)
        throws(Rows.Failure) -> GCAnswer
    {
        if !state.watermark.includes(watermark) {
            guard earlier.arrivals == ticket.arrivals || isPrepared, awaited.includes(watermark) else {
                return .outdated
            }
            raise(to: watermark)
            collected = CollectedKeys(under: state.watermark)
        }
        defer { refused = [:] }
        let named: [EncodedRow] = refused.values.sorted { $0.key < $1.key }
        return .done(removed: try remove(named, &rows) { $0.bytes == $1.bytes && watermark.covers($0.header) })
    }

    /// Whether this row stays although a donor refuses it.
    private func spares(_ row: EncodedRow) -> Bool { isPrepared && !row.header.isDeleted || isOfflineCreate(row) }

    /// Whether the row has the life of an offline create, and no other one that may be deleted.
    private func isOfflineCreate(_ row: EncodedRow) -> Bool {
        guard ownWrites.contains(row, state) else { return false }
        let lives: Set<Stamp> = (row.record?.earlierLives ?? []).union([row.header.presenceStamp])
        return vouched.contains(row.key) || lives.allSatisfy { !awaited.covers($0) || ownWrites.contains($0, state) }
    }

    /// Refused tombstones go with the watermark, unless they are more than two pages. The others go at once.
    /// An expired record is reported as deleted, since clients lose nothing with it.
    private mutating func forget<Rows: FencedRows>(_ named: [EncodedRow], _ rows: inout Rows, at wall: WallReading)
        throws(Rows.Failure) -> GCAnswer
    {
        var kept = refused
        var expired: Set<RowKey> = []
        var needsAnotherPass: Bool = false
        var sparedCount: Int = 0
        let wasPrepared: Bool = isPrepared
        defer { refused = kept }
        let removed: [RowHeader] = try remove(named, &rows) { [self] stored, named in
            guard !spares(stored) else {
                sparedCount += 1
                return false
            }
            let header = stored.header
            if !header.isDeleted, header.presenceStamp != named.header.presenceStamp { needsAnotherPass = true }
            let lives: Set<Stamp> = stored.record?.earlierLives ?? []
            guard header.presenceStamp == named.header.presenceStamp,
                awaited.covers(header) || lives.contains(where: { awaited.covers($0) })
            else { return false }
            if !lives.isEmpty { needsAnotherPass = true }
            if !header.isDeleted, !stored.mayBeAlive(at: wall) { expired.insert(header.key) }
            guard header.isDeleted, kept.count < 2 * Round.usualPageSize, stored.bytes.count <= 1_024 else {
                return true
            }
            kept[stored.key] = stored
            return false
        }
        // The donor has yet to judge a row that has taken in another create, or to send its own one of several lives.
        if needsAnotherPass { ticket.arrivals += 1 }
        // Without its tombstones, the replica can vouch for its rows only until an old one arrives, or the process ends.
        if wasPrepared, !removed.isEmpty { preparedUntil = ticket.arrivals }
        let shown: [RowHeader] = removed.map { expired.contains($0.key) ? EncodedRow(naming: $0).header : $0 }
        return sparedCount > 0 ? .spared(sparedCount, removed: shown) : .done(removed: shown)
    }

    /// A damaged row has lost its stamps, and is no reason for a dispute. Neither is an expired record.
    private mutating func dispute<Rows: FencedRows>(_ named: [EncodedRow], _ rows: inout Rows, at wall: WallReading)
        throws(Rows.Failure) -> GCAnswer
    {
        var count = 0
        for each in named where each.header.presenceStamp != .least {
            _ = try rows.remove(each.key) { stored in
                let isMeant: Bool = stored.header.presenceStamp == each.header.presenceStamp
                if isMeant, stored.mayBeAlive(at: wall), !spares(stored) { count += 1 }
                return false
            }
        }
        return count > 0 ? .kept(count) : try forget(named, &rows, at: wall)
    }

    private mutating func remove<Rows: FencedRows>(
        _ named: [EncodedRow], _ rows: inout Rows, where isMeant: (_ stored: EncodedRow, _ named: EncodedRow) -> Bool
    ) throws(Rows.Failure) -> [RowHeader] {
        var removed: [RowHeader] = []
        for each in named {
            if let row = try rows.remove(each.key, where: { isMeant($0, each) }) { removed.append(row) }
        }
        if !removed.isEmpty { noteRemoval() }
        return removed
    }

    /// A round proves nothing for a replica that has lost rows since its visit, or has got another watermark.
    private mutating func noteRemoval() {
        ticket.removals += 1
        (state.prepared, state.round, listed, preparedUntil) = (nil, nil, [], nil)
    }

    private mutating func raise(to watermark: Watermark) {
        expect(watermark)
        state.watermark.join(watermark)
        state.hasOverdueTombstones = false
        noteRemoval()
    }

    /// Arrivals under this watermark are counted only from now on, so earlier tickets end.
    private mutating func expect(_ watermark: Watermark) {
        guard !awaited.includes(watermark) else { return }
        awaited.join(watermark)
        ticket.arrivals += 1
        vouched = []
    }
}

extension EncodedRow {
    /// See `UserRecord.mayBeAlive`.
    package func mayBeAlive(at wall: WallReading) -> Bool {
        record?.mayBeAlive(at: wall) ?? !header.isDeleted
    }
}
