internal import ACSReplicatedData
internal import Transport

/// The drops of collections that one transaction has met. See DESIGN.md, "Dropping a collection".
struct Drops {
    private static let prefix: String = "acs_drops/"

    /// The collections whose marker the transaction has written or merged.
    fileprivate var arrived: Set<String> = []
    /// The collections whose derived data may have traces of dropped records.
    var purged: Set<String> = []
    /// The answers of `lastDrop` so far.
    fileprivate var times: [String: HybridTime?] = [:]
    /// The time of a watermark that the transaction has adopted, without ever having had its tombstones.
    var missedUpTo: HybridTime?

    /// The key of the tombstone that marks a collection's drop.
    fileprivate static func marker(of collection: String) -> RowKey { RowKey(.record, ByteString(prefix + collection)) }

    /// Takes each tombstone that the transaction stores.
    mutating func note(_ tombstone: UserRecord) {
        guard tombstone.key.text.utf8.starts(with: Self.prefix.utf8) else { return }
        arrived.insert(tombstone.key.id)
        purged.insert(tombstone.key.id)
        times[tombstone.key.id] = tombstone.presence.stamp.time
    }
}

extension Transaction {
    /// The records that one step of a drop deletes.
    private var dropStepBytes: Int { min(256 << 10, bytesForLog) }

    /// See `Store.drop`. The first part is a single step, since its marker lets all nodes put their indexes aside.
    mutating func drop(_ collection: String, after last: RowKey?) throws(StoreError) -> [RowKey] {
        var keys: [RowKey] = []
        try writePart { (transaction) throws(StoreError) in
            let deleted: [RowKey] = try transaction.dropStep(collection, after: keys.last ?? last)
            keys += deleted
            return !deleted.isEmpty && last != nil
        }
        return keys
    }

    /// The marker is stamped after the deletes, but goes before them. So no node adds them to a history or a search index.
    private mutating func dropStep(_ collection: String, after last: RowKey?) throws(StoreError) -> [RowKey] {
        let end: RowKey? = try takeEdits(of: collection, after: last)
        var deletes: [(old: StoredRow, new: EncodedRow)] = []
        for found in try records(of: collection, after: last, through: end) {
            var old: StoredRow = found
            if try hasWaitingEdit(of: found.encoded.key) {
                try takeEdit(of: found.encoded.key)
                old = try row(found.encoded.key) ?? found
            }
            guard let record = old.encoded.record else { continue }
            let stamp: Stamp = try stamp(after: record.latestStamp.time)
            deletes.append((old, EncodedRow(record.deleted(at: stamp).markedByCommand)))
        }
        let marker: RowKey = Drops.marker(of: collection)
        let earlier: StoredRow? = try row(marker)
        let stamp: Stamp = try creation(after: earlier?.encoded.header.latestStamp.time, atMilliseconds: nil).1
        try writeLocal(EncodedRow(UserRecord(key: marker, presence: Register(.deleted, stamp))), over: earlier)
        for (old, new) in deletes { try writeLocal(new, over: old) }
        let keys: [RowKey] = deletes.map(\.new.key)
        // A damaged record or key would survive in silence.
        let left = try Statement(RecordTable.anyBetween, on: database.connection)
        if try left.run(last?.text.string ?? collection + "/", keys.last?.text.string ?? collection + "0") {
            throw .corrupt(path: path, reason: "a record of \(collection) cannot be found by its key")
        }
        return keys
    }

    /// The sound records for one step, in the order of their keys.
    private func records(of collection: String, after last: RowKey?, through end: RowKey?) throws(StoreError)
        -> [StoredRow]
    {
        let select = try Statement(RecordTable.inKeyRange, on: database.connection)
        // A NUL makes the least key that is greater, and the digit follows the slash.
        try select.bind([
            last.map { $0.text.string + "\0" } ?? collection + "/",
            end.map { $0.text.string + "\0" } ?? collection + "0",
        ])
        var rows: [StoredRow] = []
        var bytes: Int = 0
        while bytes < dropStepBytes, try select.step() {
            guard select.type(1) == .text, let row = select.verifiedRecord(in: .records), let record = row.record
            else { continue }
            rows.append(StoredRow(reference: RowReference(.records, select.integer(0)), encoded: row))
            bytes += Item.record(record).byteCount
        }
        return rows
    }

    /// One part of `Store.markDeletes`. Returns its last key; `nil` at the end.
    mutating func markDeletes(of collection: String, after last: String?) throws(StoreError) -> String? {
        var end: String? = last
        try writePart { (transaction) throws(StoreError) in
            end = try transaction.markStep(of: collection, after: end)
            return end != nil
        }
        return end
    }

