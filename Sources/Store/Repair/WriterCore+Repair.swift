internal import ACSReplicatedData

/// Finds and repairs what other programs and the disk have done to the rows.
extension WriterCore {
    /// The rows that each `repair` reads for the audit: about 2 ms.
    private static let auditRowCount: Int = 1_024

    /// Takes over the writes of other programs, and recovers removed files. Writes nothing if no other program has touched
    /// the files.
    func takeOutsideChanges() throws(StoreError) {
        try recoverFiles()
        let version: Int64 = try database.dataVersion.current()
        guard database.seemsLogCut || version != database.dataVersion.known else {
            return
        }
        try transact { _ in }
    }

    /// Compares buckets again that a reader has found to differ from the tree. A commit may have come between the
    /// reader's two looks; none can here. If a bucket still differs, all rows are read anew, which repairs the damage.
    func repair(buckets: [UInt16]) throws(StoreError) {
        try? database.relax()
        try repairRows(buckets: buckets)
        try buildMissingIndexes()
        // The next call tries again. Writes report a fault of the disk.
        try? trimHistory()
        try? trimDisplacedVersions()
    }

    private func repairRows(buckets: [UInt16]) throws(StoreError) {
        try takeOutsideChanges()
        saveTreeIfDue()
        database.trimLog()
        if context.configuration.hasAudit { try state.tree.beginAuditIfDue(news.shared, database) }
        _ = try advance(\.audit, rowCount: Self.auditRowCount)
        guard !buckets.isEmpty else { return }
        let reader = try Reader(database.files)
        let count = try reader.snapshot { () throws(StoreError) in
            try buckets.count { (number) throws(StoreError) in try !reader.holds(news.shared.bucket(number)) }
        }
        // A write of another program is no damage. The next call takes it over.
        guard count > 0, try database.dataVersion.current() == database.dataVersion.known else { return }
        try readAnew(mismatchCount: count)
    }

    /// Makes a step of `TreeProof`, and reads all rows anew if the tree is wrong. Returns whether the tree is known to be
    /// right now. Runs between transactions.
    func prove(rowCount: Int) throws(StoreError) -> Bool { try advance(\.proof, rowCount: rowCount) }

    private func advance(_ proof: WritableKeyPath<TreeKeeper, TreeProof?>, rowCount: Int) throws(StoreError) -> Bool {
        guard state.tree[keyPath: proof] != nil else { return true }
        try takeOutsideChanges()
        let spoilt: Set<Int64> = state.tree.spoilt
        let hasher: RowHasher = state.cluster.hasher
        do {
            defer { database.connection.rollBack() }
            try database.connection.beginSnapshot()
            // A write of another program is no damage. The next call takes it over.
            guard try database.dataVersion.current() == database.dataVersion.known else { return false }
            try state.tree[keyPath: proof]?.step(rowCount: rowCount, spoilt: spoilt, hasher, database.connection)
        }
        switch state.tree[keyPath: proof]?.verdict {
        case .open: return false
        case .wrong: try readAnew(mismatchCount: 1)
        case .right, nil: state.tree[keyPath: proof] = nil
        }
        return true
    }

    private func readAnew(mismatchCount: Int) throws(StoreError) {
        news.publish(OutsideChanges(mismatchedBuckets: mismatchCount))
        database.connection.dropCache()
        try readAfterDamage()
    }

    /// The saved tree goes first, in a transaction of its own. So the next start reads all rows even if they cannot be
    /// repaired now, and refuses the file. The tables of collections are filled anew too.
    func readAfterDamage() throws(StoreError) {
        try? transact(Transaction.Options(isRepair: true)) { (transaction) throws(StoreError) in
            try transaction.state.tree.forget(database.connection)
            try database.rows.records.noteRepair()
        }
        try transact(Transaction.Options(readsAllRows: true, isRepair: true)) { _ in }
    }
}
