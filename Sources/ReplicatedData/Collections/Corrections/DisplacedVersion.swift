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
    /// The record before the write. It has to be whole, since its marks stand for all its fields.
    package let row: EncodedRow

    /// `nil`: the write has replaced nothing, as an increment or a first create.
    init?(_ old: EncodedRow, by new: EncodedRow, at time: HybridTime) {
        guard let before = old.record, let after = new.record, before.isReplaced(in: after) else { return nil }
        id = ID(time: time, record: old.key)
        row = old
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

    /// Whether the next version hides the life, a value or an element of this one.
    fileprivate func isReplaced(in next: UserRecord) -> Bool {
        let last: Stamp = latestStamp
        func hasValue(_ name: ArraySlice<UInt8>) -> Bool {
            fields.shown(name).map { $0.stamp != .least } == true || entryFieldNames.contains(name)
        }
        return presence != next.presence || next.fields.contains { $0.stamp > last && hasValue($0.name) }
            || next.entries.contains { $0.stamp > last && $0.isElement && shown($0) != nil }
    }
}
