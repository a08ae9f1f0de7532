internal import Transport

/// The write that makes a record show what it should. It is an ordinary one, so nodes of every release merge it.
extension Remerge {
    /// Whether it takes a delete, or a new life. `record` does neither.
    package var changesLife: Bool {
        guard !ideal.isDeleted, !current.isDeleted else { return ideal.isDeleted != current.isDeleted }
        return current.lives.contains { aliases.life($0) < ideal.since }
            || ideal.lives.contains { place(of: $0) == nil }
    }

    /// The record after a correction that `changesLife`. It has the least stamps that end the present one, so it ends no later
    /// create, and the history dates it with the repeat. A new life also follows `earliest`.
    func renewed(on node: NodeID, after earliest: HybridTime) -> UserRecord {
        var named: StampAliases = aliases
        var lives: [Stamp: Stamp] = [:]
        var last = Stamp(time: current.latestStamp.time.successor, origin: node)
        for life in ideal.isDeleted ? [] : ideal.lives.sorted() {
            last = Stamp(time: max(last.time, earliest).successor, origin: node)
            lives[life] = last
            named.add(last, for: life)
        }
        let since: Stamp = lives.values.min() ?? last
        named.add(end: since, for: ideal.since)
        // The values keep their stamps, so each wins and loses as before.
        func kept(_ all: [Field]) -> [Field] {
            all.compactMap { register in lives[register.life].map { register.moved(to: register.stamp, life: $0) } }
        }
        let deleters: [Field] = versions.flatMap(\.fields).filter {
            ideal.isDeleted && UserRecord.namesDeleter($0) && aliases.end($0.stamp) == ideal.since
        }
        let notes: [Field] =
            named.registers(for: usedStamps.union(lives.values + [since]), life: last)
            + deleters.map { $0.moved(to: last, life: last) }
        return UserRecord(
            key: current.key, presence: Register(ideal.presence.value, last), since: since,
            fields: kept(ideal.fields) + notes,
            entries: kept(ideal.entries), marks: current.marks)
    }

    /// The record with the registers that should show, each just above the one that hides it.
    package func record(_ compaction: Compaction) -> UserRecord {
        guard aliases.end(current.since).time < ideal.since.time else { return writingRegisters(compaction) }
        // A repeated delete hides one from between its executions, which must go on keeping stale copies out.
        var named: StampAliases = aliases
        named.add(end: current.since, for: ideal.since)
        return writingRegisters(compaction).writing(named.registers(for: [current.since], life: current.life))
    }

    private func writingRegisters(_ compaction: Compaction) -> UserRecord {
        guard !current.isDeleted else { return current }
        let due: [Field] = dueRegisters
        let revived: [Field] = ideal.entries.filter { entry in
            (entry.isNote || entry.entryKind == .share) && entry.life < current.since
                && !current.entries.all(named: entry.name).contains { $0.stamp >= entry.stamp }
        }
        guard !due.isEmpty || !revived.isEmpty else { return current }

        let (stamps, named): ([Stamp: Stamp], StampAliases) = newStamps(for: due)
        var plain: [Field] = named.registers(for: usedStamps.union(stamps.values), life: current.life)
        var entries: [Field] = revived.map { $0.moved(to: $0.stamp, life: place(of: $0.life) ?? current.life) }
        for register in due {
            let stamp: Stamp = stamps[register.stamp] ?? register.stamp
            let moved: Field = register.moved(to: stamp, life: place(of: register.life) ?? current.life)
            guard !register.isElement else {
                entries.append(moved)
                continue
            }
            plain.append(moved)
            entries += ideal.offsets(of: register).map { $0.moved(to: stamp, life: life(ofOffset: $0)) }
        }
        for (stamp, elements) in Dictionary(grouping: entries.filter(\.isElement), by: \.stamp) {
            entries += current.seenNotes(for: elements, at: stamp, life: current.life, compaction)
        }
        // A stale copy of any of these versions then raises no conflict.
        let replaced: [Stamp] = due.flatMap { register in versions.compactMap { $0.shown(register)?.stamp } }
        return current.writing(plain, entries: entries, marks: current.firstMarks + replaced.filter { $0 != .least })
    }

    /// The life of `current` in which a register of this original life belongs; `nil`: it has ended there.
    func place(of life: Stamp) -> Stamp? {
        let lives: Set<Stamp> = current.lives
        if lives.contains(life) { return life }
        return lives.filter { aliases.life($0) == life }.min() ?? (life >= current.since ? life : nil)
    }

