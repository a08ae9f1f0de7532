/// The records that wait for a sweep to compact them. It is in memory only: a record that it lacks enters with its next
/// change.
package struct CompactionQueue: Sendable {
    /// Further records are left out. Crowded ones may take as many places again.
    package static let maxCount: Int = 16_384

    /// The wall time that a sweep has to reach for each record.
    private var times: [RowKey: Int64] = [:]
    /// The least of them, as of the last `settle`.
    package private(set) var earliest: Int64?
    private var isEarliestGone: Bool = false

    /// An empty queue.
    package init() {}

    /// Notes the stored version of a record; `nil`: there is none.
    package mutating func note(_ record: UserRecord?, for key: RowKey, _ compaction: Compaction) {
        guard let record, let time = record.compactionTime(compaction) else { return remove(key) }
        guard times[key] != time else { return }
        remove(key)
        guard times.count < (record.isCrowded ? 2 : 1) * Self.maxCount else { return }
        times[key] = time
        earliest = min(earliest ?? time, time)
    }

    /// The records for a sweep up to this time.
    package func due(upTo time: Int64) -> [RowKey] { times.filter { $0.value <= time }.keys.sorted() }

    /// Takes a due record out, and returns the version to store, if that pays. All that any replica has written up to
    /// `milliseconds` must be in `record`.
    package mutating func compact(
        _ record: UserRecord?, for key: RowKey, upTo milliseconds: Int64, _ compaction: Compaction
    )
        -> UserRecord?
    {
        guard let record, record.compactionTime(compaction) ?? .max <= milliseconds else {
            note(record, for: key, compaction)
            return nil
        }
        remove(key)
        return record.compacted(upTo: HybridTime(milliseconds: milliseconds, counter: .max), compaction)
    }

    /// Updates `earliest`. Call this once for each transaction.
    package mutating func settle() {
        if isEarliestGone { earliest = times.values.min() }
        isEarliestGone = false
    }

    private mutating func remove(_ key: RowKey) {
        if !times.isEmpty, times.removeValue(forKey: key) == earliest { isEarliestGone = true }
    }
}
