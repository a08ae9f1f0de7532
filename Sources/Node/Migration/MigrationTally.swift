package import ACSAPIValues

/// The results of a migration, for each field.
package struct MigrationTally: Sendable {
    /// The values of one field that have one result.
    package struct Entry: Sendable {
        /// The declared name, or `expires_at`.
        package let field: String
        /// What has become of them.
        package let result: MigrationResult
        package fileprivate(set) var count: Int = 0
        /// Those of the first `namedCount` records.
        package fileprivate(set) var ids: [String] = []
    }

    /// The ids that an entry names.
    private static let namedCount: Int = 5

    /// In the order of their first values.
    package private(set) var entries: [Entry] = []

    package init() {}

    /// The entries as the API and the command show them.
    package var json: JSONValue {
        .array(
            entries.map { (entry: Entry) -> JSONValue in
                [
                    "field": .string(entry.field), "result": .string(entry.result.rawValue),
                    "count": .integer(entry.count), "ids": .array(entry.ids.map(JSONValue.string)),
                ]
            })
    }

    /// Adds the `json` of another tally.
    package mutating func add(_ others: [JSONObject]) {
        for other in others {
            guard let result = other.string("result").flatMap(MigrationResult.init) else { continue }
            add(Int(other.integer("count") ?? 0), of: other.string("field") ?? "", result, ids: other.strings("ids"))
        }
    }

    /// Adds values, and the ids of some of their records.
    mutating func add(_ count: Int, of field: String, _ result: MigrationResult, ids: [String]) {
        let index: Int = entries.firstIndex { $0.result == result && $0.field == field } ?? entries.count
        if index == entries.count { entries.append(Entry(field: field, result: result)) }
        let room: Int = Self.namedCount - entries[index].ids.count
        entries[index].count += count
        entries[index].ids += ids.prefix(room)
    }
}
