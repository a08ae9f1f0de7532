internal import ACSReplicatedData

/// Keeps the saved tree in step with the rows, and decides when it is saved anew. A value: the writer changes a copy in
/// a transaction, and keeps the copy after the commit.
struct TreeKeeper {
    /// A start reads at most this many rows and changes besides the saved tree: about a second.
    private static let maxUnsavedCount = 500_000

    /// The proof of the tree that this start has restored; `nil`: the tree is known to be right.
    var proof: TreeProof?
    /// The proof that looks for writes without triggers. A commit of another program makes one more due.
    var audit: TreeProof?
    private var isAuditDue = false
    /// See `Loader.Loaded.spoilt`.
    private(set) var spoilt: Set<Int64> = []
    /// See `SavedTree.Restored.lastID`; `nil`: no tree is saved.
    private var lastID: Int64?
    /// Rows and changes that a start would have to read.
    private var unsavedCount = 0
    /// After a save has failed, the next one waits for this `unsavedCount`.
    private var retryCount = 0
    /// Whether the tree is believed to have all rows. Otherwise it is not saved, so that the next start reads the rows.
    private(set) var isWhole = true
    /// The version of the schema that the header of the saved tree was last written for.
    private var schemaVersion: Int64?
    /// Whether the file is known to have the format for rows of sites.
    private var hasSiteFormat = false
    private let minUnsavedCount: Int

    /// See `StoreConfiguration.minUnsavedRows`.
    init(minUnsavedCount: Int) { self.minUnsavedCount = minUnsavedCount }

    /// The start has restored the saved tree.
    mutating func begin(with restored: SavedTree.Restored) {
        proof = TreeProof(unread: restored.unread, lastID: restored.lastID)
        (lastID, unsavedCount) = (restored.lastID, restored.unsavedCount)
    }

    /// All rows were read. The saved tree may be wrong, and is removed.
    mutating func begin(with loaded: Loader.Loaded, _ connection: borrowing Connection) throws(StoreError) {
        try forget(connection)
        self = Self(minUnsavedCount: minUnsavedCount)
        (unsavedCount, spoilt) = (loaded.index.tree.count, loaded.spoilt)
        if !loaded.index.sites.sites.isEmpty { try markSiteFormat(connection) }
    }

    /// The tree has the logged writes of other programs, whose triggers have removed the header of the saved tree.
    mutating func noteLoggedWrites(
        spoilt: Set<Int64>, _ cluster: ClusterIdentity, _ connection: borrowing Connection
    ) throws(StoreError) {
        (self.spoilt, isAuditDue) = (spoilt, true)
        try renewHeader(cluster, connection)
    }

    /// The saved tree has no header while rows are spoilt, so that the next start reads all rows and finds them.
    func renewHeader(_ cluster: ClusterIdentity, _ connection: borrowing Connection) throws(StoreError) {
        if let lastID { try SavedTree.setHeader(lastID: spoilt.isEmpty ? lastID : nil, of: cluster, connection) }
    }

    /// Call this between transactions.
    mutating func beginAuditIfDue(_ shared: SharedIndex, _ database: WriterConnection) throws(StoreError) {
        guard isAuditDue, audit == nil else { return }
        let lastID = try SavedTree.greatestID(database.connection)
        // Otherwise the tree may have a row beyond that id, which another program has just deleted.
        guard try database.dataVersion.current() == database.dataVersion.known else { return }
        audit = TreeProof(unread: shared.read { index, _ in index.totals }, lastID: lastID)
        isAuditDue = false
    }

    /// The saved tree is gone, and the one in memory is right. So a save is due.
    mutating func noteLostCopy() {
        if lastID != nil { unsavedCount += Self.maxUnsavedCount }
        lastID = nil
    }

    /// Removes the saved tree, and saves none until all rows were read.
    mutating func forget(_ connection: borrowing Connection) throws(StoreError) {
        try SavedTree.clear(connection)
        (lastID, isWhole) = (nil, false)
    }

    /// Call this at the end of each transaction.
    mutating func note(_ changes: [RowChange], of cluster: ClusterIdentity, _ database: WriterConnection)
        throws(StoreError)
    {
        unsavedCount += changes.count
        proof?.note(changes)
        audit?.note(changes)
        if !hasSiteFormat, changes.contains(where: { $0.new?.digest.site != nil }) {
            try markSiteFormat(database.connection)
        }
        guard let lastID else { return }
        try SavedTree.log(changes, lastID: lastID, database.appendToTree)
        let version: Int64 = try database.schemaVersion()
        if version != schemaVersion { try renewHeader(cluster, database.connection) }
        schemaVersion = version
    }

    /// Earlier releases can read neither the rows of sites nor their parts of the saved tree.
    private mutating func markSiteFormat(_ connection: borrowing Connection) throws(StoreError) {
        try RecordTable.markFormat(hasSites: true, connection)
        hasSiteFormat = true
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
        try renewHeader(shared.cluster, connection)
    }
}
