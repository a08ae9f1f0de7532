package import Transport

/// A node's time has stepped forward, or its `WallReading.expiryLead` has grown. The expiries that it had set move with it.
package struct ExpiryShift: Hashable, Sendable {
    /// Stamps may lead the time by this much.
    private static let stampLeadMilliseconds: Int64 = 6_000

    /// The node's time from which its writes count.
    package let since: Int64
    /// The slow time at the step. A record that had expired by then has had its whole life.
    package let before: Int64
    /// The size of the step; 0: only the lead has changed.
    package let milliseconds: Int64
    /// The lead with which the expiries were set.
    private let oldLead: Int64
    /// The lead that they have afterwards.
    package let newLead: Int64

    /// All are milliseconds.
    package init(since: Int64, before: Int64, milliseconds: Int64, oldLead: Int64 = 0, newLead: Int64 = 0) {
        self.since = since
        self.before = before
        self.milliseconds = milliseconds
        self.oldLead = oldLead
        self.newLead = newLead
    }

    /// The record with its later expiry; `nil`: it stays. The write has the least stamp, so that it beats no renewal
    /// which this node has not seen.
    package func applied(to record: UserRecord, by node: NodeID, _ terms: WriteTerms, at wall: WallReading)
        -> UserRecord?
    {
        let distance: Int64 = milliseconds + newLead - oldLead
        // Without a step, no stamp tells the writes before the change from those just after it. A longer life does less harm.
        let changedAt: Int64 = before + (milliseconds > 0 ? milliseconds : Self.stampLeadMilliseconds)
        guard distance > 0, let end = record.expiresAtMilliseconds, end > before + oldLead, !record.isDeleted,
            let written = record.fields.shown(UserRecord.expiryName)?.stamp, written.origin == node,
            case let time = written.time.milliseconds, time >= since,
            time < changedAt || wall.lead(of: written.time) > Self.stampLeadMilliseconds
        else { return nil }
        let later = FieldValue(.timestamp(milliseconds: min(end + distance, Row.createdRange.upperBound)))
        let note: [RecordWrite.Value] = record.expiryNote.map { [$0.register] } ?? []
        let stamp = Stamp(time: record.latestStamp.time.successor, origin: node)
        return try? record.applying(FieldChanges([(UserRecord.expiryName, later)] + note), at: stamp, terms)
    }
}
