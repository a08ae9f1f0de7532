internal import Transport

/// What the rules for a client's writes of records need of a store, within one transaction.
package protocol RecordWriter {
    /// A record as the store has it.
    associatedtype Stored
    associatedtype Failure: Error

    /// The present wall time.
    var wallReading: WallReading { get }

    /// The record with this key, which may be a tombstone.
    func record(_ key: RowKey) throws(Failure) -> (stored: Stored, row: EncodedRow)?
    /// The row of a record that `record` has given.
    func row(of stored: Stored) -> EncodedRow
    /// The terms of a write to this record.
    func terms(for key: RowKey) -> WriteTerms
    /// The stamp of an update or a delete.
    func stamp(after earlier: HybridTime) throws(Failure) -> Stamp
    /// The `created_at` and the stamp of a new record.
    func creation(after earlier: HybridTime?, atMilliseconds: Int64?) throws(Failure) -> (Int64, Stamp)
    /// The error for writes that exceed a limit.
    func tooLarge(bytes: Int, limit: Int) -> Failure
}

/// What a client's writes do.
package struct RecordPlan<Stored> {
    /// In the order of the writes. See `RecordWrite.Mode` for when they end early.
    package internal(set) var outcomes: [RecordOutcome] = []
    /// The rows to store, one for each record.
    package internal(set) var rows: [(old: Stored?, new: EncodedRow)] = []
    /// What writes with a key replace. Only a node with other replicas has to keep that.
    package internal(set) var displaced: [DisplacedVersion] = []
    /// See `RecordWrite.maxTouchedBytes`.
    package internal(set) var touchedBytes: Int = 0
}

/// Each intent that a client is told of gets a stamp, even if it changes nothing on this node. Another node may have a
/// write that it has to win against.
extension RecordWriter {
    /// Applies the writes in order. Stores nothing.
    package func plan(_ writes: [RecordWrite], mode: RecordWrite.Mode) throws(Failure) -> RecordPlan<Stored> {
        var result: RecordPlan<Stored> = RecordPlan()
        // For each of the rows: its place, and the record before the writes.
        var places: [RowKey: (index: Int, before: EncodedRow?)] = [:]
        for var write in writes {
            if result.touchedBytes > RecordWrite.maxTouchedBytes {
                if mode == .separate { break }
                throw tooLarge(bytes: result.touchedBytes, limit: RecordWrite.maxTouchedBytes)
            }
            let holder: EncodedRow? = try holder(ofKeyIn: write) { places[$0].map { result.rows[$0.index].new } }
            if let holder, write.uniqueKey?.selectsRecord == true { write.key = holder.key }
            let place: Int? = places[write.key]?.index
            let found: (stored: Stored, row: EncodedRow)? = place == nil ? try record(write.key) : nil
            let old: EncodedRow? = place.map { result.rows[$0].new } ?? found?.row
            var (outcome, new): (RecordOutcome, EncodedRow?) = try plan(write, over: old)
            if let holder, case .created = outcome {
                outcome = .exists(holder)
                new = nil
                result.touchedBytes += holder.bytes.count
            }
            result.touchedBytes += max(old?.bytes.count ?? 0, new?.bytes.count ?? 0)
            result.outcomes.append(place == nil ? outcome : outcome.packed)
            if mode != .separate, outcome.isFailure {
                // The delete of a hidden record counts although it fails, unless other writes belong with it.
                let standsAlone: Bool = mode == .atomic && writes.count == 1 && !write.isInBatch
                result.rows = standsAlone ? new.map { [(found?.stored, $0)] } ?? [] : []
                return result
            }
            guard let new else { continue }
            if let place {
                result.rows[place].new = new
            } else {
                if writes.count > 1 { places[write.key] = (result.rows.count, found?.row) }
                result.rows.append((found?.stored, new))
            }
        }
        if mode == .atomic, writes.count > 1 {
            result.stampAsOne(at: try commonStamp(of: result)) { places[$0]?.before }
        }
        if mode == .dryRun { result.rows = [] }
        return result
    }

    /// The greatest stamp that the node's clock has given to these rows. A row with a stamp from the future gets a later one
    /// than the clock has, and must not pass that on: the other rows would beat all concurrent writes until then.
    private func commonStamp(of plan: RecordPlan<Stored>) throws(Failure) -> Stamp {
        let stamps: [Stamp] = plan.rows.map(\.new.header.latestStamp)
        guard let last = stamps.max(), wallReading.isAhead(last.time) else { return stamps.max() ?? .least }
        let now: Stamp = try stamp(after: .zero)
        return stamps.filter { $0 < now }.max() ?? .least
    }

