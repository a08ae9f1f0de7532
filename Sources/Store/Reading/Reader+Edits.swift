internal import ACSReplicatedData
internal import Transport

/// Reads of rows that another program has written, and that no record has yet.
extension Reader {
    /// Whether another program has written the row, and its record does not have that yet.
    func hasWaitingEdit(of key: RowKey) throws(StoreError) -> Bool {
        try prepared(EditLog.ofRow).statement.run(key.collection, key.id)
    }

    /// Like `record`, with the values of the table's row. The result is only for showing: its timestamps are not those that
    /// the writer will give.
    func editedRecord(_ key: RowKey, origin: NodeID) throws(StoreError) -> EncodedRow? {
        let stored: EncodedRow? = try record(key)
        guard let time = try EditTimes(on: connection).times(in: key.collection, key: key.id).last,
            let layout = try connection.layout(of: key.collection)
        else { return try record(key) }
        guard let row = try TableReader(layout, beside: recordByKey.statement).row(id: key.id) else { return nil }
        let created: Int64 = min(max(row.createdAt ?? time, Row.createdRange.lowerBound), Row.createdRange.upperBound)
        var clock: HybridClock = HybridClock(bound: stored?.header.latestStamp.time ?? .zero)
        let stamp: Stamp = Stamp(time: clock.next(WallReading(milliseconds: time)), origin: origin)
        let terms: WriteTerms = WriteTerms(writer: 0)
        var shown: UserRecord =
            stored?.record ?? UserRecord(creating: key, atMilliseconds: created, over: nil, at: stamp, terms)
        for (_, column, content) in row.fields where !content.isSameValue(as: shown.content(of: column)) {
            var changes: FieldChanges = FieldChanges([(column.storedName, FieldValue(content.compacted))])
            if column.kind == .set { changes.sets = [column.storedName] }
            shown = (try? shown.applying(changes, at: stamp, terms)) ?? shown
        }
        return EncodedRow(shown)
    }
}
