internal import Transport

/// The part of a request that this node has already.
private struct Progress {
    /// All writes of the request, each with its final key.
    var writes: [RecordWrite]
    /// By the place of the write.
    var replays: [Int: Replay] = [:]
    var shownBytes: Int = 0

    /// Notes writes that an earlier execution has made to this record. `row` is its stored version.
    mutating func note(
        _ steps: [(index: Int, status: Replay.Status)], of key: RowKey, _ row: EncodedRow?, at wall: WallReading
    ) {
        let living: EncodedRow? = row?.record?.isAlive(at: wall.milliseconds) == true ? row?.packed : nil
        for step in steps where replays[step.index] == nil {
            // The records may have grown since.
            let isShown: Bool = step.status != .deleted && shownBytes <= RecordWrite.maxTouchedBytes
            if isShown { shownBytes += living?.bytes.count ?? 0 }
            replays[step.index] = Replay(status: step.status, key: key, row: isShown ? living : nil)
        }
    }

    var outcomes: [RecordOutcome] { replays.sorted { $0.key < $1.key }.map { .replayed($0.value) } }
}

/// Writes with an `IdempotencyKey`. See DESIGN.md, "Repeated requests".
extension RecordWriter {
    /// Plans those writes of an atomic request that no earlier execution has brought to this node, and their receipt.
    /// Without writes, it only looks for a replay, and has no outcomes if there is none.
    package func plan(_ writes: [RecordWrite], mode: RecordWrite.Mode, key: IdempotencyKey?) throws(Failure)
        -> RecordPlan<Stored>
    {
        guard let asked = key else { return try plan(writes, mode: mode) }
        guard let key = asked.writing(writes.lazy.map(\.key)) else { return RecordPlan(rejecting: .severalSites) }
        let found: (stored: Stored, row: EncodedRow)? = try record(key.receipt)
        let isAlive: Bool = found?.row.record?.isAlive(at: wallReading.confirmedMilliseconds) == true
        let all: [Receipt.Effect] = Receipt(isAlive ? found?.row.record : nil).effects
        // Two nodes that were apart may have taken different requests with one key. Each of them counts.
        let earlier: [Receipt.Effect] = all.filter { $0.header.fingerprint == key.fingerprint }
        guard all.isEmpty || !earlier.isEmpty else { return RecordPlan(rejecting: .reusedKey) }

        var progress = Progress(writes: writes)
        for effect in earlier {
            guard try follow(effect, of: key, &progress) else { return RecordPlan(rejecting: .incompleteRepeat) }
        }
        try findCreates(by: key, isReceiptAlive: found.map { _ in isAlive }, &progress)
        if !progress.replays.isEmpty, progress.replays.count == earlier.first?.header.writeCount ?? writes.count {
            return RecordPlan(outcomes: progress.outcomes)
        }

        let open: [Int] = writes.indices.filter { progress.replays[$0] == nil }
        var result: RecordPlan<Stored> = try plan(open.map { progress.writes[$0].keyed(by: key) }, mode: mode)
        let isRepeat: Bool = !earlier.isEmpty || !progress.replays.isEmpty
        guard result.outcomes.last?.isFailure == false, mode == .atomic else {
            // The client must not take a refusal for the fate of a request that has succeeded elsewhere.
            return isRepeat && !open.isEmpty ? RecordPlan(rejecting: .incompleteRepeat) : result
        }
        let (receipt, effects, stamp): (UserRecord, [Receipt.Effect], Stamp) = try receipt(
            for: result, of: open, in: progress.writes, key, over: found?.row.record, isAlive: isAlive)
        if isRepeat {
            for effect in effects {
                let row: EncodedRow? = result.rows.first { $0.new.key == effect.key }?.new
                progress.note(effect.steps, of: effect.key, row, at: wallReading)
            }
            result.outcomes = progress.outcomes
        }
        result.displaced = result.rows.compactMap { old, new in
            old.flatMap { DisplacedVersion(row(of: $0), by: new, at: stamp.time) }
        }
        result.rows.append((found?.stored, EncodedRow(receipt)))
        return result
    }

