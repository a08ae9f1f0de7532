package import ACSReplicatedData

/// Exports, and the todos and records that this node has set aside as a guest.
extension Store {
    /// The number of rescued items. Read from memory.
    package var rescuedCount: Int { rows.shared.rescuedCount }

    /// About `maxBytes` of the items after this key. Empty at the end. The first part of a collection waits for its
    /// edits: see `takeWaitingEdits(of:)`.
    package func items(of source: ItemSource, after last: RowKey?, maxBytes: Int) async throws(StoreError) -> [Item] {
        if case .collection(let name) = source, last == nil, waitingEditCount > 0 {
            try await takeWaitingEdits(of: name)
        }
        return try await readers.read(.list) { [time = wallMilliseconds] (reader) throws(StoreError) in
            try reader.connection.items(of: source, after: last, maxBytes: maxBytes, at: time)
        }
    }

    /// About `maxBytes` of the collection's records whose id passes the test, which gets its UTF-8. A page may be empty before the
    /// end. `start`: the `next` of the last page.
    package func records(
        of collection: String, after start: RowKey?, maxBytes: Int,
        whereID isWanted: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool
    ) async throws(StoreError) -> (items: [Item], next: RowKey?) {
        try await readers.read(.list) { [time = wallMilliseconds] (reader) throws(StoreError) in
            try reader.records(of: collection, after: start, maxBytes: maxBytes, at: time, whereID: isWanted)
        }
    }

    /// Takes items out of the rescued ones, and returns their number: the named ones, or all for `nil`. With `restores` each
    /// is created again, as a new write of this node; one whose key exists stays. With `replaces` a record takes the place
    /// of the existing one. Of several copies of a record, a restore takes the latest, and otherwise all go. After an error
    /// some may be done.
    package func releaseRescued(_ keys: [RowKey]?, restores: Bool, replaces: Bool = false) async throws(StoreError)
        -> Int
    {
        let arrival: Int64 = wallMilliseconds
        func release(_ keys: [RowKey]) async throws(StoreError) -> Int {
            try await write(arrival: arrival) { (transaction) throws(StoreError) in
                try transaction.releaseRescued(keys, restores: restores, replaces: replaces)
            }
        }
        if let keys {
            var seen: Set<RowKey> = []
            return try await release(keys.filter { seen.insert($0).inserted })
        }
        var (count, last): (Int, RowKey?) = (0, nil)
        while case let page = try await items(of: .rescued, after: last, maxBytes: 64 << 10).map(\.key), !page.isEmpty {
            count += try await release(page.indices.filter { $0 == 0 || page[$0] != page[$0 - 1] }.map { page[$0] })
            last = page.last
        }
        return count
    }
}
