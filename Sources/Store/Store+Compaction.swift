internal import ACSReplicatedData

extension Store {
    /// Reads all records, and has the sweep compact the crowded ones. A full record may never change again, and so would
    /// not enter the `CompactionQueue`.
    package func findCrowdedRecords() async throws(StoreError) {
        var pass = RecordTable.SizePass(sizes: [:])
        for layout in try await chore({ $0.state.tables.declared }) where !layout.sets.isEmpty {
            pass.recordBytes[layout.name] = layout.recordBytes
        }
        while !pass.isDone, !Task.isCancelled {
            let began: ContinuousClock.Instant = .now
            pass = try await readers.read(.walk) { [pass] (reader) throws(StoreError) in
                try RecordTable.advance(pass, reader.connection)
            }
            for key in pass.crowded {
                try await write { (transaction) throws(StoreError) in
                    let record: UserRecord? = try transaction.row(key)?.encoded.record
                    transaction.noteForSweep(record, for: key)
                }
            }
            if !pass.isDone { try? await Pace.rest(since: began) }
        }
    }
}
