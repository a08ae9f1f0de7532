/// Numbers of rows and files that were not as this node wrote them, by cause.
package struct OutsideChanges: Hashable, Sendable {
    /// Inserted by another program: by the seed, or by hand.
    package var takenOver = 0
    /// Edited by another program.
    package var edited = 0
    /// Deleted or renamed by another program.
    package var removed = 0
    /// Changed by a flipped bit on the disk, or by a program that bypassed the triggers.
    package var damaged = 0
    /// Indexes and other derived data that differed from the rows, and were rebuilt.
    package var damagedIndexes = 0
    /// Buckets of the hash tree that the scrub found to differ from the tables.
    package var mismatchedBuckets = 0
    /// How often the database was written anew, since one of its files was removed.
    package var recoveredFiles = 0
    /// Tables of collections that another program has dropped or altered, and that were made anew.
    package var alteredTables = 0
    /// Rows of collections whose id no record can have, and that were set aside.
    package var invalidIDs: Int = 0
    /// The latest indexes, triggers and generated columns of other programs that had to go, each in words or as its SQL.
    package var dropped: [String] = []
    /// The collections that do without some of their indexes, for lack of room.
    package var unindexed: Set<String> = []
    /// The collections that have done without them during a backfill.
    package var deferred: Set<String> = []

    private static let maxDroppedCount: Int = 20

    /// By default all numbers are zero.
    package init(
        takenOver: Int = 0, edited: Int = 0, removed: Int = 0, damaged: Int = 0, damagedIndexes: Int = 0,
        mismatchedBuckets: Int = 0, recoveredFiles: Int = 0
    ) {
        self.takenOver = takenOver
        self.edited = edited
        self.removed = removed
        self.damaged = damaged
        self.damagedIndexes = damagedIndexes
        self.mismatchedBuckets = mismatchedBuckets
        self.recoveredFiles = recoveredFiles
    }

    /// Damaged rows and indexes together.
    package var allDamage: Int { damaged + damagedIndexes }

    static func += (left: inout Self, right: Self) {
        left.takenOver += right.takenOver
        left.edited += right.edited
        left.removed += right.removed
        left.damaged += right.damaged
        left.damagedIndexes += right.damagedIndexes
        left.mismatchedBuckets += right.mismatchedBuckets
        left.recoveredFiles += right.recoveredFiles
        left.alteredTables += right.alteredTables
        left.invalidIDs += right.invalidIDs
        if !right.unindexed.isEmpty { left.unindexed.formUnion(right.unindexed) }
        if !right.deferred.isEmpty { left.deferred.formUnion(right.deferred) }
        guard !left.dropped.isEmpty || !right.dropped.isEmpty else { return }
        left.dropped = (left.dropped + right.dropped).suffix(max(maxDroppedCount, right.dropped.count))
    }
}
