internal import ACSReplication
internal import Transport

/// The end of records with a time to live.
extension RowWriter {
    /// Replaces some of the records that expired up to `time` by tombstones. Returns where to go on; `nil` at the end.
    func sweep(after start: ExpiryPlace, upTo time: Int64) throws(StoreError) -> ExpiryPlace? {
        let found = try table.records.expiring(after: start, upTo: time)
        // The index has no checksum, so the record itself decides.
        for case (_, let old?) in found where !old.record.isAlive(at: time) {
            let tombstone = EncodedRow(old.record.swept(by: nodeID))
            try writeLocal(tombstone, over: old)
            changes.local.append(tombstone)
        }
        return found.last?.place
    }

    /// Moves `reportedExpiry` towards the present. Returns the changes that readers see by that, and whether more may
    /// follow. The changes are `nil` if the clock has gone back over an expiry.
    func takeExpiries() throws(StoreError) -> (changes: [RecordChange]?, hasMore: Bool) {
        let (last, now) = (reportedExpiry, wallReading.milliseconds)
        guard now >= last.milliseconds else {
            let back = try table.records.expiring(after: ExpiryPlace(milliseconds: now), upTo: last.milliseconds)
            reportedExpiry = ExpiryPlace(milliseconds: now)
            return (back.isEmpty ? [] : nil, false)
        }
        let found = try table.records.expiring(after: last, upTo: now)
        reportedExpiry = found.last?.place ?? ExpiryPlace(milliseconds: now)
        return (found.compactMap(\.record).map { RecordChange(old: $0.record, new: nil, origin: nil) }, !found.isEmpty)
    }

    /// Notes what readers see of a change. They know a record until its expiry was reported.
    func noteChange(from old: UserRecord?, to new: UserRecord?, origin: NodeID?, bytes: Int) {
        if old?.expiresAtMilliseconds ?? new?.expiresAtMilliseconds != nil { changes.hasExpiryChanged = true }
        let old = old?.isAlive(at: reportedExpiry.milliseconds - 1) == true ? old : nil
        let new = new?.isAlive(at: max(reportedExpiry.milliseconds, wallReading.milliseconds)) == true ? new : nil
        guard old != nil || new != nil else { return }
        changes.recordBytes += bytes + 256
        guard changes.recordBytes <= Self.maxReportedBytes else { return changes.records = nil }
        changes.records?.append(RecordChange(old: old, new: new, origin: origin))
    }

    /// Beyond this size a transaction reports only that any record may have changed.
    private static let maxReportedBytes: Int = 32 << 20
}
