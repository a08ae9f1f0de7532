/// A row of `acs_feeds`: what a `ChangeCursor` needs of a history besides its rows. See DESIGN.md, "The change feed".
struct ChangeFeed {
    /// A row of the history. A file that went back in time and grew again has none with the same place and time.
    struct Mark: Equatable, Sendable {
        var place: Int64
        /// The time that the row had first: see `FirstArrivals`.
        var arrival: Int64
    }

    /// Random. It changes whenever records have changed without a row.
    let generation: Int64
    /// The last row that was trimmed. Later rows have greater places, also if the history has been empty.
    let trimmed: Mark

    /// `nil`: the collection has no history in this file.
    static func read(of collection: String, _ connection: borrowing Connection) throws(StoreError) -> ChangeFeed? {
        guard try connection.kind(of: "acs_feeds") == "table" else { return nil }
        let row = try Statement(
            """
            SELECT generation, trimmed_place, trimmed_at, feed.complete_since = history.complete_since
              FROM acs_feeds AS feed JOIN acs_histories AS history USING (name) WHERE name = ?1
            """, on: connection)
        try row.bind(collection, at: 1)
        guard try row.step() else { return nil }
        // An open gap counts as a generation of its own, until `reconcile` begins the next.
        let generation: Int64 = row.isTrue(3) ? row.integer(0) : ~row.integer(0)
        return ChangeFeed(
            generation: generation, trimmed: Mark(place: row.integer(1), arrival: row.integer(2)))
    }
}

/// The writer's part. `collection` is a valid name.
extension ChangeFeed {
    /// Nothing reads `shifted_by`. The tables of existing files have it.
    static let install: String = """
        CREATE TABLE IF NOT EXISTS acs_feeds (name TEXT PRIMARY KEY, generation INTEGER NOT NULL,
          trimmed_place INTEGER NOT NULL, trimmed_at INTEGER NOT NULL, shifted_by INTEGER NOT NULL,
          complete_since INTEGER) WITHOUT ROWID
        """

    /// Run this after each change of `acs_histories.complete_since` that leaves cursors valid. Any other change of that
    /// column is a gap, or the work of an older release.
    static let keepCursors: String =
        "UPDATE acs_feeds SET complete_since = (SELECT complete_since FROM acs_histories WHERE name = acs_feeds.name)"

    /// The place after which an empty history goes on.
    static func trimmedPlace(of collection: String) -> String {
        "(SELECT trimmed_place FROM acs_feeds WHERE name = '\(collection)')"
    }

    /// Makes all cursors of the collection invalid.
    static func endCursors(of collection: String) -> String {
        "UPDATE acs_feeds SET generation = random() WHERE name = '\(collection)'"
    }

    /// Call this before the history loses its rows up to this place.
    static func noteTrimming(of collection: String, upTo place: Int64, _ connection: borrowing Connection)
        throws(StoreError)
    {
        guard let last = try FirstArrivals.lastMark(in: collection, upTo: place, connection) else { return }
        try Statement("UPDATE acs_feeds SET trimmed_place = ?1, trimmed_at = ?2 WHERE name = ?3", on: connection)
            .run(last.place, last.arrival, collection)
        try FirstArrivals.forget(collection, upTo: place, connection)
    }

    /// Begins a generation for each of these histories that is new, has had a gap, or was trimmed or numbered anew by an older
    /// release. Forgets all other histories. Call this after the gaps are closed, and pass their histories as `broken`.
    static func reconcile(_ collections: [String], broken: [String], _ connection: borrowing Connection)
        throws(StoreError)
    {
        guard try connection.kind(of: "acs_feeds") == "table" else { return }
        try connection.execute("DELETE FROM acs_feeds WHERE name NOT IN (SELECT name FROM acs_histories)")
        for name in collections {
            let isSound: Int64 = try connection.integer(
                """
                SELECT 1 FROM acs_feeds JOIN acs_histories USING (name, complete_since) WHERE name = '\(name)'
                  AND NOT EXISTS (SELECT 1 FROM \(HistoryTables.table(of: name)) WHERE place <= trimmed_place)
                """)
            guard isSound != 1 || broken.contains(name) else { continue }
            try connection.execute(
                """
                REPLACE INTO acs_feeds SELECT name, random(), 0, 0, 0, complete_since FROM acs_histories
                  WHERE name = '\(name)'
                """)
        }
    }
}
