internal import ACSReplicatedData

/// The SQL of readers, repairs and offline commands.
extension RowTables {
    /// Gives 1 if another program has deleted a todo, and no node has taken that over.
    static let findRemoval: String = "SELECT 1 FROM removals"

    // MARK: Todos, in the columns of `values`

    static let valuesByID = values + " WHERE id = ?1"
    static let valuesByKey = values + " WHERE extern_id = ?1"
    static let valuesInKeyOrder = values + " ORDER BY extern_id"
    static let valuesFromKey = values + " WHERE extern_id >= ?1 ORDER BY extern_id"
    static let rescuedCount = "SELECT (SELECT count(*) FROM rescued) + (SELECT count(*) FROM acs_rescued)"

    /// A rescued record has its bytes in place of the id.
    static func rescuedFromKey(of kind: RowKey.Kind) -> String {
        (kind == .todo ? "SELECT * FROM rescued" : "SELECT bytes, extern_id FROM acs_rescued")
            + " WHERE extern_id >= ?1 ORDER BY extern_id"
    }

    static func deleteRescued(of kind: RowKey.Kind) -> String {
        "DELETE FROM \(kind == .todo ? "rescued" : "acs_rescued") WHERE extern_id = ?1"
    }

    /// Reads a column that another program has added.
    static func values(ofColumn name: String) -> String { "SELECT \(name.quotedForSQL) FROM todos" }

    /// The statements whose rows make a list, newest first: from the start, or after the time ?1 and the id or key ?2. One
    /// statement with `(created_at, id) < (?, ?)` would walk through all todos of that moment.
    static func list(isCompleted: Bool?, ties: TodoCursor.Ties, hasCursor: Bool) -> [String] {
        // Each condition is that of an index. SQLite merges the rows of both.
        let conditions = isCompleted.map { [$0 ? "completed" : "NOT completed"] } ?? ["completed", "NOT completed"]
        func select(_ place: String, _ order: String) -> String {
            conditions.map { values + " WHERE \($0)" + place }.joined(separator: " UNION ALL ") + " ORDER BY " + order
        }
        let order: String = ties == .byID ? "created_at DESC, id DESC" : "created_at DESC, extern_id DESC"
        guard hasCursor else { return [select("", order)] }
        guard ties == .byID else {
            return [select(" AND created_at <= ?1 AND (created_at < ?1 OR +extern_id < ?2)", order)]
        }
        return [select(" AND created_at = ?1 AND id < ?2", "id DESC"), select(" AND created_at < ?1", order)]
    }

    // MARK: Indexes

    static let keyColumn: String = "extern_id"

    /// Has a row if the index leads from the key ?1 to the id ?2. `+` keeps SQLite from looking up the id in the table.
    static func indexEntry(in space: RowSpace) -> String {
        "SELECT 1 FROM \(space.rawValue) WHERE extern_id = ?1 AND +id = ?2"
    }

    /// The keys from ?1 to ?2 in order, of living rows and of tombstones. A record comes with its encoding.
    static func keysInRange(of kind: RowKey.Kind) -> String {
        [false, true].map {
            "SELECT extern_id, \(kind == .record ? "bytes" : "NULL") FROM \(RowSpace(kind, isDeleted: $0).rawValue)"
                + " WHERE extern_id BETWEEN ?1 AND ?2"
        }
        .joined(separator: " UNION ALL ") + " ORDER BY 1"
    }

    /// The key, the id, and whether it is a tombstone, of the rows from the key ?1 on. SQLite merges the two indexes.
    static func keysInOrder(of kind: RowKey.Kind) -> String {
        [0, 1].map {
            "SELECT extern_id, id, \($0) FROM \(RowSpace(kind, isDeleted: $0 == 1).rawValue) WHERE extern_id >= ?1"
        }
        .joined(separator: " UNION ALL ") + " ORDER BY 1"
    }

    /// Has a row if a living row or a tombstone has one of the keys in `values`.
    static func anyKey(of kind: RowKey.Kind, _ values: String) -> String {
        """
        SELECT 1 FROM (\(values)) k LEFT JOIN \(RowSpace(kind, isDeleted: false).rawValue) t ON t.extern_id = k.column1
          LEFT JOIN \(RowSpace(kind, isDeleted: true).rawValue) x ON x.extern_id = k.column1
          WHERE coalesce(t.id, x.id) NOTNULL
        """
    }

    /// Key and id of the rows that share a key. It uses no index.
    static func namesakes(in space: RowSpace) -> String {
        """
        SELECT extern_id, id FROM \(space.rawValue) NOT INDEXED WHERE extern_id IN
          (SELECT extern_id FROM \(space.rawValue) NOT INDEXED GROUP BY extern_id HAVING count(*) > 1)
        ORDER BY extern_id, id
        """
    }

    /// The ids of a living row and a tombstone with one key.
    static func pairs(_ living: RowSpace, _ deleted: RowSpace) -> String {
        "SELECT t.id, x.id FROM \(deleted.rawValue) x CROSS JOIN \(living.rawValue) t ON t.extern_id = x.extern_id"
    }

    // MARK: Stamps and deletes

    static func replaceStamps(_ values: String) -> String {
        """
        REPLACE INTO stamps (id, presence_time, presence_origin, text_time, text_origin, completed_time, completed_origin,
        checksum) \(values)
        """
    }

    /// Has a row unless the file has neither todos, records nor deletes.
    static let anyRow =
        RowSpace.allCases.map { "SELECT 1 FROM \($0.rawValue) UNION ALL " }.joined() + "SELECT 1 FROM removals"
    /// The latest time of each row that another program has removed.
    static let removalTimes =
        "SELECT max(presence_time, coalesce(text_time, 0), coalesce(completed_time, 0)) FROM removals"
    /// A removal whose key has a row again stays: it only orders that row after the one that it replaced.
    static let forgetDeletes = """
        DELETE FROM tombstones;
        DELETE FROM acs_tombstones;
        DELETE FROM removals WHERE extern_id IS NOT NULL AND extern_id NOT IN (SELECT extern_id FROM todos);
        """

    /// Whether the row is a todo, time and origin of each of its three registers, and its id.
    static var allStamps: String {
        let columns = "presence_time, presence_origin, text_time, text_origin, completed_time, completed_origin, id"
        return "SELECT 1, \(columns) FROM stamps UNION ALL SELECT 0, \(columns) FROM tombstones"
    }

    /// Changes the times in the stamps of a todo, whose checksum stays. Without an `id`: those of all removals.
    static func moveTimes(
        ofTodo id: Int64?, _ connection: borrowing Connection, _ move: (HybridTime) -> HybridTime
    ) throws(StoreError) {
        let (table, condition) = id.map { ("stamps", "WHERE id = \($0)") } ?? ("removals", "ORDER BY id")
        let columns = "presence_time, text_time, completed_time"
        let select = try Statement("SELECT id, \(columns) FROM \(table) \(condition)", on: connection)
        var rows: [(id: Int64, times: [UInt64?])] = []
        while try select.step() {
            let times = [1, 2, 3].map { select.isNull($0) ? nil : HybridTime(rawValue: select.unsigned($0)) }
            rows.append((select.integer(0), times.map { $0.map(move)?.rawValue }))
        }
        let update = try Statement("UPDATE \(table) SET (\(columns)) = (?2, ?3, ?4) WHERE id = ?1", on: connection)
        for (id, times) in rows { try update.run(id, times[0], times[1], times[2]) }
    }
}