    /// Takes the writes of an earlier effect as done if its record has them. Otherwise they go to that record again.
    /// `false`: they must not, since that record may be of another team.
    private func follow(_ effect: Receipt.Effect, of key: IdempotencyKey, _ progress: inout Progress) throws(Failure)
        -> Bool
    {
        let row: EncodedRow? = try record(effect.key)?.row
        if row?.record.map(effect.hasArrived) == true
            || effect.isCollected(upTo: terms(for: effect.key).collectedUpTo, beside: row?.record)
        {
            progress.note(effect.steps, of: effect.key, row, at: wallReading)
            return true
        }
        for (index, _) in effect.steps where index < progress.writes.count && progress.writes[index].hasGeneratedID {
            let scope: ArraySlice<UInt8> = progress.writes[index].idScope
            guard scope.isEmpty || effect.key.sibling(id: key.recordID(at: index, scope: scope)) == effect.key else {
                return false
            }
            progress.writes[index].key = effect.key
            progress.writes[index].hasGeneratedID = false
        }
        return true
    }

    /// Gives new records their ids, and finds those of an earlier execution without its receipt. That is either still to
    /// come, or it has expired. `isReceiptAlive` is `nil` if the node has none.
    private func findCreates(by key: IdempotencyKey, isReceiptAlive: Bool?, _ progress: inout Progress) throws(Failure)
    {
        var isOver: Bool = false
        for index in progress.writes.indices where progress.replays[index] == nil {
            let write: RecordWrite = progress.writes[index]
            guard write.action.mayCreate else { continue }
            if write.hasGeneratedID {
                let id: String = key.recordID(at: index, scope: write.idScope)
                progress.writes[index].key = write.key.sibling(id: id)
            }
            guard let row = try record(progress.writes[index].key)?.row, let stored = row.record else { continue }
            let created: Stamp? = stored.creation(by: key.fingerprint)
            // No other request makes a generated id, so any version of its record tells of an execution.
            guard created != nil || write.hasGeneratedID else { continue }
            // A compaction or an undo has written such a record anew, after all replicas were asked.
            let date: Stamp = created ?? (stored.isDeleted ? stored.presence.stamp : .least)
            let age: Int64 = wallReading.confirmedMilliseconds - date.time.milliseconds
            let hasExpired: Bool = isReceiptAlive.map(!) ?? (age >= key.receiptMilliseconds)
            guard !hasExpired || write.hasGeneratedID || stored.isAlive(at: wallReading.confirmedMilliseconds) else {
                continue
            }
            let steps: [(index: Int, status: Replay.Status)] = progress.writes.enumerated()
                .filter { $0.element.key == row.key }.map { ($0, $0 == index ? .created : $1.usualStatus) }
            progress.note(steps, of: row.key, row, at: wallReading)
            isOver = isOver || hasExpired
        }
        // The other writes of the request have had as long to arrive.
        for (index, write) in progress.writes.enumerated() where isOver && progress.replays[index] == nil {
            progress.note([(index, write.usualStatus)], of: write.key, try record(write.key)?.row, at: wallReading)
        }
    }

    /// The receipt after this execution, its effects, and the stamp of their registers. `open`: the places in `writes` of the plan's outcomes.
    private func receipt(
        for plan: RecordPlan<Stored>, of open: [Int], in writes: [RecordWrite], _ key: IdempotencyKey,
        over old: UserRecord?, isAlive: Bool
    ) throws(Failure) -> (UserRecord, [Receipt.Effect], Stamp) {
        // A presumed end would drop the execution of an evicted node. The filter keeps a collected receipt out.
        let terms = WriteTerms(writer: terms(for: key.receipt).writer)
        let base: UserRecord
        let stamp: Stamp
        if let old, isAlive {
            base = old
            stamp = try self.stamp(after: old.latestStamp.time)
        } else {
            let (shown, created): (Int64, Stamp) = try creation(after: old?.timeBeforeCreate, atMilliseconds: nil)
            base = UserRecord(creating: key.receipt, atMilliseconds: shown, over: old, at: created, terms)
            stamp = created
        }
        // Receipts that follow a watermark from the future may all have one stamp. The fingerprint tells them apart.
        let seed = SipHash(key0: stamp.time.rawValue, key1: stamp.origin.rawValue ^ terms.writer ^ key.fingerprint)
        let header = Receipt.Header(
            execution: UInt64(truncatingIfNeeded: seed.hash([])), fingerprint: key.fingerprint, writer: terms.writer,
            writeCount: writes.count)
        var effects: [Receipt.Effect] = plan.effects(of: open, in: writes, header)
        for index in effects.indices where effects[index].isIdle {
            effects[index].since = try record(effects[index].key)?.row.record?.since ?? .least
        }
        // The writes mostly share one stamp. One that is ahead would keep the receipt's tombstone from being collected.
        let common: Stamp = plan.rows.reduce(stamp) { min($0, $1.new.header.latestStamp) }
        let expiry: RecordWrite.Value = TimeToLive.milliseconds(key.receiptMilliseconds).field(at: wallReading)
        let fields: [UserRecord.Field] =
            [UserRecord.Field(name: expiry.name, value: expiry.value, stamp: stamp, life: base.life)]
            + Receipt.registers(of: effects, stamp: common, life: base.life)
        return (base.writing(fields), effects, common)
    }
}

