internal import Transport

/// Drops the entries that no longer count, and leaves notes that keep stale copies of them out. See DESIGN.md, "Compaction".
extension UserRecord {
    /// Whether the record has the form of version 5.
    package var hasNotes: Bool { entries.last?.isNote == true }

    /// The number of entries without the notes. The limits count these.
    package var entryCount: Int { entries.lastIndex { !$0.isNote }.map { $0 + 1 } ?? 0 }

    var notes: ArraySlice<Field> { entries[entryCount...] }

    /// What tells two versions apart, and stays the same in a compaction.
    package var lastingBytes: [UInt8] {
        let shown: [Field] = entryFieldNames.map { Field(name: $0, value: self[$0], stamp: latestStamp) }
        return RowCodec.encode(
            UserRecord(key: key, presence: presence, since: since, validFields: fields, entries: shown, marks: marks))
    }

    /// Whether this version has the writes of `old`, and differs only by a compaction.
    package func isCompaction(of old: UserRecord) -> Bool {
        guard hasNotes, latestStamp == old.latestStamp else { return false }
        return Set(old.entries).isSuperset(of: entries.filter { !$0.dropsEntries }) && lastingBytes == old.lastingBytes
    }

    /// Whether `merged` drops an element that its compaction may not have seen. This version is stored on `node`.
    func mayLoseElement(in merged: UserRecord, on node: NodeID) -> Bool {
        guard !isDeleted, merged.hasNotes else { return false }
        // Then a copy of the database has written too, and a cut of this node may go by what the copy had.
        let isForked: Bool = lacksWrites(of: node, in: merged)
        guard isForked || merged.notes.contains(where: { $0.suffix.isEmpty && $0.isCut }) else { return false }
        let dropped = DroppedEntries(merged.notes)
        func isInDoubt(_ element: Field) -> Bool {
            guard dropped.cuts(element, of: element.stamp.origin) else { return dropped.cuts(element, of: nil) }
            return element.stamp.origin == node && isForked
        }
        return entries.contains {
            $0.isElement && $0.life >= merged.since && merged.entries.shown($0.name) == nil && $0.value != .null
                && isInDoubt($0)
        }
    }

    /// The sets whose cut of `node` is later than that node's last write here. So a copy of its database has written too.
    func setsCutByCopy(of node: NodeID, in merged: UserRecord) -> [ArraySlice<UInt8>] {
        merged.notes.compactMap { (entry: Field) -> ArraySlice<UInt8>? in
            guard let note = EntryNote(entry), note.kind == .cut, note.node == node, !notes.contains(entry) else {
                return nil
            }
            let seen: (noted: [NodeID?: Stamp], unnoted: [NodeID?: Stamp]) = seenWrites(to: note.field)
            return entry.stamp > seen.unnoted[node] ?? seen.noted[node] ?? .least ? note.field : nil
        }
    }

    // MARK: Writes

    /// The notes for a write of these entries.
    func seenNotes(for written: [Field], at stamp: Stamp, life: Stamp, _ compaction: Compaction) -> [Field] {
        func closesShare(_ entry: Field) -> Bool {
            !hasNotes && entry.isTemporaryShare
                && entries.shown(.share, of: entry.fieldName).count {
                    $0.stamp.origin == stamp.origin && $0.isTemporaryShare && $0.name != entry.name || $0.isCorrection
                } >= compaction.keptShareCount
        }
        var names: [ArraySlice<UInt8>] = []
        for entry in written where !names.contains(entry.fieldName) {
            if entry.isElement
                ? compaction.minElementCount != nil : compaction.minShareCount != nil && closesShare(entry)
            {
                names.append(entry.fieldName)
            }
        }
        return names.flatMap { (name: ArraySlice<UInt8>) -> [Field] in
            var seen: [NodeID?: Stamp] = seenWrites(to: name).unnoted
            seen[stamp.origin] = stamp
            return seen.map { EntryNote(.seen, name, $0.key).entry(stamp: $0.value, life: life) }
        }
    }

