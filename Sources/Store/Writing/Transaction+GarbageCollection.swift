internal import ACSReplicatedData
internal import Transport

extension Transaction: CollectableRows {
    func tombstones(
        of kind: RowKey.Kind, upTo time: HybridTime, arrivals: ClosedRange<Int64>, _ take: (EncodedRow, Int64) -> Bool
    ) throws(StoreError) { try database.rows.tombstones(of: kind, upTo: time, ids: arrivals, take) }

    func lastArrival(of kind: RowKey.Kind) throws(StoreError) -> Int64 {
        try database.connection.integer("SELECT ifnull(max(id), 0) FROM \(RowSpace(kind, isDeleted: true).rawValue)")
    }

    /// See `Store.collectAlone`.
    mutating func collectAlone(age: Duration, as nodeID: NodeID) throws(StoreError) -> Bool {
        guard state.gc.state.roster.replicas.allSatisfy({ $0.nodeID == nodeID }) else {
            _ = try collect(.survey(age: age))
            return false
        }
        // A round takes only tombstones from before the last one began.
        var hasMore: Bool = false
        for _ in 0..<2 where !hasMore {
            var answer: GCAnswer = try collect(.open(Round.Plan(leader: nodeID, age: age)))
            if case .opened(_, let hasBacklog) = answer {
                hasMore = hasBacklog
                answer = try collect(.close(pageSize: Round.usualPageSize))
            }
            guard case .closed(let page, let isHalfClosed) = answer else { break }
            hasMore = hasMore || isHalfClosed || page != nil && room != nil
        }
        return hasMore
    }

    /// See `Store.releaseRescued`.
    mutating func releaseRescued(_ keys: [RowKey], restores: Bool, replaces: Bool) throws(StoreError) -> Int {
        changes.hasRescuedChanged = true
        return try keys.count { (key) throws(StoreError) in
            let copies: [(place: String, item: Item)] = try rescuedCopies(of: key, limit: restores ? 1 : .max)
            guard let latest = copies.first?.item else { return false }
            if restores, try !restore(latest, replaces: replaces) { return false }
            let delete = try Statement(RowTables.deleteRescued(of: key.kind), on: database.connection)
            for copy in copies { try delete.run(copy.place) }
            return true
        }
    }

    /// Discards those copies of these records that expired up to `now`.
    mutating func dropRescued(_ keys: Set<RowKey>, expiredUpTo now: Int64) throws(StoreError) {
        changes.hasRescuedChanged = true
        let delete = try Statement(RowTables.deleteRescued(of: .record), on: database.connection)
        for key in keys {
            for (place, record) in try database.connection.rescuedCopies(of: key)
            where !(extended(record) ?? record).isAlive(at: now) {
                try delete.run(place)
            }
        }
    }

    private func rescuedCopies(of key: RowKey, limit: Int) throws(StoreError) -> [(place: String, item: Item)] {
        guard key.kind == .todo else {
            return try database.connection.rescuedCopies(of: key, limit: limit).map { ($0.place, .record($0.record)) }
        }
        return try database.connection.rescued(.todo, from: key.text.string, maxBytes: 1).filter { $0.key == key }
            .map { (key.text.string, $0) }
    }

    /// Returns `false` if the key exists, unless it is that of a record and `replaces`.
    private mutating func restore(_ item: Item, replaces: Bool) throws(StoreError) -> Bool {
        switch item {
        case .todo(let todo):
            var create = TodoWrite(.create, .externID(todo.externID), text: todo.text, isCompleted: todo.isCompleted)
            create.createdAtMilliseconds = todo.createdAtMilliseconds
            if case .created = try write(create) { return true } else { return false }
        case .record(let record):
            try takeEdit(of: record.key)
            let exists: Bool = try row(record.key)?.encoded.record?.isAlive(at: wallReading.milliseconds) == true
            guard replaces || !exists else { return false }
            var create = RecordWrite(.restore, record.key, (extended(record) ?? record).values)
            create.emptied = record.emptied
            create.expiryNote = record.expiryNote
            create.createdAtMilliseconds = record.createdAtMilliseconds
            return try !write([create], mode: .atomic).contains(where: \.isFailure)
        }
    }
}

extension Connection {
    func rescuedCount() throws(StoreError) -> Int { Int(try integer(RowTables.rescuedCount)) }
}