    /// The living record that has the write's unique key. `planned` gives the row of an earlier write of the same plan.
    private func holder(ofKeyIn write: RecordWrite, planned: (RowKey) -> EncodedRow?) throws(Failure) -> EncodedRow? {
        guard let unique = write.uniqueKey, !unique.candidates.isEmpty else { return nil }
        for key in [write.key] + unique.candidates {
            var row: EncodedRow? = planned(key)
            if row == nil { row = try record(key)?.row }
            if let found = row?.record, found.isAlive(at: wallReading.milliseconds), unique.matches(found) {
                return row
            }
        }
        return nil
    }

    /// The outcome of a write, and the row that it makes.
    package func plan(_ write: RecordWrite, over old: EncodedRow?) throws(Failure) -> (RecordOutcome, EncodedRow?) {
        // A create ends the old life, so an unconfirmed time must not make room for it.
        let isAlive: Bool? = old?.record?.isAlive(
            at: write.action.mayCreate ? wallReading.confirmedMilliseconds : wallReading.milliseconds)
        let living: EncodedRow? = isAlive == true ? old : nil
        guard write.resolver != nil else { return try plan(resolved: write, over: old, living: living) }
        var resolved: RecordWrite = write
        do { try write.resolver?.resolve(&resolved, over: living) } catch {
            if living == nil, write.action == .delete { return (.missing, nil) }
            return ((error as? FieldRejection).map(RecordOutcome.rejected) ?? .refused(WriteRefusal(error)), nil)
        }
        return try plan(resolved: resolved, over: old, living: living)
    }

    private func plan(resolved write: RecordWrite, over old: EncodedRow?, living: EncodedRow?) throws(Failure)
        -> (RecordOutcome, EncodedRow?)
    {
        guard let living, let record = living.record else { return try plan(write, hiding: old?.record) }
        return try plan(write, changing: record, in: living)
    }

    /// A write that finds a living record.
    private func plan(_ write: RecordWrite, changing record: UserRecord, in living: EncodedRow) throws(Failure)
        -> (RecordOutcome, EncodedRow?)
    {
        guard write.action != .create else { return (.exists(living), nil) }
        guard write.action != .delete else { return (.deleted, try tombstone(of: record, by: write.deleter)) }
        guard write.amendments.isEmpty else { return try amend(record, by: write) }
        if write.action == .compact
            || write.action == .restore && write.createdAtMilliseconds != record.createdAtMilliseconds
        {
            return try renew(record, by: write)
        }
        var changes: FieldChanges = write.changes
        if write.action == .restore { changes.values += Self.nulls(for: record.values, besides: changes.values) }
        if write.action == .sync || write.action == .restore {
            changes.values.removeAll { record[$0.name] == $0.value }
        }
        if write.renewal != .never, write.action != .sync || !changes.values.isEmpty {
            let earliest: Int64 = write.renewal == .unlessEarlier ? record.expiresAtMilliseconds ?? .max : .min
            changes.values = expiring(changes.values, by: write, notBefore: earliest)
        }
        if let note = write.expiryNote, changes.values.contains(where: { $0.name == UserRecord.expiryName }) {
            changes.values.append(note.register)
        }
        guard !changes.values.isEmpty || !changes.operations.isEmpty || write.emptied.contains(where: \.isFirm)
        else { return (.unchanged(living), nil) }
        if write.action == .put || write.action == .sync, record.awaitsPut {
            changes.values.append((UserRecord.putName, .null))
        }
        let stamp: Stamp = try stamp(after: record.latestStamp.time)
        var terms: WriteTerms = terms(for: write.key)
        if write.isCopy {
            changes.sets += changes.largeNames
            terms.limits = terms.limits.lifted(to: terms.limits.mergedCount)
        }
        func compacted(upTo time: HybridTime) -> UserRecord? {
            var rule: Compaction = .eager
            rule.keptShareCount = terms.compaction.keptShareCount
            return record.compacted(upTo: time, rule)
        }
        let start: UserRecord = write.compactsUpTo.flatMap(compacted) ?? record
        func full(_ cause: FieldRejection) -> RecordOutcome {
            var rejection: FieldRejection = cause
            if let fitting = try? compacted(upTo: record.latestStamp.time)?.applying(changes, at: stamp, terms),
                write.sizeRejection(from: record, to: fitting) == nil
            {
                rejection.compactable = record.key
            }
            return .rejected(rejection)
        }
        var new: UserRecord?
        do { new = try start.applying(changes, at: stamp, terms) } catch {
            guard write.action != .restore else { return try renew(record, by: write) }
            return (error.cause == .tooManyEntries ? full(error) : .rejected(error), nil)
        }
        if !write.emptied.isEmpty {
            let emptied: [RecordWrite.Emptied] = write.emptied.filter { new != nil || $0.isFirm }
            new = (new ?? start).noting(emptied, isNew: false) ?? new
        }
        guard let new else { return (.unchanged(living), nil) }
        if let rejection = write.sizeRejection(from: record, to: new) { return (full(rejection), nil) }
        let row: EncodedRow = try encoded(new)
        if write.isCopy, !terms.limits.admits(row, over: living) { return (.rejected(changes.overflow), nil) }
        return (.updated(row), row)
    }

