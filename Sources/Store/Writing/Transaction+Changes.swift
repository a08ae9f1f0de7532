internal import ACSReplicatedData

extension Transaction {
    /// The changes of one transaction.
    struct Changes {
        var tree: [RowChange] = []
        /// Rows that local writes changed, in order.
        var local: [EncodedRow] = []
        /// Those of them whose requests allow `EarlySending`.
        var earlyCount: Int = 0
        /// The rows whose lives local writes have ended.
        var ended: [RowHeader] = []
        /// See `WriterContext.compactions`.
        var compactions: [CompactionQueue.Place] = []
        var visible: ItemChanges = ItemChanges()
        var hasExpiryChanged = false
        /// The records that were stored with the end of a former time to live.
        var shortLived: [RowKey] = []
        var hasRescuedChanged = false
        /// See `Store.asideTables`; `nil`: they have not changed.
        var asideTables: [String]?
        /// See `Store.undeclaredCollections`; `nil`: they have not changed.
        var undeclared: [String]?
        /// Whether a delete has made a history grow. Only then may a nearly full disk cost old versions.
        var hasDeleteInHistory: Bool = false
        /// The collections with a search index from which records were deleted.
        var deletedInSearch: Set<String> = []
        var drops: Drops = Drops()
        /// The last key that a bulk load has brought.
        var lastBulkKey: RowKey?
        /// The sizes of the records that local writes have read or made.
        var touchedBytes = 0
        /// About the memory that the old and new versions of the changed rows take until the commit is published.
        var heldBytes: Int = 0
        /// The size of the rows that local writes have stored, without the runs of new rows of an import. The node advises
        /// the size of those requests.
        var writtenBytes: Int = 0
        var outside = OutsideChanges()
        /// See `Options.suspects`.
        var suspendedIndexes: [ForeignSchema.Object] = []
        /// All rows, if they were read anew.
        var reloaded: Loader.Loaded?
        /// See `Store.conflictCount`.
        var conflictCount: Int = 0
        /// For each conflict that was written, whether it is listed now.
        var conflicts: [ConflictIndex.Entry: Bool]?

        /// Whether the transaction is so large that it keeps further rows `packed`.
        var packsRows: Bool { touchedBytes > 1 << 20 }
    }
}
