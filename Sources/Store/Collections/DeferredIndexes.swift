internal import ACSReplicatedData
internal import ACSRuntime

/// The collections that do without their indexes for lists during a backfill. Its rows come in key order, so each would
/// change a random page of such an index. One build at the end writes each page once.
///
/// The file has no mark of this. A start builds all missing indexes, in any release.
struct DeferredIndexes {
    /// A collection that gains fewer records in a transaction keeps its indexes, so its lists stay quick.
    static let minRowCount: Int = 256

    private var collections: Set<String> = []
    /// Whether the last batch is stored.
    var isOver: Bool = false
    /// Large jobs do without these indexes too.
    var loads = Loads()

    var isEmpty: Bool { collections.isEmpty }

    func contains(_ collection: String) -> Bool {
        collections.contains(collection) || loads.defersIndexes(of: collection)
    }

    mutating func drop(of layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError) {
        collections.insert(layout.name)
        try Self.dropIndexes(of: layout, connection)
    }

    /// Drops the indexes of a collection, except the one in which writes look up its `key`.
    static func dropIndexes(of layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError) {
        for columns in layout.allIndexes where !layout.findsKey(columns) {
            try connection.execute("DROP INDEX IF EXISTS \(layout.name(ofIndex: columns).quotedForSQL)")
        }
    }
}

extension Transaction {
    /// A backfill has stored these rows, which were news.
    mutating func noteBackfill(of rows: [EncodedRow], isOver: Bool) throws(StoreError) {
        state.tables.deferred.isOver = isOver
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
    /// Builds the indexes that a backfill has left out, once it is over or has no donor. Writes wait meanwhile.
    func endBackfillIfDue() throws(StoreError) {
        let deferred: DeferredIndexes = state.tables.deferred
        guard !deferred.isEmpty, deferred.isOver || news.shared.isBackfillAbandoned.isSet else { return }
        try transact(Transaction.Options(sortsInFiles: true)) { (transaction) throws(StoreError) in
            transaction.state.tables.deferred = DeferredIndexes()
            try transaction.reconcileCollections()
        }
    }
}
