internal import ACSReplicatedData

extension Connection {
    /// Stores what `change` gives for each sound record and tombstone, and returns their number. `nil` leaves one as it
    /// is. Only stamps may change. The caller clears the saved tree.
    func rewriteRecords(_ change: (UserRecord) -> UserRecord?) throws(StoreError) -> Int {
        let (table, lookup) = (try RecordTable(on: self), try RowLookup(on: self))
        var references: [RowReference] = []
        for space in [RowSpace.records, .recordTombstones] {
            let rows = try RowScanner(space, .all, on: self)
            while try rows.next() {
                if rows.verifiedRow()?.record.flatMap(change) != nil { references.append(rows.reference) }
            }
        }
        for reference in references {
            guard let record = try lookup.verifiedRow(reference)?.record.flatMap(change) else { continue }
            _ = try table.store(EncodedRow(record), at: reference)
        }
        return references.count
    }
}
