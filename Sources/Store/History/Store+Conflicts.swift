package import ACSReplicatedData

/// The conflicts of one record.
extension Store {
    /// The stored conflicts that nobody has dismissed, as far as `indexConflicts` has read them. Read from memory.
    package var openConflictCount: Int { rows.shared.conflictIndex.count }

    /// About `maxBytes` of the own records of a record's conflicts after `last`, the latest conflict first. Empty at the end.
    package func conflicts(of key: RowKey, after last: RowKey?, maxBytes: Int) async throws(StoreError) -> [Item] {
        try await indexConflicts()
        let index: ConflictIndex = rows.shared.conflictIndex
        return try await readers.read(.list) { [time = wallMilliseconds] (reader) throws(StoreError) in
            var page: [Item] = []
            var bytes: Int = 0
            try reader.conflicts(of: key, after: last, in: index) { own in
                guard own.isAlive(at: time) else { return true }
                page.append(.record(own))
                bytes += Item.record(own).byteCount
                return bytes < maxBytes
            }
            return page
        }
    }

    /// Reads the conflicts that the file had at its opening, or after its last repair. Concurrent calls share the work, and
    /// later ones read nothing.
    package func indexConflicts() async throws(StoreError) {
        let index: ConflictIndex = rows.shared.conflictIndex
        while case let start = index.progress, !start.isComplete {
            try await readers.read(.list) { (reader) throws(StoreError) in
                let page: [Item] = try reader.connection.items(
                    of: .collection(Conflict.collection), after: start.last, maxBytes: 1 << 20)
                index.add(page, after: start)
            }
        }
    }
}