extension RecordWrite {
    /// For a replay without a receipt.
    fileprivate var usualStatus: Replay.Status {
        action == .delete ? .deleted : action == .create ? .created : .updated
    }

    /// The write with the trace by which merges know a repeat.
    fileprivate func keyed(by key: IdempotencyKey) -> RecordWrite {
        var write: RecordWrite = self
        if action.mayCreate { write.defaults.append((UserRecord.creationName(of: key.fingerprint), .null)) }
        return write
    }
}

extension RecordPlan {
    fileprivate init(rejecting cause: FieldRejection.Cause) {
        self.init(outcomes: [.rejected(FieldRejection([], cause))])
    }

    /// One effect for each record. All outcomes must be successes.
    fileprivate func effects(of open: [Int], in writes: [RecordWrite], _ header: Receipt.Header) -> [Receipt.Effect] {
        var effects: [Receipt.Effect] = []
        var places: [RowKey: Int] = [:]
        for (index, outcome) in zip(open, outcomes) {
            let key: RowKey = outcome.row?.key ?? writes[index].key
            let place: Int = places[key] ?? effects.count
            if place == effects.count {
                if open.count > 1 { places[key] = place }
                effects.append(Receipt.Effect(header: header, key: key, stamp: .least, life: .least))
            }
            effects[place].add(writes[index], at: index, outcome)
        }
        for (_, row) in rows {
            if let record = row.record { effects[places[row.key] ?? 0].finish(in: record) }
        }
        return effects
    }
}

extension Receipt.Effect {
    fileprivate mutating func add(_ write: RecordWrite, at index: Int, _ outcome: RecordOutcome) {
        switch outcome {
        case .deleted:
            steps.append((index, .deleted))
            isCreate = false
            increments = []
        case .created:
            steps.append((index, .created))
            isCreate = true
        default: steps.append((index, .updated))
        }
        for case (let name, .add(let amount, _)) in write.changes.operations {
            if let place = increments.firstIndex(where: { $0.field == name }) {
                increments[place].amount &+= amount
            } else {
                increments.append(Receipt.Increment(field: name, amount: amount, life: .least, writer: header.writer))
            }
        }
    }

    /// Takes the stamps from the version that the execution stores. An effect without one has always arrived.
    fileprivate mutating func finish(in record: UserRecord) {
        stamp = record.latestStamp
        life = record.life
        if !isCreate {
            let own: [UserRecord.Field] = [record.fields, record.entries].joined().filter { [stamp] in
                $0.stamp == stamp && ($0.entryKind == nil || $0.isElement)
            }
            written = own.prefix(Self.maxWrittenCount).map(\.nameHash)
        }
        if !record.entries.isEmpty {
            let seed = SipHash(key0: header.fingerprint, key1: 0)
            let hash: UInt128 = record.entryFieldNames.reduce(0) {
                $0 &* 3 &+ record[$1].bytes.withUnsafeBytes { seed.hash($0) }
            }
            mergedDigest = UInt32(truncatingIfNeeded: hash)
        }
        for index in increments.indices {
            let share: ArraySlice<UInt8> = UserRecord.EntryKind.share.name(increments[index].field, header.writer)
            increments[index].life = record.entries.shown(share)?.life ?? life
        }
    }
}
