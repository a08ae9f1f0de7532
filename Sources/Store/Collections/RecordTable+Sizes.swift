internal import ACSReplicatedData

/// Measures collections. Each call is one short read.
extension RecordTable {
    /// A pass over all records in the order of the file, so a cold disk reads it without seeks.
    struct SizePass: Sendable {
        /// The totals so far. Records of other collections are skipped.
        var sizes: [String: CollectionSize]
        /// The id of the last record that was read.
        var lastID: Int64 = .min
        /// The greatest id at the first step. Later records are left out, so the pass ends under any load.
        var endID: Int64?
        /// The `record_size` of collections. It can make a record with few entries crowded.
        var recordBytes: [String: Int] = [:]
        /// The crowded records of the last read, of any collection.
        var crowded: [RowKey] = []

        var isDone: Bool { lastID == endID }
    }

    /// One read ends at either limit.
    private static let sizeStep: (recordCount: Int, bytes: Int) = (2_000, 4 << 20)

    /// The size of a record, and its encoding if it can be crowded: an entry takes more than four bytes, and a crowded
    /// record more than a quarter of its `record_size`. SQLite knows the length of a blob without reading it.
    private static func sizeColumns(recordBytes: Int? = nil) -> String {
        let least: Int = min(4 * CollectionSize.crowdedEntryCount, (recordBytes ?? .max) / 4)
        return "length(bytes), CASE WHEN length(bytes) > \(least) THEN bytes END"
    }

    /// `nil`: the collection is too large for one read.
    static func size(of collection: String, _ connection: borrowing Connection) throws(StoreError) -> CollectionSize? {
        let rows: Statement = try Statement(
            "SELECT \(sizeColumns()) FROM acs_records WHERE extern_id > ?1 || '/' AND extern_id < ?1 || '0'",
            on: connection)
        try rows.bind(collection, at: 1)
        var size: CollectionSize = CollectionSize()
        while try rows.step() {
            guard size.recordCount < sizeStep.recordCount, size.bytes < sizeStep.bytes else { return nil }
            size.addRecord(bytes: Int(rows.integer(0)), entryCount: rows.recordOrNil(1)?.entryCount ?? 0)
        }
        return size
    }

    /// The pass after one more read.
    static func advance(_ start: SizePass, _ connection: borrowing Connection) throws(StoreError) -> SizePass {
        var pass: SizePass = start
        pass.crowded = []
        if pass.endID == nil { pass.endID = try connection.integer("SELECT max(id) FROM acs_records") }
        let endID: Int64 = pass.endID ?? 0
        let rows: Statement = try Statement(
            """
            SELECT \(sizeColumns(recordBytes: pass.recordBytes.values.min())), id,
              substr(extern_id, 1, instr(extern_id, '/') - 1), extern_id FROM acs_records
              WHERE id > ?1 AND id <= ?2 ORDER BY id
            """, on: connection)
        try rows.bind([pass.lastID, endID])
        var (readCount, readBytes): (Int, Int) = (0, 0)
        while try rows.step() {
            let (bytes, record, name): (Int, UserRecord?, String) = (
                Int(rows.integer(0)), rows.recordOrNil(1), rows.text(3)
            )
            pass.sizes[name]?.addRecord(bytes: bytes, entryCount: record?.entryCount ?? 0)
            var limits: RecordLimits = .standard
            limits.contentBytes = pass.recordBytes[name]
            if record?.isCrowded(under: limits) == true {
                pass.crowded.append(RowKey(.record, ByteString(rows.text(4))))
            }
            pass.lastID = rows.integer(2)
            (readCount, readBytes) = (readCount + 1, readBytes + bytes)
            guard readCount < sizeStep.recordCount, readBytes < sizeStep.bytes else { return pass }
        }
        pass.lastID = endID
        return pass
    }
}

extension Statement {
    /// `nil` for NULL, and for a damaged record.
    fileprivate borrowing func recordOrNil(_ column: Int32) -> UserRecord? {
        guard !isNull(column), let row = decodedRecord(column) else { return nil }
        return row.record
    }
}
