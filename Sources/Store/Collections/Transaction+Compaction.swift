internal import ACSReplication

/// The sweep's work on counters and sets. `CompactionQueue` has its rules.
extension Transaction {
    /// One transaction ends at either limit.
    private static let compactionStep: (recordCount: Int, bytes: Int) = (256, 1 << 20)

    var compaction: Compaction { state.admitsDeltasVersion(context) ? context.configuration.compaction() : .off }

    var sweepCompaction: Compaction { compaction.applied(to: state.fence.state.roster) }

    /// Compacts the first of these records, and returns the others.
    mutating func compact(_ keys: ArraySlice<RowKey>, upTo time: Int64) throws(StoreError) -> ArraySlice<RowKey> {
        let rule: Compaction = sweepCompaction
        var rest: ArraySlice<RowKey> = keys
        var bytes: Int = 0
        while keys.count - rest.count < Self.compactionStep.recordCount, bytes < Self.compactionStep.bytes,
            let key = rest.popFirst()
        {
            try takeEdit(of: key)
            let old: StoredRow? = try row(key)
            bytes += old?.encoded.bytes.count ?? 0
            if let new = context.compactions.compact(old?.encoded.record, for: key, upTo: time, rule) {
                try writeLocal(EncodedRow(new), over: old)
            }
        }
        return rest
    }
}
