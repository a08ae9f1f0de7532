package import ACSReplicatedData
package import Transport

/// A change that a reader of this node can see. An expiry is one, and the later sweep is none.
package struct ItemChange: Sendable {
    /// `nil`: the item is new.
    package let old: Item?
    /// `nil`: the item was deleted, or has expired.
    package let new: Item?
    /// The node that made the latest write of a row that came from a peer; `nil`: this node has made the change.
    package let origin: NodeID?
}

/// What readers see of one transaction. Each kind has its own list and limit, so that many records cost no todo its event.
package struct ItemChanges: Sendable {
    private struct List: Sendable {
        /// Beyond this size a transaction reports only that any item of the kind may have changed.
        static let maxBytes: Int = 32 << 20

        var changes: [ItemChange]? = []
        var bytes: Int = 0

        mutating func append(_ change: ItemChange, bytes size: Int) {
            bytes += size + 256
            if bytes > Self.maxBytes { changes = nil } else { changes?.append(change) }
        }
    }

    private var (todos, records): (List, List) = (List(), List())

    var isEmpty: Bool { todos.changes?.isEmpty == true && records.changes?.isEmpty == true }

    /// In their order; `nil`: any item of this kind may have changed.
    package subscript(kind: RowKey.Kind) -> [ItemChange]? { kind == .todo ? todos.changes : records.changes }

    /// `bytes`: the size of both rows.
    mutating func note(from old: Item?, to new: Item?, origin: NodeID? = nil, bytes: Int = 0) {
        guard old != new else { return }
        let change: ItemChange = ItemChange(old: old, new: new, origin: origin)
        if case .todo? = new ?? old { todos.append(change, bytes: bytes) } else { records.append(change, bytes: bytes) }
    }

    /// Makes one change of all changes of each of these records.
    mutating func collapse(_ keys: Set<RowKey>) {
        guard !keys.isEmpty, let all = records.changes else { return }
        var last: [RowKey: ItemChange] = [:]
        for change in all {
            if let key = (change.new ?? change.old)?.key, keys.contains(key) { last[key] = change }
        }
        records.changes = all.compactMap { (change: ItemChange) -> ItemChange? in
            guard let key = (change.new ?? change.old)?.key, keys.contains(key) else { return change }
            guard let end = last.removeValue(forKey: key), end.new != change.old else { return nil }
            return ItemChange(old: change.old, new: end.new, origin: change.origin)
        }
    }

    mutating func reset(_ kind: RowKey.Kind) { if kind == .todo { todos.changes = nil } else { records.changes = nil } }
}
