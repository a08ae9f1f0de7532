internal import Replication

/// Keeps the saved tree in step with the rows, and decides when it is saved anew. A value: the writer changes a copy in
/// a transaction, and keeps the copy after the commit.
struct TreeKeeper {
    /// A start reads at most this many rows and changes besides the saved tree: about a second.
    private static let maxUnsavedCount = 500_000

    /// The proof of the tree that this start has restored; `nil`: the tree is known to be right.
    var proof: TreeProof?
    /// See `SavedTree.Restored.lastID`; `nil`: no tree is saved.
    private var lastID: Int64?
    /// Rows and changes that a start would have to read.
    private var unsavedCount = 0
    /// After a save has failed, the next one waits for this `unsavedCount`.
    private var retryCount = 0
    /// Whether the tree is believed to have all rows. Otherwise it is not saved, so that the next start reads the rows.
    private var isWhole = true
    private let minUnsavedCount: Int

    /// See `StoreConfiguration.minUnsavedRows`.
    init(minUnsavedCount: Int) { self.minUnsavedCount = minUnsavedCount }

    /// The start has restored the saved tree.
    mutating func begin(with restored: SavedTree.Restored) {
        (proof, lastID, unsavedCount) = (TreeProof(restored), restored.lastID, restored.unsavedCount)
    }

    /// All rows were read. The saved tree may be wrong, and is removed.
    mutating func begin(with loaded: Loader.Loaded, _ connection: borrowing Connection) throws(StoreError) {
        try forget(connection)
        (proof, unsavedCount, retryCount, isWhole) = (nil, loaded.index.tree.count, 0, loaded.spoiltCount == 0)
    }

    /// Removes the saved tree, and saves none until all rows were read.
    mutating func forget(_ connection: borrowing Connection) throws(StoreError) {
        try SavedTree.clear(connection)
        (lastID, isWhole) = (nil, false)
    }

    /// Call this within the transaction that makes the changes.
    mutating func note(_ changes: [RowChange], _ connection: borrowing Connection) throws(StoreError) {
        unsavedCount += changes.count
        proof?.note(changes)
        if let lastID { try SavedTree.log(changes, lastID: lastID, connection) }
    }

    /// Whether to save now. A save costs as much as the tree is large, so larger trees are saved more rarely. `isLast`:
    /// the store closes. A save that fails is not repeated at once.
    mutating func takeDue(rowCount: Int, isLast: Bool) -> Bool {
        let distance = max(minUnsavedCount, min(rowCount / 4, Self.maxUnsavedCount))
        guard isWhole, unsavedCount >= (isLast ? minUnsavedCount : max(distance, retryCount)) else { return false }
        retryCount = unsavedCount + distance
        return true
    }

    /// Whether the saved tree and its changes are mostly about rows that are gone. A new one takes less room.
    func isOutgrown(rowCount: Int) -> Bool { isWhole && lastID != nil && unsavedCount > rowCount }

    /// Runs within the caller's transaction, which has changed no row.
    mutating func save(_ shared: SharedIndex, _ connection: borrowing Connection) throws(StoreError) {
        (lastID, unsavedCount, retryCount) = (try SavedTree.save(shared, connection), 0, 0)
    }
}
