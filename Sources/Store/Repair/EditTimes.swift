internal import ACSReplicatedData

/// The table `acs_times`: when other programs have written which row, for todos and records alike. Triggers fill it. It
/// only dates the writes that `ChangeLog` and `acs_edits` name, so a write without a time loses nothing.
final class EditTimes {
    /// The latest writes to one row, in milliseconds since 1970 by this machine's clock.
    struct Times {
        fileprivate(set) var deleted: Int64?
        fileprivate(set) var inserted: Int64?
        /// The changes since the insert, by the place of their column.
        fileprivate(set) var updated: [Int: Int64] = [:]
        /// The value to which an insert or a NULL has last set a counter, by the place of its column.
        fileprivate(set) var starts: [Int: Start] = [:]
        /// Whether the last write was a delete.
        fileprivate(set) var isGone: Bool = false
        fileprivate(set) var last: Int64?

        /// When the column got its value.
        func of(column: Int) -> Int64? { updated[column] ?? inserted ?? last }
    }

    /// A write that has set a counter. Later updates are increments.
    struct Start {
        let count: Int64
        let at: Int64
        let isInsert: Bool
    }

    /// `what` is `insert`, `delete`, or a digit for each column: 1 if an update has changed it. A write that sets counters
    /// adds a row such as `counters 0=5 3=`, with the place and value of each counter. The table has no key, since the
    /// conflict clause of a write overrides those in its triggers.
    static let install: String = """
        CREATE TABLE IF NOT EXISTS acs_times (collection, record_id, at, what);
        CREATE INDEX IF NOT EXISTS acs_times_by_row ON acs_times (collection, record_id);
        """
    private static let now: String = "CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER)"

    private let select: Statement

    init(on connection: borrowing Connection) throws(StoreError) {
        select = try Statement(
            "SELECT at, what FROM acs_times WHERE collection = ?1 AND record_id = ?2 ORDER BY rowid", on: connection)
    }

    func times(in table: String, key: String) throws(StoreError) -> Times {
        defer { select.reset() }
        try select.bind([table, key])
        var times: Times = Times()
        var followsInsert: Bool = false
        while try select.step() {
            let (time, what): (Int64, String) = (select.integer(0), select.text(1))
            (times.last, times.isGone) = (time, what == "delete")
            switch what {
            case "delete": times.deleted = time
            case "insert": (times.inserted, times.updated, times.starts) = (time, [:], [:])
            case _ where what.hasPrefix("counters "):
                for pair in what.split(separator: " ").map({
                    $0.split(separator: "=", omittingEmptySubsequences: false)
                }) where pair.count == 2 {
                    guard let place = Int(pair[0]), followsInsert || pair[1].isEmpty else { continue }
                    times.starts[place] = Start(count: Int64(pair[1]) ?? 0, at: time, isInsert: followsInsert)
                }
            default:
                for (place, digit) in what.utf8.enumerated() where digit == UInt8(ascii: "1") {
                    times.updated[place] = time
                }
            }
            followsInsert = what == "insert"
        }
        return times
    }

    static func clear(_ table: String, _ connection: borrowing Connection) throws(StoreError) {
        try Statement("DELETE FROM acs_times WHERE collection = ?1", on: connection).run(table)
    }

    /// The statement of a trigger that notes a write. `key` and `what` are expressions, and `source` is the rest of their
    /// SELECT.
    static func note(in table: String, key: String, what: String, _ source: String = "") -> String {
        "INSERT INTO acs_times SELECT '\(table)', \(key), \(now), \(what)\(source);\n"
    }

    /// The bodies of the triggers after each kind of write. A change of the key is a delete and an insert.
    static func notes(in table: String, key: String, columns: [String]) -> [(write: String, body: String)] {
        let (old, new): (String, String) = ("OLD.\(key)", "NEW.\(key)")
        let digits: String = columns.map { " || (OLD.\($0) IS NOT NEW.\($0))" }.joined()
        let update: String =
            note(in: table, key: old, what: "'delete'", " WHERE \(old) IS NOT \(new)")
            + note(in: table, key: new, what: "CASE WHEN \(old) IS NOT \(new) THEN 'insert' ELSE ''\(digits) END")
        return [
            ("insert", note(in: table, key: new, what: "'insert'")), ("update", update),
            ("delete", note(in: table, key: old, what: "'delete'")),
        ]
    }
}

extension HybridClock {
    /// A time for a write that another program has made at `milliseconds`; `nil`: now. It follows `stored`, but not this
    /// clock, which is later than the write after a crash, or after other such writes.
    mutating func time(ofEditAt milliseconds: Int64?, _ wall: WallReading, after stored: HybridTime) -> HybridTime {
        guard let milliseconds else { return next(wall, after: stored) }
        var past: HybridClock = HybridClock(bound: .zero)
        let time: HybridTime = past.next(wall.forEdit(madeAt: milliseconds), after: stored)
        observe(time, at: wall)
        return time
    }
}
