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
        contest(with: other, in: merged, watermark, missed: missed) ?? []
    }

    /// The same, or `nil` if no write has lost unseen. An equal value, an expiry or an empty record loses without a conflict.
    package func contest(with other: UserRecord, in merged: UserRecord, _ watermark: Watermark, missed: Watermark)
        -> [Conflict]?
    {
        let site: SiteID? = watermark.isEmpty && missed.isEmpty ? nil : key.site
        let (watermark, missed): (Watermark, Watermark) = (watermark[site], missed[site])
        var isContested: Bool = false
        var found: [Conflict] = losses(to: other, in: merged, isContested: &isContested) { field, stamp in
            other.hasMark(for: stamp) || missed.covers(field) && isCollected(field, by: other)
        }
        found += other.losses(to: self, in: merged, isContested: &isContested) { field, stamp in
            hasMark(for: stamp) || watermark.covers(field) && other.isCollected(field, by: self)
        }
        if merged !== self, merged !== other { found += assignments(meeting: other, in: merged) }
        guard isContested || !found.isEmpty || presence.stamp != other.presence.stamp && hasRivalLife(other)
        else { return nil }
        return key.hasConflicts ? found : nil
    }

    /// Whether a conflict would list an old value of a life that the winner lacks.
    func losesOldValues(to winner: UserRecord, in merged: UserRecord, isOld: (Field) -> Bool) -> Bool {
        var isContested: Bool = false
        let all: [Conflict] = losses(to: winner, in: merged, isContested: &isContested) { winner.hasMark(for: $1) }
        return !all.isEmpty
            && all
                != losses(to: winner, in: merged, isContested: &isContested) { field, stamp in
                    winner.hasMark(for: stamp) || isOld(field) && isCollected(field, by: winner)
                }
    }

    /// For a register under a watermark. The marks of a collected tombstone are gone, and every replica had seen this write
    /// before.
    private func isCollected(_ field: Field, by winner: UserRecord) -> Bool {
        !winner.has(life: min(field.life, presence.stamp))
    }

    /// For two versions with different creates or deletes: whether the later one may not have seen the earlier.
    private func hasRivalLife(_ other: UserRecord) -> Bool {
        let (early, late): (UserRecord, UserRecord) =
            presence.stamp < other.presence.stamp ? (self, other) : (other, self)
        guard early.presence.stamp < late.since, !late.hasAliases else { return true }
        guard !early.isDeleted else { return early.since.time < late.since.time }
        return !late.hasMark(for: early.presence.stamp) && late.unmarkedUpTo == .zero
    }

    /// Records travel whole. So a side that has replaced a write of some node has seen all its earlier writes too.
    ///
    /// - Parameters:
    ///   - isContested: becomes `true` if a write loses unseen, also without a conflict.
    ///   - isSeen: whether the winner has seen a register, whose write has this stamp.
    func losses(to winner: UserRecord, in merged: UserRecord, isContested: inout Bool, isSeen: (Field, Stamp) -> Bool)
        -> [Conflict]
    {
        guard merged !== self, !isDeleted else { return [] }
        var latest: [ArraySlice<UInt8>: Stamp] = [:]
        var dropped: DroppedEntries?
        func note(_ field: Field, among all: [Field]) {
            guard field.stamp != .least, let stamp = writeStamp(of: field, among: all), !isSeen(field, stamp),
                all.shown(field.name).map({ $0.stamp.origin != stamp.origin || $0.stamp < stamp }) ?? true,
                field.entryKind != .offset, !field.isNote, !field.isCorrection,
                !winner.mayHaveReplacedUnmarked(field, of: self)
            else { return }
            dropped = dropped ?? DroppedEntries(merged.notes)
            guard dropped?.contains(field) == false else { return }
            isContested = true
            guard field.name != Self.expiryName,
                field.entryKind != .element || all.shown(field.name)?.value != field.value
            else { return }
            latest[field.fieldName] = max(stamp, latest[field.fieldName] ?? stamp)
        }
        fields.forEachShown(replacedIn: merged.fields) { note($0, among: merged.fields) }
        entries.forEachShown(replacedIn: merged.entries) { note($0, among: merged.entries) }
        for element in entries.isEmpty ? [] : elements(hiddenIn: merged)
        where winner.entries.shown(element.name)?.stamp != element.stamp {
            note(element, among: [])
        }
        for base in winner.entries.isEmpty ? [] : wholeSets(reducedBy: winner, in: merged) { note(base, among: []) }
        guard !latest.isEmpty, key.hasConflicts else { return [] }
        return latest.sorted { $0.key.lexicographicallyPrecedes($1.key) }.compactMap { name, stamp in
            let (lost, kept): (FieldValue, FieldValue) = (self[name], merged.isDeleted ? .null : merged[name])
            guard lost != kept else { return nil }
            var conflict = Conflict(key: key, field: name, lost: lost, kept: kept, stamp: stamp)
            conflict.seen = winner.marks
            if let shown = winner.fields.shown(name), shown.stamp.time > .zero {
                // Two executions of an undo may write different values. The one then does not stand for the other.
                conflict.seen.append(shown.value == fields.shown(name)?.value ? shown.stamp : shown.stamp.predecessor)
            }
            return conflict
        }
    }

    /// The elements that count here, and that `merged` has behind a later value of their whole set.
    private func elements(hiddenIn merged: UserRecord) -> [Field] {
        entryFieldNames.flatMap { (name: ArraySlice<UInt8>) -> [Field] in
            let own: Stamp = fields.shown(name)?.stamp ?? .least
            guard let base = merged.fields.shown(name)?.stamp, own < base else { return [] }
            return entries.shown(.element, of: name).filter {
                own <= $0.stamp && $0.stamp < base && merged.entries.shown($0.name)?.stamp == $0.stamp
            }
        }
    }

    /// The values of whole sets that `other` lacks, and from which it removes an element. A part of a large record proves nothing
    /// by what it lacks.
    private func wholeSets(reducedBy other: UserRecord, in merged: UserRecord) -> [Field] {
        guard fields.indices.contains(where: { fields[$0].value.tag == FieldType.json.rawValue }) else { return [] }
        return other.entryFieldNames.compactMap { (name: ArraySlice<UInt8>) -> Field? in
            guard let base = fields.shown(name), base.value.type == .json, base == merged.fields.shown(name),
                base.stamp > other.fields.shown(name)?.stamp ?? .least, let set = StringSet(base.value),
                merged.maxBodyBytes <= EncodedRow.maxPartBytes
            else { return nil }
            let isReduced: Bool = merged.entries.shown(.element, of: name).contains {
                $0.value == .null && $0.stamp > base.stamp && set[$0.suffix]
                    && entries.shown($0.name)?.stamp ?? .least < base.stamp
            }
            return isReduced ? base : nil
        }
    }

    /// The assignments of counters in either version on top of which the other brings increments.
    func assignments(meeting other: UserRecord, in merged: UserRecord) -> [Conflict] {
        assignments(meetingIncrementsOf: other, in: merged) + other.assignments(meetingIncrementsOf: self, in: merged)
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
            if let theirs, theirs.value == base.value, theirs.stamp != .least, theirs.stamp.origin != stamp.origin,
                !hasMark(for: theirs.stamp)
            {
                return nil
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
