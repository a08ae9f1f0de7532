internal import Transport

/// How a create ends earlier lives. See DESIGN.md, "Presumed ends".
extension UserRecord {
    /// The origins in a `since` that follows all stamps of its time. A merge gives them no meaning.
    static let (seenEnd, presumedEnd): (NodeID, NodeID) = (NodeID(.max), NodeID(.max - 1))

    /// Whether `since` may end a life that was neither deleted nor has expired.
    package var isEndPresumed: Bool { since.origin == Self.presumedEnd }

    /// The `since` of a create with this stamp.
    static func end(of old: UserRecord?, collectedUpTo: HybridTime, before stamp: Stamp) -> Stamp {
        let seen: Stamp = Stamp(time: old?.life.time ?? .zero, origin: seenEnd)
        guard old?.isDeleted != false else { return seen }
        // A wrong clock may have led the watermark beyond the create.
        let latest: HybridTime = HybridTime(rawValue: max(stamp.time.rawValue, 1) - 1)
        return max(seen, Stamp(time: min(collectedUpTo, latest), origin: presumedEnd))
    }

    /// The record in a database that forgets its deletes. A presumed end goes. A seen one may be a compaction, which must
    /// keep the old shares out, so it stays as a presumed one.
    package var detached: UserRecord {
        guard since != presence.stamp, since.time > .zero else { return self }
        let end: Stamp =
            isEndPresumed ? Stamp(time: .zero, origin: Self.seenEnd) : Stamp(time: since.time, origin: Self.presumedEnd)
        return UserRecord(key: key, presence: presence, since: end, fields: fields, entries: entries, marks: marks)
    }

    /// Whether all creates of this version came after the expiry of `old`, and have not ended it. The wall time has to
    /// agree, so that one wrong clock ends nothing.
    package func succeeds(_ old: UserRecord, at milliseconds: Int64) -> Bool {
        guard presence.stamp > old.presence.stamp, !isDeleted, let expiry = old.expiresAtMilliseconds,
            since <= old.life, !key.isBookkeeping
        else { return false }
        let first: Stamp = livesOfCreates.reduce(presence.stamp, min)
        return first.time > old.life.time && expiry <= min(first.time.milliseconds, milliseconds)
    }

    /// This version, as if its create had replaced `old`. A renewal may be on its way, so the end is only presumed.
    fileprivate func ending(_ old: UserRecord) -> UserRecord {
        let replaced: [Stamp] = (old.fields + old.entries).map(\.stamp).filter { $0 != .least }
        return UserRecord(
            key: key, presence: presence, since: Stamp(time: old.life.time, origin: Self.presumedEnd), fields: fields,
            entries: entries, marks: marks + replaced + firstMarks)
    }

    /// Whether a presumed end in `merged` drops values of this record, which has not expired.
    func isCutShort(in merged: UserRecord, at wall: WallReading) -> Bool {
        guard merged.isEndPresumed, since < merged.since, !key.isBookkeeping else { return false }
        let time: Int64 = min(
            wall.confirmedMilliseconds, wall.isAgreed ? .max : merged.presence.stamp.time.milliseconds)
        // The registers of a damaged record have the least life.
        return isAlive(at: time) && livesOfCreates.contains { $0 < merged.since && $0 != .least }
    }
}

extension Stamp {
    /// For a `since`: whether a create has raised it, and no delete.
    var isEndByCreate: Bool { origin >= UserRecord.presumedEnd }
}

extension EncodedRow {
    /// The row that a store merges in place of this one, so that a create after an expiry begins anew. If it `isWritten`
    /// here, the store broadcasts the result.
    ///
    /// Only the holder of the expired version ends it. An arriving one is left out, since its renewal may come next.
    package func meeting(_ stored: EncodedRow?, at wall: WallReading) -> (row: EncodedRow, isWritten: Bool) {
        guard let stored else { return (self, false) }
        guard let ours = stored.record, let theirs = record else {
            return (row.repairing(stored.row).map { EncodedRow($0) } ?? self, false)
        }
        if theirs.succeeds(ours, at: wall.confirmedMilliseconds) { return (EncodedRow(theirs.ending(ours)), true) }
        return (ours.succeeds(theirs, at: wall.confirmedMilliseconds) ? stored : self, false)
    }
}
