internal import ACSReplicatedData

/// Compares the tree with the tables, after a start from a saved tree or a commit of another program. It reads the rows in
/// the order of their ids, and subtracts them from the totals of the tree. The tree is right if nothing remains.
///
/// For the writer's thread, between transactions: so each commit is either before a step or after it.
struct TreeProof {
    enum Verdict { case open, right, wrong }

    private(set) var verdict = Verdict.open
    /// The totals of the unread rows, as the tree has them.
    private var unread: TreeIndex.Totals
    /// The spaces with unread rows. The first one is read up to the id `position`.
    private var spaces = RowSpace.allCases[...]
    private var position: Int64 = 0
    private let lastID: Int64

    /// Covers the rows that a saved tree with this `lastID` would.
    init(unread: TreeIndex.Totals, lastID: Int64) { (self.unread, self.lastID) = (unread, lastID) }

    /// Follows a commit.
    mutating func note(_ changes: [RowChange]) {
        for change in changes {
            if let old = change.old, isUnread(old.reference) { unread.subtract(old) }
            if let new = change.new, isUnread(new.reference) { unread.add(new) }
        }
    }

    /// Reads up to `rowCount` rows. After an error the next call goes on behind the last row that was read.
    mutating func step(rowCount: Int, spoilt: Set<Int64>, _ hasher: RowHasher, _ connection: borrowing Connection)
        throws(StoreError)
    {
        guard verdict == .open, let space = spaces.first else { return }
        do throws(StoreError) {
            let ids = RowTables.Selection.ids(after: position, through: SavedTree.lastID(in: space, lastID))
            let rows = try RowScanner(space, ids, on: connection)
            for count in 0..<rowCount {
                guard try rows.next() else {
                    endSpace()
                    // Most files have no records, and their empty tables should cost no steps.
                    guard spaces.first?.kind == .record else { return }
                    return try step(rowCount: rowCount - count, spoilt: spoilt, hasher, connection)
                }
                if space == .todos, spoilt.contains(rows.id) {
                    position = rows.id
                    continue
                }
                // Damage may have put the ids out of order.
                guard rows.id > position, let entry = rows.verifiedEntry(hasher) else {
                    return verdict = .wrong
                }
                position = rows.id
                unread.subtract(entry)
            }
        } catch .corrupt {
            verdict = .wrong
        }
    }

    private mutating func endSpace() {
        (spaces, position) = (spaces.dropFirst(), 0)
        if spaces.isEmpty { verdict = unread == TreeIndex.Totals() ? .right : .wrong }
    }

    private func isUnread(_ row: RowReference) -> Bool {
        row.id <= SavedTree.lastID(in: row.space, lastID)
            && (row.space == spaces.first ? row.id > position : spaces.contains(row.space))
    }
}
