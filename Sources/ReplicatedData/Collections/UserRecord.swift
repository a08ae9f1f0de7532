internal import Transport

/// A record of a collection, as replicas exchange it. It describes itself, so a node needs no declaration to merge it.
/// A lattice under `merged(with:)`; see DESIGN.md, "Records", and "Compaction" for the exceptions.
///
/// An immutable class, since a write hands its record on dozens of times.
package final class UserRecord: Hashable, Sendable {
    /// The fields that travel together, or that an import gives to a record. Merges and later declarations can add more.
    package static let maxFieldCount = 256
    /// The marks that a merge keeps. A lost mark costs no value: an overwrite is listed as a conflict.
    static let maxMarkCount: Int = 64

    /// Of the kind `record`.
    package let key: RowKey
    /// The latest create or delete.
    package let presence: Register<Presence>
    /// Lives before this stamp have ended. Never later than presence.
    package let since: Stamp
    /// The plain values. See `Field.reduced` for their order.
    package let fields: [Field]
    /// The shares of counters and the elements of sets. See `EntryKind`. Notes follow them: see `EntryNote`.
    package let entries: [Field]
    /// For each node, its latest write to this record that a later write has seen and replaced. Ascending by node.
    package let marks: [Stamp]
    /// The greatest stamp in the record.
    package let latestStamp: Stamp
    /// Milliseconds since 1970; `nil` for a tombstone, and for a record without a time to live.
    package let expiresAtMilliseconds: Int64?

    /// Takes registers and marks in any order, and applies the rules of a merge. `since`: by default that of presence.
    package convenience init(
        key: RowKey, presence: Register<Presence>, since: Stamp? = nil, fields: [Field] = [], entries: [Field] = [],
        marks: [Stamp] = []
    ) {
        let start: Stamp = presence.value == .deleted ? presence.stamp : min(since ?? presence.stamp, presence.stamp)
        let plain: [Field] = Field.reduced(fields, since: start)
        self.init(
            key: key, presence: presence, since: start, validFields: plain,
            entries: DroppedEntries.reduce(entries, fields: plain, since: start), marks: Self.reduced(marks))
    }

    init(
        key: RowKey, presence: Register<Presence>, since: Stamp, validFields: [Field], entries: [Field], marks: [Stamp]
    ) {
        (self.key, self.presence, self.since) = (key, presence, since)
        (fields, self.entries, self.marks) = (validFields, entries, marks)
        latestStamp = max(presence.stamp, max(validFields.latestStamp, entries.latestStamp))
        expiresAtMilliseconds = presence.value == .deleted ? nil : Self.expiry(in: validFields)
    }

    /// Compares the contents. Two versions mostly differ in their latest stamps.
    package static func == (left: UserRecord, right: UserRecord) -> Bool {
        guard left !== right else { return true }
        return left.latestStamp == right.latestStamp && left.key == right.key && left.presence == right.presence
            && left.since == right.since && left.fields == right.fields && left.entries == right.entries
            && left.marks == right.marks
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(key)
        hasher.combine(presence)
        hasher.combine(fields)
        hasher.combine(entries)
    }

    /// Whether the record is a tombstone.
    package var isDeleted: Bool { presence.value == .deleted }

    /// Milliseconds since 1970; `nil` for a tombstone.
    package var createdAtMilliseconds: Int64? {
        if case .created(let milliseconds) = presence.value { milliseconds } else { nil }
    }

    /// The life that a write to this record belongs to: the latest one.
    package var life: Stamp { entries.reduce(fields.reduce(presence.stamp) { max($0, $1.life) }) { max($0, $1.life) } }

    /// The first version of replication that can carry the record.
    package var wireVersion: UInt8 {
        guard !hasNotes else { return WireVersion.deltas }
        return since == presence.stamp && entries.isEmpty && marks.isEmpty && fields.count <= Self.maxFieldCount
            && fields.allSatisfy { $0.life == $0.stamp }
            ? WireVersion.records : WireVersion.lives
    }

    /// The record as replication knows it.
    package var header: RowHeader {
        RowHeader(key: key, presenceStamp: presence.stamp, isDeleted: isDeleted, latestStamp: latestStamp)
    }

    /// Whether key, names, values and times are within their limits.
    package var isValid: Bool {
        key.isRecordKey && latestStamp.time.milliseconds <= Stamp.maxMilliseconds
            && createdAtMilliseconds.map(Row.createdRange.contains) != false
            && fields.allSatisfy {
                ($0.name.withUnsafeBufferPointer { RowKey.isFieldName($0) } || $0.name == Self.expiryName)
                    && $0.value.bytes.count <= FieldValue.maxBytes
            }
            && entries.allSatisfy(\.isValidEntry)
    }

    /// The value of a field, with its entries; null if the record lacks it.
    package subscript(name: ArraySlice<UInt8>) -> FieldValue {
        guard entries.isEmpty else { return value(of: name, base: fields.shown(name)) }
        return fields.firstIndex(named: name).map { fields[$0].value } ?? .null
    }

    /// The values that are not null, by name.
    package var values: [RecordWrite.Value] {
        guard entries.isEmpty else {
            let names = Set<ArraySlice<UInt8>>(fields.map(\.name) + entryFieldNames)
            return names.sorted { $0.lexicographicallyPrecedes($1) }.map { ($0, self[$0]) }.filter { $0.value != .null }
        }
        var values: [RecordWrite.Value] = []
        values.reserveCapacity(fields.count)
        for index in fields.indices where fields[index].value != .null {
            let isShown: Bool = index == 0 || fields[index - 1].name.order(to: fields[index].name) != 0
            if isShown { values.append((fields[index].name, fields[index].value)) }
        }
        return values
    }

    /// Whether no read tells the two versions apart.
    package func showsSame(as other: UserRecord) -> Bool {
        presence.value == other.presence.value && values.elementsEqual(other.values, by: ==)
    }

    /// The least upper bound of both records, which must have the same key.
    package func merged(with other: UserRecord) -> UserRecord {
        precondition(key == other.key, "merging records of two keys")
        return UserRecord(
            key: key, presence: presence.merged(with: other.presence), since: max(since, other.since),
            fields: fields.interleaved(with: other.fields), entries: entries.interleaved(with: other.entries),
            marks: marks(joining: other.marks))
    }

    /// This record with some registers written. All others stay, known or not.
    package func writing(_ written: consuming [Field], entries new: [Field] = [], marks added: [Stamp] = [])
        -> UserRecord
    {
        UserRecord(
            key: key, presence: presence, since: since,
            fields: fields.interleaved(with: Field.reduced(written, since: since)),
            entries: entries.interleaved(with: Field.reduced(new, since: since)),
            marks: marks(joining: added))
    }

    /// The record with other stamps. `move` must keep the order of times. No register's life ends by that.
    package func restamped(_ move: (Stamp) -> Stamp) -> UserRecord {
        let stamp: Stamp = move(presence.stamp)
        let start: Stamp = min(move(since), stamp)
        func moved(_ field: Field) -> Field {
            let life: Stamp = max(move(field.life), start)
            return Field(
                name: field.name, value: field.value, stamp: field.stamp == field.life ? life : move(field.stamp),
                life: life)
        }
        return UserRecord(
            key: key, presence: Register(presence.value, stamp), since: start, fields: fields.map(moved),
            entries: Self.restampingCuts(in: entries.map(moved), move), marks: marks.map(move))
    }
}

extension UserRecord: CustomStringConvertible {
    /// All registers, for the reports of tests and simulations.
    package var description: String {
        "UserRecord(key: \(key), presence: \(presence), since: \(since), fields: \(fields), entries: \(entries), marks: \(marks))"
    }
}