    /// Each node's latest write to a set, by the notes, and by the elements that version 4 has written without one.
    private func seenWrites(to name: ArraySlice<UInt8>) -> (noted: [NodeID?: Stamp], unnoted: [NodeID?: Stamp]) {
        var noted: [NodeID?: Stamp] = [:]
        var unnoted: [NodeID?: Stamp] = [:]
        for entry in notes {
            guard let note = EntryNote(entry), note.kind != .sum, note.field == name else { continue }
            noted[note.node] = max(noted[note.node] ?? .least, entry.stamp)
        }
        for entry in entries.shown(.element, of: name) where entry.stamp > noted[entry.stamp.origin] ?? .least {
            for node in [entry.stamp.origin, nil] { unnoted[node] = max(unnoted[node] ?? .least, entry.stamp) }
        }
        return (noted, unnoted)
    }

    // MARK: Compaction

    /// The wall time that a sweep has to reach before a compaction pays; `nil`: it does not pay.
    func compactionTime(_ compaction: Compaction) -> Int64? {
        // The first note changes the record's `ETag`, so it mostly comes with a client's write.
        guard !isDeleted, hasNotes || isCrowded(under: compaction.limits) else { return nil }
        var times: [Int64] = []
        if let least = compaction.minShareCount {
            times += closedShares(compaction).map { $0.at.milliseconds }.sorted().dropFirst(least - 1).prefix(1)
        }
        let isShort: Bool = isShortOfRoom(under: compaction.limits)
        if var least = minElementCount(compaction).map({ isShort ? 1 : $0 }), entries.count > least {
            let needless: [Field] = needlessElements(upTo: latestStamp.time)
            // A cut lists the elements that stay, so a third of all has to go, unless the record is nearly full.
            if !isShort, entryCount < 3 * compaction.limits.crowdedCount {
                least = max(least, (entries.count { $0.isElement } - needless.count) / 2)
            }
            let age: Int64 = retainedMilliseconds(compaction)
            times += needless.map { $0.stamp.time.milliseconds + age }.sorted().dropFirst(least - 1).prefix(1)
        }
        return times.min()
    }

    private func minElementCount(_ compaction: Compaction) -> Int? {
        compaction.isWaiting && !isCrowded(under: compaction.limits) ? nil : compaction.minElementCount
    }

    private func retainedMilliseconds(_ compaction: Compaction) -> Int64 {
        isCrowded(under: compaction.limits)
            ? 0 : Int64(min(compaction.retention / Duration.milliseconds(1), Double(Stamp.maxMilliseconds)))
    }

    /// The record without its needless entries up to `time`; `nil`: it has none. It must have all that any replica has
    /// written up to then.
    package func compacted(upTo time: HybridTime, _ compaction: Compaction) -> UserRecord? {
        let aged = HybridTime(milliseconds: time.milliseconds - retainedMilliseconds(compaction), counter: time.counter)
        let added: [Field] =
            (minElementCount(compaction) == nil ? [] : cuts(upTo: aged))
            + (compaction.minShareCount == nil ? [] : sums(upTo: time, compaction))
        guard !added.isEmpty else { return nil }
        let new = UserRecord(
            key: key, presence: presence, since: since, fields: fields, entries: entries + added, marks: marks)
        // A sum may exceed 64 bits.
        return new.isValid && new.showsSame(as: self) ? new : nil
    }

