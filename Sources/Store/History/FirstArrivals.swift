/// The table `acs_arrivals`: the times that rows of the histories had before a shift dated them anew. A `ChangeCursor`
/// knows a row by that time. The first shift makes the table. `collection` is a valid name.
///
/// Release 0.7.0 leaves the table alone, so an entry counts only if it has the present time of its row.
enum FirstArrivals {
    /// The last row of a history up to this place, with the time that it had first; `nil`: there is none.
    static func lastMark(in collection: String, upTo place: Int64, _ connection: borrowing Connection)
        throws(StoreError) -> ChangeFeed.Mark?
    {
        let time: String = try exists(connection) ? firstTime(in: collection) : "at"
        let row = try Statement(
            """
            SELECT place, \(time) FROM \(HistoryTables.table(of: collection)) AS change
              WHERE place <= \(place) ORDER BY place DESC LIMIT 1
            """, on: connection)
        return try row.step() ? ChangeFeed.Mark(place: row.integer(0), arrival: row.integer(1)) : nil
    }

    /// Call this before the rows that meet `condition` get the time `newTime`. Both are SQL.
    static func note(
        in collection: String, where condition: String, newTime: String, _ connection: borrowing Connection
    )
        throws(StoreError)
    {
        let rows: String = "FROM \(HistoryTables.table(of: collection)) AS change WHERE \(condition)"
        guard try connection.integer("SELECT 1 \(rows)") == 1 else { return }
        try connection.execute(
            """
            CREATE TABLE IF NOT EXISTS acs_arrivals (name TEXT, place INTEGER, at INTEGER NOT NULL,
              first_at INTEGER NOT NULL, PRIMARY KEY (name, place)) WITHOUT ROWID;
            REPLACE INTO acs_arrivals SELECT '\(collection)', place, \(newTime), \(firstTime(in: collection)) \(rows)
            """)
    }

    /// The history loses its rows up to this place.
    static func forget(_ collection: String, upTo place: Int64 = .max, _ connection: borrowing Connection)
        throws(StoreError)
    {
        guard try exists(connection) else { return }
        try connection.execute("DELETE FROM acs_arrivals WHERE name = '\(collection)' AND place <= \(place)")
    }

    private static func exists(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        try connection.kind(of: "acs_arrivals") == "table"
    }

    /// SQL for the row `change`.
    private static func firstTime(in collection: String) -> String {
        """
        coalesce((SELECT first_at FROM acs_arrivals
          WHERE name = '\(collection)' AND place = change.place AND at = change.at), change.at)
        """
    }
}
