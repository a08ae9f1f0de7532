/// The table `acs_changes`: for each id in `todos` that another program has written, the row as it was before the first
/// write. An image has the columns of `RowTables.todos`, and only an id if there was no row.
///
/// The log belongs to no version of the schema, so a file with it stays one that 0.2.0 opens.
enum ChangeLog {
    private static let table = """
        CREATE TABLE acs_changes (id INTEGER PRIMARY KEY, extern_id, todo, completed, created_at, presence_time,
          presence_origin, text_time, text_origin, completed_time, completed_origin, checksum, edits)
        """

    /// `REPLACE` runs no delete trigger, so a write also logs the rows that it may replace. It also overrides the conflict
    /// clauses in triggers, so these must meet no conflict.
    private static let imageTriggers: [(name: String, sql: String)] = [
        trigger("before", "insert", image("id = NEW.id") + image("extern_id = NEW.extern_id") + displaced()),
        trigger("after", "insert", absence),
        trigger(
            "before", "update",
            image("id IN (OLD.id, NEW.id)") + image("extern_id = NEW.extern_id") + displaced(" AND t.id <> OLD.id")),
        trigger("after", "update", absence), trigger("before", "delete", image("id = OLD.id")),
    ]

    /// See `EditTimes`. A todo whose id another one takes is deleted without a trigger.
    private static let timeTriggers: [(name: String, sql: String)] =
        EditTimes.notes(in: "todos", key: "extern_id", columns: ["created_at", "todo", "completed"])
        .map { trigger("after", $0.write, $0.body, suffix: "_time") }
        + [("insert", ""), ("update", " AND id <> OLD.id")].map { write, condition in
            let source: String = " FROM todos WHERE id = NEW.id AND extern_id IS NOT NEW.extern_id\(condition)"
            let note: String = EditTimes.note(in: "todos", key: "extern_id", what: "'delete'", source)
            return trigger("before", write, note, suffix: "_time")
        }

    private static let triggers: [(name: String, sql: String)] = imageTriggers + timeTriggers

    private static func trigger(_ time: String, _ write: String, _ body: String, suffix: String = "")
        -> (name: String, sql: String)
    {
        let name = "acs_changes_\(time)_\(write)\(suffix)"
        return (name, "CREATE TRIGGER \(name) \(time) \(write) ON todos BEGIN\n\(body)END")
    }

    private static func image(_ condition: String) -> String {
        "INSERT INTO acs_changes \(RowTables.todos) WHERE t.\(condition) AND t.id NOT IN (\(ids));\n"
    }

    private static let absence = "INSERT INTO acs_changes (id) SELECT NEW.id WHERE NEW.id NOT IN (\(ids));\n"

    /// Notes the todo whose id another one takes. If it stays after all, its removal has no effect. No other trigger
    /// runs then, so this one removes the header of the saved tree: the next start must clear the removal.
    private static func displaced(_ condition: String = "") -> String {
        let columns = "extern_id, presence_time, text_time, completed_time, presence_origin"
        return """
            INSERT INTO removals (\(columns)) SELECT \(columns) FROM todos t JOIN stamps USING (id)
              WHERE t.id = NEW.id AND extern_id IS NOT NEW.extern_id\(condition);
            DELETE FROM tree WHERE part = 0;

            """
    }

    static let ids = "SELECT id FROM acs_changes"
    /// The `created_at` that the row ?1 had when its checksum was ?2.
    static let createdAt: String = "SELECT created_at FROM acs_changes WHERE id = ?1 AND checksum = ?2"

    /// Whether the table and its triggers are as this version makes them, and `Schema`'s triggers for edits are there.
    static func isInstalled(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        guard try Schema.hasTriggers(connection) else { return false }
        let texts: [String] = [table] + triggers.map(\.sql)
        let parameters: String = texts.map { _ in "?" }.joined(separator: ", ")
        let count: Statement = try Statement(
            "SELECT count(*) FROM sqlite_schema WHERE sql IN (\(parameters))", on: connection)
        try count.bind(texts)
        return try count.step() && count.integer(0) == texts.count
    }

    /// Whether no trigger on `todos` has noted anything.
    static func isEmpty(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        try connection.integer(
            """
            SELECT 1 FROM acs_changes UNION ALL SELECT 1 FROM removals
              UNION ALL SELECT 1 FROM acs_times WHERE collection = 'todos'
            """) == 0
    }

    /// Takes the logged writes back, so that the todos are those of the tree. Call this within a transaction.
    /// The log lacks the columns that other programs have added, so this throws `busy` if a row with such columns is gone.
    static func revert(_ connection: borrowing Connection, path: String) throws(StoreError) {
        guard try isInstalled(connection), try connection.integer("SELECT 1 FROM acs_changes") == 1 else { return }
        let losesValues: String = """
            SELECT 1 FROM acs_changes c LEFT JOIN todos t USING (id)
              WHERE c.extern_id NOTNULL AND c.extern_id IS NOT t.extern_id
              AND (SELECT count(*) FROM temp.pragma_table_info('todos')) > 5
            """
        guard try connection.integer(losesValues) == 0 else { throw .busy(path: path) }
        let values: String = "id, extern_id, todo, completed, created_at"
        let stamps: String =
            "id, presence_time, presence_origin, text_time, text_origin, completed_time, completed_origin, checksum, edits"
        try connection.execute(
            """
            DELETE FROM todos WHERE id IN
              (SELECT id FROM acs_changes c JOIN todos t USING (id) WHERE c.extern_id IS NOT t.extern_id);
            INSERT INTO todos (\(values)) SELECT \(values) FROM acs_changes WHERE extern_id NOTNULL
              ON CONFLICT (id) DO UPDATE
              SET todo = excluded.todo, completed = excluded.completed, created_at = excluded.created_at;
            DELETE FROM stamps WHERE id IN (\(ids));
            INSERT INTO stamps (\(stamps)) SELECT \(stamps) FROM acs_changes WHERE presence_time NOTNULL;
            DELETE FROM removals;
            """)
        try reset(connection)
    }

    /// Leaves an empty log that works. Call this within a transaction in which the tree has all writes of other programs.
    static func reset(_ connection: borrowing Connection) throws(StoreError) {
        try EditTimes.clear("todos", connection)
        // Without a condition SQLite would write a page even if the table is empty.
        if try isInstalled(connection) { return try connection.execute("DELETE FROM acs_changes WHERE id = id") }
        if try !Schema.hasTriggers(connection) { try Schema.restoreTriggers(connection) }
        try connection.execute("DROP TABLE IF EXISTS acs_changes; \(table)")
        for (name, sql) in triggers { try connection.execute("DROP TRIGGER IF EXISTS \(name); \(sql)") }
    }
}
