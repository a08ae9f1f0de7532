internal import Transport

/// What the rules for a client's writes of records need of a store, within one transaction.
package protocol RecordWriter {
    /// A record as the store has it.
    associatedtype Stored
    associatedtype Failure: Error

    /// The present wall time.
    var wallReading: WallReading { get }
    /// The clock of the node.
    var clock: HybridClock { get }

    /// The record with this key, which may be a tombstone.
    func record(_ key: RowKey) throws(Failure) -> (stored: Stored, row: EncodedRow)?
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
    package fileprivate(set) var outcomes: [RecordOutcome] = []
    /// The rows to store, one for each record.
    package fileprivate(set) var rows: [(old: Stored?, new: EncodedRow)] = []
    /// See `RecordWrite.maxTouchedBytes`.
    package fileprivate(set) var touchedBytes: Int = 0
}

/// Each intent that a client is told of gets a stamp, even if it changes nothing on this node. Another node may have a
/// write that it has to win against.
extension RecordWriter {
    /// Applies the writes in order. Stores nothing.
    package func plan(_ writes: [RecordWrite], mode: RecordWrite.Mode) throws(Failure) -> RecordPlan<Stored> {
        var result: RecordPlan<Stored> = RecordPlan()
        // For each of the rows: its place, and the record before the writes.
        var places: [RowKey: (index: Int, before: EncodedRow?)] = [:]
        for write in writes {
            if result.touchedBytes > RecordWrite.maxTouchedBytes {
                if mode == .separate { break }
                throw tooLarge(bytes: result.touchedBytes, limit: RecordWrite.maxTouchedBytes)
            }
            let place: Int? = places[write.key]?.index
            let found: (stored: Stored, row: EncodedRow)? = place == nil ? try record(write.key) : nil
            let old: EncodedRow? = place.map { result.rows[$0].new } ?? found?.row
            let (outcome, new): (RecordOutcome, EncodedRow?) = try plan(write, over: old)
            result.touchedBytes += max(old?.bytes.count ?? 0, new?.bytes.count ?? 0)
            result.outcomes.append(outcome)
            if mode != .separate, outcome.isFailure {
                // The delete of a hidden record counts although it fails.
                result.rows = mode == .atomic && place == nil ? new.map { [(found?.stored, $0)] } ?? [] : []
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
        if mode == .atomic, result.rows.count > 1 { result.stampAsOne { places[$0]?.before } }
        if mode == .dryRun { result.rows = [] }
        return result
    }

    /// The outcome of a write, and the row that it makes.
    private func plan(_ write: RecordWrite, over old: EncodedRow?) throws(Failure)
        -> (RecordOutcome, EncodedRow?)
    {
        let isAlive: Bool = old?.record?.isAlive(at: wallReading.milliseconds) == true
        guard isAlive, let living = old, let record = living.record else { return try plan(write, hiding: old?.record) }
        guard write.condition?(living) != false else { return (.refused, nil) }
        guard write.action != .create else { return (.exists(living), nil) }
        guard write.action != .delete else { return (.deleted, try tombstone(of: record)) }
        var values: [RecordWrite.Value] = write.valuesForRecord?(record) ?? write.values
        if write.action == .sync { values.removeAll { record[$0.name] == $0.value } }
        if !write.keepsExpiry, write.action != .sync || !values.isEmpty { values += expiry(of: write) }
        guard !values.isEmpty else { return (.unchanged(living), nil) }
        let stamp: Stamp = try stamp(after: record.latestStamp.time)
        let row: EncodedRow = try encoded(
            record.writing(values.map { .init(name: $0.name, value: $0.value, stamp: stamp) }))
        return (.updated(row), row)
    }

    /// A write that finds no living record. `hidden`: a tombstone, or a record that has expired.
    private func plan(_ write: RecordWrite, hiding hidden: UserRecord?) throws(Failure) -> (RecordOutcome, EncodedRow?)
    {
        guard write.action != .patch else { return (.missing, nil) }
        guard write.action != .delete else {
            // A renewal may be on its way, and would bring the record back.
            guard let hidden, !hidden.isDeleted, write.condition?(nil) != false else { return (.missing, nil) }
            return (.missing, try tombstone(of: hidden))
        }
        guard write.condition?(nil) != false else { return (.refused, nil) }
        let row: EncodedRow = try created(by: write, after: hidden?.timeBeforeCreate)
        return (.created(row), row)
    }

    /// The record that a write makes where there is none. `earlier`: the time before it, of a hidden record.
    package func created(by write: RecordWrite, after earlier: HybridTime?) throws(Failure) -> EncodedRow {
        let (shown, stamp): (Int64, Stamp) = try creation(after: earlier, atMilliseconds: write.createdAtMilliseconds)
        var fields: [UserRecord.Field] = []
        fields.reserveCapacity(write.values.count + 1)
        // A field that a record lacks is null, and a create ends all older fields.
        func add(_ name: ArraySlice<UInt8>, _ value: FieldValue) {
            if value != .null { fields.append(UserRecord.Field(name: name, value: value, stamp: stamp)) }
        }
        for (name, value) in write.values { add(name, value) }
        for (name, value) in expiry(of: write) { add(name, value) }
        return try encoded(
            UserRecord(key: write.key, presence: Register(.created(atMilliseconds: shown), stamp), fields: fields))
    }

    private func tombstone(of record: UserRecord) throws(Failure) -> EncodedRow {
        EncodedRow(UserRecord(key: record.key, presence: Register(.deleted, try stamp(after: record.latestStamp.time))))
    }

    private func expiry(of write: RecordWrite) -> [RecordWrite.Value] {
        write.timeToLive.map { [$0.field(at: wallReading, clock)] } ?? []
    }

    private func encoded(_ record: UserRecord) throws(Failure) -> EncodedRow {
        guard record.isValid else {
            throw tooLarge(bytes: record.fields.map(\.value.bytes.count).max() ?? 0, limit: FieldValue.maxBytes)
        }
        return EncodedRow(record)
    }
}

extension RecordPlan {
    /// Moves all new stamps to the greatest of them. Of two batches, one then wins in each field that both have written.
    fileprivate mutating func stampAsOne(before: (RowKey) -> EncodedRow?) {
        let last: Stamp = rows.reduce(.least) { max($0, $1.new.header.latestStamp) }
        func moved(_ row: EncodedRow) -> EncodedRow {
            let earlier: Stamp = before(row.key)?.header.latestStamp ?? .least
            return row.record.map { EncodedRow($0.restamped { $0 > earlier ? last : $0 }) } ?? row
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
            case .deleted, .exists, .missing, .refused: outcome
            }
        }
    }
}
