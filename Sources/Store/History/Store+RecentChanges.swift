package import ACSReplicatedData
internal import Transport

/// Some of the records that have changed lately, by the arrival of their last change on this node, the latest first.
package struct RecentChanges: Sendable {
    /// One record, with its last version and the one before, if there is one.
    package typealias Entry = (key: RowKey, versions: [RecordVersion])

    /// Which records a page lists.
    package struct Selection: Sendable {
        let isDeletedOnly: Bool
        let limit: Int
        let shown: @Sendable ([RecordVersion]) -> [RecordVersion]

        /// `shown` gives those of a record's versions that the reader may see. A record without any is left out.
        package init(isDeletedOnly: Bool, limit: Int, shown: @escaping @Sendable ([RecordVersion]) -> [RecordVersion]) {
            self.isDeletedOnly = isDeletedOnly
            self.limit = limit
            self.shown = shown
        }
    }

    /// A page searches so much of the history at most. One busy record may fill all of that.
    private static let maxSearchedBytes: Int64 = 16 << 20
    /// A page reads the versions of so many records at most. The reader may see none of them.
    private static let maxReadCount: Int = 1_000

    /// May be empty although more follow.
    package private(set) var entries: [Entry] = []
    /// The place in the history at which the next page begins; `nil` at the end.
    package private(set) var next: Int64?

    /// Reads the page that begins at the place `start`, within one snapshot. Changes before the time `oldest` do not count.
    fileprivate init(
        of collection: String, _ selection: Selection, from start: Int64, oldest: Int64, maxBytes: Int,
        on reader: Reader,
        of node: NodeID
    ) throws(StoreError) {
        let history = try HistoryReader(collection, on: reader, of: node)
        let table: String = HistoryTables.table(of: collection)
        let end: Int64 = max(
            try reader.connection.lastPlace(in: collection, upTo: oldest - 1),
            try reader.connection.integer("SELECT min(place) - 1 FROM \(table)"))
        let upper: Int64 = min(start, try reader.connection.integer("SELECT max(place) FROM \(table)"))
        let lower: Int64 = max(end, upper - Self.maxSearchedBytes)
        // The notes have no versions, so a search for deletes reads few pages.
        let changes: String =
            selection.isDeletedOnly
            ? "\(HistoryTables.notes(of: collection)) CROSS JOIN \(table) AS change USING (place, at)"
            : "\(table) AS change"
        let rows = try Statement(
            """
            SELECT place, id FROM \(changes)
              WHERE place > \(lower) AND place <= \(upper) \(selection.isDeletedOnly ? "AND tombstone NOTNULL" : "")
                AND NOT EXISTS (SELECT 1 FROM \(table) WHERE id = change.id AND place > change.place)
              ORDER BY place DESC
            """, on: reader.connection)
        var readCount: Int = 0
        var bytes: Int = 0
        while try rows.step() {
            guard entries.count < selection.limit, readCount < Self.maxReadCount,
                bytes < maxBytes
            else {
                next = rows.integer(0)
                return
            }
            readCount += 1
            guard let key = rows.validText(1).flatMap({ RowKey(collection: collection, id: $0) }) else { continue }
            let versions: [RecordVersion] = try history.versions(
                of: key, from: oldest, before: nil, limit: 2, maxBytes: .max
            ).versions
            bytes += versions.compactMap(\.record).reduce(0) { $0 + Item.record($1).byteCount }
            let shown: [RecordVersion] = selection.shown(versions)
            if !shown.isEmpty { entries.append((key, shown)) }
        }
        next = lower > end ? lower : nil
    }
}

extension Store {
    /// A page for a collection that keeps a history. `start` is the `next` of the page before.
    package func recentChanges(
        of collection: String, _ limits: HistoryLimits, _ selection: RecentChanges.Selection, from start: Int64?,
        maxBytes: Int
    ) async throws(StoreError) -> RecentChanges {
        let oldest: Int64 = wallMilliseconds - limits.milliseconds
        return try await readers.read(.list) { [nodeID] (reader) throws(StoreError) in
            try reader.snapshot { () throws(StoreError) in
                try RecentChanges(
                    of: collection, selection, from: start ?? .max, oldest: oldest, maxBytes: maxBytes, on: reader,
                    of: nodeID)
            }
        }
    }
}
