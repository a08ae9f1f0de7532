internal import ACSReplicatedData

/// The sweep's work on counters and sets. `CompactionQueue` has its rules.
extension Transaction {
    /// One transaction ends at either limit.
    private static let compactionStep: (recordCount: Int, bytes: Int) = (256, 1 << 20)

    var compaction: Compaction { context.configuration.compaction() }

    var limits: RecordLimits { context.configuration.compaction().limits }

    private func sweepCompaction(of key: RowKey) -> Compaction {
        var rule: Compaction = compaction.applied(to: state.gc.state.roster)
        let name: String = key.collection
        if let most = collections.first(where: { $0.name == name })?.recordBytes { rule.limits.contentBytes = most }
        return rule
    }

    /// A quick look for each write. Most records have neither notes nor a limit in reach.
    func mayNeedSweep(_ record: UserRecord) -> Bool {
        guard !record.entries.isEmpty else { return false }
        return record.hasNotes || record.entryCount >= limits.crowdedCount
            || collections.contains { $0.recordBytes != nil }
    }

    /// Tells the sweep of the stored version of a record, once the transaction is committed. `nil`: there is none.
    mutating func noteForSweep(_ record: UserRecord?, for key: RowKey) {
        changes.compactions.append(CompactionQueue.Place(of: record, for: key, sweepCompaction(of: key)))
    }

    /// Compacts the first of these records, and returns the others.
    mutating func compact(_ keys: ArraySlice<RowKey>, upTo time: Int64) throws(StoreError) -> ArraySlice<RowKey> {
        var rest: ArraySlice<RowKey> = keys
        var bytes: Int = 0
        while keys.count - rest.count < Self.compactionStep.recordCount, bytes < Self.compactionStep.bytes,
            let key = rest.popFirst()
        {
            try takeEdit(of: key)
            let old: StoredRow? = try row(key)
            bytes += old?.encoded.bytes.count ?? 0
            let (place, new): (CompactionQueue.Place, UserRecord?) = CompactionQueue.sweep(
                old?.encoded.record, for: key, upTo: time, sweepCompaction(of: key))
            changes.compactions.append(place)
            if let new { try writeLocal(EncodedRow(new), over: old) }
        }
        return rest
    }
}
