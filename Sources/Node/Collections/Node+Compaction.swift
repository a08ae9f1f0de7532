internal import ACSNodeConfiguration
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import Logging

/// Records whose counters and sets have gathered many entries: the shares of former nodes, and removed elements.
extension Node {
    /// From this many entries on, the log warns, and a compaction of the collection takes the record.
    private static let crowdedEntryCount: Int = CollectionSize.crowdedEntryCount

    /// Compacts the record with this id. Returns whether there is one.
    package func compact(_ id: String, by rules: RecordRules, isDryRun: Bool) async throws(NodeError) -> Bool {
        guard !isDryRun else { return try await row(rules.key(id)) != nil }
        return try await write(each: [RecordWrite(.compact, try rules.key(id))], by: rules).first?.isFailure == false
    }

    /// Compacts the crowded ones of some records after `last`. `next` is `nil` at the end.
    package func compact(after last: String?, by rules: RecordRules, isDryRun: Bool) async throws(NodeError) -> (
        ids: [String], next: String?
    ) {
        let page: [Item] = try await records(of: rules.declaration.name, after: last, maxBytes: 4 << 20)
        let keys: [RowKey] = page.filter { $0.record?.entries.count ?? 0 >= Self.crowdedEntryCount }.map(\.key)
        if !isDryRun { _ = try await write(each: keys.map { RecordWrite(.compact, $0) }, by: rules) }
        return (keys.map(\.id), page.last?.key.id)
    }

    /// Warns of crowded records, for each collection once in ten minutes.
    func noteCrowding(in outcomes: [RecordOutcome]) {
        for outcome in outcomes {
            let row: EncodedRow
            switch outcome {
            case .updated(let written): row = written
            // An import need not decode its small records.
            case .created(let written) where written.bytes.count >= Self.crowdedEntryCount: row = written
            default: continue
            }
            guard let count = row.record?.entries.count, count >= Self.crowdedEntryCount,
                crowdings.update({ $0.note(row.key.collection, at: SecondTick.now) }) != nil
            else { continue }
            logger.log(
                .warning,
                "A record's counters and sets have a quarter of the entries that it can hold: run 'auto-cluster-sync compact'",
                [.collection: row.key.collection, .count: count])
        }
    }
}
