internal import ACSReplicatedData

/// Items in the order of their keys, for exports.
package enum ItemSource: Equatable, Sendable {
    case todos
    /// The records of a collection, declared or not.
    case collection(String)
    /// What this node has set aside as a guest: first the todos, with the ids that they had, and then the records.
    case rescued
}

extension Connection {
    /// The items after `last` that live at that wall time, until they take about `maxBytes`. Empty at the end.
    func items(of source: ItemSource, after last: RowKey?, maxBytes: Int, at time: Int64 = .min) throws(StoreError)
        -> [Item]
    {
        // The least key that is greater.
        let start: String = last.map { $0.text.string + "\0" } ?? ""
        switch source {
        case .todos: return try items(RowTables.valuesFromKey, [start], maxBytes) { $0.todo().map(Item.todo) }
        case .collection(let name):
            // The digit follows the slash.
            return try items(RecordTable.inKeyRange, [last == nil ? name + "/" : start, name + "0"], maxBytes) {
                $0.verifiedRecord(in: .records)?.record.flatMap { $0.isAlive(at: time) ? .record($0) : nil }
            }
        case .rescued:
            guard last?.kind != .record else { return try rescued(.record, from: start, maxBytes: maxBytes) }
            let todos: [Item] = try rescued(.todo, from: start, maxBytes: maxBytes)
            return todos.isEmpty ? try rescued(.record, from: "", maxBytes: maxBytes) : todos
        }
    }

    /// The rescued items of one kind, from the key with this text on.
    func rescued(_ kind: RowKey.Kind, from start: String, maxBytes: Int) throws(StoreError) -> [Item] {
        let first = RowKey(kind, ByteString(start))
        return try items(RowTables.rescuedFromKey(of: kind), [start], maxBytes) {
            guard kind == .record else { return $0.todo().map(Item.todo) }
            // The earlier copies of the record before `start` follow it: see `RescuedRecords`.
            return $0.decodedRecord(0)?.record.flatMap { $0.key < first ? nil : .record($0) }
        }
    }

    /// The key is in the second column. The rescued copies of a record are on one page.
    private func items(_ sql: String, _ keys: [String], _ maxBytes: Int, _ read: (borrowing Statement) -> Item?)
        throws(StoreError) -> [Item]
    {
        let select: Statement = try Statement(sql, on: self)
        try select.bind(keys)
        var (items, bytes): ([Item], Int) = ([], 0)
        while try select.step() {
            // The next call could not find its place by a key that is no text.
            guard select.type(1) == .text, select.validText(1) != nil, let item = read(select) else { continue }
            guard bytes < maxBytes || item.key == items.last?.key else { break }
            items.append(item)
            bytes += item.byteCount
        }
        return items
    }
}

extension Reader {
    /// Some milliseconds.
    private static let maxTestedKeyCount: Int = 65_536

    /// See `Store.records(of:after:maxBytes:whereID:)`.
    func records(
        of collection: String, after start: RowKey?, maxBytes: Int, at time: Int64,
        whereID isWanted: (UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) -> (items: [Item], next: RowKey?) {
        let keys: Statement = try Statement(RecordTable.keysInRange, on: connection)
        try keys.bind([start?.text.string ?? collection + "/", collection + "0"])
        var (items, bytes, count): ([Item], Int, Int) = ([], 0, 0)
        let prefixBytes: Int = collection.utf8.count + 1
        while try keys.step() {
            count += 1
            let isMatch: Bool = keys.withRawBytes(0) {
                isWanted(UnsafeRawBufferPointer(rebasing: $0.dropFirst(prefixBytes)))
            }
            guard isMatch || count >= Self.maxTestedKeyCount, let text = keys.validText(0) else { continue }
            let key = RowKey(.record, ByteString(text))
            if isMatch, let record = try record(key)?.record, record.isAlive(at: time) {
                items.append(.record(record))
                bytes += Item.record(record).byteCount
            }
            if bytes >= maxBytes || count >= Self.maxTestedKeyCount { return (items, key) }
        }
        return (items, nil)
    }
}
