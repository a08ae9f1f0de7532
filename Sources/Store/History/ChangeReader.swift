internal import ACSReplicatedData
internal import Transport

/// Reads one page of a collection's changes, within one snapshot. See DESIGN.md, "The change feed".
final class ChangeReader {
    /// A page looks at so many rows at most. They may all name one record, or records of other collections.
    private static let maxRowCount: Int = 10_000

    private let reader: Reader
    private let layout: CollectionLayout
    private let now: Int64
    private var room: (changes: Int, bytes: Int, rows: Int)
    private var changes: [ChangePage.Change] = []
    private var taken: Set<RowKey> = []

    private var table: String { HistoryTables.table(of: layout.name) }

    init(_ layout: CollectionLayout, on reader: Reader, at now: Int64, limit: Int, maxBytes: Int) {
        self.reader = reader
        self.layout = layout
        self.now = now
        room = (limit, maxBytes, Self.maxRowCount)
    }

    /// Call this once.
    func page(after given: ChangeCursor?, on node: NodeID) throws(StoreError) -> Result<ChangePage, LostCursor> {
        // A start without room has made no table.
        guard let feed = try ChangeFeed.read(of: layout.name, reader.connection) else {
            throw .tableChanges(name: layout.name)
        }
        if let given, let loss = try loss(of: given, in: feed, on: node) { return .failure(loss) }
        let head: ChangeFeed.Mark = try lastMark(upTo: .max, in: feed)
        let present = ExpiryPlace(milliseconds: now)
        let columns: Int64 = RowChecksum.of(Array(layout.columns.map(\.text).sorted().joined(separator: ",").utf8))
        var cursor: ChangeCursor =
            given
            ?? ChangeCursor(
                node: node, generation: feed.generation, head: head, place: head.place,
                columns: columns, goneUpTo: present, aliveAfter: present, listedUpTo: "")
        cursor.head = head
        // Other fields change how every record shows.
        if cursor.columns != columns { cursor.listedUpTo = "" }
        cursor.columns = columns
        if cursor.goneUpTo.milliseconds > now { cursor.goneUpTo = present }
        if cursor.aliveAfter.milliseconds <= now { cursor.aliveAfter = present }
        var isAtEnd: Bool = try listRecords(&cursor)
        if isAtEnd { isAtEnd = try followHistory(&cursor) }
        if isAtEnd { isAtEnd = try followExpiries(&cursor) }
        if isAtEnd { isAtEnd = try takeBackExpiries(&cursor) }
        return .success(ChangePage(changes: changes, cursor: cursor, hasMore: !isAtEnd))
    }

    private func loss(of cursor: ChangeCursor, in feed: ChangeFeed, on node: NodeID) throws(StoreError) -> LostCursor? {
        guard cursor.node == node else { return .otherNode }
        guard cursor.generation == feed.generation, cursor.place >= feed.trimmed.place else { return .beyondHistory }
        let found: ChangeFeed.Mark = try lastMark(upTo: cursor.head.place, in: feed)
        return found == cursor.head ? nil : .earlierFile
    }

    private func lastMark(upTo place: Int64, in feed: ChangeFeed) throws(StoreError) -> ChangeFeed.Mark {
        try FirstArrivals.lastMark(in: layout.name, upTo: place, reader.connection) ?? feed.trimmed
    }

    // MARK: The four sources. Each returns `false` if the page is full before its end.

    private func listRecords(_ cursor: inout ChangeCursor) throws(StoreError) -> Bool {
        guard let last = cursor.listedUpTo else { return true }
        let rows = try Statement(RecordTable.keysBetween, on: reader.connection)
        // The digit follows the slash.
        try rows.bind(["\(layout.name)/\(last)", "\(layout.name)0"])
        while try rows.step() {
            let key: RowKey? = self.key(withText: rows.validText(0))
            guard try take(key, ifAlive: true) else { return false }
            if let key { cursor.listedUpTo = key.id }
        }
        cursor.listedUpTo = nil
        return true
    }

    private func followHistory(_ cursor: inout ChangeCursor) throws(StoreError) -> Bool {
        let rows = try Statement(
            "SELECT place, id FROM \(table) WHERE place > \(cursor.place) ORDER BY place", on: reader.connection)
        while try rows.step() {
            guard try take(rows.validText(1).flatMap { RowKey(collection: layout.name, id: $0) }) else { return false }
            cursor.place = rows.integer(0)
        }
        return true
    }

    /// The history has an expiry only after the sweep, which waits for all replicas.
    private func followExpiries(_ cursor: inout ChangeCursor) throws(StoreError) -> Bool {
        let rows = try Statement(RecordTable.expiriesAfter, on: reader.connection)
        try rows.bind([cursor.goneUpTo.milliseconds, cursor.goneUpTo.id, now])
        while try rows.step() {
            guard try take(key(withText: rows.validText(2))) else { return false }
            cursor.goneUpTo = ExpiryPlace(milliseconds: rows.integer(0), id: rows.integer(1))
        }
        cursor.goneUpTo = ExpiryPlace(milliseconds: now)
        return true
    }

    /// Records show again if the clock has gone back over their expiry.
    private func takeBackExpiries(_ cursor: inout ChangeCursor) throws(StoreError) -> Bool {
        guard cursor.aliveAfter.milliseconds > now else { return true }
        let rows = try Statement(RecordTable.expiriesBackFrom, on: reader.connection)
        try rows.bind([cursor.aliveAfter.milliseconds, cursor.aliveAfter.id, now])
        while try rows.step() {
            guard try take(key(withText: rows.validText(2))) else { return false }
            cursor.aliveAfter = ExpiryPlace(milliseconds: rows.integer(0), id: rows.integer(1) &- 1)
        }
        cursor.aliveAfter = ExpiryPlace(milliseconds: now)
        return true
    }

    // MARK: The page

    /// `nil`: the key is of another collection.
    private func key(withText text: String?) -> RowKey? {
        guard let text, text.utf8.starts(with: "\(layout.name)/".utf8) else { return nil }
        return RowKey(.record, ByteString(text))
    }

    /// Adds the present state of a record, unless the page has it. Returns `false` if there is no room.
    private func take(_ key: RowKey?, ifAlive: Bool = false) throws(StoreError) -> Bool {
        guard room.rows > 0 else { return false }
        room.rows -= 1
        guard let key, !taken.contains(key) else { return true }
        guard room.changes > 0, room.bytes > 0 else { return false }
        let row: EncodedRow?
        // A damaged record must not pass for a deleted one.
        do throws(StoreError) { row = try reader.recordByKey.record(key: key)?.encoded } catch {
            if error.isDamage { reader.suspectsDamage = true }
            throw error
        }
        room.bytes -= row?.bytes.count ?? 0
        let isAlive: Bool = row?.record?.isAlive(at: now) == true
        guard isAlive || !ifAlive else { return true }
        changes.append(ChangePage.Change(key: key, row: isAlive ? row : nil))
        taken.insert(key)
        room.changes -= 1
        return true
    }
}
