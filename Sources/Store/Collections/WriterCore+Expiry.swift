internal import ACSReplication
internal import Transport

extension WriterCore {
    /// Moves `reportedExpiry` towards the present, and reports what readers see by that. Returns whether more may follow.
    func reportExpiries() throws(StoreError) -> Bool {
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
        var found = try database.rows.records.expiring(after: last, upTo: now)
        // Lists show a waiting renewal, so its record must not be reported as gone.
        if state.tableWork.editCount > 0, !found.isEmpty {
            let keys: [RowKey] = found.compactMap { $0.record?.encoded.key }
            try? transact { (transaction) throws(StoreError) in for key in keys { try transaction.takeEdit(of: key) } }
            found = try database.rows.records.expiring(after: last, upTo: now)
            guard found.compactMap({ $0.record?.encoded.key }) == keys else { return true }
        }
        context.reportedExpiry = found.last?.place ?? ExpiryPlace(milliseconds: now)
        for (_, row) in found { changes.note(from: row?.item, to: nil) }
        return !found.isEmpty
    }
}
