internal import Transport

/// A field that a write has left empty, which a read shows like one that no write has named. Only the latter gets a default
/// from a migration. See DESIGN.md, "Amendments".
extension UserRecord {
    /// It beats a default, and loses to each write.
    private static let emptyStamp = Stamp(time: Stamp.least.time.successor, origin: Stamp.least.origin)

    /// The fields that `values` lacks although a write has named them. A count that has come back to 0 is one of them.
    package var nullNames: [ArraySlice<UInt8>] {
        var names: [ArraySlice<UInt8>] = []
        for index in fields.indices where fields[index].value == .null && names.last != fields[index].name {
            let name: ArraySlice<UInt8> = fields[index].name
            // Notes are null too.
            if name != Self.expiryName, !name.starts(with: "acs_".utf8) { names.append(name) }
        }
        if !entries.isEmpty { names += entryFieldNames.filter { fields.shown($0) == nil } }
        return names.filter { self[$0] == .null }
    }

    /// What a copy of the record needs besides `values`.
    package var emptied: [RecordWrite.Emptied] { nullNames.map { ($0, false) } }

    /// Whether a counter has had an increment, or a set an element, also if a compaction has dropped it.
    package func hasEntries(of name: ArraySlice<UInt8>) -> Bool { entries.contains { $0.concernedField == name } }

    /// The record with a null for each of these fields that has no register; `nil`: all have one. Such a null loses to
    /// each write. `isNew`: no migration has seen the record yet, so most nulls do with the least stamp, which takes no bytes.
    package func noting(_ emptied: [RecordWrite.Emptied], isNew: Bool) -> UserRecord? {
        let lacking: [RecordWrite.Emptied] = emptied.filter { fields.shown($0.name) == nil && !hasEntries(of: $0.name) }
        guard !lacking.isEmpty else { return nil }
        let life: Stamp = self.life
        return writing(
            lacking.map {
                Field(name: $0.name, value: .null, stamp: isNew && !$0.isFirm ? .least : Self.emptyStamp, life: life)
            })
    }
}