    /// Both lists mostly have the same order, so each search begins behind the last find.
    private static func nulls(for old: [RecordWrite.Value], besides given: [RecordWrite.Value]) -> [RecordWrite.Value] {
        var next: Int = 0
        return old.compactMap { name, _ in
            let later: Int? = given[next...].firstIndex { $0.name == name }
            guard let place = later ?? given[..<next].firstIndex(where: { $0.name == name }) else {
                return (name, .null)
            }
            next = place + 1
            return nil
        }
    }

    private func amend(_ record: UserRecord, by write: RecordWrite) throws(Failure) -> (RecordOutcome, EncodedRow?) {
        let stamp: Stamp = try stamp(after: record.latestStamp.time)
        let terms: WriteTerms = terms(for: write.key)
        var new: UserRecord = record
        do throws(FieldRejection) {
            for amendment in write.amendments { new = try new.amended(by: amendment, on: stamp.origin, terms) }
            new = try new.applying(write.changes, at: stamp, terms) ?? new
        } catch { return (.rejected(error), nil) }
        let row: EncodedRow = try encoded(new)
        return (.updated(row), row)
    }

    /// Gives a living record a new life, which has no old entries.
    private func renew(_ record: UserRecord, by write: RecordWrite) throws(Failure) -> (RecordOutcome, EncodedRow?) {
        let (outcome, row): (RecordOutcome, EncodedRow?) = try create(write, over: record)
        return (row.map(RecordOutcome.updated) ?? outcome, row)
    }

    /// A write that finds no living record. `hidden`: a tombstone, or a record that has expired.
    private func plan(_ write: RecordWrite, hiding hidden: UserRecord?) throws(Failure) -> (RecordOutcome, EncodedRow?)
    {
        guard write.action != .patch, write.action != .compact else { return (.missing, nil) }
        guard write.action != .delete else {
            guard !write.acceptsMissing else { return (.deleted, nil) }
            // A renewal may be on its way, and would bring the record back.
            guard let hidden, !hidden.isDeleted else { return (.missing, nil) }
            return (.missing, try tombstone(of: hidden))
        }
        return try create(write, over: hidden)
    }

    /// Begins a life, and ends those of `old`.
    private func create(_ write: RecordWrite, over old: UserRecord?) throws(Failure) -> (RecordOutcome, EncodedRow?) {
        if let name = write.lacking { return (.rejected(FieldRejection(name, .missing)), nil) }
        var (changes, time): (FieldChanges, Int64?) = (write.changes, write.createdAtMilliseconds)
        if write.action == .compact, let old {
            (changes, time) = (FieldChanges(old.values), old.createdAtMilliseconds)
        }
        var terms: WriteTerms = terms(for: write.key)
        if write.action == .compact || write.action == .restore || write.isCopy && !changes.largeNames.isEmpty {
            // A set is smaller as one value, if it fits into one.
            changes.sets = changes.largeNames
            // A merge may have grown it beyond the limits of a write.
            terms.limits = terms.limits.lifted(to: terms.limits.mergedCount)
        }
        changes.values = expiring(changes.values, by: write)
        if let note = write.action == .compact ? old?.expiryNote : write.expiryNote {
            changes.values.append(note.register)
        }
        let (shown, stamp): (Int64, Stamp) = try creation(after: old?.timeBeforeCreate, atMilliseconds: time)
        var empty = UserRecord(
            creating: write.key, atMilliseconds: shown, defaults: write.defaults, over: old, at: stamp, terms)
        if !write.inherited.isEmpty {
            empty = empty.writing(
                write.inherited.map {
                    UserRecord.Field(name: $0.name, value: $0.value, stamp: min($0.stamp, stamp), life: stamp)
                })
        }
        var new: UserRecord
        do { new = try empty.applying(changes, at: stamp, terms) ?? empty } catch {
            // A set with too many elements for entries may still fit into one value.
            changes.sets = []
            guard error.cause == .tooManyEntries, let whole = try? empty.applying(changes, at: stamp, terms) else {
                return (.rejected(error), nil)
            }
            new = whole
        }
        if !write.emptied.isEmpty { new = new.noting(write.emptied, isNew: true) ?? new }
        if write.action == .compact { new = (new.noting(old?.emptied ?? [], isNew: true) ?? new).markedByCommand }
        if let rejection = write.sizeRejection(from: nil, to: new) { return (.rejected(rejection), nil) }
        let row: EncodedRow = try encoded(new)
        if write.isCopy, row.bytes.count > FieldValue.maxBytes, !terms.limits.admits(row, over: nil) {
            return (.rejected(changes.overflow), nil)
        }
        return (.created(row), row)
    }

