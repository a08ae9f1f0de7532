internal import ACSReplicatedData
internal import Transport

extension Transaction: FencedRows {
    func tombstones(of kind: RowKey.Kind, upTo time: HybridTime, _ take: (EncodedRow) -> Bool) throws(StoreError) {
        try database.rows.tombstones(of: kind, upTo: time, take)
    }

    /// See `Store.collectAlone`.
    mutating func collectAlone(age: Duration, as nodeID: NodeID) throws(StoreError) -> Bool {
        let state = state.fence.state
        guard state.roster.replicas.allSatisfy({ $0.nodeID == nodeID }) else {
            _ = try collect(.survey(age: age))
            return false
        }
        guard case .selected(let selection) = try collect(.select(age: age)),
            let proposal = selection.proposal(after: state, by: nodeID)
        else { return false }
        _ = try collect(.collect(proposal, selection.ticket))
        return selection.isFull
    }

    /// See `Store.releaseRescued`.
    mutating func releaseRescued(_ keys: [RowKey], restores: Bool) throws(StoreError) -> Int {
        changes.hasRescuedChanged = true
        return try keys.count { (key) throws(StoreError) in
            guard let item = try database.connection.rescued(key.kind, from: key.text.string, maxBytes: 1).first,
                item.key == key
            else { return false }
            if restores, try !restore(item) { return false }
            try Statement(RowTables.deleteRescued(of: key.kind), on: database.connection).run(key.text.string)
            return true
        }
    }

    /// Returns `false` if the key exists.
    private mutating func restore(_ item: Item) throws(StoreError) -> Bool {
        switch item {
        case .todo(let todo):
            var create = TodoWrite(.create, .externID(todo.externID), text: todo.text, isCompleted: todo.isCompleted)
            create.createdAtMilliseconds = todo.createdAtMilliseconds
            if case .created = try write(create) { return true } else { return false }
        case .record(let record):
            try takeEdit(of: record.key)
            guard try row(record.key)?.encoded.record?.isAlive(at: wallReading.milliseconds) != true else {
                return false
            }
            var create = RecordWrite(.restore, record.key, record.values)
            create.pinsExpiry = record.isExpiryPinned
            create.createdAtMilliseconds = record.createdAtMilliseconds
            return try !write([create], mode: .atomic).contains(where: \.isFailure)
        }
    }
}

extension Connection {
    func rescuedCount() throws(StoreError) -> Int { Int(try integer(RowTables.rescuedCount)) }
}
