internal import ACSReplication
internal import Transport

extension RowWriter: FencedRows {
    func tombstones(upTo time: HybridTime, _ take: (EncodedRow) -> Bool) throws(StoreError) {
        try table.tombstones(upTo: time, take)
    }

    /// See `Store.collectAlone`.
    func collectAlone(age: Duration, as nodeID: NodeID) throws(StoreError) -> Bool {
        let state = fence.state
        guard state.roster.replicas.allSatisfy({ $0.nodeID == nodeID }),
            case .selected(let selection) = try collect(.select(age: age)),
            let proposal = selection.proposal(after: state, by: nodeID)
        else { return false }
        _ = try collect(.collect(proposal, selection.ticket))
        return selection.isFull
    }

    /// Takes the named todos out of `rescued`, and returns their number. With `restores` each is created again; one whose
    /// key exists stays.
    func releaseRescued(
        _ externIDs: [String], restores: Bool, _ connection: borrowing Connection
    ) throws(StoreError) -> Int {
        let select = try Statement(RowTable.rescuedByKey, on: connection)
        let delete = try Statement(RowTable.deleteRescued, on: connection)
        var count = 0
        for externID in externIDs {
            try select.bind(externID, at: 1)
            let found = try select.step() ? select.todo() : nil
            select.reset()
            guard let todo = found else { continue }
            if restores,
                case .exists = try create(
                    ByteString(todo.externID), ByteString(todo.text), isCompleted: todo.isCompleted,
                    atMilliseconds: todo.createdAtMilliseconds)
            {
                continue
            }
            try delete.run(todo.id)
            count += 1
        }
        noteRescuedChange()
        return count
    }

    /// The same for records.
    func releaseRescued(_ keys: [RowKey], restores: Bool, _ connection: borrowing Connection) throws(StoreError) -> Int
    {
        let select = try Statement(RecordTable.rescuedByKey, on: connection)
        let delete = try Statement(RecordTable.deleteRescued, on: connection)
        var count = 0
        for key in keys {
            try select.bind(key.text.string, at: 1)
            let found = try select.step() ? select.decodedRecord(0)?.record : nil
            select.reset()
            guard let record = found else { continue }
            var create = RecordWrite(.create, key, record.fields.map { ($0.name, $0.value) })
            create.createdAtMilliseconds = record.createdAtMilliseconds
            if restores, try write([create], mode: .atomic).contains(where: \.isFailure) { continue }
            try delete.run(key.text.string)
            count += 1
        }
        noteRescuedChange()
        return count
    }
}

extension Connection {
    func rescuedCount() throws(StoreError) -> Int {
        Int(try integer(RowTable.rescuedCount) + integer(RecordTable.rescuedCount))
    }
}
