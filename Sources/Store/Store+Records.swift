package import ACSReplication

/// The records of collections.
extension Store {
    /// Whether the file has ever held a record. Read from memory.
    package var hasRecords: Bool { rows.shared.hasRecords }

    /// Number of records in all collections, declared or not, without tombstones. Read from memory.
    package var recordCount: Int { rows.shared.read { index, _ in index.recordCount } }

    /// Grows with each commit, before its writes are acknowledged. Read from memory.
    package var commitCount: Int { rows.shared.commitCount }

    /// For each declared collection, the values that have another type than their field. Read from memory.
    package var mistypedCounts: [String: Int] { rows.shared.mistypedCounts }

    /// The first few tables in the file that keep rows of other programs which the node has set aside.
    package var asideTables: [String] { rows.shared.asideTables }

    /// `nil`: there is no such record, or it has expired.
    package func record(_ key: RowKey) async throws(StoreError) -> EncodedRow? {
        let row = try await readers.read(.short) { (reader) throws(StoreError) in try reader.record(key) }
        return row?.record?.isAlive(at: wallMilliseconds) == true ? row : nil
    }

    /// The records of a collection, declared or not, in the order of their ids: about `maxBytes` of them. Empty at the end.
    package func records(in collection: String, afterID id: String?, maxBytes: Int) async throws(StoreError)
        -> [EncodedRow]
    {
        try await readers.read(.list) { [time = wallMilliseconds] (reader) throws(StoreError) in
            try reader.connection.records(in: collection, afterID: id, maxBytes: maxBytes, at: time)
        }
    }

    /// One snapshot of a declared collection. Throws `cancelled` after `timeLimit`.
    package func page(_ query: RecordQuery, timeLimit: Duration) async throws(StoreError) -> RecordQuery.Page {
        try await readers.read(.list) { [query = hidingExpired(query)] (reader) throws(StoreError) in
            try reader.page(query, timeLimit: timeLimit)
        }
    }

    /// The number of records that meet the query's conditions. Throws `cancelled` after `timeLimit`.
    package func count(_ query: RecordQuery, timeLimit: Duration) async throws(StoreError) -> Int {
        try await readers.read(.list) { [query = hidingExpired(query)] (reader) throws(StoreError) in
            try reader.count(query, timeLimit: timeLimit)
        }
    }

    /// Carries out the writes in order, in one transaction. Throws `recordsNotAdmitted`: see `StoreConfiguration.admitsRecords`.
    package func write(_ writes: [RecordWrite], mode: RecordWrite.Mode = .atomic) async throws(StoreError)
        -> [RecordOutcome]
    {
        try await write(.records(writes, mode: mode))
    }

    /// The records that this node has set aside as a guest, in the order of their keys. Empty at the end.
    package func rescuedRecords(after key: RowKey?, maxBytes: Int) async throws(StoreError) -> [EncodedRow] {
        try await readers.read(.list) { (reader) throws(StoreError) in
            try reader.rescuedRecords(after: key, maxBytes: maxBytes)
        }
    }

    /// Takes records out of the rescued ones, and returns their number: the named ones, or all for `nil`. With `restores`
    /// each is created again, as a new write of this node; one whose key exists stays. After an error some may be done.
    package func releaseRescuedRecords(_ keys: [RowKey]?, restores: Bool) async throws(StoreError) -> Int {
        if let keys {
            return try await write(arrival: wallClock().milliseconds) { (core) throws(StoreError) in
                try core.rows.releaseRescued(keys, restores: restores, core.database.connection)
            }
        }
        var (count, last) = (0, RowKey?.none)
        while true {
            let page = try await rescuedRecords(after: last, maxBytes: 64 << 10).map(\.key)
            guard let next = page.last else { return count }
            count += try await releaseRescuedRecords(page, restores: restores)
            last = next
        }
    }
}
