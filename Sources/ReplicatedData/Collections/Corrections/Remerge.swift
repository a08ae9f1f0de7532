internal import Transport

/// The merge of a record's versions as it would have been without repeats, and with all offsets. See DESIGN.md,
/// "Corrections".
package struct Remerge {
    typealias Field = UserRecord.Field

    /// The plain merge of the versions.
    let current: UserRecord
    let versions: [UserRecord]
    let aliases: StampAliases
    /// What `current` should show. It has only original stamps, and no node stores it.
    private(set) var ideal: UserRecord
    /// Those that the versions would have raised.
    package private(set) var conflicts: [Conflict] = []
    /// The lives before this have ended in `current`, or end with its correction. See `ownName`.
    private var endedBefore: Stamp

    /// For a merge of two versions; `nil`: that is right as it is.
    package init?(_ ours: UserRecord, _ theirs: UserRecord, in merged: UserRecord) {
        let aliases = StampAliases(in: [ours, theirs])
        guard !aliases.isEmpty || merged.joiningOffsets(of: ours, theirs) != merged else { return nil }
        self.init([ours, theirs], in: merged, aliases)
    }

    /// - Parameters:
    ///   - versions: in the order in which the node has met them.
    ///   - requests: each has its effects in order.
    ///   - listed: the conflicts that their plain merges have raised.
    init(
        _ versions: [UserRecord], in current: UserRecord, _ aliases: StampAliases, requests: [[Receipt.Effect]] = [],
        listed: [Conflict] = []
    ) {
        self.current = current
        self.versions = versions
        self.aliases = aliases
        ideal = current
        endedBefore = current.since
        mergeVersions(requests, listed)
        guard changesLife, ideal.entries.contains(where: \.isTemporaryShare) else { return }
        endedBefore = Stamp(time: current.latestStamp.time.successor, origin: Stamp.least.origin)
        mergeVersions(requests, listed)
    }

    private mutating func mergeVersions(_ requests: [[Receipt.Effect]], _ listed: [Conflict]) {
        ideal = UserRecord(key: current.key, presence: Register(.deleted, .least))
        conflicts = []
        let aliases: StampAliases = self.aliases
        let executions = Executions(requests, aliases, endedBefore: endedBefore)
        // A first execution may have seen a write that has met the repeat here, so the versions without any repeat go first.
        let repeats: [UserRecord] = versions.filter(aliases.hasAlias)
        func followsRepeat(_ version: UserRecord) -> Bool { repeats.contains { version.merged(with: $0) == version } }
        for version in versions.filter({ !followsRepeat($0) }) + versions.filter(followsRepeat) {
            let (living, end): (UserRecord, UserRecord?) = resolving(version)
            // A plain merge with a repeat leaves marks that cover the writes which it has dropped.
            let doubted: [Conflict] = !listed.isEmpty && aliases.isUnaware(version) ? listed : []
            let isEndRepeated: Bool = aliases.end(version.since) != version.since
            merge(living, executions) { field, stamp in
                // Only its repeat can have seen a write that is later than a delete.
                if isEndRepeated, field.life < living.since, living.since.time < stamp.time { return false }
                return !doubted.contains { $0.field == field.fieldName && $0.stamp == stamp }
            }
            // The marks of such a version are those of the delete and of the repeat's side together.
            if let end { merge(end, executions) { executions.isRepeated($1) } }
        }
        // The increments that an assignment has met may have been seen by another one, which has come later.
        let end: UserRecord = executions.countingOnce(in: ideal)
        conflicts.removeAll { $0.isAssignment && !end.isDeleted && end[$0.field] == $0.lost }
    }

    /// Whether any stamp stands for another.
    package var hasRepeats: Bool { !aliases.isEmpty }

    /// `trusts`: whether a mark of `next` proves that it has seen the write with this stamp.
    private mutating func merge(_ next: UserRecord, _ executions: Executions, trusts: (Field, Stamp) -> Bool) {
        let before: UserRecord = ideal
        ideal = before.merged(with: next).joiningOffsets(of: before, next)
        guard before.presence.stamp != .least, before != next else { return }
        let (ours, theirs, both): (UserRecord, UserRecord, UserRecord) = (
            executions.countingOnce(in: before), executions.countingOnce(in: next), executions.countingOnce(in: ideal)
        )
        var isContested: Bool = false
        var found: [Conflict] = ours.losses(to: theirs, in: both, isContested: &isContested) { field, stamp in
            executions.isOnlyRepeated(field)
                || executions.stamps(of: field, stamp).contains { theirs.hasMark(for: $0) && trusts(field, $0) }
        }
        found += theirs.losses(to: ours, in: both, isContested: &isContested) { field, stamp in
            executions.isOnlyRepeated(field) || executions.stamps(of: field, stamp).contains(where: ours.hasMark)
        }
        // A stamp of the time 0 is that of a request which has written nothing.
        for conflict in found + ours.assignments(meeting: theirs, in: both)
        where conflict.stamp.time > .zero && !conflicts.contains(where: { isSame($0, conflict) }) {
            conflicts.append(conflict)
        }
    }

    /// Whether both are about the same write.
    func isSame(_ one: Conflict, _ other: Conflict) -> Bool {
        one.field == other.field && aliases[one.stamp] == aliases[other.stamp]
    }

    /// The executions of an undo may write different values, and the first one counts. A node that lacks it goes by the
    /// latest alias, so it takes back no correction. Times differ in every repeat, and are not worth one.
    private func firstValue(of register: Field) -> FieldValue {
        guard register.value.type != .timestamp, register.entryKind != .offset else { return register.value }
        let original: Stamp = aliases[register.stamp]
        let all: [Field] = versions.compactMap { $0.shown(register) }.filter { aliases[$0.stamp] == original }
        return (all.first { $0.stamp == original } ?? all.max { $0.stamp < $1.stamp } ?? register).value
    }

    /// Whether this base or offset is from a repeat, and a better source tells which increments the assignment has seen.
    /// A part of a large record proves nothing by the offsets that it lacks.
    func isOutdated(_ register: Field) -> Bool { betterSource(than: register) != nil }

    private func betterSource(than register: Field) -> UserRecord? {
        let original: Stamp = aliases[register.stamp]
        guard original != register.stamp, !register.stamp.origin.isOfAliases,
            current.maxBodyBytes <= EncodedRow.maxPartBytes
        else { return nil }
        return versions.first { (version: UserRecord) -> Bool in
            guard let base = version.fields.shown(register.concernedField),
                aliases.life(base.life) >= aliases.end(current.since)
            else { return false }
            return base.stamp == original || base.stamp.origin.isOfAliases && aliases[base.stamp] == original
        }
    }

    /// After the end of a life, a writer begins its share anew. If that life comes back, both shares count, so the earlier one and
    /// its offset get another name. The later one may not have been written yet.
    private func ownName(of entry: Field) -> ArraySlice<UInt8> {
        guard entry.life < endedBefore, let kind = entry.entryKind, kind != .element, !entry.isNote else {
            return entry.name
        }
        let writer: UInt64 = entry.isShareTime ? ~entry.writer : entry.writer
        let name: ArraySlice<UInt8> = UserRecord.EntryKind.share.name(entry.fieldName, writer)
        func isOwn(_ share: Field) -> Bool { share.life == entry.life && share.isTemporaryShare && !share.isCorrection }
        guard versions.contains(where: { $0.entries.all(named: name).contains(where: isOwn) }) else {
            return entry.name
        }
        let revived: UInt64 = entry.life.revivedWriter(writer)
        return kind.name(entry.fieldName, entry.isShareTime ? ~revived : revived)
    }

    /// The version with original stamps. If its own `since` then ends a life, that comes as a tombstone of its own.
    private func resolving(_ version: UserRecord) -> (UserRecord, end: UserRecord?) {
        let since: Stamp = aliases.end(version.since)
        // With other stamps, a first create would look as if its marks were missing. And its creator's later write would not
        // show that it has seen the earlier ones.
        let last: Stamp = version.latestStamp
        let own: [Stamp] = version.marks.isEmpty && aliases[last].time < last.time ? [last.predecessor] : []
        let marks: [Stamp] = version.marks + version.firstMarks + own + [.least]
        let tombstone = UserRecord(key: version.key, presence: Register(.deleted, since), marks: marks)
        guard !version.isDeleted else { return (tombstone, nil) }
        func resolved(_ field: Field) -> Field {
            // A share or a note stands for many writes of its node.
            let keepsStamp: Bool = field.isNote || field.entryKind == .share
            let stamp: Stamp = keepsStamp ? field.stamp : aliases[field.stamp]
            let value: FieldValue = stamp == field.stamp ? field.value : firstValue(of: field)
            return Field(name: ownName(of: field), value: value, stamp: stamp, life: aliases.life(field.life))
        }
        // Without any offsets, a conflict would list the increments that the assignment has erased.
        let better: [Field] = version.fields.shown.flatMap { (base: Field) -> [Field] in
            guard let source = betterSource(than: base), let first = source.fields.shown(base.name) else { return [] }
            // An older share would count less than such an offset takes off.
            let shares: [Field] = source.entries.shown(.share, of: base.name).filter {
                version.shown($0) != nil && source.offset(of: $0, base: first) != nil
            }
            return source.offsets(of: first) + shares
        }
        // With its original stamp, the element of a repeat would look as if the set under it had seen it.
        func isUnderSet(_ entry: Field) -> Bool {
            guard entry.isElement, let base = version.fields.shown(entry.fieldName), base.life == entry.life,
                base.stamp < entry.stamp || base.stamp.origin.isOfAliases
            else { return false }
            return aliases[entry.stamp] < aliases[base.stamp] && aliases[base.stamp] < entry.stamp
        }
        let entries: [Field] =
            version.entries.filter { $0.entryKind == .offset ? !isOutdated($0) : !isUnderSet($0) } + better
        let lives: [Stamp] = version.lives.map(aliases.life).sorted()
        let isWhole: Bool = lives[0] >= since
        let living = UserRecord(
            key: version.key, presence: Register(version.presence.value, lives[lives.count - 1]),
            since: isWhole ? since : .least, fields: version.fields.filter { !$0.isOfNoLife }.map(resolved),
            entries: entries.map(resolved), marks: marks)
        return (living, isWhole ? nil : tombstone)
    }
}