    /// The removals that hide nothing, and the elements before an assignment. The latest entry of a set stays: it dates the
    /// record, and tells an empty set from null.
    private func needlessElements(upTo time: HybridTime) -> [Field] {
        var needless: [Field] = []
        var rest: ArraySlice<Field> = entries[..<entryCount]
        while let start = rest.firstIndex(where: { $0.isElement }) {
            let name: ArraySlice<UInt8> = rest[start].fieldName
            let set: ArraySlice<Field> = rest[start...].prefix { $0.fieldName == name }
            rest = rest[set.endIndex...]
            let bases: ArraySlice<Field> = fields.all(named: name)
            let assigned: [StringSet] = bases.compactMap { StringSet($0.value) }
            let latest: Int? = set.indices.max { set[$0].stamp < set[$1].stamp }
            for index in set.indices where index != latest && set[index].stamp.time <= time {
                let entry: Field = set[index]
                let hidesLaterLife: Bool = index + 1 < set.endIndex && set[index + 1].name == entry.name
                if bases.contains(where: { $0.outdates(entry) })
                    || entry.value == .null && !hidesLaterLife && !assigned.contains(where: { $0[entry.suffix] })
                {
                    needless.append(entry)
                }
            }
        }
        return needless
    }

    private func cuts(upTo time: HybridTime) -> [Field] {
        let needless: Set<Field> = Set(needlessElements(upTo: time))
        let life: Stamp = self.life
        var added: [Field] = []
        for name in Set(needless.map { $0.fieldName }) {
            let kept: [Field] = entries.filter { $0.isElement && $0.fieldName == name && !needless.contains($0) }
            let seen: (noted: [NodeID?: Stamp], unnoted: [NodeID?: Stamp]) = seenWrites(to: name)
            for (node, latest) in seen.noted.merging(seen.unnoted, uniquingKeysWith: { max($0, $1) }) {
                let end = Stamp(time: min(latest.time, time), origin: latest.origin)
                added.append(EntryNote(.cut, name, node).cut(at: end, life: life, sparing: kept))
            }
        }
        return added
    }

    /// The temporary shares whose node has enough later ones, each with the time of the next. Nobody adds to them again.
    private func closedShares(_ compaction: Compaction) -> [(share: Field, at: HybridTime)] {
        let all: [[Field]] = Dictionary(grouping: entries.filter { $0.isTemporaryShare }) {
            EntryNote(.sum, $0.fieldName, $0.stamp.origin)
        }.map { $0.value }
        let keptCount: Int = max(1, min(compaction.keptShareCount, Compaction.maxKeptShareCount / max(all.count, 1)))
        var closed: [(share: Field, at: HybridTime)] = []
        for shares in all where shares.count > keptCount {
            // A node from outside the replica set may bring further executions for as long as their receipts last.
            let waits: Bool = shares[0].isCorrection && !isCrowded(under: compaction.limits)
            let delay: Int64 = waits ? IdempotencyKey.lifeMilliseconds : 0
            let latestFirst: [Field] = shares.sorted { $0.stamp > $1.stamp }
            var at: HybridTime?
            for (later, share) in zip(latestFirst, latestFirst.dropFirst()).dropFirst(keptCount - 1) {
                // A restamp may make the times within one millisecond equal, so such shares close together.
                if later.stamp.time.milliseconds > share.stamp.time.milliseconds { at = later.stamp.time }
                guard let at else { continue }
                closed.append((share, HybridTime(milliseconds: at.milliseconds + delay, counter: at.counter)))
            }
        }
        return closed
    }

    /// The total follows from the stamp, so nodes that compact at once agree.
    ///
    /// A sum reaches up to its node's next share. A node outside the replica set may have a later version of the last one
    /// in it, which its writer has lost in a power cut. That version would otherwise count beside the sum.
    private func sums(upTo time: HybridTime, _ compaction: Compaction) -> [Field] {
        let closed: [(share: Field, at: HybridTime)] = closedShares(compaction).filter { $0.at <= time }
        let groups: [Field: [Field]] = Dictionary(grouping: closed.map(\.share)) {
            EntryNote(.sum, $0.fieldName, $0.stamp.origin).entry(stamp: .least, life: $0.life)
        }
        return groups.map { (sum: Field, shares: [Field]) -> Field in
            let all: [Field] = shares + entries.all(named: sum.name).filter { $0.life == sum.life }
            let total: Int64 = all.reduce(0) { $0 &+ $1.value.count }
            var stamp: Stamp = all.reduce(.least) { max($0, $1.stamp) }
            // A correction has a single version, and a later one may still come for an earlier time.
            if !shares[0].isCorrection, let next = nextShare(of: shares[0].fieldName, after: stamp) {
                // A restamp may make the times within one millisecond equal.
                let before = HybridTime(milliseconds: next.milliseconds - 1, counter: .max)
                stamp = max(stamp, Stamp(time: before, origin: stamp.origin))
            }
            return Field(name: sum.name, value: FieldValue(.integer(total)), stamp: stamp, life: sum.life)
        }
    }

