internal import ACSReplicatedData
internal import Transport

/// One step of a record on this node. A merge may bring many writes in one step, long after they were made. So their
/// timestamps and marks say what happened, and the step's own time does not. See DESIGN.md, "History".
struct RecordChange {
    /// The id of its row in the history.
    let place: Int64
    /// When it happened on this node.
    let arrival: Int64
    let origin: NodeID
    /// Whether this node has written it; `nil`: the history has no note on that.
    let isOwn: Bool?
    /// Whether it may have brought a write of another node, or one that this node had forgotten.
    let isMerge: Bool
    /// The node had all that its replicas wrote up to this time; 0: that was not known.
    let caughtUpTo: Int64
    /// The living record before it.
    let before: EncodedRow?
    /// The living record after it.
    let after: EncodedRow?
    /// For a delete. Release 0.4.0 kept none, and a delete that the cluster has garbage-collected leaves none.
    let tombstone: UserRecord?
    /// That of the step before.
    var earlierTombstone: UserRecord?

    /// A delete that release 0.4.0 has noted, with its arrival alone.
    var isUndatedDelete: Bool { after == nil && isOwn == nil }

    /// Whether the history lists it.
    var isVisible: Bool {
        guard let old = before?.record, let new = after?.record else { return before != nil || after != nil }
        return !old.showsSame(as: new)
    }

    /// When its last write was made. A sweep dates its tombstone back, so the expiry counts there.
    var time: Int64 {
        guard let stamp = (after?.record ?? tombstone)?.latestStamp else { return arrival }
        let isSweep: Bool = after == nil && stamp.time == before?.record?.timeBeforeCreate
        let expiry: Int64? = isSweep ? before?.record?.expiresAtMilliseconds : nil
        return min(arrival, max(stamp.time.milliseconds, expiry ?? 0))
    }

    /// The name of the state after it, which is the same on every node.
    var version: UInt64 {
        after?.version ?? tombstone.map { EncodedRow(UserRecord(key: $0.key, presence: $0.presence)).version }
            ?? ~(before?.version ?? 0)
    }

    /// What remains of the state after it without the writes that were made after `time`.
    func part(upTo time: Int64) -> UserRecord? {
        if let record = after?.record { return record.part(upTo: time) }
        if let tombstone { return self.time <= time ? tombstone : nil }
        // The history reaches to no time before a collected delete that this node has missed.
        return isOwn == false ? before?.record?.swept(by: origin) : nil
    }

    /// A node that may have made a write up to `time`, which a later write replaced before this node saw it. `isCaughtUp`:
    /// before this step the node had all that its replicas wrote up to `time`.
    func hiddenWriter(upTo time: Int64, isCaughtUp: Bool, on node: NodeID) -> NodeID? {
        guard isOwn != true, let new = after?.record ?? tombstone, self.time > time else { return nil }
        let old: UserRecord? = before?.record ?? earlierTombstone
        let seen: SeenWrites = SeenWrites(old)
        let since: HybridTime = !new.isDeleted && new.since.isUpTo(time) ? new.since.time : .zero
        let isCreatedLater: Bool = !new.presence.stamp.isUpTo(time)
        // Writes to a life that had ended by then do not matter. But a `since` with a mark is no delete: it is the create
        // of a life that has lasted until a compaction, an undo or its expiry.
        let ended: HybridTime = isCreatedLater && new.marks.contains(where: { $0.time == since }) ? .zero : since
        let news: [Stamp] = seen.unseen(new.stamps).filter { $0.time > ended }
        if isOwn == nil, origin == node, news.allSatisfy({ $0.origin == node }) { return nil }
        let hasMissedDelete: Bool =
            isCreatedLater && before?.record.map { $0.lastLife(upTo: time).time < since } == true
        // A presumed end is no write, and a sweep dates its tombstone back.
        let isDeleteEarly: Bool = hasMissedDelete && !new.isEndPresumed && old?.mayHaveSweep(at: since) == false
        // Only a node that was no replica still brings older writes, and it may have replaced others before them.
        if isCaughtUp, !isDeleteEarly, !news.contains(where: { $0.isUpTo(max(time, caughtUpTo)) }) { return nil }
        // A later value replaces a default, and leaves no mark. A later create also replaces equal values that way.
        if isCreatedLater || new.fields.contains(where: { !$0.stamp.isUpTo(time) }),
            let create = seen.unseen(new.livesOfCreates).first(where: { $0.isUpTo(time) })
        {
            return create.origin
        }
        let replaced: [Stamp] = new.marks + new.entries.filter(\.dropsEntries).map(\.stamp)
        let skipped: Stamp? = seen.unseen(replaced).first { $0.time > ended && !seen.reaches(beyond: time, $0.origin) }
        return skipped?.origin ?? (new.marks.isEmpty || hasMissedDelete || old == nil && new.isDeleted ? origin : nil)
    }

