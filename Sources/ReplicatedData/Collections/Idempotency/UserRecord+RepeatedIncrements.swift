internal import Transport

/// Makes the increments of several executions of one request count once. See DESIGN.md, "Repeated requests".
extension UserRecord {
    /// Whether the counter has this increment, in its share or in a sum.
    func includes(_ increment: Receipt.Increment, of effect: Receipt.Effect) -> Bool {
        let share: ArraySlice<UInt8> = EntryKind.share.name(increment.field, increment.writer)
        func covers(_ entry: Field) -> Bool { entry.life == increment.life && entry.stamp >= effect.stamp }
        if entries.all(named: share).contains(where: covers) { return true }
        let sum = EntryNote(.sum, increment.field, effect.stamp.origin)
        return notes.contains { covers($0) && EntryNote($0) == sum }
    }

    /// The record in which each of these requests has added its amounts once. Each request has its effects in order.
    func correctingIncrements(of requests: [[Receipt.Effect]]) -> UserRecord {
        let dropped = DroppedEntries(notes)
        let added: [Field] = requests.flatMap { (effects: [Receipt.Effect]) -> [Field] in
            Set(effects.flatMap { $0.increments.map(\.field) }).flatMap { corrections(of: $0, effects, dropped) }
        }
        return added.isEmpty ? self : writing([], entries: added)
    }

    /// A share with the opposite amount for each execution but the first. Every node makes the same bytes, so any node may
    /// write them, and as often as it likes.
    ///
    /// Only the executions that the counter has count here. A receipt can outlive its increment, and the repeat must
    /// then stay.
    private func corrections(of name: ArraySlice<UInt8>, _ effects: [Receipt.Effect], _ dropped: DroppedEntries)
        -> [Field]
    {
        let base: Field? = fields.shown(name)
        var corrections: [Field] = []
        var earlierLife: Stamp?
        var isEarlierAssigned: Bool = false
        for effect in effects {
            guard let increment = effect.increments.first(where: { $0.field == name }), includes(increment, of: effect)
            else { continue }
            let seen: Field? = base.flatMap { shareTime(of: increment.writer, assigning: $0) }
            let isAssigned: Bool = seen.map { $0.shareTime >= effect.stamp.time } == true
            defer {
                earlierLife = max(earlierLife ?? increment.life, increment.life)
                isEarlierAssigned = isEarlierAssigned || isAssigned
            }
            guard let earlierLife else { continue }
            // A delete that ends one of the two increments ends the correction too.
            let share = Field(
                name: EntryKind.share.name(name, effect.header.execution),
                value: FieldValue(.integer(0 &- increment.amount)),
                stamp: Stamp(time: effect.stamp.time, origin: Stamp.least.origin),
                life: min(increment.life, earlierLife))
            guard !dropped.contains(share) else { continue }
            corrections.append(share)
            // An assignment that has seen both executions has erased them, and so has to erase the correction.
            guard let base, isAssigned, isEarlierAssigned else { continue }
            let offset: ArraySlice<UInt8> = EntryKind.offset.name(name, effect.header.execution)
            corrections.append(Field(name: offset, value: share.value, stamp: base.stamp, life: share.life))
        }
        return corrections
    }

    // MARK: What an assignment has seen

    /// An offset has the total of its share, which does not tell which increments are in it. So an assignment also writes
    /// the time of each share. It is an offset without a share and with no integer, which counts as 0 in every release.
    func shareTimes(of name: ArraySlice<UInt8>, assignedAt stamp: Stamp) -> [Field] {
        entries.shown(.share, of: name).filter { !$0.isCorrection }.map { (share: Field) -> Field in
            var bytes: [UInt8] = []
            bytes.append(bigEndian: share.stamp.time.rawValue)
            return Field(
                name: EntryKind.offset.name(name, ~share.writer), value: FieldValue(tag: 0, bytes: bytes[...]),
                stamp: stamp, life: share.life)
        }
    }

    /// That entry for one share.
    func shareTime(of writer: UInt64, assigning base: Field) -> Field? {
        entries.shown(EntryKind.offset.name(base.name, ~writer)).flatMap {
            $0.isShareTime && $0.stamp == base.stamp ? $0 : nil
        }
    }
}

extension UserRecord.Field {
    /// Whether this share or sum takes repeated increments back. No node has its origin, and no client has written it.
    package var isCorrection: Bool {
        stamp.origin == Stamp.least.origin && stamp.time > .zero && entryKind == .share
    }

    /// See `UserRecord.shareTimes`.
    package var isShareTime: Bool { value.tag == 0 && value.bytes.count == 8 && !isNote && entryKind == .offset }

    var shareTime: HybridTime { HybridTime(rawValue: value.bytes.reduce(0) { $0 << 8 | UInt64($1) }) }
}
