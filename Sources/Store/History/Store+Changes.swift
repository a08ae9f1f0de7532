package import ACSReplicatedData
internal import Transport

/// Some of the records that have changed on this node since a cursor.
package struct ChangePage: Sendable {
    /// The present state of one record.
    package struct Change: Sendable {
        package let key: RowKey
        /// `nil`: it is deleted, or has expired.
        package let row: EncodedRow?
    }

    /// Each record comes once. May be empty although more follow.
    package let changes: [Change]
    /// For the next page, or for the next time.
    package let cursor: ChangeCursor
    /// `false`: the reader has every change up to this moment.
    package let hasMore: Bool
}

/// Why a node cannot tell what has changed since a cursor. The reader has to begin anew.
package enum LostCursor: Error, Sendable {
    /// Another node has made the cursor, or this one before it got a new identity.
    case otherNode
    /// The file lacks changes that it had when the cursor was made.
    case earlierFile
    /// The history has been trimmed, emptied or interrupted since, or is that of another collection.
    case beyondHistory
}

extension Store {
    /// Up to `limit` changes of a collection with history, fewer beyond `maxBytes`. Without a cursor they begin with all
    /// records. Edits of other programs are taken over first, if the disk has room.
    package func changes(of layout: CollectionLayout, after cursor: ChangeCursor?, limit: Int, maxBytes: Int)
        async throws(StoreError) -> Result<ChangePage, LostCursor>
    {
        try await takeWaitingEdits(of: layout.name)
        let now: Int64 = wallMilliseconds
        return try await readers.read(.list) { [nodeID] (reader) throws(StoreError) in
            try reader.snapshot { () throws(StoreError) in
                try ChangeReader(layout, on: reader, at: now, limit: limit, maxBytes: maxBytes)
                    .page(after: cursor, on: nodeID)
            }
        }
    }
}
