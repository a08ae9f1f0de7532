package import Transport

/// The rows of a store, as a `Fence` changes them within one transaction.
package protocol FencedRows {
    associatedtype Failure: Error

    /// Hands over tombstones without a stamp after `time`, the earliest stored first, until `take` returns `false`.
    func tombstones(of kind: RowKey.Kind, upTo time: HybridTime, _ take: (EncodedRow) -> Bool) throws(Failure)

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
    private var prepared: (proposal: Proposal, ticket: Ticket)?
    private var collected: CollectedKeys

    /// The part of `state.buried` that this process has seen end, without stamps that were ahead.
    private var timelyBuried = VersionVector()
    /// Refused tombstones. They keep their rows out until the watermark is here.
    private var refused: [RowKey: EncodedRow] = [:]
    /// The last wall time at which this process knew no other replica, as after `restore`.
    private var aloneUntilMilliseconds: Int64 = .min

    /// The fence at the start of a process.
    package init(_ state: GCState = GCState()) {
        self.state = state
        (awaited, collected) = (state.watermark, CollectedKeys(under: state.watermark))
    }

    // MARK: Writes and merges

    /// The time that a create of `node` has to follow, since its key may have had a tombstone. A wrong clock may have led
    /// the watermark ahead. The create then follows only the stamps of its own node, so that no fence refuses it.
    package func timeBeforeCreate(by node: NodeID, at wall: WallReading) -> HybridTime {
        func isWrong(_ time: HybridTime) -> Bool { wall.isAgreed && wall.isAhead(time) }
        let time = isWrong(awaited.time) ? awaited.stamps[node] ?? .zero : awaited.time
        return isWrong(state.proposed) ? time : max(time, state.proposed)
    }

    /// No collected tombstone of this record is later. A create ends the lives up to then, since old copies may still come.
    package func collectedUpTo(_ key: RowKey) -> HybridTime { collected[key] }

    /// Whether this replica has yet to adopt a watermark whose tombstones it never had. A member that has only
    /// restarted within a round has had them.
    package var hasMissedDeletes: Bool { awaited.time > max(state.watermark.time, state.proposed) }

    /// `watermark`: the sender's watermark before it read the rows. A broadcast may be of any age, and counts as without one.
    package func trust(in watermark: Watermark) -> Trust {
        let applied: Watermark = watermark.isDoubted ? Watermark() : watermark
        return Trust(
            hasWatermark: applied.includes(state.watermark), hasAwaited: applied.includes(awaited),
            lacked: watermark.isUnknown || !state.watermark.includes(watermark) ? watermark : nil)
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
            return !row.header.isDeleted && stored.addsLife(under: watermark, to: row, in: merged) ? .postpone : .merge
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

    /// Whether a row of a reconciliation, which `judge` admits, has a life that may be deleted. Only `stored` ends that
    /// life then, so the sender must not take the watermark before it has that version.
    package func isOutlived(_ row: EncodedRow, by stored: EncodedRow?, _ trust: Trust) -> Bool {
        guard !trust.hasWatermark, trust.lacked?.isUnknown != true, let stored, !row.header.isDeleted else {
            return false
        }
        if row.header.presenceStamp < stored.header.presenceStamp, state.watermark.covers(row.header) { return true }
        return row.addsLife(under: state.watermark, to: stored, in: row)
    }

    /// The watermark that this replica has met and has yet to adopt; otherwise an empty one.
    package var pendingWatermark: Watermark { state.watermark == awaited ? Watermark() : awaited }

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
        if !row.marks.isEmpty, state.watermark != awaited, stored.mayBeAlive(at: wall),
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
        if !trust.hasAwaited, row.addsLife(under: awaited, to: stored, in: row) { ticket.arrivals += 1 }
        if let stored, case let old = stored.header {
            guard old.presenceStamp != header.presenceStamp else { return }
            guard old.presenceStamp < header.presenceStamp else { return bury(header, at: wall) }
            bury(old, at: wall)
            // A sweep dates its tombstones back. They are not late, since all copies expire by themselves.
            if header.isDeleted, stored.record?.isAlive(at: wall.milliseconds) ?? !old.isDeleted {
                state.delays.note(from: header.presenceStamp.time.milliseconds, until: wall.milliseconds)
            }
        } else if header.isDeleted {
            // A new node cannot know when the others got this delete.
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

    /// The replica takes over the identity `new`. A cluster that was founded without it has a history in which its watermark
    /// has no part. The watermark goes then, since it may cover living todos there. Each founder had agreed before.
    package mutating func noteAdoption(of new: ClusterIdentity, after old: ClusterIdentity) {
        guard new.isFounded, old.stage == .begun || !old.isSameCluster(as: new), !state.watermark.isEmpty else {
            return
        }
        (state.watermark, awaited, prepared, refused) = (Watermark(), Watermark(), nil, [:])
        collected = CollectedKeys(under: state.watermark)
        ticket.arrivals += 1
        ticket.removals += 1
    }

    /// Rows have changed in unknown ways, by damage or by another program. `buried`: the creates that have ended.
    package mutating func noteReload(buried: VersionVector) {
        state.buried.join(buried)
        state.forgetComparisons()
        ticket.arrivals += 1
        ticket.removals += 1
    }

    // MARK: Requests

    /// Call this before each request.
    package mutating func noteDisk(isNearlyFull: Bool) { state.isDiskNearlyFull = isNearlyFull }

    /// Carries out one request. After an error the caller rolls back both rows and fence.
    package mutating func carryOut<Rows: FencedRows>(
        _ request: GCRequest, on rows: inout Rows, at wall: WallReading
    ) throws(Rows.Failure) -> GCAnswer {
        if state.roster.replicas.count <= 1 { aloneUntilMilliseconds = wall.milliseconds }
        switch request {
        case .amend(let roster, let absences, let versions, let comparisons):
            state.roster.join(roster)
            (state.versions, state.comparisons) = (versions ?? state.versions, comparisons ?? state.comparisons)
            if let absences { replaceAbsences(with: absences, at: wall) }
        case .meet(let peer):
            // The retention of a replica that this node has never met counts from the peer's time.
            state.absences.join(peer.absences.filter { !state.roster.knows($0.origin) })
            state.roster.join(peer.roster)
            expect(peer.watermark)
            if let prepared, prepared.proposal.watermark == peer.watermark {
                return try collect(prepared.proposal, since: prepared.ticket, &rows)
            }
        case .keep(let time): state.time = time
        case .bury(let buried): state.buried.join(buried)
        case .select(let age): return .selected(try select(age: age, maxCount: Selection.maxCount, rows, at: wall))
        case .survey(let age): _ = try select(age: age, maxCount: 1, rows, at: wall)
        case .prepare(let proposal, let ticket):
            prepared = (proposal, ticket)
            // The round of an earlier proposal may have succeeded elsewhere.
            let isWrong = wall.isAgreed && wall.isAhead(state.proposed)
            state.proposed = max(isWrong ? .zero : state.proposed, proposal.watermark.time)
        case .collect(let proposal, let ticket): return try collect(proposal, since: ticket, &rows)
        case .forget(let named): return try forget(named, &rows, at: wall)
        case .dispute(let named): return try dispute(named, &rows, at: wall)
        case .enter(let watermark, let earlier):
            if !state.watermark.includes(watermark) {
                guard earlier.arrivals == ticket.arrivals, awaited.includes(watermark) else { return .outdated }
                raise(to: watermark)
                collected = CollectedKeys(under: state.watermark)
            }
            defer { refused = [:] }
            let named: [EncodedRow] = refused.values.sorted { $0.key < $1.key }
            return .done(removed: try remove(named, &rows) { $0.bytes == $1.bytes && watermark.covers($0.header) })
        }
        return .done(removed: [])
    }

    /// A replica that is back gets this node's deletes only now.
    private mutating func replaceAbsences(with absences: VersionVector, at wall: WallReading) {
        for absence in state.absences.stamps
        where absences[absence.origin] == nil && !state.roster.isOut(absence.origin) {
            state.delays.note(from: absence.time.milliseconds, until: wall.milliseconds)
        }
        state.absences = absences
    }

    private mutating func select<Rows: FencedRows>(age: Duration, maxCount: Int, _ rows: Rows, at wall: WallReading)
        throws(Rows.Failure) -> Selection
    {
        let age: Duration = state.isDiskNearlyFull ? min(age, Self.shortRetention) : age
        let now: Int64 = min(wall.confirmedMilliseconds, Stamp.maxMilliseconds - 1)
        var selection = Selection(ticket: ticket, wall: wall, timelyBuried: timelyBuried)
        var bytes: Int = 0
        var count: Int = 0
        for kind in [RowKey.Kind.todo, .record] where !selection.isFull {
            var youngCount: Int = 0
            try rows.tombstones(of: kind, upTo: HybridTime(milliseconds: now, counter: .max)) { tombstone in
                guard .milliseconds(now - tombstone.header.latestStamp.time.milliseconds) >= age else {
                    youngCount += 1
                    return youngCount < Selection.maxYoungCount
                }
                // A proposal is one message, so a tombstone with that many later fields stays.
                guard kind == .todo || tombstone.bytes.count <= EncodedRow.maxPartBytes else { return true }
                selection.tombstones.append(tombstone)
                bytes += tombstone.bytes.count
                // Records may expire in masses, and each round holds up the writes of all replicas.
                count += kind == .todo ? 1 : 8
                selection.isFull = count >= maxCount || bytes >= Selection.maxBytes
                return !selection.isFull
            }
        }
        state.hasOverdueTombstones = !selection.tombstones.isEmpty
        return selection
    }

    private mutating func collect<Rows: FencedRows>(
        _ proposal: Proposal, since earlier: Ticket, _ rows: inout Rows
    ) throws(Rows.Failure) -> GCAnswer {
        guard earlier.removals == ticket.removals else { return .outdated }
        raise(to: proposal.watermark)
        collected.add(proposal.tombstones)
        return .done(removed: try remove(proposal.tombstones, &rows) { $0.header.isDeleted && $0.bytes == $1.bytes })
    }

    /// A member lacks one round at most. A node with more tombstones than two rounds have gives up the others at once.
    /// An expired record is reported as deleted, since clients lose nothing with it.
    private mutating func forget<Rows: FencedRows>(_ named: [EncodedRow], _ rows: inout Rows, at wall: WallReading)
        throws(Rows.Failure) -> GCAnswer
    {
        var kept = refused
        var expired: Set<RowKey> = []
        var needsAnotherPass: Bool = false
        defer { refused = kept }
        let removed: [RowHeader] = try remove(named, &rows) { [awaited] stored, named in
            let header = stored.header
            if !header.isDeleted, header.presenceStamp != named.header.presenceStamp { needsAnotherPass = true }
            let lives: Set<Stamp> = stored.record?.earlierLives ?? []
            guard header.presenceStamp == named.header.presenceStamp,
                awaited.covers(header) || lives.contains(where: { awaited.covers($0) })
            else { return false }
            if !lives.isEmpty { needsAnotherPass = true }
            if !header.isDeleted, !stored.mayBeAlive(at: wall) { expired.insert(header.key) }
            guard header.isDeleted, kept.count < 2 * Selection.maxCount, stored.bytes.count <= 1_024 else {
                return true
            }
            kept[stored.key] = stored
            return false
        }
        // The donor has yet to judge a row that has taken in another create, or to send its own one of several lives.
        if needsAnotherPass { ticket.arrivals += 1 }
        return .done(removed: removed.map { expired.contains($0.key) ? EncodedRow(naming: $0).header : $0 })
    }

    /// A damaged row has lost its stamps, and is no reason for a dispute. Neither is an expired record.
    private mutating func dispute<Rows: FencedRows>(_ named: [EncodedRow], _ rows: inout Rows, at wall: WallReading)
        throws(Rows.Failure) -> GCAnswer
    {
        var count = 0
        for each in named where each.header.presenceStamp != .least {
            _ = try rows.remove(each.key) { stored in
                if stored.mayBeAlive(at: wall), stored.header.presenceStamp == each.header.presenceStamp { count += 1 }
                return false
            }
        }
        return count > 0 ? .kept(count) : try forget(named, &rows, at: wall)
    }

    private mutating func remove<Rows: FencedRows>(
        _ named: [EncodedRow], _ rows: inout Rows, where isMeant: (_ stored: EncodedRow, _ named: EncodedRow) -> Bool
    ) throws(Rows.Failure) -> [RowHeader] {
        ticket.removals += 1
        var removed: [RowHeader] = []
        for each in named {
            if let row = try rows.remove(each.key, where: { isMeant($0, each) }) { removed.append(row) }
        }
        return removed
    }

    private mutating func raise(to watermark: Watermark) {
        expect(watermark)
        state.watermark.join(watermark)
        state.hasOverdueTombstones = false
        ticket.removals += 1
        prepared = nil
    }

    /// Arrivals under this watermark are counted only from now on, so earlier tickets end.
    private mutating func expect(_ watermark: Watermark) {
        guard !awaited.includes(watermark) else { return }
        awaited.join(watermark)
        ticket.arrivals += 1
    }
}

extension EncodedRow {
    /// See `UserRecord.mayBeAlive`.
    package func mayBeAlive(at wall: WallReading) -> Bool {
        record?.mayBeAlive(at: wall) ?? !header.isDeleted
    }
}
