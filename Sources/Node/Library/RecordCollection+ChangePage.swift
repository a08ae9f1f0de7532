internal import ACSReplicatedData
internal import ACSStore

extension RecordCollection {
    /// The result of ``changes(after:limit:)``.
    public struct ChangePage: Sendable {
        /// The present state of a record that has changed.
        public struct Change: Sendable {
            /// The id of the record.
            public let id: String
            /// `nil`: there is no such record any more.
            public let record: Record?
        }

        /// May be empty although more follow. An id may come again on a later page.
        public let changes: [Change]
        /// Store it once you have processed the changes. It holds across restarts, but only on this node.
        public let cursor: String
        /// Whether to ask again at once.
        public let hasMore: Bool
    }

    /// Up to `limit` of the records that have changed on this node since the cursor, at most 1,000. None is missed, however
    /// old its write is. With `nil`, the pages begin with all records.
    ///
    /// Throws ``NodeError/Code/invalid`` unless the collection declares `history`. Throws ``NodeError/Code/beyondHistory``
    /// if the cursor is of another node, if the file has gone back in time, or if the history no longer reaches the cursor.
    /// Then forget your copy, and begin anew.
    public func changes(after cursor: String?, limit: Int = 500) async throws(NodeError) -> ChangePage {
        let page: ACSStore.ChangePage = try await node.changes(in: shape.rules.declaration, after: cursor, limit: limit)
        var changes: [ChangePage.Change] = []
        for change in page.changes {
            var record: Record?
            if let stored = change.row?.record { record = try decode(stored) }
            changes.append(ChangePage.Change(id: change.key.id, record: record))
        }
        return ChangePage(changes: changes, cursor: page.cursor.text, hasMore: page.hasMore)
    }
}
