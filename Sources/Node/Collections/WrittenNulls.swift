package import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// Tells which nulls in a row of an import somebody has chosen. A migration leaves those alone, and gives the others a default.
package enum WrittenNulls: Sendable {
    /// JSON and SQLite have a null of their own.
    case all
    /// These fields have no value, although the row shows null, 0 or an empty set. A line of an export names them.
    case except([String])
    /// An empty cell of a table is a choice only where it keeps a new record from getting a default.
    case ofTable

    /// The names of the properties within `_stored`.
    static let member: String = "nulls"
    package static let unsetMember: String = "unset"

    /// What the row's `_stored` says.
    init(in row: JSONObject) {
        let stored: JSONObject = row.object(ExportedRecord.member)
        if row[ExportedRecord.member] == PartialRow.exportMark || stored[Self.member] == Self.tableMark {
            self = .ofTable
        } else if stored[Self.unsetMember] != nil {
            self = .except(stored.strings(Self.unsetMember))
        } else {
            self = .all
        }
    }

    private static let tableMark: JSONValue = "table"

    /// The properties of `_stored` that tell a node this.
    package var members: [(String, JSONValue)] {
        switch self {
        case .all: []
        case .except(let names): names.isEmpty ? [] : [(Self.unsetMember, .array(names.map(JSONValue.string)))]
        case .ofTable: [(Self.member, Self.tableMark)]
        }
    }

    /// Whether an empty value of this field is a choice. `isNew`: the row creates its record.
    func include(_ field: FieldDeclaration, isNew: Bool) -> Bool {
        switch self {
        case .all: true
        case .except(let names): !names.contains(field.name)
        case .ofTable: isNew && field.defaultValue != nil
        }
    }

    /// Takes out of the write what would give a value to one of the `empty` fields that has none in the copied record.
    func leaveUnset(_ empty: [FieldDeclaration], in write: inout RecordWrite) {
        guard case .except(let names) = self else { return }
        let unset: [ArraySlice<UInt8>] = empty.filter { names.contains($0.name) }.map(\.column.storedName)
        write.changes.values.removeAll { unset.contains($0.name) }
        write.defaults.removeAll { unset.contains($0.name) }
        write.emptied.removeAll { unset.contains($0.name) }
    }
}

extension JSONValue {
    /// Whether a read shows this for a field without a value: null, a count of 0, or an empty set.
    package var mayBeUnset: Bool {
        switch self {
        case .null: true
        case .array(let elements): elements.isEmpty
        case .number(let text): text == "0"
        case .boolean, .string, .object: false
        }
    }
}