    /// For a delete: whether `before` is known to be the last version that the record had.
    func endsKnownVersion(on node: NodeID) -> Bool {
        guard let tombstone else { return isOwn == nil && origin == node }
        return isOwn == true
            || !tombstone.marks.isEmpty
                && SeenWrites(before?.record ?? earlierTombstone).unseen(tombstone.marks).isEmpty
    }
}

/// The writes that a version includes. Records travel whole, so with one write of a node it has all earlier ones.
struct SeenWrites {
    private var latest: VersionVector = .init()

    init(_ record: UserRecord?) { for stamp in record?.stamps ?? [] { latest.raise(to: stamp) } }

    /// The correction of a repeated increment has the origin of no node. It replaces no write, so it hides none. Nor does
    /// an alias, or a mark that stands for no write. Those have the greatest origins.
    func unseen(_ stamps: [Stamp]) -> [Stamp] {
        stamps.filter {
            $0.origin != Stamp.least.origin && !$0.origin.isOfAliases && $0.time > latest[$0.origin] ?? .zero
        }
    }

    func reaches(beyond time: Int64, _ node: NodeID) -> Bool { latest[node]?.milliseconds ?? 0 > time }
}

extension Stamp {
    func isUpTo(_ milliseconds: Int64) -> Bool { time.milliseconds <= milliseconds }
}

extension UserRecord {
    /// Of all writes that have left a trace in the record.
    var stamps: [Stamp] {
        var all: [Stamp] = [presence.stamp] + marks
        // Most registers are of the create.
        func add(_ stamp: Stamp) { if stamp != presence.stamp, stamp != all.last { all.append(stamp) } }
        for registers in [fields, entries] {
            for index in registers.indices {
                add(registers[index].stamp)
                add(registers[index].life)
            }
        }
        return all
    }

    /// Whether the tombstone of a sweep, of this record or of one that it has replaced, can have this time.
    fileprivate func mayHaveSweep(at time: HybridTime) -> Bool {
        (stamps + [since]).contains { $0.time.successor == time }
    }

    /// The latest life that had begun by `time`, or else the end of those that the record has replaced.
    fileprivate func lastLife(upTo time: Int64) -> Stamp { lastCreate(upTo: time) ?? since }

    private func lastCreate(upTo time: Int64) -> Stamp? {
        let isOfOneLife: Bool = entries.isEmpty && fields.indices.allSatisfy { fields[$0].life == presence.stamp }
        let lives: [Stamp] = [presence.stamp] + (isOfOneLife ? [] : livesOfCreates)
        return lives.filter { $0.isUpTo(time) }.max()
    }

    /// A living record without the writes after `time`; `nil`: nothing shows that it was created by then.
    fileprivate func part(upTo time: Int64) -> UserRecord? {
        func isEarly(_ field: Field) -> Bool { field.stamp.isUpTo(time) && field.life.isUpTo(time) }
        guard let create = lastCreate(upTo: time) else { return nil }
        // The time of a later create must not replace that of an earlier version.
        let earliest: Register<Presence> = Register(presence.value, min(since, create))
        return UserRecord(
            key: key, presence: presence.stamp.isUpTo(time) ? presence : earliest, since: since,
            fields: fields.filter(isEarly),
            entries: entries.filter { isEarly($0) && (!$0.isCut || latestStamp.isUpTo(time)) })
    }
}
