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

    package let id: ID
    /// The record before the write, without the fields that the write has left alone.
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
    /// This version with only those fields of which the next one hides a value or an element, and with the nodes' own registers.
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
        return UserRecord(
            key: key, presence: presence, since: since,
            fields: fields.filter { names.contains($0.name) || $0.value == .null || $0.name == Self.expiryName },
            entries: entries.filter { names.contains($0.concernedField) }, marks: marks)
    }
}
