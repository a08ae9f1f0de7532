internal import ACSReplicatedData
internal import Transport

/// Reads the history of one collection, within one snapshot.
final class HistoryReader {
    private let reader: Reader
    private let collection: String
    private let node: NodeID
    /// After this time, each merge that has this node as its origin has a note.
    private let notedSince: Int64
    private let rows: Statement
    private var firstArrivals: [NodeID: Int64] = [:]

    /// A delete without a timestamp counts as later than a write of its node that arrived so long before it.
    private static let catchUpMilliseconds: Int64 = 60_000
    /// By `Item.byteCount`. A small first page keeps the first answer of an undo quick.
    private static let pastPage: (firstCount: Int, count: Int, bytes: Int) = (1_000, 16_000, 16 << 20)

    init(_ collection: String, on reader: Reader, of node: NodeID) throws(StoreError) {
        (self.reader, self.collection, self.node) = (reader, collection, node)
        let notes: String = HistoryTables.notes(of: collection)
        let notedSince: Int64
        do throws(StoreError) {
            notedSince = try reader.connection.integer("SELECT at FROM \(notes) WHERE place = 0")
        } catch .failed where reader.connection.mode == .frozen {
            // The start had no room for a new history.
            throw .tableChanges(name: collection)
        }
        self.notedSince = notedSince
        rows = try Statement(
            """
            SELECT replaced, checksum, place, at, origin, is_own, tombstone,
                (SELECT caught_up FROM \(notes) WHERE place <= change.place ORDER BY place DESC LIMIT 1),
                \(Self.isMerge(on: node, notedSince: notedSince))
              FROM \(HistoryTables.table(of: collection)) AS change LEFT JOIN \(notes) USING (place, at)
              WHERE id = ?1 AND place <= ?2 ORDER BY place DESC
            """, on: reader.connection)
    }

    /// `RecordChange.isMerge` in SQL, for a row of the history with its note.
    private static func isMerge(on node: NodeID, notedSince: Int64) -> String {
        "(origin <> \(Int64(bitPattern: node.rawValue)) OR NOT coalesce(is_own, at > \(notedSince)))"
    }

    /// Hands over the changes before `cursor`, the latest first, while `take` returns `true`. Returns the record before the
    /// last change that was taken.
    @discardableResult
    private func changes(of key: RowKey, before cursor: Int64? = nil, _ take: (RecordChange) -> Bool)
        throws(StoreError) -> EncodedRow?
    {
        defer { rows.reset() }
        try rows.bind([key.id, cursor ?? .max])
        var shown: EncodedRow? = cursor == nil ? try reader.record(key) : nil
        var later: RecordChange?
        while try rows.step() {
            let change: RecordChange = RecordChange(
                place: rows.integer(2), arrival: rows.integer(3), origin: NodeID(rows.unsigned(4)),
                isOwn: rows.isNull(5) ? nil : rows.integer(5) != 0, isMerge: rows.isTrue(8),
                caughtUpTo: rows.integer(7), before: try rows.replaced(), after: shown,
                tombstone: rows.isNull(6) ? nil : rows.decodedRecord(6)?.record)
            guard change.before?.key ?? key == key else {
                throw .corrupt(path: rows.databasePath, reason: "an index leads to a version of another record")
            }
            later?.earlierTombstone = change.tombstone
            if let later, !take(later) { return later.after }
            (shown, later) = (change.before, change.place == cursor ? nil : change)
        }
        if let later, !take(later) { return later.after }
        return shown
    }

    func versions(of key: RowKey, from oldest: Int64, before cursor: Int64?, limit: Int, maxBytes: Int)
        throws(StoreError) -> (versions: [RecordVersion], next: Int64?)
    {
        var (versions, bytes, isFull): ([RecordVersion], Int, Bool) = ([], 0, false)
        var (place, end): (Int64?, Int64) = (cursor, .max)
        // States that no reader tells apart are one version, with the name of the last.
        var (name, isSure): (UInt64?, Bool) = (nil, true)
        var tombstone: UserRecord?
        let first: EncodedRow? = try changes(of: key, before: cursor) { change in
            guard change.arrival >= oldest else { return false }
            if name == nil { tombstone = change.tombstone }
            name = name ?? change.version
            isSure = isSure && (change.after != nil || change.endsKnownVersion(on: node))
            guard change.isVisible || change.after != nil && change.isOwn ?? (change.origin == node) else {
                return true
            }
            isFull = versions.count >= limit || bytes >= maxBytes
            guard !isFull else { return false }
            // The entries of release 0.4.0 keep the times that it has shown.
            let time: Int64 = change.arrival < notedSince ? change.arrival : change.time
            versions.append(
                RecordVersion(
                    id: name ?? 0, milliseconds: time, origin: change.origin, record: change.after?.record,
                    mayFollowUnseenWrites: !isSure, tombstone: tombstone))
            bytes += change.after?.bytes.count ?? 0
            (place, end, name, isSure) = (change.place, time, nil, true)
            return true
        }
        guard !isFull else { return (versions, place) }
        guard let first else { return (versions, nil) }
        guard versions.count < limit else { return (versions, place) }
        let stamp: Stamp = first.header.latestStamp
        let version: RecordVersion = RecordVersion(
            id: name ?? first.version, milliseconds: min(stamp.time.milliseconds, end), origin: first.writer,
            record: first.record, mayFollowUnseenWrites: false)
        return (versions + [version], nil)
    }

    func find(_ version: UInt64, of key: RowKey, from oldest: Int64) throws(StoreError) -> FoundVersion? {
        var (cursor, isFound): (Int64?, Bool) = (nil, false)
        let row: EncodedRow? = try changes(of: key) { change in
            guard change.arrival >= oldest else { return false }
            isFound = change.version == version
            if !isFound { cursor = change.place }
            return !isFound
        }
        return isFound || row?.version == version ? FoundVersion(record: row?.record, cursor: cursor) : nil
    }

