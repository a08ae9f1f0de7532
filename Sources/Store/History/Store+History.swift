package import ACSReplication
internal import ACSRuntime
package import Transport

/// A record as this node has shown it from some moment on.
package struct RecordVersion: Sendable {
    /// Since 1970, by this node's clock. For a version that is older than the history, the time of its last write.
    package let milliseconds: Int64
    /// The node that has written it.
    package let origin: NodeID
    /// `nil` for a delete.
    package let record: UserRecord?
}

/// A record at an earlier moment and now; `nil`: there was none, or is none.
package struct PastRecord: Sendable {
    /// The record.
    package let key: RowKey
    /// At the earlier moment.
    package let then: UserRecord?
    /// At the present one.
    package let now: UserRecord?
}

/// Reads of the history. Each takes a collection that keeps one.
extension Store {
    /// Which records `past` reads.
    package enum PastSelection: Sendable {
        case one(RowKey)
        /// Some of those that have changed since, by id. Empty at the end.
        case changed(after: String?)
    }

    /// The history is kept for this long after each page of a whole collection's past.
    private static let holdMilliseconds: Int64 = 60_000

    /// The conflicts that have appeared here since the start. Read from memory.
    package var conflictCount: Int { rows.shared.conflicts.value }

    /// Up to `limit` versions, the latest first, and the cursor of the next ones.
    package func versions(of key: RowKey, _ limits: HistoryLimits, before cursor: Int64?, limit: Int, maxBytes: Int)
        async throws(StoreError) -> (versions: [RecordVersion], next: Int64?)
    {
        let oldest: Int64 = wallMilliseconds - limits.milliseconds
        return try await readers.read(.list) { (reader) throws(StoreError) in
            try reader.snapshot { () throws(StoreError) in
                try reader.versions(of: key, from: oldest, before: cursor, limit: limit, maxBytes: maxBytes)
            }
        }
    }

    /// Throws `beyondHistory` unless the node knows what it has shown at that time.
    package func past(_ selection: PastSelection, of collection: String, _ limits: HistoryLimits, at time: Int64)
        async throws(StoreError) -> [PastRecord]
    {
        let now: Int64 = wallMilliseconds
        if case .changed = selection { rows.shared.historyHeldUntil.value = now + Self.holdMilliseconds }
        let oldest: Int64 = if case .changed(after: _?) = selection { .min } else { now - limits.milliseconds }
        return try await readers.read(.list) { (reader) throws(StoreError) in
            try reader.snapshot { () throws(StoreError) in
                let reach: Int64 = try reader.connection.integer(
                    "SELECT coalesce(max(complete_since), \(now)) FROM acs_histories WHERE name = '\(collection)'")
                guard time >= max(reach, oldest) else { throw .beyondHistory(reachesTo: max(reach, oldest)) }
                return try reader.past(selection, of: collection, at: time, now: now)
            }
        }
    }
}

extension Reader {
    private static let pastPage: (count: Int, bytes: Int) = (1_000, 4 << 20)

    /// A row of the history has the time of one version, and the record of the version before.
    fileprivate func versions(of key: RowKey, from oldest: Int64, before cursor: Int64?, limit: Int, maxBytes: Int)
        throws(StoreError) -> (versions: [RecordVersion], next: Int64?)
    {
        let rows: Statement = try Statement(
            """
            SELECT replaced, checksum, place, at, origin FROM \(HistoryTables.table(of: key.collection))
              WHERE id = ?1 AND place <= ?2 ORDER BY place DESC
            """, on: connection)
        try rows.bind([key.id, cursor ?? .max])
        var (versions, bytes): ([RecordVersion], Int) = ([], 0)
        var (shown, place, end): (EncodedRow?, Int64?, Int64) = (cursor == nil ? try record(key) : nil, nil, .max)
        while try rows.step(), rows.integer(3) >= oldest {
            if rows.integer(2) != cursor {
                guard versions.count < limit, bytes < maxBytes else { return (versions, place) }
                versions.append(
                    RecordVersion(
                        milliseconds: rows.integer(3), origin: NodeID(rows.unsigned(4)), record: shown?.record))
                bytes += shown?.bytes.count ?? 0
            }
            (shown, place, end) = (try rows.replaced(), rows.integer(2), rows.integer(3))
        }
        guard let first = shown?.record else { return (versions, nil) }
        guard versions.count < limit else { return (versions, place) }
        let stamp: Stamp = first.latestStamp
        let version: RecordVersion = RecordVersion(
            milliseconds: min(stamp.time.milliseconds, end), origin: stamp.origin, record: first)
        return (versions + [version], nil)
    }

    fileprivate func past(_ selection: Store.PastSelection, of collection: String, at time: Int64, now: Int64)
        throws(StoreError) -> [PastRecord]
    {
        let table: String = HistoryTables.table(of: collection)
        let place: Int64 = try connection.lastPlace(in: collection, upTo: time)
        let firstChange: Statement = try Statement(
            "SELECT replaced, checksum FROM \(table) WHERE id = ?1 AND place > ?2 ORDER BY place LIMIT 1",
            on: connection)
        var (all, bytes): ([PastRecord], Int) = ([], 0)
        func add(_ key: RowKey) throws(StoreError) {
            defer { firstChange.reset() }
            try firstChange.bind([key.id, place])
            let present: EncodedRow? = try record(key)
            let earlier: EncodedRow? = try firstChange.step() ? firstChange.replaced() : present
            bytes += (present?.bytes.count ?? 0) + (earlier?.bytes.count ?? 0)
            all.append(
                PastRecord(
                    key: key, then: earlier?.record.flatMap { $0.isAlive(at: time) ? $0 : nil },
                    now: present?.record.flatMap { $0.isAlive(at: now) ? $0 : nil }))
        }
        switch selection {
        case .one(let key): try add(key)
        case .changed(let last):
            let ids: Statement = try Statement(
                "SELECT DISTINCT id FROM \(table) WHERE id > ?1 AND +place > ?2 ORDER BY id", on: connection)
            try ids.bind([last ?? "", place])
            while all.count < Self.pastPage.count, bytes < Self.pastPage.bytes, try ids.step() {
                if let key = ids.validText(0).flatMap({ RowKey(collection: collection, id: $0) }) { try add(key) }
            }
        }
        return all
    }
}

extension Statement {
    /// For the columns replaced and checksum; `nil`: the change was a create.
    fileprivate borrowing func replaced() throws(StoreError) -> EncodedRow? {
        guard !isNull(1) else { return nil }
        guard let row = decodedRecord(0), RowChecksum.of(row) == integer(1) else {
            throw .corrupt(path: databasePath, reason: "a version in the history of a collection has changed")
        }
        return row
    }
}