    private func nextShare(of name: ArraySlice<UInt8>, after stamp: Stamp) -> HybridTime? {
        entries[entries.range(of: .share, name)].lazy
            .filter { $0.isTemporaryShare && $0.stamp.origin == stamp.origin && $0.stamp > stamp }.map(\.stamp.time)
            .min()
    }

    // MARK: Sums

    private func sums(of name: ArraySlice<UInt8>) -> [Field] {
        hasNotes ? notes.filter { $0.entryKind == .share && $0.fieldName.dropFirst() == name } : []
    }

    /// What the sums add to the base. An assignment may have seen them, or the shares in them. So each of its offsets
    /// that has no share counts here.
    func summedContribution(to name: ArraySlice<UInt8>, base: Field?) -> Int64 {
        let all: [Field] = sums(of: name)
        guard !all.isEmpty else { return 0 }
        var total: Int64 = all.reduce(0) { $0 &+ $1.value.count }
        for offset in entries.shown(.offset, of: name)
        where offset.stamp == base?.stamp && all.contains(where: { $0.life == offset.life }) {
            let shares: ArraySlice<Field> = entries.all(named: EntryKind.share.name(name, offset.suffix))
            if !shares.contains(where: { $0.life >= offset.life }) { total &-= offset.value.count }
        }
        return total
    }

    /// An assignment's offsets for the sums, one for each life.
    func offsetsOfSums(of name: ArraySlice<UInt8>, at stamp: Stamp) -> [Field] {
        Dictionary(grouping: sums(of: name)) { $0.life }.map { (life: Stamp, all: [Field]) -> Field in
            var suffix: [UInt8] = []
            suffix.append(
                bigEndian: UInt64(
                    truncatingIfNeeded: SipHash(key0: life.time.rawValue, key1: life.origin.rawValue).hash([])))
            let total: Int64 = all.reduce(0) { $0 &+ $1.value.count }
            return Field(
                name: EntryKind.offset.name(name, suffix[...]), value: FieldValue(.integer(total)), stamp: stamp,
                life: life)
        }
    }

    /// Moves the times in the cuts among these entries, whose stamps have moved. Times may become equal, so a cut may
    /// reach further elements now.
    static func restampingCuts(in moved: [Field], _ move: (Stamp) -> Stamp) -> [Field] {
        guard moved.last?.isNote == true else { return moved }
        return moved.map { (entry: Field) -> Field in
            guard let note = EntryNote(entry), note.kind == .cut else { return entry }
            let listed: [ElementID] = entry.value.survivors.map {
                ElementID(time: move(Stamp(time: $0.time, origin: entry.stamp.origin)).time, nameHash: $0.nameHash)
            }
            return note.cut(at: entry.stamp, life: entry.life, sparing: moved, and: listed)
        }
    }
}

extension EntryNote {
    fileprivate func cut(at stamp: Stamp, life: Stamp, sparing kept: [UserRecord.Field], and listed: [ElementID] = [])
        -> UserRecord.Field
    {
        var survivors: Set<ElementID> = Set(listed)
        for element in kept where element.stamp.time <= stamp.time && (node == nil || node == element.stamp.origin) {
            if element.isElement, element.fieldName == field { survivors.insert(element.elementID) }
        }
        return entry(FieldValue(survivors: survivors), stamp: stamp, life: life)
    }
}
