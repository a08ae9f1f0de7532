internal import Replication

/// The first pass of the scrub after a start from a saved tree. It reads the rows that the start has not read, in the
/// order of their references, and subtracts them from the totals of the tree. The tree is right if nothing remains.
///
/// For the writer's thread, between transactions: so each commit is either before a step or after it.
struct TreeProof {
    enum Verdict { case open, right, wrong }

    private(set) var verdict = Verdict.open
    /// The totals of the rows with references above `position` and up to `lastID`, as the tree has them.
    private var unread: TreeIndex.Totals
    private var position = Int64.min + 1
    private let lastID: Int64

    init(_ restored: SavedTree.Restored) { (unread, lastID) = (restored.unread, restored.lastID) }

    /// Follows a commit.
    mutating func note(_ changes: [RowChange]) {
        for change in changes {
            if let old = change.old, isUnread(old) { unread.subtract(old) }
            if let new = change.new, isUnread(new) { unread.add(new) }
        }
    }

    /// Reads up to `rowCount` rows. After an error the next call goes on behind the last row that was read.
    mutating func step(rowCount: Int, _ hasher: RowHasher, _ connection: borrowing Connection) throws(StoreError) {
        guard verdict == .open else { return }
        do throws(StoreError) {
            try read(rowCount, areTombstones: position < 0, hasher, connection)
        } catch .corrupt {
            verdict = .wrong
        }
    }

    private mutating func read(
        _ rowCount: Int, areTombstones: Bool, _ hasher: RowHasher, _ connection: borrowing Connection
    ) throws(StoreError) {
        let rows = try Statement(
            areTombstones
                ? RowColumns.tombstones + " WHERE id < ?1 ORDER BY id DESC"
                : RowColumns.todos + " WHERE t.id > ?1 AND t.id <= \(lastID) ORDER BY t.id", on: connection)
        try rows.bind(abs(position), at: 1)
        for _ in 0..<rowCount {
            guard try rows.step() else {
                if areTombstones { position = 0 } else { verdict = unread == TreeIndex.Totals() ? .right : .wrong }
                return
            }
            let reference = areTombstones ? 0 &- rows.integer(0) : rows.integer(0)
            // Damage may have put the ids out of order.
            guard reference > position, let row = try rows.vouchedRow(isTombstone: areTombstones) else {
                return verdict = .wrong
            }
            position = reference
            unread.subtract(TreeIndex.Entry(digest: hasher.digest(row), reference: reference))
        }
    }

    private func isUnread(_ entry: TreeIndex.Entry) -> Bool { entry.reference > position && entry.reference <= lastID }
}
