package import ACSAPIValues
internal import ACSNodeConfiguration

/// Tells which nulls in a row of an import somebody has chosen. A migration leaves those alone, and gives the others a default.
package enum WrittenNulls: Sendable {
    /// JSON and SQLite have a null of their own.
    case all
    /// Those of these fields, as in a line of an export.
    case listed([String])
    /// An empty cell of a table is a choice only where it keeps a new record from getting a default.
    case ofTable

    /// The name of the property within `_stored`.
    static let member: String = "nulls"

    /// What the row's `_stored` says.
    init(in row: JSONObject) {
        let stored: JSONObject = row.object(ExportedRecord.member)
        if row[ExportedRecord.member] == PartialRow.exportMark || stored[Self.member] == Self.tableMark {
            self = .ofTable
        } else if stored[Self.member] != nil, stored["check"] == nil {
            // With `check`, this is an edited line, whose list may be outdated.
            self = .listed(stored.strings(Self.member))
        } else {
            self = .all
        }
    }

    private static let tableMark: JSONValue = "table"

    /// The properties of `_stored` that tell a node this.
    package var members: [(String, JSONValue)] {
        switch self {
        case .all: []
        case .listed(let names): [(Self.member, .array(names.map(JSONValue.string)))]
        case .ofTable: [(Self.member, Self.tableMark)]
        }
    }

    /// Whether an empty value of this field is a choice. `isNew`: the row creates its record.
    func include(_ field: FieldDeclaration, isNew: Bool) -> Bool {
        switch self {
        case .all: true
        case .listed(let names): names.contains(field.name)
        case .ofTable: isNew && field.defaultValue != nil
        }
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
