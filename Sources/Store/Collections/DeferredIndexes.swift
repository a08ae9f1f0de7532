internal import ACSReplicatedData

/// The collections that do without their indexes for lists during a backfill. Its rows come in key order, so each would
/// change a random page of such an index. One build at the end writes each page once.
///
/// The file has no mark of this. A start builds all missing indexes, in any release.
struct DeferredIndexes {
    /// A collection that gains fewer records in a transaction keeps its indexes, so its lists stay quick.
    static let minRowCount: Int = 256
    /// A backfill that has stored nothing for so many repairs, about five minutes, counts as over. A slow link needs
    /// minutes for a batch.
    static let maxIdleTurns: Int = 300

    private var collections: Set<String> = []
    private var turnsLeft: Int = 0

    /// Whether indexes are missing, and their backfill is over.
    var areDue: Bool { turnsLeft == 0 && !collections.isEmpty }

    func contains(_ collection: String) -> Bool { collections.contains(collection) }

    /// Drops the indexes of a collection, except the one in which writes look up its `key`.
    mutating func drop(of layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError) {
        collections.insert(layout.name)
        for columns in layout.allIndexes where !layout.findsKey(columns) {
            try connection.execute("DROP INDEX IF EXISTS \(layout.name(ofIndex: columns).quotedForSQL)")
        }
    }

    mutating func noteBatch(isLast: Bool) { turnsLeft = isLast ? 0 : Self.maxIdleTurns }

    mutating func noteRepair() { turnsLeft = max(0, turnsLeft - 1) }
}

extension Transaction {
    /// A backfill has stored these rows, which were news.
    mutating func noteBackfill(of rows: [EncodedRow], isOver: Bool) throws(StoreError) {
        state.tables.deferred.noteBatch(isLast: isOver)
        // An index that finds no room at the end would stay missing.
        guard !isOver, room?.admitsBuild(share: 1) != false else { return }
        var counts: [String: Int] = [:]
        for row in rows where row.record?.isDeleted == false { counts[row.key.collection, default: 0] += 1 }
        for (name, count) in counts.sorted(by: <) where count >= DeferredIndexes.minRowCount {
            guard !state.tables.deferred.contains(name), let layout = collections.first(where: { $0.name == name }),
                !layout.allIndexes.allSatisfy(layout.findsKey)
            else { continue }
            try state.tables.deferred.drop(of: layout, database.connection)
            changes.outside.deferred.insert(name)
        }
    }
}

extension WriterCore {
    /// Builds the indexes that a backfill has left out, once it is over. Writes wait meanwhile.
    func endBackfillIfDue() throws(StoreError) {
        guard state.tables.deferred.areDue else { return }
        try transact(Transaction.Options(sortsInFiles: true)) { (transaction) throws(StoreError) in
            transaction.state.tables.deferred = DeferredIndexes()
            try transaction.reconcileCollections()
        }
    }
}
