internal import ACSReplicatedData
internal import Transport

/// A client's writes of records. `RecordWriter` has their rules.
extension Transaction: RecordWriter {
    /// The records that the writes of one transaction touch. Beyond that it fails, and its requests are tried apart.
    private static let maxTransactionBytes = 128 << 20

    /// Carries out the writes in order. See `RecordWrite.maxTouchedBytes`. Separate writes take no `key`, and their
    /// outcomes end with the part: see `writePart`.
    mutating func write(_ asked: [RecordWrite], mode: RecordWrite.Mode, key: IdempotencyKey? = nil) throws(StoreError)
        -> [RecordOutcome]
    {
        guard mode == .separate else { return try writeTogether(prepare(asked, mode: mode), mode: mode, key: key) }
        var outcomes: [RecordOutcome] = []
        try writePart { (transaction) throws(StoreError) in
            let run: ArraySlice<RecordWrite> = asked[outcomes.count...].prefix(MultiRowStatement.rowsPerRun)
            outcomes += try transaction.write(run: Array(run))
            return outcomes.count < asked.count
        }
        return outcomes
    }

    /// Separate writes. New records share one `INSERT`.
    private mutating func write(run asked: [RecordWrite]) throws(StoreError) -> [RecordOutcome] {
        let run: [RecordWrite] = try prepare(asked, mode: .separate)
        guard run.allSatisfy(\.alwaysCreates), try database.rows.areNew(run.map(\.key), database.connection) else {
            return try writeTogether(run, mode: .separate, key: nil)
        }
        let created: [(RecordOutcome, EncodedRow?)] = try run.map { (write) throws(StoreError) in
            try plan(write, over: nil)
        }
        let rows: [EncodedRow] = created.compactMap(\.1)
        try touch(rows.reduce(0) { $0 + $1.bytes.count })
        try insert(rows[...], from: .client)
        return created.map(\.0)
    }

    @inline(__always)
    private mutating func writeTogether(_ writes: [RecordWrite], mode: RecordWrite.Mode, key: IdempotencyKey?)
        throws(StoreError) -> [RecordOutcome]
    {
        let plan: RecordPlan<StoredRow> = try plan(writes, mode: mode, key: key)
        if let refused = try outcomesOverQuota(writes, plan) { return refused }
        return try store(plan)
    }

    /// See `Store.forecast`.
    mutating func forecast(_ asked: [RecordWrite]) throws(StoreError) -> WriteForecast {
        let writes: [RecordWrite] = try prepare(asked, mode: .dryRun)
        let plan: RecordPlan<StoredRow> = try plan(writes, mode: .separate)
        let replaced: [EncodedRow] = plan.rows.compactMap { $0.old?.encoded }.filter { $0.record?.isDeleted == false }
        return WriteForecast(outcomes: plan.outcomes, replacedBytes: replaced.reduce(0) { $0 + $1.bytes.count })
    }

    /// Takes over the edits by SQL of the writes' records, and finds the records that may have their keys.
    @inline(__always)
    private mutating func prepare(_ asked: [RecordWrite], mode: RecordWrite.Mode) throws(StoreError) -> [RecordWrite] {
        // A dry run must not use the last room.
        if state.tableWork.editCount > 0, mode != .dryRun || !isShortOfRoom {
            for index in asked.indices { try takeEdit(of: asked[index].key) }
        }
        if mode != .dryRun { try extendLives(before: asked) }
        return try addingKeyCandidates(to: asked, mode: mode)
    }

    private mutating func store(_ plan: RecordPlan<StoredRow>) throws(StoreError) -> [RecordOutcome] {
        try touch(plan.touchedBytes)
        for (old, new) in plan.rows { try writeLocal(new, over: old) }
        displacedVersions += plan.displaced
        // A full record may never change again, and the last start has emptied the queue.
        for index in plan.outcomes.indices {
            guard let key = plan.outcomes[index].compactable else { continue }
            let record: UserRecord? = try row(key)?.encoded.record
            noteForSweep(record, for: key)
        }
        return plan.outcomes
    }

    private mutating func touch(_ bytes: Int) throws(StoreError) {
        changes.touchedBytes += bytes
        guard changes.touchedBytes > Self.maxTransactionBytes else { return }
        throw .tooLarge(bytes: changes.touchedBytes, limit: Self.maxTransactionBytes)
    }

    func record(_ key: RowKey) throws(StoreError) -> (stored: StoredRow, row: EncodedRow)? {
        try row(key).map { ($0, $0.encoded) }
    }

    func row(of stored: StoredRow) -> EncodedRow { stored.encoded }

    func tooLarge(bytes: Int, limit: Int) -> StoreError { .tooLarge(bytes: bytes, limit: limit) }
}
