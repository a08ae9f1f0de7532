package import Transport

/// A node's time has stepped forward. The expiries that it had set by the slow time move with it.
package struct ExpiryShift: Hashable, Sendable {
    /// Stamps may lead the time by this much.
    private static let leadMilliseconds: Int64 = 6_000

    /// The node's time from which its writes count.
    package let since: Int64
    /// The slow time at the step. A record that had expired by then has had its whole life.
    package let before: Int64
    /// The size of the step.
    package let milliseconds: Int64

    /// All are milliseconds.
    package init(since: Int64, before: Int64, milliseconds: Int64) {
        self.since = since
        self.before = before
        self.milliseconds = milliseconds
    }

    /// The record with its later expiry; `nil`: it stays. The write has the least stamp, so that it beats no renewal
    /// which this node has not seen.
    package func applied(to record: UserRecord, by node: NodeID, _ terms: WriteTerms, at wall: WallReading)
        -> UserRecord?
    {
        guard let end = record.expiresAtMilliseconds, end > before, !record.isDeleted,
            let written = record.fields.shown(UserRecord.expiryName)?.stamp, written.origin == node,
            case let time = written.time.milliseconds, time >= since,
            time < before + milliseconds || wall.lead(of: written.time) > Self.leadMilliseconds
        else { return nil }
        let later = FieldValue(.timestamp(milliseconds: min(end + milliseconds, Row.createdRange.upperBound)))
        let pin: [RecordWrite.Value] = record.isExpiryPinned ? [(UserRecord.expiryPinName, .null)] : []
        let stamp = Stamp(time: record.latestStamp.time.successor, origin: node)
        return try? record.applying(FieldChanges([(UserRecord.expiryName, later)] + pin), at: stamp, terms)
    }
}