extension Stamp {
    /// The writer that a share of this life has once a correction has taken it to another life. Its first bits tell that, so it
    /// stays the same in further corrections.
    func revivedWriter(_ writer: UInt64) -> UInt64 {
        let prefix: UInt64 = 0xfe_ed5e
        guard writer >> 40 != prefix else { return writer }
        let hash: UInt128 = SipHash(key0: time.rawValue, key1: origin.rawValue ^ writer).hash([])
        return prefix << 40 | UInt64(truncatingIfNeeded: hash) >> 24
    }
}

/// The executions of the repeated requests of one record.
private struct Executions {
    private let requests: [[Receipt.Effect]]
    private let originals: StampAliases
    /// By the original.
    private let aliases: [Stamp: [Stamp]]
    /// For the date of each execution, all of its request.
    private var executions: [Stamp: [Receipt.Effect]] = [:]

    init(_ requests: [[Receipt.Effect]], _ aliases: StampAliases, endedBefore since: Stamp) {
        self.requests = requests.map { effects in
            effects.map { $0.movingIncrements(endedBefore: since) { aliases.life($0.life) } }
        }
        originals = aliases
        self.aliases = Dictionary(grouping: aliases.stamps) { aliases[$0] }
        for effects in requests {
            for effect in effects { executions[effect.date] = effects }
        }
    }

