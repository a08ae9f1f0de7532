/// A row of `acs_retention`: the limits of one history, which go on holding while it is not declared.
struct HistoryRetention: Equatable {
    /// For a history that release 0.5.0 or 0.4.0 has left, whose limits are not known.
    private static let assumedMilliseconds: Int64 = 7 * 86_400_000

    let limits: HistoryLimits
    /// When the last version from the time of the declaration ages out; `nil`: the history is declared.
    var end: Int64?

    /// By collection.
    static func read(_ connection: borrowing Connection) throws(StoreError) -> [String: HistoryRetention] {
        guard try connection.kind(of: "acs_retention") == "table" else { return [:] }
        let rows = try Statement("SELECT name, milliseconds, bytes, ends_at FROM acs_retention", on: connection)
        var all: [String: HistoryRetention] = [:]
        while try rows.step() {
            all[rows.text(0)] = HistoryRetention(
                limits: HistoryLimits(milliseconds: bounded(rows.integer(1)), bytes: bounded(rows.integer(2))),
                end: rows.isNull(3) ? nil : bounded(rows.integer(3)))
        }
        return all
    }

    /// Replaces all rows.
    static func write(_ all: [String: HistoryRetention], _ connection: borrowing Connection) throws(StoreError) {
        try connection.execute(
            """
            CREATE TABLE IF NOT EXISTS acs_retention (name TEXT PRIMARY KEY, milliseconds INTEGER NOT NULL,
              bytes INTEGER NOT NULL, ends_at INTEGER) WITHOUT ROWID;
            DELETE FROM acs_retention
            """)
        let insert = try Statement("INSERT INTO acs_retention VALUES (?1, ?2, ?3, ?4)", on: connection)
        for (name, row) in all.sorted(by: { $0.key < $1.key }) {
            try insert.run(name, row.limits.milliseconds, row.limits.bytes, row.end)
        }
    }

    /// For a history without a row. The limits exceed what it holds, so that its oldest version stays for a week.
    static func assumed(for collection: String, at now: Int64, _ connection: borrowing Connection) throws(StoreError)
        -> Self
    {
        let table: String = HistoryTables.table(of: collection)
        let age: Int64 = bounded(try connection.integer("SELECT \(now) - min(at) FROM \(table)"))
        let bytes: Int64 = bounded(try connection.integer("SELECT max(place) - min(place) + 1 FROM \(table)"))
        return Self(
            limits: HistoryLimits(
                milliseconds: age + assumedMilliseconds, bytes: bytes + HistoryLimits.defaultBytes))
    }

    /// No damaged value may overflow a sum.
    private static func bounded(_ value: Int64) -> Int64 { min(max(0, value), 1 << 47) }
}