    /// The values and elements of `ideal` that `current` lacks or hides.
    private var dueRegisters: [Field] {
        func isBehind(_ register: Field) -> Bool {
            // A compaction may have dropped an element.
            guard let shown = current.shown(register) else { return register.life < current.since }
            let original: Stamp = aliases[shown.stamp]
            guard original == register.stamp, original != shown.stamp else { return original < register.stamp }
            return shown.value != register.value && shown.value.type != .timestamp
        }
        var due: [Field] = ideal.fields.shown.filter {
            isBehind($0) || hasOtherOffsets(of: $0) || lastEarlierElement(on: $0) != nil
        }
        if due.contains(where: { $0.name == UserRecord.expiryName }),
            let note = ideal.expiryNote.flatMap({ ideal.fields.shown($0.register.name) }), !due.contains(note)
        {
            due.append(note)
        }
        let bases: Set<ArraySlice<UInt8>> = Set(due.map(\.name))
        return due
            + ideal.entries.shown.filter { (element: Field) -> Bool in
                guard element.isElement, element.stamp >= ideal.fields.shown(element.fieldName)?.stamp ?? .least else {
                    return false
                }
                guard !isBehind(element), let shown = current.shown(element) else { return isBehind(element) }
                return bases.contains(element.fieldName)
                    || shown.stamp < current.fields.shown(element.fieldName)?.stamp ?? .least
            }
    }

    /// The stamp of the last element that counts on top of this set, although its original is earlier than the set.
    private func lastEarlierElement(on base: Field) -> Stamp? {
        let since: Stamp = current.fields.shown(base.name)?.stamp ?? .least
        return current.entries.shown(.element, of: base.name).map(\.stamp)
            .filter { $0 >= since && aliases[$0] < base.stamp }.max()
    }

    private func hasOtherOffsets(of base: Field) -> Bool {
        ideal.entries.shown(.share, of: base.name).contains { (share: Field) -> Bool in
            let due: Field? = ideal.offset(of: share, base: base)
            guard let own = current.entries.shown(share.name) else { return due != nil && share.life < current.since }
            let shown: Field? = current.fields.shown(base.name).flatMap { current.offset(of: own, base: $0) }
            return due == nil ? shown.map(isOutdated) == true : shown?.value != due?.value
        }
    }

    /// An offset applies only in the life of its share.
    private func life(ofOffset offset: Field) -> Stamp {
        let share: Field? = current.entries.shown(UserRecord.EntryKind.share.name(offset.fieldName, offset.suffix))
        if let share, aliases.life(share.life) == offset.life { return share.life }
        return place(of: offset.life) ?? current.life
    }

    /// For each write among these registers that has to move, its alias. They keep their order.
    private func newStamps(for due: [Field]) -> ([Stamp: Stamp], StampAliases) {
        func rival(of register: Field) -> Stamp {
            let element: Stamp? = register.entryKind == nil ? lastEarlierElement(on: register) : nil
            let base: Stamp? = current.fields.shown(register.fieldName)?.stamp
            return max(current.shown(register)?.stamp ?? .least, base ?? .least, element ?? .least)
        }
        let hidden: [Field] = due.filter { $0.stamp != .least && rival(of: $0) >= $0.stamp }
        var stamps: [Stamp: Stamp] = [:]
        var named: StampAliases = aliases
        guard var last = hidden.map(rival).max(), let first = hidden.map(\.stamp).min() else { return (stamps, named) }
        let moving: [Stamp: [Field]] = Dictionary(grouping: due.filter { $0.stamp >= first }, by: \.stamp)
        for (original, registers) in moving.sorted(by: { $0.key < $1.key }) {
            let offsets: [UInt8] = registers.flatMap(ideal.offsets).flatMap { $0.name + $0.value.bytes }
            let hash: UInt128 = SipHash(key0: original.time.rawValue, key1: original.origin.rawValue).hash(offsets)
            last = max(last, original).nextAlias(hash: UInt64(truncatingIfNeeded: hash))
            stamps[original] = last
            named.add(last, for: original)
        }
        return (stamps, named)
    }

    /// Those whose aliases a node has to know, to come to the same result.
    private var usedStamps: Set<Stamp> {
        versions.reduce(into: []) { (all: inout Set<Stamp>, version: UserRecord) in
            all.formUnion(version.lives.union([version.since]))
            all.formUnion((version.fields + version.entries.filter(\.isElement)).map(\.stamp))
        }
    }
}

extension UserRecord {
    /// The register that this record shows under the name of that one.
    func shown(_ register: Field) -> Field? {
        (register.entryKind == nil ? fields : entries).shown(register.name)
    }
}
