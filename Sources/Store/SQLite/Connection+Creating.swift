extension Connection {
    /// Up to so many statements, SQLite's scans of the schema take less time than the statements.
    private static let fewCreates: Int = 256
    private static let createsPerRound: Int = 32

    /// Makes all connections read the schema and the statistics again. Call this within a transaction.
    func noteSchemaChange() throws(StoreError) {
        try execute("PRAGMA schema_version = \(try integer("PRAGMA schema_version") + 1)")
    }

    /// Runs a statement on `sqlite_schema`, by the second procedure of https://sqlite.org/lang_altertable.html#otheralter.
    /// Call this within a transaction.
    func editSchema(_ sql: String, _ value: String) throws(StoreError) {
        defer { try? execute("PRAGMA writable_schema = RESET") }
        try execute("PRAGMA writable_schema = ON")
        try Statement(sql, on: self).run(value)
        try noteSchemaChange()
    }

    /// Runs statements that create indexes, triggers and views, in linear time. Call this within a transaction, and roll
    /// that back if this throws.
    ///
    /// After each `CREATE`, SQLite scans `sqlite_schema` for the new row: 6,400 indexes would take ten seconds. So the
    /// rows wait in another table meanwhile, and return in their order. The connection works from its parsed schema, which
    /// stays whole.
    func create(_ statements: [String]) throws(StoreError) {
        guard statements.count > Self.fewCreates else {
            for sql in statements { try execute(sql) }
            return
        }
        let move: String =
            "INSERT INTO acs_schema SELECT * FROM sqlite_schema ORDER BY rowid; DELETE FROM sqlite_schema"
        defer { try? execute("PRAGMA writable_schema = OFF") }
        try execute("CREATE TABLE acs_schema (type, name, tbl_name, rootpage, sql); PRAGMA writable_schema = ON")
        for (index, sql) in statements.enumerated() {
            if index.isMultiple(of: Self.createsPerRound) { try execute(move) }
            try execute(sql)
        }
        try execute("\(move); INSERT INTO sqlite_schema SELECT * FROM acs_schema ORDER BY rowid; DROP TABLE acs_schema")
    }
}
