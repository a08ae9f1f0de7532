internal import ACSReplicatedData

/// Data that the store can make anew from its rows. See DESIGN.md, "Derived data".
protocol DerivedData {
    /// The condition for its rows in `sqlite_schema`. `tables`: the names of the collections' tables, as a list in SQL.
    static func condition(tables: String) -> String

    /// Returns the parts that differ from the rows. Only reads, so it runs beside the writer.
    static func verify(_ inspection: Inspection) throws(StoreError) -> [DerivedPart]

    /// Makes a part anew, or removes it for the upkeep to build. This comes first in its transaction, which then
    /// reconciles the collections. The part may have changed or gone since `verify`.
    static func rebuild(_ part: DerivedPart, in transaction: inout Transaction) throws(StoreError)

    /// Removes all traces of the collection's deleted records.
    static func purge(_ collection: String, in transaction: inout Transaction) throws(StoreError)
}

/// The kinds of derived data. They are verified in this order, since each check reads through the earlier kinds.
package enum DerivedKind: String, CaseIterable, Sendable {
    case keys, indexes, tables, search, tree, statistics, displaced

    var data: any DerivedData.Type {
        switch self {
        case .keys: DerivedKeys.self
        case .indexes: DerivedIndexes.self
        case .tables: DerivedTables.self
        case .search: DerivedSearch.self
        case .tree: DerivedTree.self
        case .statistics: DerivedStatistics.self
        case .displaced: DisplacedVersions.self
        }
    }

    /// The names of its tables and indexes that also meet the `other` condition.
    func names(where other: String = "1", _ connection: borrowing Connection) throws(StoreError) -> [String] {
        // A file of 0.2.0 has no collections.
        let tables: String = try connection.kind(of: "acs_tables").isEmpty ? "()" : "(SELECT name FROM acs_tables)"
        return try connection.texts(
            "SELECT name FROM sqlite_schema WHERE rootpage > 0 AND (\(data.condition(tables: tables))) AND \(other)")
    }

    /// Reads all of its pages. Throws if SQLite was built without `dbstat`.
    func bytes(_ connection: borrowing Connection) throws(StoreError) -> Int64 {
        try names(connection).map { (name) throws(StoreError) in
            try connection.integer(
                "SELECT pgsize FROM temp.dbstat WHERE aggregate = 1 AND name = \(name.literalForSQL)")
        }
        .reduce(0, +)
    }
}

/// A table or an index that is wrong.
struct DerivedPart: Sendable {
    let kind: DerivedKind
    /// Its name in `sqlite_schema`.
    let name: String
    /// The wrong rows of a collection's table; `nil`: all of it has to go.
    var keys: [RowKey]?
    /// Whether SQLite's own structure is damaged, and not only values.
    var hasDamagedPages: Bool = false

    /// Outdated statistics only make queries slow.
    var isDamage: Bool { kind != .statistics || hasDamagedPages }
}
