internal import ACSReplicatedData

/// Other programs can commit between a node's last transaction and its snapshot. The node takes these edits over later. If
/// a restored node did so too, their increments would count twice.
extension Connection {
    /// Release 0.4.0 opened its snapshot within this time after that of the label.
    private static let snapshotDelayMilliseconds: Int64 = 1_000

    /// Makes the edited rows of collections show their records again. Call this within a transaction.
    func revertLateEdits() throws(StoreError) {
        guard try integer("SELECT 1 FROM acs_edits") == 1 else { return }
        var tables = try CollectionTables(on: self)
        let records: RowScanner = try RowScanner(.records, .key, on: self)
        try tables.open(self)
        func revert(_ edit: WaitingEdits.Edit) throws(StoreError) -> Bool {
            let record: UserRecord?
            // The check of the rows reports damage.
            do throws(StoreError) { record = try records.record(key: edit.key)?.encoded.record } catch .rowChanged {
                return true
            }
            try tables.live[edit.key.collection]?.show(record, key: edit.key)
            return true
        }
        while try tables.edits.takeEdits(revert) > 0 {}
    }

    /// The same for a backup of 0.4.0, unless somebody has edited the backup itself.
    func revertLateEditsOfOldBackup() throws(StoreError) {
        let columns: [String] = try texts("SELECT name FROM temp.pragma_table_info('acs_backup')")
        guard columns.contains("made_at"), !columns.contains("is_settled"),
            try RecordTable.recordVersion(self) >= WireVersion.lives
        else { return }
        let end: String = "(SELECT made_at FROM acs_backup) + \(Self.snapshotDelayMilliseconds)"
        if try integer("SELECT max(at) <= \(end) FROM acs_times") == 1 { try revertLateEdits() }
    }
}
