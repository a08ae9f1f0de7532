extension WriterCore {
    /// Each try costs one transaction, and fails only if another program commits right behind it.
    private static let maxSnapshotTries: Int = 50

    /// A reader in a snapshot whose rows are those of the tree. Todos have no second copy from which a backup could revert
    /// a late edit, so such a snapshot is given up. Runs between transactions.
    func settledReader() throws(StoreError) -> Reader {
        try takeOutsideChanges()
        let reader: Reader = try Reader(database.files)
        for _ in 0..<Self.maxSnapshotTries {
            try reader.connection.beginSnapshot()
            if try database.dataVersion.current() == database.dataVersion.known { return reader }
            if (try? reader.connection.integer("SELECT 1 FROM acs_changes")) == 0 { return reader }
            reader.connection.rollBack()
            try takeOutsideChanges()
        }
        throw .busy(path: database.files.path)
    }
}
