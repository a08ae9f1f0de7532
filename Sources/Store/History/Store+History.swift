package import ACSReplicatedData
internal import ACSRuntime
package import Transport

/// A record as this node has shown it from some moment on.
package struct RecordVersion: Sendable {
    /// The same on every node that has this version.
    package let id: UInt64
    /// The time of its last write, since 1970. Never later than its arrival on this node.
    package let milliseconds: Int64
    /// The node that has written it.
    package let origin: NodeID
    /// `nil` for a delete.
    package let record: UserRecord?
    /// For a delete: the record may have changed between the version before and the delete.
    package let mayFollowUnseenWrites: Bool
    /// For a delete: that of the latest one, if this node has had it.
    package var tombstone: UserRecord?

    /// The id as clients get it.
    package var name: String { id.hexText }
}

/// A version that the history has.
package struct FoundVersion: Sendable {
    /// `nil` for a delete.
    package let record: UserRecord?
    /// That of the page which begins with it.
    package let cursor: Int64?
}

/// A record at an earlier moment and now; `nil`: there was none, or is none.
package struct PastRecord: Sendable {
    package let key: RowKey
    /// At the earlier moment.
    package let then: UserRecord?
    /// At the present one.
    package let now: UserRecord?
    /// `then` may lack a write of this node, and must not be used.
    package let hiddenWriter: NodeID?

    package init(key: RowKey, then: UserRecord?, now: UserRecord?, hiddenWriter: NodeID? = nil) {
        (self.key, self.then, self.now, self.hiddenWriter) = (key, then, now, hiddenWriter)
    }

    /// Whether a newer version has writes up to that time, which arrived after this was read.
    package func lacksWrites(of newer: UserRecord, upTo time: Int64) -> Bool {
        let unread: [Stamp] = SeenWrites(now).unseen(newer.stamps)
        return !unread.isEmpty && SeenWrites(then).unseen(unread).contains { $0.isUpTo(time) }
    }
}

/// Reads of the history. Each takes a collection that keeps one.
extension Store {
    /// Which records `past` reads.
    package enum PastSelection: Sendable {
        case one(RowKey)
        /// The first of these, as many as a page holds.
        case listed([RowKey])
        /// Some of those that have changed since, by id. Empty at the end.
        case changed(after: String?)
    }

    /// The history is kept for this long after each page of a whole collection's past.
    private static let holdMilliseconds: Int64 = 60_000

    /// The conflicts that have appeared here since the start. Read from memory.
    package var conflictCount: Int { rows.shared.conflicts.value }

    /// For each collection whose history is no longer declared, the time at which that history is dropped.
    package func endsOfHistories() async throws(StoreError) -> [String: Int64] {
        try await readers.read(.list) { (reader) throws(StoreError) in
            try HistoryRetention.read(reader.connection).compactMapValues { $0.end }
        }
    }

    /// Up to `limit` versions, the latest first, and the cursor of the next ones.
    package func versions(of key: RowKey, _ limits: HistoryLimits, before cursor: Int64?, limit: Int, maxBytes: Int)
        async throws(StoreError) -> (versions: [RecordVersion], next: Int64?)
    {
        let oldest: Int64 = wallMilliseconds - limits.milliseconds
        return try await readers.read(.list) { [nodeID] (reader) throws(StoreError) in
            try reader.snapshot { () throws(StoreError) in
                try HistoryReader(key.collection, on: reader, of: nodeID)
                    .versions(of: key, from: oldest, before: cursor, limit: limit, maxBytes: maxBytes)
            }
        }
    }

    /// `nil`: the history does not list that version.
    package func find(_ version: UInt64, of key: RowKey, _ limits: HistoryLimits) async throws(StoreError)
        -> FoundVersion?
    {
        let oldest: Int64 = wallMilliseconds - limits.milliseconds
        return try await readers.read(.list) { [nodeID] (reader) throws(StoreError) in
            try reader.snapshot { () throws(StoreError) in
                try HistoryReader(key.collection, on: reader, of: nodeID).find(version, of: key, from: oldest)
            }
        }
    }

    /// Records with all writes up to that time, whenever these arrived. Throws `beyondHistory` for a time before the history.
    /// With the stored names of `fields`, a record without a `hiddenWriter` may still lack writes to its other fields.
    package func past(
        _ selection: PastSelection, of collection: String, in fields: Set<ArraySlice<UInt8>>? = nil,
        _ limits: HistoryLimits, at time: Int64
    ) async throws(StoreError) -> [PastRecord] {
        try await indexConflicts()
        let index: ConflictIndex = rows.shared.conflictIndex
        let now: Int64 = wallMilliseconds
        if case .changed = selection { rows.shared.historyHeldUntil.value = now + Self.holdMilliseconds }
        let oldest: Int64 = if case .changed(after: _?) = selection { .min } else { now - limits.milliseconds }
        return try await readers.read(.list) { [nodeID] (reader) throws(StoreError) in
            try reader.snapshot { () throws(StoreError) in
                let reach: Int64 = try reader.connection.integer(
                    "SELECT coalesce(max(complete_since), \(now)) FROM acs_histories WHERE name = '\(collection)'")
                guard time >= max(reach, oldest) else { throw .beyondHistory(reachesTo: max(reach, oldest)) }
                return try HistoryReader(collection, on: reader, of: nodeID)
                    .past(selection, in: fields, at: time, now: now, index)
            }
        }
    }

    /// The only records whose state at that time may lack a write: those that a merge has changed since. `nil`: there are
    /// many, or the collection has conflicts.
    package func doubtfulRecords(in collection: String, since time: Int64) async throws(StoreError) -> [RowKey]? {
        try await readers.read(.list) { [nodeID] (reader) throws(StoreError) in
            try reader.snapshot { () throws(StoreError) in
                try HistoryReader(collection, on: reader, of: nodeID).doubtfulRecords(since: time)
            }
        }
    }

    /// How many records have changed since that time, and the size of their present encodings. It decodes none of them.
    package func sizeOfChanges(in collection: String, since time: Int64) async throws(StoreError)
        -> (count: Int, bytes: Int64)
    {
        try await readers.read(.list) { (reader) throws(StoreError) in
            try reader.snapshot { () throws(StoreError) -> (count: Int, bytes: Int64) in
                // A start without room makes no new history.
                guard try reader.connection.kind(of: "acs_history:\(collection)") == "table" else {
                    return (count: 0, bytes: 0)
                }
                let sums = try Statement(
                    """
                    SELECT count(*), sum(\(RecordTable.size(in: collection)))
                      FROM (SELECT DISTINCT id AS _id FROM \(HistoryTables.table(of: collection))
                        WHERE +place > \(try reader.connection.lastPlace(in: collection, upTo: time)) ORDER BY id)
                    """, on: reader.connection)
                _ = try sums.step()
                return (count: Int(sums.integer(0)), bytes: sums.integer(1))
            }
        }
    }
}
