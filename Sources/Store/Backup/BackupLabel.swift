/// The row in the table `acs_backup`, which only a backup has.
package struct BackupLabel: Hashable, Sendable {
    /// The root of the node's hash tree at the moment of the backup. It comes from the node's memory, so equal rows in
    /// the backup prove the node's file, the copy and the transfer.
    package internal(set) var fingerprint: String
    /// Since 1970.
    package let madeAtMilliseconds: Int64
    /// Why the backup may lack writes of other nodes, as a clause; `nil`: the node knew of no reason.
    package let doubt: String?

    /// `nil`: the file is no backup.
    static func read(_ connection: borrowing Connection) throws(StoreError) -> Self? {
        guard try connection.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'acs_backup'") > 0 else {
            return nil
        }
        // Backups of version 0.2 and earlier have two columns.
        let hasDoubt = try connection.texts("SELECT name FROM pragma_table_info('acs_backup')").contains("doubt")
        let row = try Statement(
            "SELECT fingerprint, made_at, \(hasDoubt ? "doubt" : "NULL") FROM acs_backup", on: connection)
        guard try row.step() else { return nil }
        return Self(
            fingerprint: row.text(0), madeAtMilliseconds: row.integer(1), doubt: row.isNull(2) ? nil : row.text(2))
    }

    /// A file stops being a backup when a node writes to it.
    static func remove(_ connection: borrowing Connection) throws(StoreError) {
        try connection.revertLateEditsOfOldBackup()
        try connection.execute("DROP TABLE IF EXISTS acs_backup")
    }

    /// The column `is_settled` tells a backup without late edits from one of 0.4.0.
    func write(_ connection: borrowing Connection) throws(StoreError) {
        try connection.execute(
            "CREATE TABLE acs_backup (fingerprint TEXT NOT NULL, made_at INTEGER NOT NULL, doubt TEXT, is_settled)")
        let insert = try Statement("INSERT INTO acs_backup VALUES (?1, ?2, ?3, 1)", on: connection)
        try insert.run(fingerprint, madeAtMilliseconds, doubt)
    }
}
