internal import ACSReplicatedData

/// The limit for one owner's records. It is judged within the transaction, so parallel creates cannot pass it together.
extension Transaction {
    /// The outcomes up to the first create that exceeds its quota, which is rejected; `nil`: there is none.
    func outcomesOverQuota(_ writes: [RecordWrite], _ plan: RecordPlan<StoredRow>)
        throws(StoreError) -> [RecordOutcome]?
    {
        guard !plan.rows.isEmpty, writes.indices.contains(where: { writes[$0].quota != nil }) else { return nil }
        // By collection. All writes of a plan are those of one caller.
        var counts: [String: Int] = [:]
        var created: Set<RowKey> = []
        for (index, outcome) in plan.outcomes.enumerated() {
            guard let quota = writes[index].quota, case let key = writes[index].key else { continue }
            let change: Int
            if case .created = outcome {
                change = 1
                created.insert(key)
            } else if outcome == .deleted, case let old = try record(key)?.row.record,
                created.contains(key) || old?[quota.owner.name] == quota.owner.value
            {
                change = -1
            } else {
                continue
            }
            if counts[key.collection] == nil {
                counts[key.collection] = try count(
                    of: quota.owner, in: key.collection, upTo: quota.count + writes.count)
            }
            counts[key.collection, default: 0] += change
            guard change > 0, counts[key.collection, default: 0] > quota.count else { continue }
            return plan.outcomes[..<index] + [.rejected(FieldRejection(quota.owner.name, .overQuota(quota.count)))]
        }
        return nil
    }

    private func count(
        of owner: RecordWrite.Value, in name: String, upTo limit: Int
    )
        throws(StoreError) -> Int
    {
        guard let layout = state.tables.live[name]?.layout,
            let column = layout.fields.first(where: { $0.storedName == owner.name })
        else { throw .tableChanges(name: name) }
        let alive: String = layout.hasExpiry ? " AND coalesce(\(CollectionLayout.Column.expiresAt.quoted) > ?2, 1)" : ""
        let select: Statement = try .init(
            "SELECT count(*) FROM (SELECT 1 FROM \(layout.quoted) WHERE \(column.quoted) = ?1\(alive) LIMIT ?3)",
            on: database.connection)
        try select.bind([column.content(of: owner.value), Timestamp.format(wallReading.milliseconds), Int64(limit)])
        return try select.step() ? Int(select.integer(0)) : 0
    }
}