    func isRepeated(_ stamp: Stamp) -> Bool {
        aliases[stamp] != nil || executions[stamp] != nil || originals[stamp] != stamp
    }

    /// Whether this register has the stamp of a first execution that has not written it. A `PUT` or a whole set writes only what
    /// differs from its node's record, so a repeat may write more.
    func isOnlyRepeated(_ field: UserRecord.Field) -> Bool {
        executions[field.stamp]?.first.map { $0.date == field.stamp && $0.hasLeftAlone(field) } == true
    }

    /// The stamps under which a node may have seen this write.
    func stamps(of field: UserRecord.Field, _ stamp: Stamp) -> [Stamp] {
        guard field.entryKind == .share else { return [stamp] + (aliases[stamp] ?? []) }
        guard let all = executions[stamp], let own = all.first(where: { $0.stamp == stamp }) else { return [stamp] }
        // A share may also have earlier increments, unless the counters of both executions have shown the same.
        let isAlone: Bool = own.increments.contains { $0.field == field.fieldName && $0.amount == field.value.count }
        return all.filter { isAlone || $0.mergedDigest == own.mergedDigest }.map(\.stamp)
    }

    func countingOnce(in record: UserRecord) -> UserRecord {
        record.isDeleted ? record : record.correctingIncrements(of: requests)
    }
}
