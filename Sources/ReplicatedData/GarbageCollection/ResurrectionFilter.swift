internal import Transport

/// Keeps deleted rows out of a replica after their tombstones are gone, and takes such rows out of one that rejoins.
///
/// A replica with a watermark has every covered row that is still alive. The rules of this type keep that true from both
/// sides. No covered row comes in from a sender without the watermark, since it may be a deleted one. And the replica takes
/// a peer's watermark only after one whole reconciliation, in which that peer has judged each of its rows.
///
/// Until then the peer's watermark is *awaited*. Other peers may lack it too, and bring covered rows that the reconciliation
/// has not seen. The `Generation` tells of these, and the replica then begins again.
package struct ResurrectionFilter: Sendable {
    /// Counts the changes that spoil a proof. A proof holds only if its count is the same as at its beginning.
    package struct Generation: Hashable, Sendable {
        /// Rows came that an awaited watermark may have ended.
        fileprivate var arrivals = 0
        /// Rows were removed, or the watermark rose.
        fileprivate var removals = 0

        /// The counts at the start of a process.
        package init() {}
    }

    /// Which collected deletes the sender of some rows has applied.
    package struct Trust: Sendable {
        fileprivate let hasWatermark: Bool
        let hasAwaited: Bool
        /// The sender's watermark, unless this replica is known to have it.
        fileprivate let lacked: Watermark?
        /// The same for the rows of each site that one of the watermarks covers.
        fileprivate var sites: [SiteID: Trust]?

        /// What holds for this row.
        subscript(key: @autoclosure () -> RowKey) -> Trust {
            sites.flatMap { sites in key().site.flatMap { sites[$0] } } ?? self
        }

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

    private(set) var generation = Generation()
    /// The join of this replica's watermark and the watermarks that it has met since its start.
    private(set) var awaited: Watermark
    /// The count of arrivals when this replica gave up tombstones of its prepared round ahead of the watermark.
    private var preparedUntil: Int?
    private var collected: CollectedKeys
    /// Refused tombstones. They keep their rows out until the watermark is here.
    private var refused: [RowKey: EncodedRow] = [:]
    /// The last wall time at which this process knew no other replica, as after `restore`.
    private var aloneUntilMilliseconds: Int64 = .min

    init(under watermark: Watermark) {
        awaited = watermark
        collected = CollectedKeys(under: watermark)
    }

    // MARK: Writes

    /// The time that a create of `node` has to follow, since its key may have had a tombstone. A wrong clock may have led
    /// the watermark ahead. The create then follows only the stamps of its own node, so that no filter refuses it.
    func timeBeforeCreate(by node: NodeID, _ state: GCState, at wall: WallReading) -> HybridTime {
        func isWrong(_ time: HybridTime) -> Bool { wall.isAgreed && wall.isAhead(time) }
        let time = isWrong(awaited.time) ? awaited.stamps[node] ?? .zero : awaited.time
        return isWrong(state.proposed) ? time : max(time, state.proposed)
    }

    func collectedUpTo(_ key: RowKey, _ state: GCState) -> HybridTime {
        guard !state.watermark.isEmpty, let site = key.site else { return collected[key] }
        return min(collected[key], state.watermark[site].time)
    }

    // MARK: Merges

    /// `watermark`: the sender's watermark before it read the rows. A broadcast may be of any age, and counts as without one.
    func trust(in watermark: Watermark, _ state: GCState) -> Trust {
        precondition(awaited.time >= state.watermark.time, "\(awaited.time) is awaited under \(state.watermark.time)")
        var trust: Trust = trust(in: watermark, for: nil, state)
        guard !watermark.isUnknown else { return trust }
        let sites: [(SiteID, Trust)] = awaited.knownSites.union(watermark.knownSites).map {
            ($0, self.trust(in: watermark, for: $0, state))
        }
        if !sites.isEmpty { trust.sites = Dictionary(uniqueKeysWithValues: sites) }
        return trust
    }

    private func trust(in watermark: Watermark, for site: SiteID?, _ state: GCState) -> Trust {
        let (theirs, own, awaited): (Watermark, Watermark, Watermark) = (
            watermark[site], state.watermark[site], awaited[site]
        )
        let applied: Watermark = watermark.isDoubted ? Watermark() : theirs
        let hasDeletes: Bool = own.includesRounds(of: theirs) || isPrepared(state) && awaited.includesRounds(of: theirs)
        return Trust(
            hasWatermark: applied.includesRounds(of: own), hasAwaited: applied.includesRounds(of: awaited),
            lacked: watermark.isUnknown || !hasDeletes ? watermark : nil)
    }

    /// Whether `row` stays out, since it may be collected and no living row has its key.
    ///
    /// This replica has every covered row that is alive, so one that it lacks was deleted. A sender with the watermark has
    /// applied those deletes too. Its row is one that this replica has lost or never got, and comes in.
    func refuses(_ row: RowHeader, over stored: RowHeader?, _ trust: Trust, _ state: GCState) -> Bool {
        guard !trust.hasWatermark, state.watermark.covers(row) else { return false }
        guard let stored else { return true }
        return stored.isDeleted && !row.isDeleted && stored.presenceStamp < row.presenceStamp
    }

    /// Keeps a life that may be deleted apart from the other lives of its key. `merged`: the merge of both rows.
    ///
    /// A deleted record and a later create of its id look like concurrent creates, and no merge can be taken back. Only the
    /// side with the watermark can tell them apart. If that is this replica, it refuses the row. If it may be the sender,
    /// this replica waits for its verdict. See DESIGN.md, "Old lives".
    func judge(
        _ row: EncodedRow, over stored: EncodedRow?, in merged: EncodedRow, _ trust: Trust, _ state: GCState,
        at wall: WallReading, isOfflineCreate: (EncodedRow) -> Bool
    ) -> Verdict {
        if !trust.hasWatermark, row.addsLife(under: state.watermark, to: stored, in: merged) { return .refuse }
        guard let stored, let watermark = trust.lacked else { return .merge }
        // Lives that are together already gain nothing by waiting, and a part of a record may lack some.
        if let theirs = row.record, stored.record?.has(life: theirs.presence.stamp) == true { return .merge }
        guard watermark.isUnknown else {
            let mayBeDeleted: Bool = !row.header.isDeleted && stored.addsLife(under: watermark, to: row, in: merged)
            return mayBeDeleted && !spares(stored, state, isOfflineCreate) ? .postpone : .merge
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
    func isOutlived(_ row: EncodedRow, by stored: EncodedRow?, _ trust: Trust, _ state: GCState) -> Bool {
        guard !trust.hasWatermark, !trust.isBroadcast, let stored, !row.header.isDeleted else {
            return false
        }
        if row.header.presenceStamp < stored.header.presenceStamp, state.watermark.covers(row.header) { return true }
        return row.addsLife(under: state.watermark, to: stored, in: row)
    }

    /// The watermark that this replica has met, if it lacks some of its deletes; otherwise an empty one.
    func pendingWatermark(_ state: GCState) -> Watermark {
        state.watermark == awaited || isPrepared(state) ? Watermark() : awaited
    }

    /// Whether the store keeps a rescued copy of `stored`, which a merge turns into `merged`. No sweep has waited for an
    /// evicted or new node, so the tombstone may end a renewal that the sweep has not seen. And a create may end a life
    /// that nobody has deleted. And values under the pending watermark lose to `row` without a conflict. And
    /// `drop` and `compact` end the writes that their node had not seen.
    func rescues(
        _ stored: EncodedRow, endedBy row: EncodedRow, in merged: EncodedRow, on node: NodeID, _ state: GCState,
        at wall: WallReading
    ) -> Bool {
        guard let stored = stored.record, let row = row.record, let merged = merged.record else { return false }
        if stored.mayLoseElement(in: merged, on: node) { return true }
        if stored.losesWrite(toCommandIn: row, on: node), stored.mayBeAlive(at: wall) { return true }
        if !pendingWatermark(state).isEmpty, stored.mayBeAlive(at: wall),
            stored.losesOldValues(to: row, in: merged, isOld: { awaited[stored.key.site].covers($0) })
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
    mutating func noteMerge(of row: EncodedRow, over stored: EncodedRow?, _ trust: Trust) {
        if !trust.hasAwaited, mayBeDeleted(row, over: stored) { generation.arrivals += 1 }
    }

    /// Whether the row brings a life that the awaited watermark may have ended.
    private func mayBeDeleted(_ row: EncodedRow, over stored: EncodedRow?) -> Bool {
        if row.addsLife(under: awaited, to: stored, in: row) { return true }
        let header: RowHeader = row.header
        guard !header.isDeleted, awaited.covers(header) else { return false }
        return stored.map { $0.header.presenceStamp < header.presenceStamp } ?? true
    }

    // MARK: The watermark

    mutating func noteAlone(at wall: WallReading) { aloneUntilMilliseconds = wall.milliseconds }

    /// Arrivals under this watermark are counted only from now on, so earlier generations end.
    mutating func expect(_ watermark: Watermark) {
        guard !awaited.includes(watermark) else { return }
        awaited.join(watermark)
        generation.arrivals += 1
    }

    /// Takes the watermark of a round that has succeeded, and removes these of its tombstones.
    mutating func collect<Rows: CollectableRows>(_ proposal: Proposal, _ rows: inout Rows, _ state: inout GCState)
        throws(Rows.Failure) -> [RowHeader]
    {
        raise(to: proposal.watermark, &state)
        collected.add(proposal.tombstones)
        let removed: [RowHeader] = try remove(proposal.tombstones, &rows, &state) {
            $0.header.isDeleted && $0.bytes == $1.bytes
        }
        precondition(removed.allSatisfy(\.isDeleted), "a round has removed a living row")
        return removed
    }

    /// The replica joins a cluster in whose history its watermark has no part.
    mutating func dropWatermark(_ state: inout GCState) {
        state.watermark = Watermark()
        awaited = state.watermark
        collected = CollectedKeys(under: state.watermark)
        refused = [:]
        noteUnknownChanges(&state)
    }

    /// Any row may have come or gone.
    mutating func noteUnknownChanges(_ state: inout GCState) {
        generation.arrivals += 1
        noteRemoval(&state)
    }

    func hasRemoved(since earlier: Generation) -> Bool { earlier.removals != generation.removals }

    private mutating func raise(to watermark: Watermark, _ state: inout GCState) {
        expect(watermark)
        state.watermark.join(watermark)
        state.hasOverdueTombstones = false
        noteRemoval(&state)
    }

    // MARK: Rejoining

    /// Takes the donor's watermark after a whole reconciliation, unless a row that the donor has not judged has come since.
    ///
    /// With the watermark, this replica vouches for all its covered rows, and every filter lets them in. So a single deleted
    /// row that it keeps would return to the whole cluster.
    mutating func enter<Rows: CollectableRows>(
        _ watermark: Watermark, since earlier: Generation, _ rows: inout Rows, _ state: inout GCState
    ) throws(Rows.Failure) -> GCAnswer {
        if !state.watermark.includes(watermark) {
            let isJudged: Bool = earlier.arrivals == generation.arrivals || isPrepared(state)
            guard isJudged, awaited.includes(watermark) else { return .outdated }
            raise(to: watermark, &state)
            collected = CollectedKeys(under: state.watermark)
        }
        let named: [EncodedRow] = exchange(&refused, with: [:]).values.sorted { $0.key < $1.key }
        precondition(named.allSatisfy(\.header.isDeleted), "a refused row that is alive has waited for the watermark")
        return .done(removed: try remove(named, &rows, &state) { $0.bytes == $1.bytes && watermark.covers($0.header) })
    }

    /// Gives up the rows that a donor has refused.
    ///
    /// Refused tombstones go with the watermark, unless they are more than two pages. The others go at once.
    /// An expired record is reported as deleted, since clients lose nothing with it.
    mutating func forget<Rows: CollectableRows>(
        _ named: [EncodedRow], _ rows: inout Rows, _ state: inout GCState, at wall: WallReading,
        isOfflineCreate: (EncodedRow) -> Bool
    ) throws(Rows.Failure) -> GCAnswer {
        var kept = refused
        var expired: Set<RowKey> = []
        var needsAnotherPass: Bool = false
        var sparedCount: Int = 0
        let wasPrepared: Bool = isPrepared(state)
        let removed: [RowHeader] = try remove(named, &rows, &state) { [self, state] stored, named in
            guard !spares(stored, state, isOfflineCreate) else {
                sparedCount += 1
                return false
            }
            let header = stored.header
            if !header.isDeleted, header.presenceStamp != named.header.presenceStamp { needsAnotherPass = true }
            let lives: Set<Stamp> = stored.record?.earlierLives ?? []
            guard header.presenceStamp == named.header.presenceStamp,
                awaited.covers(header) || lives.contains(where: { awaited[header.key.site].covers($0) })
            else { return false }
            if !lives.isEmpty { needsAnotherPass = true }
            if !header.isDeleted, !stored.mayBeAlive(at: wall) { expired.insert(header.key) }
            guard header.isDeleted, kept.count < 2 * Round.usualPageSize, stored.bytes.count <= 1_024 else {
                return true
            }
            kept[stored.key] = stored
            return false
        }
        precondition(kept.count <= 2 * Round.usualPageSize, "\(kept.count) refused tombstones wait")
        refused = kept
        // The donor has yet to judge a row that has taken in another create, or to send its own one of several lives.
        if needsAnotherPass { generation.arrivals += 1 }
        // Without its tombstones, the replica can vouch for its rows only until an old one arrives, or the process ends.
        if wasPrepared, !removed.isEmpty { preparedUntil = generation.arrivals }
        let shown: [RowHeader] = removed.map { expired.contains($0.key) ? EncodedRow(naming: $0).header : $0 }
        return sparedCount > 0 ? .spared(sparedCount, removed: shown) : .done(removed: shown)
    }

    /// How many living rows `forget` would give up. A damaged row has lost its stamps, and does not count.
    func countLiving<Rows: CollectableRows>(
        _ named: [EncodedRow], _ rows: inout Rows, _ state: GCState, at wall: WallReading,
        isOfflineCreate: (EncodedRow) -> Bool
    ) throws(Rows.Failure) -> Int {
        var count = 0
        for each in named where each.header.presenceStamp != .least {
            _ = try rows.remove(each.key) { stored in
                let isMeant: Bool = stored.header.presenceStamp == each.header.presenceStamp
                if isMeant, stored.mayBeAlive(at: wall), !spares(stored, state, isOfflineCreate) { count += 1 }
                return false
            }
        }
        return count
    }

    /// Whether this row stays although a donor refuses it.
    private func spares(_ row: EncodedRow, _ state: GCState, _ isOfflineCreate: (EncodedRow) -> Bool) -> Bool {
        isPrepared(state) && !row.header.isDeleted || isOfflineCreate(row)
    }

    /// Whether the awaited watermark is that of a round which has visited this replica. None of its living rows is then a
    /// deleted one, and it only has to learn which tombstones have gone.
    private func isPrepared(_ state: GCState) -> Bool {
        state.prepared == awaited || preparedUntil == generation.arrivals
    }

    private mutating func remove<Rows: CollectableRows>(
        _ named: [EncodedRow], _ rows: inout Rows, _ state: inout GCState,
        where isMeant: (_ stored: EncodedRow, _ named: EncodedRow) -> Bool
    ) throws(Rows.Failure) -> [RowHeader] {
        var removed: [RowHeader] = []
        for each in named {
            if let row = try rows.remove(each.key, where: { isMeant($0, each) }) { removed.append(row) }
        }
        if !removed.isEmpty { noteRemoval(&state) }
        return removed
    }

    /// A round proves nothing for a replica that has lost rows since its visit, or has got another watermark.
    private mutating func noteRemoval(_ state: inout GCState) {
        generation.removals += 1
        preparedUntil = nil
        state.prepared = nil
        state.round = nil
    }
}

extension EncodedRow {
    /// See `UserRecord.mayBeAlive`.
    package func mayBeAlive(at wall: WallReading) -> Bool {
        record?.mayBeAlive(at: wall) ?? !header.isDeleted
    }
}
