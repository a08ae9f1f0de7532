internal import ACSReplicatedData

/// Finds records by the fields of a `key`. Most have the id that is derived from it, but an import, SQL or an earlier
/// declaration may have given them another.
extension Transaction {
    /// The writes with their `UniqueKey.candidates`: rows of the table, and the records of earlier ones among them.
    /// While a table or its index is missing, clients go on writing with derived ids alone, and an import has to wait.
    mutating func addingKeyCandidates(to writes: [RecordWrite], mode: RecordWrite.Mode) throws(StoreError)
        -> [RecordWrite]
    {
        guard writes.indices.contains(where: { writes[$0].uniqueKey != nil }) else { return writes }
        var result: [RecordWrite] = writes
        var firstWrites: [String: [[FieldValue]: RowKey]] = [:]
        var deleteCount: Int = 0
        for (index, write) in writes.enumerated() {
            if write.action == .delete { deleteCount += 1 }
            guard let values = write.uniqueKey?.values, case let name = write.key.collection else { continue }
            // One row may be the write's own, and each delete may have ended another.
            guard try hasKeyIndex(name),
                let ids = try state.tables.live[name]?.ids(
                    with: values, aliveAt: wallReading.milliseconds, upTo: deleteCount + 2)
            else {
                if mode == .separate { throw .tableChanges(name: name) }
                continue
            }
            var candidates: [RowKey] = ids.compactMap { RowKey(collection: name, id: $0) }
            for key in candidates { try takeEdit(of: key) }
            let unique: [FieldValue] = values.map { $0.value }
            if let first = firstWrites[name]?[unique] {
                candidates.append(first)
            } else {
                firstWrites[name, default: [:]][unique] = write.key
            }
            result[index].uniqueKey?.candidates = candidates.filter { $0 != write.key }
        }
        return result
    }

    /// A collection whose other indexes have found no room may still have that of its key.
    private func hasKeyIndex(_ name: String) throws(StoreError) -> Bool {
        guard state.tables.postponed.unindexed.contains(name) else { return true }
        guard let layout = state.tables.live[name]?.layout, let index = layout.allIndexes.first(where: layout.findsKey)
        else { return false }
        let named: String = layout.name(ofIndex: index).literalForSQL
        return try database.connection.integer("SELECT count(*) FROM sqlite_schema WHERE name = \(named)") > 0
    }
}
