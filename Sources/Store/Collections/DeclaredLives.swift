internal import ACSReplicatedData
internal import Transport

/// The times to live of all collections, and how far the stored records have followed them. The file has them in
/// `acs_lives`: a row for each period, and one without `until` for the present time to live.
struct DeclaredLives: Sendable {
    /// By collection. A log stays while its collection is not declared.
    private(set) var logs: [String: TimeToLiveLog] = [:]
    /// The records that end after this place may still lack their longer life; `nil`: none does.
    private(set) var place: ExpiryPlace?
    private(set) var isSaved: Bool = true
    /// The least `earliestEnd` of the logs.
    private var earliestEnd: Int64?

    var lifeExtension: LifeExtension {
        place.map { .ofStoredRecords(from: $0.milliseconds) } ?? (earliestEnd == nil ? .ofNoRecords : .ofArrivals)
    }

    /// `nil` if no record of any collection gets a longer life.
    func log(for key: RowKey) -> TimeToLiveLog? { earliestEnd == nil ? nil : logs[key.collection] }

    /// See `TimeToLiveLog.change` and `TimeToLiveLog.respect`.
    mutating func change(
        _ collection: String, to new: TimeToLive, wanted: TimeToLive? = nil, at time: Int64, now: Int64
    ) {
        let old: TimeToLiveLog? = logs[collection]
        var log: TimeToLiveLog = old ?? TimeToLiveLog(new, since: now)
        log.change(to: new, at: time, now: now)
        if let wanted { log.respect(wanted) }
        guard log != old else { return }
        logs[collection] = log
        isSaved = false
        earliestEnd = logs.values.compactMap(\.earliestEnd).min()
        if log.earliestEnd != nil { beginPass() }
    }

    /// For a table with expiries whose time to live the file does not tell. Any declared expiry counts as too early.
    mutating func noteRemoval(ofUnknown collection: String, at time: Int64, now: Int64) {
        guard logs[collection] == nil else { return }
        logs[collection] = TimeToLiveLog(.milliseconds(1), since: 0)
        change(collection, to: .never, at: time, now: now)
    }

    /// A transaction has saved `done`, and has extended the lives up to its place.
    mutating func noteCommit(of done: DeclaredLives) {
        guard logs == done.logs else { return }
        place = done.place
        isSaved = true
    }

    /// Goes on at `next`, and saves what a start needs. A start repeats an unfinished pass.
    mutating func advance(to next: ExpiryPlace?, _ connection: borrowing Connection) throws(StoreError) {
        place = next
        guard !isSaved || next == nil else { return }
        try connection.execute(
            """
            CREATE TABLE IF NOT EXISTS acs_lives (name TEXT NOT NULL, milliseconds INTEGER, since INTEGER NOT NULL,
              until INTEGER, outgrown_at INTEGER, is_extending INTEGER NOT NULL);
            DELETE FROM acs_lives
            """)
        let insert = try Statement("INSERT INTO acs_lives VALUES (?1, ?2, ?3, ?4, ?5, ?6)", on: connection)
        let none: Int64? = nil
        for (name, log) in logs.sorted(by: { $0.key < $1.key }) {
            for period in log.periods {
                try insert.run(name, period.milliseconds, period.since, period.until, period.outgrownAt, false)
            }
            try insert.run(name, log.present == .never ? none : log.present.length, log.since, none, none, next != nil)
        }
    }

    static func read(_ connection: borrowing Connection) throws(StoreError) -> DeclaredLives {
        var lives = DeclaredLives()
        guard try connection.kind(of: "acs_lives") == "table" else { return lives }
        let rows = try Statement(
            "SELECT name, milliseconds, since, until, outgrown_at, is_extending FROM acs_lives ORDER BY rowid",
            on: connection)
        var periods: [String: [TimeToLiveLog.Period]] = [:]
        var isExtending: Bool = false
        while try rows.step() {
            let name: String = rows.text(0)
            let (life, since): (Int64, Int64) = (bounded(rows.integer(1)), bounded(rows.integer(2)))
            if rows.isNull(3) {
                lives.logs[name] = TimeToLiveLog(
                    rows.isNull(1) ? .never : .milliseconds(life), since: since, periods: periods[name] ?? [])
                isExtending = isExtending || rows.integer(5) != 0
            } else {
                periods[name, default: []].append(
                    TimeToLiveLog.Period(
                        milliseconds: life, since: since, until: bounded(rows.integer(3)),
                        outgrownAt: rows.isNull(4) ? nil : bounded(rows.integer(4))))
            }
        }
        lives.earliestEnd = lives.logs.values.compactMap(\.earliestEnd).min()
        if isExtending { lives.beginPass() }
        return lives
    }

    private mutating func beginPass() { place = earliestEnd.map { ExpiryPlace(milliseconds: $0) } }

    /// No damaged value may overflow a sum.
    private static func bounded(_ value: Int64) -> Int64 { min(max(0, value), 1 << 47) }
}
