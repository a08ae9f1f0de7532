internal import ACSReplicatedData

/// The header of a file has this program's mark and the version of the tables. But `.dump` drops both, and tools for
/// migrations put their own numbers there. So the tables count too.
extension Schema {
    /// A column that came with each version. Version 4 only made indexes anew, which can be repeated.
    private static let newColumns: [(version: Int32, table: String, column: String)] = [
        (1, "stamps", "presence_time"), (2, "stamps", "checksum"), (3, "cluster", "leads"),
        (5, "removals", "presence_origin"), (6, "tree", "checksum"),
    ]

    /// `nil`: no node has opened the file. Throws `newerVersion` for a later version in the header.
    static func version(of connection: borrowing Connection, path: String) throws(StoreError) -> Int32? {
        if try connection.integer("PRAGMA application_id") != applicationID, try !connection.hasTablesOfNode() {
            return nil
        }
        var found: Int32 = max(0, Int32(clamping: try connection.integer("PRAGMA user_version")))
        try checkVersion(found, path: path)
        for new in newColumns where new.version > found {
            guard try connection.has(new.table, new.column) else { return found }
            found = new.version
        }
        let records: UInt8 = try RecordTable.recordVersion(connection)
        return records > 0 ? version(withRecordsOf: records) : found
    }

    /// The version of a file for records of this `wireVersion`: 7 to 10. These have the same tables, and keep
    /// out the releases that cannot read the record.
    static func version(withRecordsOf wireVersion: UInt8) -> Int32 { Int32(wireVersion) + 4 }

    /// Makes the header of a node's file say what its tables show. Runs within the caller's transaction.
    static func restoreHeader(_ connection: borrowing Connection, path: String) throws(StoreError) {
        guard let found = try version(of: connection, path: path) else { return }
        let (mark, stated) = (
            try connection.integer("PRAGMA application_id"), try connection.integer("PRAGMA user_version")
        )
        guard mark != applicationID || stated != found else { return }
        try connection.execute("PRAGMA application_id = \(applicationID); PRAGMA user_version = \(found)")
        // A dump can change rows without running a trigger: it ends a text at its first NUL.
        if found >= 6 { try SavedTree.clear(connection) }
    }
}

extension Connection {
    fileprivate func hasTablesOfNode() throws(StoreError) -> Bool {
        guard try has("node", "clock_bound") else { return false }
        return try has("stamps", "presence_time")
    }

    fileprivate func has(_ table: String, _ column: String) throws(StoreError) -> Bool {
        try integer(
            """
            SELECT 1 FROM sqlite_schema s, temp.pragma_table_info(s.name) c
              WHERE s.name = '\(table)' AND s.rootpage > 0 AND c.name = '\(column)'
            """) == 1
    }
}
