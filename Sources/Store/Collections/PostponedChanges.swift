/// Decides which changes of tables and indexes wait for room on the disk, and remembers them.
struct PostponedChanges {
    /// A table that is about to be dropped or changed, and can stay as it is for a while.
    struct Candidate {
        let name: String
        /// Whether writes of other programs wait in it. They must be taken over before the change.
        let hasEdits: Bool
        /// Whether the table is sound, and its collection stays declared.
        let canServe: Bool
    }

    /// The tables that keep their old fields, or stay without a declaration, until their edits and their change find room.
    private(set) var tables: Set<String> = []
    /// The large tables whose new indexes have found no room. Only the next declarations or the next start try again, since
    /// writes wait during each try.
    private(set) var unindexed: Set<String> = []
    /// Whether the last `dueIndexes` has returned an index of a large table.
    private(set) var hasIndexedLargeTable: Bool = false

    /// Chooses `tables` anew. `isFull`: the last room is kept for deletes. `savesRoom`: a try with all edits has found no room.
    mutating func chooseTables(among candidates: [Candidate], isFull: Bool, savesRoom: Bool) {
        let earlier: Set<String> = exchange(&tables, with: [])
        for each in candidates {
            let editsLackRoom: Bool = isFull || savesRoom || earlier.contains(each.name)
            let waits: Bool = each.hasEdits ? editsLackRoom : isFull && each.canServe
            if waits { tables.insert(each.name) }
        }
    }

    /// Lets the next `dueIndexes` try all indexes again.
    mutating func retryIndexes() { unindexed = [] }

    /// Drops the indexes that these layouts lack. Returns the statements of the missing ones that are to be built now.
    mutating func dueIndexes(
        of layouts: [CollectionLayout], savesRoom: Bool, _ connection: borrowing Connection
    )
        throws(StoreError) -> [String]
    {
        hasIndexedLargeTable = false
        guard try !BulkLoad.isUnderWay(connection) else { return [] }
        var due: [String] = []
        for (table, creates) in try connection.dropOtherIndexes(of: layouts) {
            if try !connection.isSmall(table) {
                if savesRoom { unindexed.insert(table) }
                guard !unindexed.contains(table) else { continue }
                hasIndexedLargeTable = true
            }
            due += creates
        }
        return due
    }
}
