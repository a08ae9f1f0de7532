internal import Transport

/// The writes of this node that a peer's watermark or compaction may cover, although nobody has deleted them. See DESIGN.md,
/// "Offline writes".
///
/// An old image of a disk goes on from the image's time, which its original has long passed. No process can rule that out
/// before it knows a peer's watermark, and a second clock agrees with its time. Until then it tags its stamps, and notes them:
///
///     write before the watermark is known ──▶ withheld ──a peer would take it──▶ shared
///     write while no clock agrees ─────────────────────────────────────────────▶ shared
///
/// No peer can have a withheld create, so nobody has deleted it. These are in the file, as `GCState.offlineWrites`. Peers may
/// have a shared one. But each round waits for this node, so it gets their deletes. That holds neither for a later process,
/// whose file may have gone back, nor after an eviction. So the shared ones are only in memory.
struct OwnWrites: Sendable {
    /// No write waits so long. One with an earlier time of arrival came before a step of the time.
    private static let maxWaitMilliseconds: Int64 = 15_000

    /// The `OfflineStarts` of this process. Mostly there is one at most.
    private var starts: [HybridTime] = []
    private var shared = OfflineWrites()
    /// The offline creates whose other lives have all come from replicas with the awaited watermark.
    private var vouched: Set<RowKey> = []

    /// Whether a write of `node` gets a tag now.
    static func areTagged(on node: NodeID, _ state: GCState, at wall: WallReading) -> Bool {
        let hasAgreedTime: Bool = wall.isAgreed && wall.stampMilliseconds >= wall.milliseconds - maxWaitMilliseconds
        return !(state.knowsWatermark && hasAgreedTime) && state.roster.hasReplica(besides: node)
    }

    func isEmpty(_ state: GCState) -> Bool { state.offlineWrites.isEmpty && shared.isEmpty }

    private func contains(_ stamp: Stamp, _ state: GCState) -> Bool {
        state.offlineWrites.contains(stamp) || shared.contains(stamp)
    }

    func contains(_ entry: UserRecord.Field, _ state: GCState) -> Bool {
        state.offlineWrites.contains(entry) || shared.contains(entry)
    }

    /// Whether the row has the life of an offline create, and no other one that the `awaited` watermark may have ended.
    ///
    /// A merge may have joined such a create with a deleted record of its id. The row would then bring the deleted values back,
    /// so it is given up like any other. That is not so if each further life has come from a replica with the watermark.
    func isSafe(_ row: EncodedRow, under awaited: Watermark, _ state: GCState) -> Bool {
        guard state.offlineWrites.contains(row) || shared.contains(row) else { return false }
        let lives: Set<Stamp> = (row.record?.earlierLives ?? []).union([row.header.presenceStamp])
        let awaited: Watermark = awaited[row.key.site]
        return vouched.contains(row.key) || lives.allSatisfy { !awaited.covers($0) || contains($0, state) }
    }

    /// Notes where a further life of a row has come from. `isTrusted`: its sender has the `awaited` watermark.
    mutating func noteMerge(
        of row: EncodedRow, over stored: EncodedRow?, isTrusted: Bool, under awaited: Watermark, _ state: GCState
    ) {
        if !isTrusted {
            if !vouched.isEmpty, row.addsLife(under: awaited, to: stored, in: row) { vouched.remove(row.key) }
        } else if !isEmpty(state), let stored, isSafe(stored, under: awaited, state) {
            if row.addsLife(under: awaited, to: stored, in: row) { vouched.insert(row.key) }
        }
    }

    /// The senders of the lives so far may lack it.
    mutating func noteFurtherWatermark() { vouched = [] }

    /// `isAhead`: see `OfflineWrites.note`.
    mutating func note(_ write: Stamp, isAhead: Bool, _ state: inout GCState) {
        let start: HybridTime
        if !state.knowsWatermark {
            start = state.offlineWrites.note(write, ownStarts: starts, isAhead: isAhead)
        } else if state.roster.has(write.origin) {
            start = shared.note(write, ownStarts: starts, isAhead: isAhead)
        } else {
            return
        }
        precondition(contains(write, state), "the offline write \(write) is in no span")
        if !starts.contains(start) { starts = starts.suffix(OfflineStarts.maxCount - 1) + [start] }
    }

    /// Shares the withheld writes that this peer would take. `hasNewRounds`: its watermark is news to this replica.
    ///
    /// The start of a write is listed before any peer gets its row. Otherwise an image of this file would take the write
    /// for undelivered, and bring it back after its delete.
    mutating func meet(_ peer: GCState, hasNewRounds: Bool, _ state: inout GCState) {
        if hasNewRounds, !peer.roster.has(shared.node) { shared = OfflineWrites() }
        var listed: OfflineStarts = state.offlineStarts ?? OfflineStarts()
        listed.join(peer.offlineStarts ?? OfflineStarts())
        let isTrusted: Bool = state.watermark.includes(peer.watermark) || state.prepared == peer.watermark
        let sharedBefore: OfflineWrites = shared
        state.offlineWrites.meet(peer, ownStarts: starts, isTrusted: isTrusted, listingIn: &listed, shared: &shared)
        precondition(shared == sharedBefore || state.awaitsMeeting, "writes are shared, but no peer is to list them")
        if !listed.isEmpty { state.offlineStarts = listed }
    }

    mutating func noteRoster(_ roster: Roster, after old: Roster) {
        if old.has(shared.node), !roster.has(shared.node) { shared = OfflineWrites() }
    }
}
