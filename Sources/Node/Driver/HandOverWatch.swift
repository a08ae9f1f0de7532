internal import ACSStore
internal import Transport

/// Follows the hand-over of a graceful stop, to tell whether writes of other programs came too late for it.
struct HandOverWatch {
    private var hasBegun: Bool = false
    private var isSafe: Bool = false
    /// The store's `editedRowCount` that the hand-over covers.
    private var coveredRowCount: Int?
    private let farewells = BatchQueue<Void>(maxCount: 1)

    /// Whether the edits that the store begins to take over now are the last that the hand-over covers.
    var awaitsEdits: Bool { hasBegun && coveredRowCount == nil }

    mutating func begin() { hasBegun = true }

    /// The store has taken over the edits for which `awaitsEdits` was true.
    mutating func noteEditsTaken(by store: Store) { coveredRowCount = store.editedRowCount }

    /// Another node has all of this node's changes.
    mutating func noteSafe() { isSafe = true }

    func noteFarewell() { farewells.append([()]) }

    /// Returns after `noteFarewell`, or when the task is cancelled.
    func waitForFarewell() async { _ = await farewells.next() }

    /// Whether the store has noticed writes of other programs that a successful hand-over does not cover.
    func hasLateEdits(in store: Store) -> Bool {
        guard isSafe else { return false }
        return store.waitingEditCount > 0 || store.editedRowCount != coveredRowCount
    }
}

extension Store {
    fileprivate var editedRowCount: Int {
        let changes: OutsideChanges = outsideChanges
        return changes.takenOver + changes.edited + changes.removed
    }
}
