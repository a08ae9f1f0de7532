/// The registers that a store has lately replaced in large records. A concurrent writer still had them, so its delta needs
/// them. A missing or surplus one costs a pull at worst, so they are neither stored nor rolled back.
package struct ReplacedRegisters: Sendable {
    /// What a delta asks for: the latest register of this name that its writer had seen.
    package struct Query: Sendable {
        let key: RowKey
        let name: ArraySlice<UInt8>
        let horizon: Horizon
    }

    /// Ascending by stamp for each name.
    private typealias Generation = [RowKey: [ArraySlice<UInt8>: [UserRecord.Field]]]

    /// For both generations together.
    static let maxBytes: Int = 4 << 20
    /// Counted for each register besides key, name and value.
    private static let overheadBytes: Int = 384

    private var young: Generation = [:]
    private var old: Generation = [:]
    private var youngBytes: Int = 0

    /// Creates an empty set.
    package init() {}

    /// Whether `note` would look at this version.
    package static func concerns(_ version: EncodedRow) -> Bool { RecordDelta.rowSizes.contains(version.bytes.count) }

    /// Keeps the registers of `version` that `result` lacks. A delete forgets all of its record.
    package mutating func note(_ version: EncodedRow, replacedBy result: EncodedRow) {
        guard Self.concerns(version), let before = version.record, let after = result.record, before !== after else {
            return
        }
        guard !after.isDeleted else {
            young[after.key] = nil
            old[after.key] = nil
            return
        }
        for field in before.fields.subtracting(after.fields) + before.entries.subtracting(after.entries)
        where field.life >= after.since {
            keep(field, of: after.key)
        }
    }

    package subscript(query: Query) -> UserRecord.Field? {
        [young, old].compactMap { $0[query.key]?[query.name]?.last(where: query.horizon.covers) }
            .max { $0.stamp < $1.stamp }
    }

    private mutating func keep(_ field: UserRecord.Field, of key: RowKey) {
        let bytes: Int = Self.overheadBytes + key.text.utf8.count + field.name.count + field.value.bytes.count
        if youngBytes + bytes > Self.maxBytes / 2 {
            old = exchange(&young, with: [:])
            youngBytes = 0
        }
        let place: Int? = young[key]?[field.name]?.lastIndex { $0.stamp <= field.stamp }
        if let place, young[key]?[field.name]?[place] == field { return }
        // A slice would keep the whole row alive.
        let copy = UserRecord.Field(
            name: Array(field.name)[...], value: FieldValue(tag: field.value.tag, bytes: Array(field.value.bytes)[...]),
            stamp: field.stamp, life: field.life)
        young[key, default: [:]][copy.name, default: []].insert(copy, at: place.map { $0 + 1 } ?? 0)
        youngBytes += bytes
    }
}
