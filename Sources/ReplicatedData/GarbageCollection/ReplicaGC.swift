package import Transport

/// A store's part in garbage collection. The writer of a store owns this value, tells it of each write, and rolls it back
/// with a failed transaction. See DESIGN.md, "The watermark".
///
/// It keeps the durable `GCState`, and connects three parts. Each part has its own memory, which ends with the process:
///
/// - `ResurrectionFilter` keeps deleted rows out after their tombstones are gone, and gives them up when the replica rejoins.
/// - `Rounds` chooses the tombstones that this replica collects.
/// - `OwnWrites` knows the offline writes, which look deleted and are not.
package struct ReplicaGC: Sendable {
    /// The durable part.
    package private(set) var state: GCState
    private var filter: ResurrectionFilter
    private var rounds = Rounds()
    private var ownWrites = OwnWrites()

    /// At the start of a process.
    package init(_ state: GCState = GCState()) {
        self.state = state
        filter = ResurrectionFilter(under: state.watermark)
        self.state.knowsWatermark = false
        rounds.endOutdated(&self.state)
    }

    /// The counts of this moment.
    package var generation: ResurrectionFilter.Generation { filter.generation }

    // MARK: Writes

    /// See `ResurrectionFilter.timeBeforeCreate`.
    package func timeBeforeCreate(by node: NodeID, at wall: WallReading) -> HybridTime {
        filter.timeBeforeCreate(by: node, state, at: wall)
    }

    /// No collected tombstone of this record is later. A create ends the lives up to then, since old copies may still come.
    package func collectedUpTo(_ key: RowKey) -> HybridTime { filter.collectedUpTo(key, state) }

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
        if state.round != nil { state.round?.noteTombstone(of: kind, arrival: arrival) }
    }

    /// Notes that a delete or a later create has ended this row.
    package mutating func noteSuperseded(_ row: RowHeader, at wall: WallReading) {
        rounds.noteSuperseded(row, &state, at: wall)
    }

    /// Notes that the writes of another program have ended these creates.
    package mutating func noteEnded(_ creates: VersionVector) { state.superseded.join(creates) }

    // MARK: Merges

    /// See `ResurrectionFilter.trust`.
    package func trust(in watermark: Watermark) -> ResurrectionFilter.Trust { filter.trust(in: watermark, state) }

    /// See `ResurrectionFilter.refuses`. Ask this before `judge`.
    package func refuses(_ row: RowHeader, over stored: RowHeader?, _ trust: ResurrectionFilter.Trust) -> Bool {
        filter.refuses(row, over: stored, trust[row.key], state)
    }

    /// See `ResurrectionFilter.judge`.
    package func judge(
        _ row: EncodedRow, over stored: EncodedRow?, in merged: EncodedRow, _ trust: ResurrectionFilter.Trust,
        at wall: WallReading
    ) -> ResurrectionFilter.Verdict {
        filter.judge(row, over: stored, in: merged, trust[row.key], state, at: wall, isOfflineCreate: isOfflineCreate)
    }

    /// See `ResurrectionFilter.isOutlived`.
    package func isOutlived(_ row: EncodedRow, by stored: EncodedRow?, _ trust: ResurrectionFilter.Trust) -> Bool {
        filter.isOutlived(row, by: stored, trust[row.key], state)
    }

    /// See `ResurrectionFilter.rescues`.
    package func rescues(
        _ stored: EncodedRow, endedBy row: EncodedRow, in merged: EncodedRow, on node: NodeID, at wall: WallReading
    ) -> Bool { filter.rescues(stored, endedBy: row, in: merged, on: node, state, at: wall) }

    /// See `ResurrectionFilter.pendingWatermark`.
    package var pendingWatermark: Watermark { filter.pendingWatermark(state) }

    /// Whether this replica has yet to adopt a watermark whose tombstones it never had. A member that has only
    /// restarted within a round has had them.
    package var hasMissedDeletes: Bool { filter.awaited.time > max(state.watermark.time, state.proposed) }

    /// Whether a merge has to ask for `endangeredEntries`.
    package var hasOfflineWrites: Bool { !ownWrites.isEmpty(state) }

    /// See `UserRecord.endangeredEntries`.
    package func endangeredEntries(of stored: EncodedRow?, in merged: EncodedRow, on node: NodeID) -> [UserRecord.Field]
    {
        guard let stored = stored?.record, let merged = merged.record else { return [] }
        return stored.endangeredEntries(in: merged, on: node) { ownWrites.contains($0, state) }
    }

    /// Notes a merge of `row` that has changed `stored`.
    package mutating func noteMerge(
        of row: EncodedRow, over stored: EncodedRow?, _ trust: ResurrectionFilter.Trust, at wall: WallReading
    ) {
        let trust: ResurrectionFilter.Trust = trust[row.key]
        ownWrites.noteMerge(of: row, over: stored, isTrusted: trust.hasAwaited, under: filter.awaited, state)
        filter.noteMerge(of: row, over: stored, trust)
        rounds.noteMerge(of: row.header, over: stored, &state, at: wall)
    }

    private func isOfflineCreate(_ row: EncodedRow) -> Bool { ownWrites.isSafe(row, under: filter.awaited, state) }

    // MARK: Changes of the whole file

    /// The replica takes over the identity `new`. A cluster that was founded without it has a history in which its watermark
    /// has no part. The watermark goes then, since it may cover living todos there. Each founder had agreed before.
    package mutating func noteAdoption(of new: ClusterIdentity, after old: ClusterIdentity, on node: NodeID) {
        guard new.isFounded, old.stage == .begun || !old.isSameCluster(as: new), !state.watermark.isEmpty else {
            return
        }
        // Another leader may be a founder, and keep its rounds. Without them this replica would take their deleted rows back.
        if state.watermark.hasLeader(besides: node), old.isSameCluster(as: new) { return }
        filter.dropWatermark(&state)
    }

    /// Rows have changed in unknown ways, by damage or by another program. `superseded`: the creates that have ended.
    package mutating func noteReload(superseded: VersionVector) {
        state.superseded.join(superseded)
        state.forgetProofs()
        filter.noteUnknownChanges(&state)
    }

    // MARK: Requests

    /// Call this before each request. `rowCount`: the rows that one transaction has room to remove.
    package mutating func noteDisk(isNearlyFull: Bool, rowCount: Int = .max) {
        state.isDiskNearlyFull = isNearlyFull
        rounds.limitRemovals(to: rowCount)
    }

    /// Carries out one request. After an error the caller rolls back both the rows and this value.
    package mutating func carryOut<Rows: CollectableRows>(
        _ request: GCRequest, on rows: inout Rows, at wall: WallReading
    ) throws(Rows.Failure) -> GCAnswer {
        if state.roster.replicas.count <= 1 { filter.noteAlone(at: wall) }
        let awaited: Watermark = filter.awaited
        defer {
            rounds.endOutdated(&state)
            if filter.awaited != awaited { ownWrites.noteFurtherWatermark() }
        }
        switch request {
        case .amend(let roster, let absences, let hasKnownCluster, let comparisons):
            join(roster)
            if hasKnownCluster { state.hasKnownCluster = true }
            if let comparisons { state.comparisons = comparisons }
            if let absences { rounds.replaceAbsences(with: absences, &state, at: wall) }
        case .meet(let peer):
            meet(peer)
            guard let proposal = rounds.listedProposal(for: peer.watermark, state) else { break }
            return .done(removed: try filter.collect(proposal, &rows, &state))
        case .confirmWatermark: state.knowsWatermark = true
        case .keep(let time): state.time = time
        case .noteMeeting(let meeting): state.meeting = meeting
        case .noteFetched(let sites): state.fetchedSites.add(sites)
        case .noteSuperseded(let creates): state.superseded.join(creates)
        case .open(let plan):
            if let answer = try rounds.open(plan, rows, &state, at: wall) { return answer }
            return try close(pageSize: plan.pageSize, &rows)
        case .noteVisits(let nodes): if state.round?.stage == .visiting { state.round?.visited.formUnion(nodes) }
        case .close(let pageSize): return try close(pageSize: pageSize, &rows)
        case .survey(let age): try rounds.survey(age: age, rows, &state, at: wall)
        case .prepare(let proposal, let earlier):
            return rounds.prepare(proposal, hasLostRows: filter.hasRemoved(since: earlier), &state, at: wall)
        case .forget(let named): return try forget(named, &rows, at: wall)
        case .dispute(let named):
            let count: Int = try filter.countLiving(named, &rows, state, at: wall, isOfflineCreate: isOfflineCreate)
            return count > 0 ? .kept(count) : try forget(named, &rows, at: wall)
        case .enter(let watermark, let earlier): return try filter.enter(watermark, since: earlier, &rows, &state)
        }
        return .done(removed: [])
    }

    private mutating func meet(_ peer: GCState) {
        // The retention of a replica that this node has never met counts from the peer's time.
        state.absences.join(peer.absences.filter { !state.roster.knows($0.origin) })
        join(peer.roster)
        ownWrites.meet(peer, hasNewRounds: !filter.awaited.includes(peer.watermark), &state)
        filter.expect(peer.watermark)
        // Only the hub leads rounds among separate sites. So a round that it lacks shows that its file has gone back.
        if !state.watermark.includesRounds(of: peer.watermark) { state.fetchedSites = FetchedSites() }
        state.knowsWatermark = true
    }

    private mutating func join(_ roster: Roster) {
        let old: Roster = state.roster
        state.roster.join(roster)
        if state.roster != old { state.keptNames.keep(from: old, lostIn: state.roster) }
        ownWrites.noteRoster(state.roster, after: old)
    }

    /// The watermark rises with the first page, since it has to keep out the rows of each removed tombstone.
    private mutating func close<Rows: CollectableRows>(pageSize: Int, _ rows: inout Rows) throws(Rows.Failure)
        -> GCAnswer
    {
        guard let (round, page) = try rounds.nextPage(of: pageSize, rows, state) else { return .outdated }
        if let page { _ = try filter.collect(page, &rows, &state) }
        rounds.resume(round, &state)
        return .closed(page, hasMore: round.stage == .collecting)
    }

    private mutating func forget<Rows: CollectableRows>(_ named: [EncodedRow], _ rows: inout Rows, at wall: WallReading)
        throws(Rows.Failure) -> GCAnswer
    {
        let before: Self = self
        return try filter.forget(named, &rows, &state, at: wall, isOfflineCreate: before.isOfflineCreate)
    }
}
