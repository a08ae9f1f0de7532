internal import ACSReplicatedData

/// Totals over the records of one collection. Expired records count until they are swept.
package struct CollectionSize: Sendable, Equatable {
    /// From this many entries of counters and sets on, a record is crowded: it should be compacted.
    package static let crowdedEntryCount: Int = RecordLimits.standard.crowdedCount

    /// Without tombstones.
    package var recordCount: Int = 0
    /// The encodings of the records, without the collection's table, indexes and history.
    package var bytes: Int = 0
    /// The crowded records.
    package var crowdedCount: Int = 0
    /// The entries of the most crowded record; 0: none is crowded.
    package var mostEntryCount: Int = 0

    mutating func addRecord(bytes: Int, entryCount: Int) {
        recordCount += 1
        self.bytes += bytes
        guard entryCount >= Self.crowdedEntryCount else { return }
        crowdedCount += 1
        mostEntryCount = max(mostEntryCount, entryCount)
    }
}
