internal import ACSReplication
internal import Transport

/// The end of records with a time to live.
extension Transaction {
    /// Replaces some of the records that expired up to `time` by tombstones. Returns where to go on; `nil` at the end.
    mutating func sweep(after start: ExpiryPlace, upTo time: Int64) throws(StoreError) -> ExpiryPlace? {
        let found = try expiringAfterEdits(after: start, upTo: time)
        // The index has no checksum, so the record itself decides.
        for case (_, let old?) in found {
            guard let record = old.encoded.record, !record.isAlive(at: time) else { continue }
            try writeLocal(EncodedRow(record.swept(by: nodeID)), over: old)
        }
        return found.last?.place
    }

    /// As `RecordTable.expiring`, but first takes over the waiting edits of these records, which may renew them.
    mutating func expiringAfterEdits(after start: ExpiryPlace, upTo time: Int64) throws(StoreError)
        -> [(place: ExpiryPlace, record: StoredRow?)]
    {
        let found: [(place: ExpiryPlace, record: StoredRow?)] = try database.rows.records.expiring(
            after: start, upTo: time)
        guard state.tableWork.editCount > 0 else { return found }
        return try found.map { (place, old) throws(StoreError) in
            guard let key = old?.encoded.key else { return (place, nil) }
            try takeEdit(of: key)
            return (place, try row(key).flatMap { $0.item == nil ? nil : $0 })
        }
    }
}
