internal import ACSReplicatedData
internal import Transport

/// The table `acs_displaced`, which has each `DisplacedVersion` for as long as the node needs it. A file gets that table with
/// the first one.
enum DisplacedVersions {
    static let table: String = "acs_displaced"
    /// Beyond this the oldest go.
    static let maxBytes: Int64 = 64 << 20
    /// An idle node removes them so much later, to spare its disk a commit for each.
    fileprivate static let delayMilliseconds: Int64 = 60_000

    private static let ofLast: String = "FROM acs_displaced ORDER BY time DESC, record DESC LIMIT 1"
    private static let isLater: String = "(time, record) > (?1, ?2)"

    /// `nil` also for a damaged one.
    static func row(_ id: DisplacedVersion.ID, _ connection: borrowing Connection) throws(StoreError) -> EncodedRow? {
        guard try exists(connection) else { return nil }
        let select = try Statement(
            "SELECT bytes, checksum FROM acs_displaced WHERE time = ?1 AND record = ?2", on: connection)
        try select.bind([id.time.rawValue, id.record.text.string])
        guard try select.step(), let row = select.decodedRecord(0) else { return nil }
        return row.key == id.record && RowChecksum.of(row) == select.integer(1) ? row : nil
    }

    /// `total` is a running total: the last row's exceeds that of any other by at least the bytes that follow that one. A
    /// version that is not the latest, as after the clock has gone back, keeps this true by raising the last total.
    fileprivate static func add(_ versions: [DisplacedVersion], _ connection: borrowing Connection) throws(StoreError) {
        try connection.execute(
            """
            CREATE TABLE IF NOT EXISTS acs_displaced (time INTEGER, record TEXT, total INTEGER NOT NULL,
              checksum INTEGER NOT NULL, bytes BLOB NOT NULL, PRIMARY KEY (time, record)) WITHOUT ROWID
            """)
        let insert: Statement = try Statement(
            """
            REPLACE INTO acs_displaced VALUES (?1, ?2, coalesce(
              (SELECT total - length(bytes) FROM acs_displaced WHERE \(isLater) ORDER BY time, record LIMIT 1),
              (SELECT total \(ofLast)) + length(?4), length(?4)), ?3, ?4)
            """, on: connection)
        let raise: Statement = try Statement(
            "UPDATE acs_displaced SET total = total + ?3 WHERE (time, record) = (SELECT time, record \(ofLast)) AND \(isLater)",
            on: connection)
        for version in versions.sorted(by: { ($0.id.time, $0.id.record) < ($1.id.time, $1.id.record) }) {
            let (time, record): (UInt64, String) = (version.id.time.rawValue, version.id.record.text.string)
            try insert.run(time, record, RowChecksum.of(version.row), Blob(bytes: version.row.bytes))
            try raise.run(time, record, Int64(version.row.bytes.count))
        }
    }

    /// Keeps only those within these milliseconds, and within `maxBytes`.
    fileprivate static func trim(to needed: Range<Int64>, _ connection: borrowing Connection) throws(StoreError) {
        let (start, end): (UInt64, UInt64) = (
            HybridTime(milliseconds: needed.lowerBound).rawValue, HybridTime(milliseconds: needed.upperBound).rawValue
        )
        try connection.execute(
            """
            DELETE FROM acs_displaced WHERE time >= \(end);
            DELETE FROM acs_displaced WHERE time < coalesce((SELECT time FROM acs_displaced
              WHERE time >= \(start) AND total > (SELECT total \(ofLast)) - \(maxBytes) ORDER BY time LIMIT 1), \(end))
            """)
    }

    fileprivate static func oldest(_ connection: borrowing Connection) throws(StoreError) -> Int64 {
        guard try exists(connection) else { return .max }
        return try connection.integer("SELECT coalesce(min(time) >> 16, \(Int64.max)) FROM acs_displaced")
    }

    fileprivate static func exists(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        try connection.kind(of: table) == "table"
    }
}

/// No row can tell them, but a node can do without them. So it starts an empty table in place of a damaged one.
extension DisplacedVersions: DerivedData {
    static func condition(tables: String) -> String { "name = '\(table)'" }

    /// `PageCheck` finds damaged pages, and `row` a damaged value.
    static func verify(_ inspection: Inspection) throws(StoreError) -> [DerivedPart] { [] }

    static func rebuild(_ part: DerivedPart, in transaction: inout Transaction) throws(StoreError) {
        try transaction.database.connection.discard(part)
        transaction.state.oldestDisplaced = nil
    }

    /// `keepDisplacedVersions` does that. A node that only may have missed a drop needs its versions most.
    static func purge(_ collection: String, in transaction: inout Transaction) throws(StoreError) {}
}

extension WriterContext {
    fileprivate var neededDisplaced: Range<Int64> {
        DisplacedVersion.neededMilliseconds(caughtUpTo: configuration.caughtUpTo(), at: wallReading)
    }
}

extension Transaction {
    /// Stores what the transaction's writes have displaced, and purges what it has dropped. Call this after all writes.
    mutating func keepDisplacedVersions() throws(StoreError) {
        let versions: [DisplacedVersion] = exchange(&displacedVersions, with: [])
        if !versions.isEmpty, hasRoomForMerges, state.gc.state.roster.hasReplica(besides: nodeID) {
            try DisplacedVersions.add(versions, database.connection)
            try DisplacedVersions.trim(to: context.neededDisplaced, database.connection)
            state.oldestDisplaced = nil
        }
        for name in changes.drops.purged where try DisplacedVersions.exists(database.connection) {
            try Statement("DELETE FROM acs_displaced WHERE record > ?1 AND record < ?2", on: database.connection)
                .run(name + "/", name + "0")
        }
    }
}

extension WriterCore {
    /// Removes the displaced versions that the node needs no more.
    func trimDisplacedVersions() throws(StoreError) {
        if state.oldestDisplaced == nil { state.oldestDisplaced = try DisplacedVersions.oldest(database.connection) }
        let needed: Range<Int64> = context.neededDisplaced
        guard let oldest = state.oldestDisplaced, oldest < needed.lowerBound - DisplacedVersions.delayMilliseconds
        else { return }
        state.oldestDisplaced = nil
        try transact { _ throws(StoreError) in try DisplacedVersions.trim(to: needed, database.connection) }
    }
}
