internal import ACSReplicatedData
internal import Transport

/// The end of records with a time to live.
extension Transaction {
    /// Takes over the waiting edits of some of the records that expire up to `time`. Returns where to go on; `nil` at the end.
    mutating func takeRenewals(after start: ExpiryPlace, upTo time: Int64) throws(StoreError) -> ExpiryPlace? {
        let found = try database.rows.records.expiring(after: start, upTo: time)
        for case (_, let listed?) in found { try takeEdit(of: listed.encoded.key) }
        return found.last?.place
    }

    /// Moves some of the expiries, the latest first, so that none comes twice. Returns where to go on; `nil` at the end.
    mutating func shiftExpiries(_ shift: ExpiryShift, after start: ExpiryPlace) throws(StoreError) -> ExpiryPlace? {
        let found = try database.rows.records.expiring(after: start, upTo: shift.before, isDescending: true)
        for case (_, let listed?) in found {
            let key: RowKey = listed.encoded.key
            try takeEdit(of: key)
            guard let old = try row(key), let record = old.encoded.record,
                let moved = shift.applied(to: record, by: nodeID, terms(for: key), at: wallReading)
            else { continue }
            try writeLocal(EncodedRow(moved), over: old)
        }
        if found.isEmpty, shift.milliseconds > 0 { try state.history.shift(by: shift, database.connection) }
        return found.last?.place
    }

    /// Replaces some of the records that expired up to `time` by tombstones. Returns where to go on; `nil` at the end.
    mutating func sweep(after start: ExpiryPlace, upTo time: Int64) throws(StoreError) -> ExpiryPlace? {
        let found = try database.rows.records.expiring(after: start, upTo: time)
        for case (_, let listed?) in found {
            try takeEdit(of: listed.encoded.key)
            // An edit may have renewed it, and the index has no checksum. So the record itself decides.
            guard let old = state.tableWork.editCount > 0 ? try row(listed.encoded.key) : listed,
                let record = old.encoded.record, !record.isDeleted, !record.isAlive(at: time)
            else { continue }
            try writeLocal(EncodedRow(record.swept(by: nodeID)), over: old)
        }
        return found.last?.place
    }
}
