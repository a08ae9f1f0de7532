/// The indexes of collections, of expiries, of histories and of waiting edits.
enum DerivedIndexes: DerivedData {
    static func condition(tables: String) -> String {
        "type = 'index' AND sql NOTNULL AND (name GLOB 'acs[:_]*' OR lower(tbl_name) IN \(tables))"
    }

    static func verify(_ inspection: Inspection) throws(StoreError) -> [DerivedPart] {
        try inspection.parts(of: .indexes, failing: isSound)
    }

    /// SQLite cannot build an index in parts. Without room for it, a collection does without the index.
    static func rebuild(_ part: DerivedPart, in transaction: inout Transaction) throws(StoreError) {
        if transaction.options.savesRoom, part.name.hasPrefix("acs:") {
            try transaction.database.connection.discard(part)
        } else {
            try transaction.database.connection.recreate(part)
        }
        transaction.changes.hasExpiryChanged = true
    }

    /// An entry goes with its row.
    static func purge(_ collection: String, in transaction: inout Transaction) throws(StoreError) {}

    /// Whether the index has the same sum as its table: see `IndexSums`.
    static func isSound(_ index: String, _ connection: borrowing Connection) throws(StoreError) -> Bool {
        guard let sums = try sums(of: index, connection) else { return true }
        do throws(StoreError) {
            return try connection.integer(sums.index) == connection.integer(sums.table)
        } catch .failed {
            // The index needs a function or a collation of another program, so no query of the node uses it.
            return true
        }
    }

    /// The indexes of a readable table that SQLite cannot read.
    static func unreadable(of table: String, _ connection: borrowing Connection) throws(StoreError) -> [DerivedPart] {
        var parts: [DerivedPart] = []
        for name in try DerivedKind.indexes.names(where: "tbl_name = \(table.literalForSQL)", connection) {
            guard let sums = try sums(of: name, connection), (try? connection.integer(sums.table)) != nil else {
                continue
            }
            do throws(StoreError) { _ = try connection.integer(sums.index) } catch .corrupt {
                parts.append(DerivedPart(kind: .indexes, name: name, hasDamagedPages: true))
            }
        }
        return parts
    }

    /// All indexes of a table, if each fault of its check lies outside of the pages of its rows and keys. A scan overlooks
    /// such faults as a wrong count of free bytes, and the check names only a page.
    static func suspects(of table: String, _ connection: borrowing Connection) throws(StoreError) -> [DerivedPart] {
        let name: String = table.literalForSQL
        let indexes: [String] = try DerivedKind.indexes.names(where: "tbl_name = \(name)", connection)
        guard !indexes.isEmpty, let pages = connection.faultyPages(of: table) else { return [] }
        let trees: [String] = try connection.texts(
            "SELECT name FROM sqlite_schema WHERE rootpage > 0 AND tbl_name = \(name)")
        for tree in trees where !indexes.contains(tree) {
            let isFaulty: String =
                "SELECT 1 FROM temp.dbstat WHERE name = \(tree.literalForSQL) AND pageno IN (\(pages.joined(separator: ", ")))"
            guard (try? connection.integer(isFaulty)) == 0 else { return [] }
        }
        return indexes.map { DerivedPart(kind: .indexes, name: $0, hasDamagedPages: true) }
    }

    /// The queries for both sums; `nil` if the index is gone, or has an expression.
    private static func sums(of index: String, _ connection: borrowing Connection) throws(StoreError) -> (
        index: String, table: String
    )? {
        let name: String = index.literalForSQL
        let table: String = try connection.text("SELECT tbl_name FROM sqlite_schema WHERE name = \(name)")
        let columns: [String] = try connection.texts("SELECT name FROM temp.pragma_index_info(\(name))")
        guard !table.isEmpty, !columns.contains("") else { return nil }
        let hasRowids: Bool =
            try connection.integer("SELECT 1 FROM temp.pragma_index_xinfo(\(name)) WHERE cid = -1") == 1
        let values: String = columns.map(\.quotedForSQL).map { ", \($0), typeof(\($0))" }.joined()
        let select: String =
            "SELECT \(IndexSums.function)(\(hasRowids ? "_rowid_" : "0")\(values)) FROM \(table.quotedForSQL)"
        let create: String = try connection.definition(of: index)
        let condition: Substring = create.firstRange(of: " WHERE ").map { create[$0.lowerBound...] } ?? ""
        // Without rowids, SQLite ignores `NOT INDEXED`.
        let rows: String = hasRowids ? "NOT INDEXED" : "INDEXED BY " + "sqlite_autoindex_\(table)_1".quotedForSQL
        return ("\(select) INDEXED BY \(index.quotedForSQL)\(condition)", "\(select) \(rows)\(condition)")
    }
}
