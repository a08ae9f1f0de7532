internal import ACSReplicatedData
internal import Transport

/// Adds to the table `acs_rescued`. The latest copy of a record has the record's key as its `extern_id`. An earlier copy
/// has a suffix that sorts it behind that, so the copies of a record are neighbours, the latest first.
final class RescuedRecords {
    private let find: Statement
    private let move: Statement
    private let put: Statement

    init(on connection: borrowing Connection) throws(StoreError) {
        find = try Statement(
            "SELECT old.bytes, new.bytes FROM acs_records new JOIN acs_rescued old USING (extern_id) WHERE new.id = ?1",
            on: connection)
        move = try Statement("UPDATE OR REPLACE acs_rescued SET extern_id = ?2 WHERE extern_id = ?1", on: connection)
        put = try Statement(
            "REPLACE INTO acs_rescued SELECT extern_id, bytes FROM acs_records WHERE id = ?1", on: connection)
    }

    /// Copies the row of `acs_records` with this id. An earlier copy stays, unless the new one has all its values.
    func add(_ id: Int64) throws(StoreError) {
        if let old = try displaced(by: id) {
            let age: String = String(~old.header.latestStamp.time.rawValue | 1 << 63, radix: 16)
            try move.run(old.key.text.string, "\(old.key.text.string)\u{1}\(age)\(String(old.version, radix: 16))")
        }
        try put.run(id)
    }

    /// The latest copy of that row's record, if it has a value that the row lacks.
    private func displaced(by id: Int64) throws(StoreError) -> EncodedRow? {
        defer { find.reset() }
        try find.bind(id, at: 1)
        guard try find.step(), let old = find.decodedRecord(0), let values = old.record?.values else { return nil }
        let new: UserRecord? = find.decodedRecord(1)?.record
        return values.contains { new?[$0.name] != $0.value } ? old : nil
    }
}

extension Connection {
    /// The rescued copies of a record, the latest first, each with its `extern_id`. At most `limit`.
    func rescuedCopies(of key: RowKey, limit: Int = .max) throws(StoreError) -> [(place: String, record: UserRecord)] {
        let select = try Statement(
            "SELECT bytes, extern_id FROM acs_rescued WHERE extern_id >= ?1 AND extern_id < ?2 ORDER BY extern_id",
            on: self)
        try select.bind([key.text.string, key.text.string + "\u{2}"])
        var copies: [(place: String, record: UserRecord)] = []
        while copies.count < limit, try select.step() {
            guard let place = select.validText(1), let record = select.decodedRecord(0)?.record, record.key == key
            else { continue }
            copies.append((place, record))
        }
        return copies
    }
}
