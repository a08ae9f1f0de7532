/// The records that wait for a sweep to compact them. It is in memory only: a record that it lacks enters with its next
/// change, or when it refuses a write.
package struct CompactionQueue: Sendable {
    /// Where one version of a record belongs. A store notes it once that version is committed.
    package struct Place: Sendable {
        fileprivate let key: RowKey
        /// The wall time that a sweep has to reach; `nil`: the record does not wait.
        fileprivate let time: Int64?
        fileprivate let isCrowded: Bool

        /// `nil`: the key has no record.
        package init(of record: UserRecord?, for key: RowKey, _ compaction: Compaction) {
            self.key = key
            time = record?.compactionTime(compaction)
            isCrowded = time != nil && record?.isCrowded(under: compaction.limits) == true
        }
    }

    /// Further records are left out. Crowded ones may take as many places again.
    package static let maxCount: Int = 16_384

    private var times: [RowKey: Int64] = [:]
    /// The least time that a record waits for.
    package private(set) var earliest: Int64?

    package init() {}

    /// Moves the records to these places, in order.
    package mutating func note(_ places: [Place]) {
        var isEarliestGone: Bool = false
        for place in places where times[place.key] != place.time {
            if let old = times.removeValue(forKey: place.key), old == earliest { isEarliestGone = true }
            guard let time = place.time, times.count < (place.isCrowded ? 2 : 1) * Self.maxCount else { continue }
            times[place.key] = time
            earliest = min(earliest ?? time, time)
        }
        if isEarliestGone { earliest = times.values.min() }
    }

    /// The records for a sweep up to this time.
    package func due(upTo time: Int64) -> [RowKey] { times.filter { $0.value <= time }.keys.sorted() }

    /// The sweep of one record: its next place, and the version to store, if that pays. All that any replica has written up
    /// to `milliseconds` must be in `record`.
    package static func sweep(_ record: UserRecord?, for key: RowKey, upTo milliseconds: Int64, _ rule: Compaction)
        -> (place: Place, compacted: UserRecord?)
    {
        let place = Place(of: record, for: key, rule)
        guard place.time ?? .max <= milliseconds else { return (place, nil) }
        let time = HybridTime(milliseconds: milliseconds, counter: .max)
        return (Place(of: nil, for: key, rule), record?.compacted(upTo: time, rule))
    }
}
