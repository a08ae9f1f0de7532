internal import ACSReplicatedData
internal import Transport

extension WriterCore {
    /// Moves `reportedExpiry` towards the present, but not beyond `end`, and reports what readers see by that. Returns whether
    /// more may follow.
    func reportExpiries(upTo end: Int64) throws(StoreError) -> Bool {
        var changes = ItemChanges()
        defer { if !changes.isEmpty { news.onChanges(changes) } }
        let (last, now) = (context.reportedExpiry, context.wallReading.milliseconds)
        guard now >= last.milliseconds else {
            let back = try database.rows.records.expiring(
                after: ExpiryPlace(milliseconds: now), upTo: last.milliseconds)
            context.reportedExpiry = ExpiryPlace(milliseconds: now)
            // The clock has gone back over an expiry.
            if !back.isEmpty { changes.reset(.record) }
            return false
        }
        let time: Int64 = max(min(now, end), last.milliseconds)
        let found = try database.rows.records.expiring(after: last, upTo: time)
        context.reportedExpiry = found.last?.place ?? ExpiryPlace(milliseconds: time)
        for case (_, let row?) in found where !Receipt.isKey(row.encoded.key) { changes.note(from: row.item, to: nil) }
        return !found.isEmpty
    }
}
