internal import ACSReplicatedData
internal import ACSRuntime
internal import Transport

/// The end of records with a time to live.
extension Transaction {
    /// Takes over the waiting edits of some of the records that expire up to `time`. Returns where to go on; `nil` at the end.
    mutating func takeRenewals(after start: ExpiryPlace, upTo time: Int64) throws(StoreError) -> ExpiryPlace? {
        let found = try database.rows.records.expiring(after: start, upTo: time)
        for case (_, let listed?) in found { try takeEdit(of: listed.encoded.key) }
        return found.last?.place
    }

    /// Moves some of the expiries, the latest first, so that none comes twice. Returns where to go on; `nil` at the end.
    mutating func shiftExpiries(_ shift: ExpiryShift, after start: ExpiryPlace) throws(StoreError) -> ExpiryPlace? {
        let found = try database.rows.records.expiring(after: start, upTo: shift.before, isDescending: true)
        for case (_, let listed?) in found {
            let key: RowKey = listed.encoded.key
            try takeEdit(of: key)
            guard let old = try row(key), let record = old.encoded.record,
                let moved = shift.applied(to: record, by: nodeID, terms(for: key), at: wallReading)
            else { continue }
            try writeLocal(EncodedRow(moved), over: old)
        }
        if found.isEmpty, shift.milliseconds > 0 { try state.history.shift(by: shift, database.connection) }
        return found.last?.place
    }

    func log(for key: RowKey) -> TimeToLiveLog? { context.lives.update { $0.log(for: key) } }

    /// The record with its life by a longer time to live; `nil`: its end stays.
    func extended(_ record: UserRecord) -> UserRecord? {
        log(for: record.key)?.extending(record, on: nodeID, terms(for: record.key))
    }

    /// Extends the lives of some stored records, those first that would end first. Returns the state after that.
    mutating func extendStoredLives() throws(StoreError) -> DeclaredLives {
        var lives: DeclaredLives = context.lives.value
        var next: ExpiryPlace?
        if let start = lives.place {
            let found = try database.rows.records.expiring(after: start, upTo: .max)
            for case (_, let listed?) in found {
                guard let record = listed.encoded.record, lives.log(for: record.key)?.amendment(for: record) != nil
                else { continue }
                try extendLife(of: record.key)
            }
            next = found.last?.place
        }
        try lives.advance(to: next, database.connection)
        return lives
    }

    /// Extends the lives of `Changes.shortLived`. So no reader sees the end that another node has set by a former time to live.
    mutating func extendShortLives() throws(StoreError) {
        while let key = changes.shortLived.popLast() { try extendLife(of: key) }
    }

    /// While the pass is under way, a write must not take a record for expired that the pass has yet to reach.
    mutating func extendLives(before writes: [RecordWrite]) throws(StoreError) {
        guard context.lives.update({ $0.place != nil }) else { return }
        for write in writes where log(for: write.key)?.earliestEnd != nil {
            // The record's tag stays, as long as it shows.
            guard try row(write.key)?.encoded.record?.isAlive(at: wallReading.milliseconds) == false else { continue }
            try extendLife(of: write.key)
        }
    }

    private mutating func extendLife(of key: RowKey) throws(StoreError) {
        try takeEdit(of: key)
        guard let old = try row(key), let new = old.encoded.record.flatMap({ extended($0) }) else { return }
        try writeLocal(EncodedRow(new), over: old)
    }

    /// Replaces some of the records that expired up to `time` by tombstones. Returns where to go on; `nil` at the end.
    mutating func sweep(after start: ExpiryPlace, upTo time: Int64) throws(StoreError) -> ExpiryPlace? {
        let found = try database.rows.records.expiring(after: start, upTo: time)
        for case (_, let listed?) in found {
            try takeEdit(of: listed.encoded.key)
            // An edit may have renewed it, and the index has no checksum. So the record itself decides.
            guard let old = state.tableWork.editCount > 0 ? try row(listed.encoded.key) : listed,
                let record = old.encoded.record, !record.isDeleted, !record.isAlive(at: time)
            else { continue }
            try writeLocal(EncodedRow(extended(record) ?? record.swept(by: nodeID)), over: old)
        }
        return found.last?.place
    }
}