    private func tombstone(of record: UserRecord, by deleter: String? = nil) throws(Failure) -> EncodedRow {
        let ended: UserRecord = record.deleted(at: try stamp(after: record.latestStamp.time))
        return EncodedRow(deleter.map(ended.naming(deleter:)) ?? ended)
    }

    private func expiring(_ values: [RecordWrite.Value], by write: RecordWrite, notBefore earliest: Int64 = .min)
        -> [RecordWrite.Value]
    {
        guard let expiry = write.timeToLive?.field(at: wallReading) else { return values }
        if case .timestamp(let end)? = expiry.value.content, end < earliest { return values }
        return values.filter { $0.name != expiry.name } + [expiry]
    }

    private func encoded(_ record: UserRecord) throws(Failure) -> EncodedRow {
        guard record.isValid else {
            throw tooLarge(bytes: record.fields.map(\.value.bytes.count).max() ?? 0, limit: FieldValue.maxBytes)
        }
        return EncodedRow(record)
    }
}

extension FieldChanges {
    /// The fields whose values fit into no register.
    fileprivate var largeNames: [ArraySlice<UInt8>] {
        values.filter { $0.value.bytes.count > FieldValue.maxBytes }.map(\.name)
    }

    /// For a copy that would make the record larger than peers take it.
    fileprivate var overflow: FieldRejection { FieldRejection(largeNames.first ?? sets.first ?? [], .tooManyEntries) }
}

extension RecordWrite {
    /// An increment is free, so a full set does not stop the counter beside it. A counter never has over 8 bytes.
    fileprivate func sizeRejection(from old: UserRecord?, to new: UserRecord) -> FieldRejection? {
        guard let most = maxContentBytes, case let size = new.contentBytes, size > most else { return nil }
        var allowed: Int = old?.contentBytes ?? 0
        for case (let name, .add) in changes.operations {
            guard let before = old?[name] else { break }
            allowed += max(0, new[name].bytes.count - before.bytes.count + (before == .null ? name.count : 0))
        }
        return size > allowed ? FieldRejection([], .recordTooLarge(most)) : nil
    }
}

extension RecordPlan {
    /// Moves all new stamps to `common`. Of two batches, one then wins in each field that both have written. A row with a
    /// later stamp takes that one.
    fileprivate mutating func stampAsOne(at common: Stamp, before: (RowKey) -> EncodedRow?) {
        func moved(_ row: EncodedRow) -> EncodedRow {
            let last: Stamp = max(common, row.header.latestStamp)
            let earlier: Stamp = before(row.key)?.header.latestStamp ?? .least
            // A new record also has a `since` and marks, which are no writes of the batch.
            func isNew(_ stamp: Stamp) -> Bool { stamp > earlier && stamp.origin == last.origin && stamp.time > .zero }
            return row.record.map { EncodedRow($0.restamped { isNew($0) ? last : $0 }) } ?? row
        }
        var final: [RowKey: (old: EncodedRow, new: EncodedRow)] = [:]
        for index in rows.indices {
            let row: EncodedRow = rows[index].new
            rows[index].new = moved(row)
            final[row.key] = (row, rows[index].new)
        }
        // An answer has the tag of the stored row. The states between two writes of one record keep tags of their own.
        func shown(_ row: EncodedRow) -> EncodedRow {
            final[row.key].flatMap { $0.old.bytes == row.bytes ? $0.new : nil } ?? row
        }
        outcomes = outcomes.map { outcome in
            switch outcome {
            case .created(let row): .created(shown(row))
            case .updated(let row): .updated(shown(row))
            case .unchanged(let row): .unchanged(shown(row))
            case .deleted, .exists, .missing, .refused, .rejected, .replayed: outcome
            }
        }
    }
}
