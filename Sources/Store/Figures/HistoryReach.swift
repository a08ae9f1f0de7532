/// How far back the history of a collection is complete on this node.
package struct HistoryReach: Sendable, Equatable {
    /// An undo can go back this far. At most `declaredSeconds`.
    package let seconds: Int
    /// The value of `history`.
    package let declaredSeconds: Int
    /// The kept versions, as `history_size` counts them.
    package let bytes: Int
    /// Whether `history_size` is the reason for a shorter reach than declared. A young history is short too.
    package let isCutShort: Bool
}

extension Connection {
    /// Reads only the two ends of the history. A place is the running total of bytes, its own row included.
    func historyReach(of collection: String, _ limits: HistoryLimits, at now: Int64) throws(StoreError) -> HistoryReach
    {
        let table: String = HistoryTables.table(of: collection)
        let bytes: Int64 = try integer(
            """
            SELECT (SELECT max(place) FROM \(table)) - place + \(HistoryTables.rowOverheadBytes)
              + 2 * length(CAST(id AS BLOB)) + coalesce(length(replaced), 0) + coalesce(length(tombstone), 0)
              FROM \(table) LEFT JOIN \(HistoryTables.notes(of: collection)) USING (place, at) ORDER BY place LIMIT 1
            """)
        let since: Int64 = try integer(
            "SELECT coalesce(max(complete_since), \(now)) FROM acs_histories WHERE name = '\(collection)'")
        let reach: Int64 = now - min(now, max(since, now - limits.milliseconds))
        return HistoryReach(
            seconds: Int(reach / 1_000), declaredSeconds: Int(limits.milliseconds / 1_000), bytes: Int(bytes),
            isCutShort: bytes >= limits.bytes && reach < limits.milliseconds)
    }
}
