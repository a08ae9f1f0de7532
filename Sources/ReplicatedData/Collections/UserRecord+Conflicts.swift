internal import Transport

/// Finds the conflicts of a merge. See DESIGN.md, "Conflicts".
extension UserRecord {
    /// The values of both versions that are lost in their merge. This version is the stored one, and `watermark` is
    /// that of its node. The node has applied all deletes under its watermark, so none of those ends the stored version.
    /// Those under `missed` may; the version is rescued then. See `ResurrectionFilter.pendingWatermark`.
    package func conflicts(
        with other: UserRecord, in merged: UserRecord, _ watermark: Watermark, missed: Watermark = Watermark()
    )
        -> [Conflict]
    {
        var found: [Conflict] = losses(to: other, in: merged) { missed.covers($0) }
        found += other.losses(to: self, in: merged) { watermark.covers($0) }
        if merged !== self, merged !== other {
            found += assignments(meetingIncrementsOf: other, in: merged)
            found += other.assignments(meetingIncrementsOf: self, in: merged)
        }
        return found
    }

    /// The values that a delete ends which has seen only these writes.
    func conflicts(besides seen: [Stamp], endedBy tombstone: UserRecord) -> [Conflict] {
        losses(to: UserRecord(key: key, presence: tombstone.presence, marks: seen), in: tombstone) { _ in false }
    }

    /// Whether a conflict would list an old value of a life that the winner lacks.
    func losesOldValues(to winner: UserRecord, in merged: UserRecord, isOld: (Field) -> Bool) -> Bool {
        let all: [Conflict] = losses(to: winner, in: merged) { _ in false }
        return !all.isEmpty && all != losses(to: winner, in: merged, isOld: isOld)
    }

    /// Records travel whole. So a side that has replaced a write of some node has seen all its earlier writes too.
    private func losses(to winner: UserRecord, in merged: UserRecord, isOld: (Field) -> Bool) -> [Conflict] {
        guard merged !== self, !isDeleted else { return [] }
        var latest: [ArraySlice<UInt8>: Stamp] = [:]
        var dropped: DroppedEntries?
        func note(_ field: Field, among all: [Field]) {
            guard field.stamp != .least, let stamp = writeStamp(of: field, among: all), !winner.hasMark(for: stamp),
                all.shown(field.name).map({ $0.stamp.origin != stamp.origin || $0.stamp < stamp }) ?? true,
                field.name != Self.expiryName, field.entryKind != .offset, !field.isNote, !field.isCorrection,
                field.entryKind != .element || all.shown(field.name)?.value != field.value,
                !winner.mayHaveReplacedUnmarked(field, of: self)
            else { return }
            dropped = dropped ?? DroppedEntries(merged.notes)
            // The marks of a collected tombstone are gone, and every replica had seen this write before.
            let isCollected: Bool = isOld(field) && !winner.has(life: min(field.life, presence.stamp))
            guard !isCollected, dropped?.contains(field) == false else { return }
            latest[field.fieldName] = max(stamp, latest[field.fieldName] ?? stamp)
        }
        fields.forEachShown(replacedIn: merged.fields) { note($0, among: merged.fields) }
        entries.forEachShown(replacedIn: merged.entries) { note($0, among: merged.entries) }
        guard !latest.isEmpty, key.hasConflicts else { return [] }
        return latest.sorted { $0.key.lexicographicallyPrecedes($1.key) }.compactMap { name, stamp in
            let (lost, kept): (FieldValue, FieldValue) = (self[name], merged.isDeleted ? .null : merged[name])
            return lost == kept ? nil : Conflict(key: key, field: name, lost: lost, kept: kept, stamp: stamp)
        }
    }

    /// The assignments of counters in this version on top of which `other` brings increments.
    ///
    /// Records travel whole. So an increment and an assignment have not seen each other if each side has only one of
    /// them, and the first merge that has both sees that. A part of a large record proves nothing by what it lacks.
    private func assignments(meetingIncrementsOf other: UserRecord, in merged: UserRecord) -> [Conflict] {
        guard !merged.isDeleted else { return [] }
        return other.entryFieldNames.compactMap { (name: ArraySlice<UInt8>) -> Conflict? in
            let theirs: Field? = other.fields.shown(name)
            guard let base = merged.fields.shown(name), base == fields.shown(name),
                let stamp = writeStamp(of: base, among: other.fields), stamp > theirs?.stamp ?? .least
            else { return nil }
            // The increments have followed an equal assignment, as after the repeat of a request on another node.
            // An edit that has moved above a repeated create has the time of that create, and a mark for its original.
            if let theirs, theirs.value == base.value, theirs.stamp != .least {
                let hasMoved: Bool = stamp.time == presence.stamp.time && stamp != presence.stamp
                guard hasMark(for: theirs.stamp), !hasMoved else { return nil }
            }
            let hasUnseenIncrement: Bool = merged.entries.shown(.share, of: name).contains {
                !$0.isCorrection && $0 != entries.shown($0.name) && $0 == other.entries.shown($0.name)
            }
            guard hasUnseenIncrement, case let kept = merged[name], kept.count != self[name].count,
                kept.count != base.value.count, merged.maxBodyBytes <= EncodedRow.maxPartBytes
            else { return nil }
            return Conflict(key: key, field: name, lost: base.value, kept: kept, stamp: stamp, isAssignment: true)
        }
    }

    /// The stamp of a counter's assignment, if nothing counts on top of it but the later increments of its own node.
    func undisturbedAssignment(of name: ArraySlice<UInt8>) -> Stamp? {
        guard let base = fields.shown(name), base.stamp != .least else { return nil }
        let own: Int64 = entries.shown(.share, of: name)
            .filter { $0.stamp.origin == base.stamp.origin && $0.stamp > base.stamp && !$0.isCorrection }
            .reduce(0) { $0 &+ contribution(of: $1, base: base) }
        return self[name].count &- own == base.value.count ? base.stamp : nil
    }
}

extension [UserRecord.Field] {
    /// Hands over the first register of each name, unless it is the first of its name in `merged` too. Every merge of two
    /// versions runs this, so it takes one pass and allocates nothing.
    fileprivate func forEachShown(replacedIn merged: Self, _ take: (Element) -> Void) {
        var next: Int = 0
        for index in indices {
            func order() -> Int { next < merged.count ? merged[next].name.order(to: self[index].name) : 1 }
            var place: Int = order()
            while place < 0 {
                next += 1
                place = order()
            }
            if place == 0, merged[next].stamp == self[index].stamp {
                next += 1
            } else if index == 0 || self[index - 1].name.order(to: self[index].name) != 0 {
                take(self[index])
            }
        }
    }
}
