/// The row in the table `acs_backup`, which only a backup has.
package struct BackupLabel: Hashable, Sendable {
    /// The root of the node's hash tree at the moment of the backup. It comes from the node's memory, so equal rows in
    /// the backup prove the node's file, the copy and the transfer.
    package internal(set) var fingerprint: String
    /// Since 1970.
    package let madeAtMilliseconds: Int64
    /// Why the backup may lack writes of other nodes, as a clause; `nil`: the node knew of no reason.
    package let doubt: String?
    /// The node's collections and views, as the text of a `collections_file`; `nil`: release 0.5.0 or an earlier one has
    /// made the backup.
    package internal(set) var declarations: String?

    private var checksum: Int64 { declarations.map { RowChecksum.of([UInt8]($0.utf8)) } ?? 0 }

    /// `nil`: the file is no backup.
    static func read(_ connection: borrowing Connection) throws(StoreError) -> Self? {
        guard try connection.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'acs_backup'") > 0 else {
            return nil
        }
        // Earlier releases wrote fewer columns.
        let found: [String] = try connection.texts("SELECT name FROM temp.pragma_table_info('acs_backup')")
        let later: [String] = ["doubt", "declarations", "checksum"].map { found.contains($0) ? $0 : "NULL" }
        let row = try Statement(
            "SELECT fingerprint, made_at, \(later.joined(separator: ", ")) FROM acs_backup", on: connection)
        guard try row.step() else { return nil }
        let label = Self(
            fingerprint: row.text(0), madeAtMilliseconds: row.integer(1), doubt: row.isNull(2) ? nil : row.text(2),
            declarations: row.isNull(3) ? nil : row.text(3))
        guard label.checksum == row.integer(4) else {
            throw .corrupt(path: "the backup", reason: "the declarations differ from those that the node had")
        }
        return label
    }

    /// A file stops being a backup when a node writes to it.
    static func remove(_ connection: borrowing Connection) throws(StoreError) {
        try connection.revertLateEditsOfOldBackup()
        try connection.execute("DROP TABLE IF EXISTS acs_backup")
    }

    /// The column `is_settled` tells a backup without late edits from one of 0.4.0.
    func write(_ connection: borrowing Connection) throws(StoreError) {
        try connection.execute(
            """
            CREATE TABLE acs_backup (fingerprint TEXT NOT NULL, made_at INTEGER NOT NULL, doubt TEXT, is_settled,
              declarations TEXT, checksum INTEGER)
            """)
        let insert = try Statement("INSERT INTO acs_backup VALUES (?1, ?2, ?3, 1, ?4, ?5)", on: connection)
        try insert.run(fingerprint, madeAtMilliseconds, doubt, declarations, checksum)
    }
}
