internal import Transport

/// A migration tool changes `todos` by making it anew, which drops its triggers. Each later edit would count as damage.
extension Schema {
    static func hasTriggers(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        try connection.integer(
            """
            SELECT count(*) FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = 'todos'
              AND name IN ('todos_inserted', 'todos_updated', 'todos_deleted')
            """) == 3
    }

    /// Gives `todos` the triggers of a new database, and the indexes that it lacks. Runs within the caller's transaction.
    static func restoreTriggers(_ connection: borrowing Connection) throws(StoreError) {
        let new: Connection = try Connection(path: ":memory:", mode: .readWrite)
        _ = try migrate(new, path: ":memory:") { NodeID(1) }
        for trigger in try ForeignSchema.objects(where: "s.tbl_name = 'todos' AND s.type = 'trigger'", new) {
            try connection.execute("DROP TRIGGER IF EXISTS \(trigger.name); \(trigger.sql)")
        }
        let indexes: String = try BulkLoad.isUnderWay(connection) ? "s.sql LIKE 'CREATE UNIQUE %'" : "s.type = 'index'"
        _ = try ForeignSchema.restore(
            try ForeignSchema.objects(where: "s.tbl_name = 'todos' AND \(indexes)", new), connection)
    }
}
