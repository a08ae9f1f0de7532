/// The records that wait for a sweep to compact them. It is in memory only: a record that it lacks enters with its next
/// change.
package struct CompactionQueue: Sendable {
    /// Further records are left out.
    package static let maxCount: Int = 16_384

    /// The wall time that a sweep has to reach for each record.
    private var times: [RowKey: Int64] = [:]
    /// The least of them, as of the last `settle`.
    package private(set) var earliest: Int64?
    private var isEarliestGone: Bool = false

    /// An empty queue.
    package init() {}

    /// Notes the stored version of a record; `nil`: there is none. A record that waits already keeps its time.
    package mutating func note(_ record: UserRecord?, for key: RowKey, _ compaction: @autoclosure () -> Compaction) {
        // The first note changes a record's `ETag`, so only a client's write adds it.
        guard let record, record.hasNotes, record.isWorthCompacting(compaction()) else { return remove(key) }
        guard times[key] == nil, times.count < Self.maxCount else { return }
        let time: Int64 = record.latestStamp.time.milliseconds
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
        remove(key)
        guard let record else { return nil }
        let time = HybridTime(milliseconds: milliseconds, counter: .max)
        if record.isWorthCompacting(compaction, upTo: time), let new = record.compacted(upTo: time, compaction) {
            return new
        }
        if record.latestStamp.time > time { note(record, for: key, compaction) }
        return nil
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