    private mutating func markStep(of collection: String, after last: String?) throws(StoreError) -> String? {
        let next = try Statement(RecordTable.deletedKeys, on: database.connection)
        // The digit follows the slash.
        try next.bind([last ?? collection + "/", collection + "0"])
        try next.bind(Int64(max(1, dropStepBytes / 128)), at: 3)
        var texts: [String] = []
        while try next.step() { if let text = next.validText(0) { texts.append(text) } }
        next.reset()
        for key in texts.map({ RowKey(.record, ByteString($0)) }) {
            try takeEdit(of: key)
            // Without marks, a tombstone does not say which writes its delete had seen.
            guard let old = try row(key), let record = old.encoded.record, record.isDeleted, !record.marks.isEmpty,
                case let marked = record.markedByCommand, marked != record
            else { continue }
            try writeLocal(EncodedRow(marked), over: old)
        }
        return texts.last
    }

    /// Gives records to the next rows that other programs have written, so that the drop deletes them too. Returns the last
    /// key if further ones wait.
    private mutating func takeEdits(of collection: String, after last: RowKey?) throws(StoreError) -> RowKey? {
        guard state.tableWork.editCount > 0, let layout = state.tables.live[collection]?.layout else { return nil }
        let next = try Statement(
            """
            SELECT record_id FROM acs_times _t WHERE collection = ?1 AND record_id > ?2
              AND EXISTS (SELECT 1 FROM \(layout.quoted) WHERE id = _t.record_id) ORDER BY record_id
            """, on: database.connection)
        var end: RowKey? = last
        var bytes: Int = 0
        while bytes < dropStepBytes {
            try next.bind([collection, end?.id ?? ""])
            end = nil
            while end == nil, try next.step() {
                end = next.validText(0).flatMap { RowKey(collection: collection, id: $0) }
            }
            next.reset()
            guard let end else { return nil }
            try takeEdit(of: end)
            bytes += try row(end)?.item?.byteCount ?? 0
        }
        return end
    }

    /// The time of the collection's latest drop, until its marker is garbage-collected.
    mutating func lastDrop(of collection: String) throws(StoreError) -> HybridTime? {
        if let known = changes.drops.times[collection] { return known }
        let time: HybridTime? = try row(Drops.marker(of: collection))?.encoded.header.presenceStamp.time
        changes.drops.times.updateValue(time, forKey: collection)
        return time
    }

    /// Purges history and derived data of each collection whose marker has arrived, and deletes its older conflicts.
    /// Call this after all writes of a transaction.
    mutating func finishDrops() throws(StoreError) {
        guard changes.drops.missedUpTo != nil || !changes.drops.purged.isEmpty || !changes.drops.arrived.isEmpty else {
            return
        }
        if let time = changes.drops.missedUpTo {
            try state.history.noteCollectedDeletes(upTo: time, at: wallReading.milliseconds, database.connection)
            changes.drops.purged.formUnion(collections.map(\.name))
        }
        for name in changes.drops.purged.sorted() { try purgeDerivedData(of: name) }
        for name in changes.drops.arrived.sorted() {
            guard let drop = try lastDrop(of: name) else { continue }
            if try Statement(RecordTable.anyOfCollection, on: database.connection).run(name) {
                try noteLoad(of: name, isDrop: true)
            } else {
                state.tables.deferred.loads.finish(name)
            }
            try state.history.clear(name, at: wallReading.milliseconds, database.connection)
            changes.asideTables = try AsideTables.drop(of: name, database.connection)
            // A later stamp would advance the clock before the writes that wait.
            arrival = drop.milliseconds
            defer { arrival = nil }
            try database.connection.conflictRecords(of: name) { (record) throws(StoreError) in
                if Conflict.lostStamp(in: record).time <= drop { try delete(record.key) }
            }
        }
    }

    private mutating func delete(_ key: RowKey) throws(StoreError) {
        try takeEdit(of: key)
        guard let old = try row(key), let record = old.encoded.record else { return }
        let stamp: Stamp = try stamp(after: record.latestStamp.time)
        try writeLocal(EncodedRow(record.deleted(at: stamp)), over: old)
    }
}

extension UserRecord {
    /// Whether this version and its `successor` are older than a drop at this time, or that shows that the drop has ended its
    /// life. A later write to a record that has survived the drop has its history.
    func isDropped(at drop: HybridTime, by successor: UserRecord? = nil) -> Bool {
        (successor ?? self).latestStamp.time <= drop
            || successor.map { presence.stamp < $0.since && $0.since.time <= drop } == true
    }
}
