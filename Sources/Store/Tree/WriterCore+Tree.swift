internal import ACSReplicatedData
internal import ACSRuntime

/// Saves the tree, and shrinks the file.
extension WriterCore {
    /// So many tombstones take no time to copy.
    private static let fewTombstones: Int = 1_000

    /// See `WriterConnection.shrink`. Runs between transactions.
    func shrink(isRepeated: Bool) throws(StoreError) -> Bool {
        try takeOutsideChanges()
        // The collection of these asks for another try, which has less to copy while writes wait.
        let (gc, tombstoneCount): (GCState, Int) = news.shared.gc
        if !isRepeated, gc.hasOverdueTombstones, tombstoneCount > max(Self.fewTombstones, rowCount / 4) { return true }
        if state.tree.isOutgrown(rowCount: rowCount) { saveTree() }
        return try database.shrink(isRepeated: isRepeated)
    }

    private var rowCount: Int { news.shared.rowCount }

    func saveTreeIfDue(isLast: Bool = false) {
        guard isLast || news.shared.resumeKey == nil || news.shared.isBulkLoadOver.isSet else { return }
        if state.tree.takeDue(rowCount: rowCount, isLast: isLast) { saveTree() }
    }

    /// A save that fails loses nothing: the next start reads more rows.
    private func saveTree() {
        try? transact { (transaction) throws(StoreError) in
            // The tree in memory lacks what this transaction has taken over.
            guard transaction.changes.tree.isEmpty, transaction.changes.reloaded == nil else { return }
            try transaction.state.tree.save(news.shared, database.connection)
        }
    }
}
