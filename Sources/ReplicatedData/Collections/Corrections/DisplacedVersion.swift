internal import Transport

/// What a write with an `IdempotencyKey` has replaced on its own node. If the write turns out to be a repeat, these values may
/// be the later ones, and no other node need have them. See DESIGN.md, "Corrections".
package struct DisplacedVersion: Sendable {
    /// Names one. The order is that of their age.
    package struct ID: Hashable, Sendable {
        /// That of the execution's register in the receipt.
        package let time: HybridTime
        package let record: RowKey
    }

    /// A first execution may have waited so long for its disk, and so be missing in a node's data of that time.
    private static let graceMilliseconds: Int64 = 60_000

    /// Short values stay, since a conflict names the owner that all versions had.
    fileprivate static let maxUnchangedBytes: Int = 256

    package let id: ID
    /// The record before the write, without the counters, sets and long values that the write has left alone.
    package let row: EncodedRow

    /// `nil`: the write has replaced nothing, as an increment or a first create.
    init?(_ old: UserRecord, by new: UserRecord, at time: HybridTime) {
        guard let lost = old.presence == new.presence ? old.fields(replacedIn: new) : old else { return nil }
        id = ID(time: time, record: old.key)
        row = EncodedRow(lost)
    }

    /// The times of the versions that a node still needs. It has the receipts of all replicas up to `caughtUpTo`.
    package static func neededMilliseconds(caughtUpTo: Int64, at wall: WallReading) -> Range<Int64> {
        let end: Int64 = wall.milliseconds + IdempotencyKey.lifeMilliseconds
        let start: Int64 = max(
            caughtUpTo - graceMilliseconds, wall.confirmedMilliseconds - IdempotencyKey.lifeMilliseconds)
        return min(start, end)..<end
    }
}

extension UserRecord {
    /// The values of this displaced version that the write with this stamp still hides in `record`.
    func conflicts(withWriteAt stamp: Stamp, in record: UserRecord) -> [Conflict] {
        let written: [Field] = (record.fields + record.entries.filter(\.isElement)).filter { $0.stamp == stamp }
        return values.compactMap { (name: ArraySlice<UInt8>, lost: FieldValue) -> Conflict? in
            let own: [Field] = (fields + entries).filter { $0.fieldName == name && $0.stamp != .least }
            guard name != Self.expiryName, lost != record[name], written.contains(where: { $0.fieldName == name }),
                let last = own.map(\.stamp).max()
            else { return nil }
            return Conflict(key: key, field: name, lost: lost, kept: record[name], stamp: last)
        }
    }

    /// The `row` of a displaced version; `nil`: the next version hides no value and no element.
    fileprivate func fields(replacedIn next: UserRecord) -> UserRecord? {
        var names: Set<ArraySlice<UInt8>> = []
        for field in next.fields where field.stamp > latestStamp {
            let isWritten: Bool = fields.shown(field.name).map { $0.stamp != .least } == true
            if isWritten || entryFieldNames.contains(field.name) { names.insert(field.name) }
        }
        for entry in next.entries where entry.stamp > latestStamp && entry.isElement && shown(entry) != nil {
            names.insert(entry.fieldName)
        }
        guard !names.isEmpty else { return nil }
        let merging: [ArraySlice<UInt8>] = entryFieldNames
        func isKept(_ field: Field) -> Bool {
            names.contains(field.name)
                || field.value.bytes.count <= DisplacedVersion.maxUnchangedBytes && !merging.contains(field.name)
        }
        return UserRecord(
            key: key, presence: presence, since: since, fields: fields.filter(isKept),
            entries: entries.filter { names.contains($0.concernedField) }, marks: marks)
    }
}
