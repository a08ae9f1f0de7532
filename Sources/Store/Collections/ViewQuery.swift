internal import ACSReplicatedData

/// The SQL of a view. It is one SELECT, which reads nothing but `tables`.
package struct ViewQuery: Hashable, Sendable {
    /// Why a text cannot be the SQL of a view.
    package struct Fault: Error {
        /// For the author of the SQL.
        package let message: String
    }

    /// A field that a column of the view passes on as it is.
    struct Origin: Hashable {
        let column: String
        let collection: String
        let storedName: ArraySlice<UInt8>
    }

    /// The most bytes of the SQL.
    package static let maxBytes: Int = 64 << 10
    /// The most bytes of a value, or of a row, that SQLite computes for a view.
    static let maxValueBytes: Int32 = 16 << 20

    /// Without a semicolon at the end.
    package let sql: String
    /// The SQL for a confined caller, which takes no index's word for a condition: see `ViewTokens.retesting`.
    /// `nil`: there is no such form.
    let retestingSQL: String?
    /// The collections that it reads.
    package let tables: [CollectionLayout]
    /// Whether its rows can change without a write, since it may ask for the time or a random number.
    package let isVolatile: Bool
    /// Whether a computed column may differ in each query: a value depends on the present time or a random number.
    let hasMovingValues: Bool
    /// The names of the tables for which SQLite has to make an index for a join. It does that for no table without rowids,
    /// so a query copies such a table first.
    let copied: Set<String>
    /// The names in the SQL of the tables that SQLite reads whole for each row of another.
    package let nestedScans: [String]
    let origins: Set<Origin>
    /// By collection, the columns that the SQL names, also by `*`.
    package let readColumns: [String: Set<CollectionLayout.Column>]

    /// The stored names of the fields that this column of the view passes on, in no order.
    package func fields(of collection: String, behind column: CollectionLayout.Column) -> [ArraySlice<UInt8>] {
        origins.filter { $0.column == column.name && $0.collection == collection }.map { $0.storedName }
    }
}

extension RecordQuery {
    /// Whether the sorted values may change without a write. Then those of one page mark no place for the next.
    package var hasMovingOrder: Bool {
        guard layout.view?.hasMovingValues == true else { return false }
        var sources: [Column] = sortKeys.map { $0.column }
        if let totals {
            let terms: [Totals.Term] = (totals.groups + totals.aggregates).filter { sources.contains($0.column) }
            sources = terms.compactMap { $0.source }
        }
        return sources.contains { !$0.isTyped && $0 != layout.key }
    }
}

extension CollectionLayout {
    /// Compiles a view in an empty database that has only these collections. A node's file has more tables, but the same
    /// text names the same ones there. So the authorizer need not run again for each query.
    package static func view(_ name: String, sql: String, over collections: [CollectionLayout]) throws(ViewQuery.Fault)
        -> CollectionLayout
    {
        guard sql.utf8.count <= ViewQuery.maxBytes, !sql.utf8.contains(0) else {
            throw ViewQuery.Fault(message: "expected at most \(ViewQuery.maxBytes) bytes, and no NUL")
        }
        let compiler: ViewCompiler
        do { compiler = try ViewCompiler(collections) } catch { throw ViewQuery.Fault(message: error.description) }
        let (text, columns): (String, [Column]) = try compiler.compile(sql)
        if let column = columns.first(where: { !RowKey.isFieldName($0.name.utf8) }) {
            throw ViewQuery.Fault(
                message: "name the column \(String(column.name.prefix(100)).debugDescription) with AS, in at most "
                    + "\(RowKey.maxNameBytes) of A-Z, a-z, 0-9 and _, with a letter first")
        }
        let names: [String] = columns.map { $0.name.lowercased() }
        if let twice = names.first(where: { name in names.count { $0 == name } > 1 }) {
            throw ViewQuery.Fault(message: "two columns have the name \(twice); rename one with AS")
        }
        guard columns.contains(where: { $0.name == Column.id.name }) else {
            throw ViewQuery.Fault(message: "expected a column id, with another value in each row")
        }
        let query: ViewQuery = ViewQuery(
            sql: text, retestingSQL: compiler.retesting(text),
            tables: collections.filter { compiler.tables.contains($0.name) },
            isVolatile: compiler.isVolatile, hasMovingValues: compiler.isVolatile && ViewTokens(text).hasMovingValues,
            copied: compiler.plan.copied, nestedScans: compiler.plan.nestedScans, origins: compiler.origins,
            readColumns: compiler.readColumns)
        return CollectionLayout(view: name, query, columns: columns)
    }
}