    /// `fields`: see `Store.past`.
    func past(
        _ selection: Store.PastSelection, in fields: Set<ArraySlice<UInt8>>?, at time: Int64, now: Int64,
        _ index: ConflictIndex
    ) throws(StoreError) -> [PastRecord] {
        let place: Int64 = try reader.connection.lastPlace(in: collection, upTo: time)
        let table: String = HistoryTables.table(of: collection)
        let caughtUp: Int64 = try reader.connection.integer(
            """
            SELECT coalesce((SELECT place FROM \(HistoryTables.notes(of: collection)) JOIN \(table) USING (place, at)
              WHERE place > \(place) AND caught_up >= \(time) ORDER BY place LIMIT 1), \(Int64.max))
            """)
        var (all, bytes): ([PastRecord], Int) = ([], 0)
        func add(_ key: RowKey) throws(StoreError) {
            var (then, writer): (UserRecord?, NodeID?) = (nil, nil)
            func include(_ part: UserRecord?) { then = part.map { then?.merged(with: $0) ?? $0 } ?? then }
            var undated: [NodeID: Int64] = [:]
            var doubt = PastDoubt(of: fields, at: time)
            var latest: EncodedRow??
            var hasMerge: Bool = false
            let shown: EncodedRow? = try changes(of: key) { change in
                if latest == nil { latest = .some(change.after) }
                guard change.place > place else { return false }
                include(change.part(upTo: time))
                if change.isMerge { hasMerge = true }
                if change.isUndatedDelete, change.origin != node { undated[change.origin] = change.arrival }
                if let hidden = change.hiddenWriter(upTo: time, isCaughtUp: change.place >= caughtUp, on: node) {
                    doubt.note(change, hiding: hidden)
                }
                return true
            }
            include(shown?.record)
            // Own writes hide nothing. `doubtfulRecords` relies on that.
            if !hasMerge { doubt = PastDoubt(of: fields, at: time) }
            for (origin, arrival) in undated {
                if try arrival - firstArrival(from: origin, after: place) < Self.catchUpMilliseconds { writer = origin }
            }
            let present: EncodedRow? = latest ?? shown
            for case let record? in [present?.record, then] { bytes += Item.record(record).byteCount }
            try reader.conflicts(of: key, in: index) { own in
                doubt.note(conflict: own, state: then, shown: shown?.record)
                return true
            }
            all.append(
                PastRecord(
                    key: key, then: then.flatMap { $0.isAlive(at: time) ? $0 : nil },
                    now: present?.record.flatMap { $0.isAlive(at: now) ? $0 : nil },
                    hiddenWriter: writer ?? doubt.hiddenWriter(of: then)))
        }
        switch selection {
        case .one(let key): try add(key)
        case .listed(let keys): for key in keys where bytes < Self.pastPage.bytes { try add(key) }
        case .changed(let last):
            let count: Int = last == nil ? Self.pastPage.firstCount : Self.pastPage.count
            let ids: Statement = try Statement(
                "SELECT DISTINCT id FROM \(table) WHERE id > ?1 AND +place > ?2 ORDER BY id", on: reader.connection)
            try ids.bind([last ?? "", place])
            while all.count < count, bytes < Self.pastPage.bytes, try ids.step() {
                if let key = ids.validText(0).flatMap({ RowKey(collection: collection, id: $0) }) { try add(key) }
            }
        }
        return all
    }

    /// See `Store.doubtfulRecords`.
    func doubtfulRecords(since time: Int64) throws(StoreError) -> [RowKey]? {
        let conflicts = try Statement(RecordTable.keysWithPrefix, on: reader.connection)
        guard try !conflicts.run("\(Conflict.collection)/\(Conflict.idPrefix(of: collection))") else { return nil }
        let merged = try Statement(
            """
            SELECT DISTINCT +id FROM \(HistoryTables.table(of: collection))
              LEFT JOIN \(HistoryTables.notes(of: collection)) USING (place, at)
              WHERE place > ?1 AND \(Self.isMerge(on: node, notedSince: notedSince))
            """, on: reader.connection)
        try merged.bind(try reader.connection.lastPlace(in: collection, upTo: time), at: 1)
        var keys: [RowKey] = []
        while try merged.step() {
            guard keys.count < Self.pastPage.firstCount else { return nil }
            if let key = merged.validText(0).flatMap({ RowKey(collection: collection, id: $0) }) { keys.append(key) }
        }
        return keys
    }

    private func firstArrival(from origin: NodeID, after place: Int64) throws(StoreError) -> Int64 {
        if let known = firstArrivals[origin] { return known }
        let time: Int64 = try reader.connection.integer(
            """
            SELECT at FROM \(HistoryTables.table(of: collection))
              WHERE place > \(place) AND origin = \(Int64(bitPattern: origin.rawValue)) ORDER BY place LIMIT 1
            """)
        firstArrivals[origin] = time
        return time
    }
}

extension Connection {
    /// Hands over the own record of each conflict of a collection, also of a dismissed one. `take` may delete it.
    func conflictRecords(of collection: String, _ take: (UserRecord) throws(StoreError) -> Void) throws(StoreError) {
        let prefix: String = Conflict.idPrefix(of: collection)
        var last: RowKey? = RowKey(.record, ByteString("\(Conflict.collection)/\(prefix)"))
        while last != nil {
            let page: [Item] = try items(of: .collection(Conflict.collection), after: last, maxBytes: 256 << 10)
                .filter { $0.key.id.hasPrefix(prefix) }
            for record in page.compactMap(\.record) { try take(record) }
            last = page.last?.key
        }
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
