internal import ACSReplicatedData
internal import Transport

/// The table `tree`: the hash tree as it was at one moment, and the changes since. See DESIGN.md, "The saved tree".
///
/// Each row of the table is one part with a checksum. Integers are big-endian.
///
///     part 0       header   cluster id u64, SQLite's schema version u64, last id u64
///     1 to 256     leaves   of one top sum; for each bucket with rows:
///                           low byte of the bucket u8, sum u128, length u32, `ReferenceList`
///     from 257     site     for each site with rows: u8 4, site u64, rows u64; for each bucket with rows of the site:
///                           bucket u16, their sum u128
///     after these  changes  of one transaction; for each entry:
///                           u8 (bit 0 inserted, bit 1 a site follows), site u64, key hash u64, row hash u128, reference u64
///
/// The saved tree covers all tombstones and records, and the todos up to the last id. Later todos are read from their table.
enum SavedTree {
    /// A tree that a start has made without reading all rows.
    struct Restored {
        var index = TreeIndex()
        /// The greatest id in `todos` when the tree was saved.
        var lastID: Int64
        /// Number of changes and of later todos.
        var unsavedCount = 0
        /// The totals of the rows that were not read.
        var unread = TreeIndex.Totals()
    }

    static let appendPart: String = "INSERT INTO tree VALUES (coalesce((SELECT max(part) + 1 FROM tree), 0), ?1, ?2)"
    private static let firstChange = Int64(HashTree.fanOut + 1)
    /// The first byte of a site's part. No change begins with it.
    private static let siteTag: UInt8 = 4

    /// The greatest id in a space that a saved tree with this `lastID` covers.
    static func lastID(in space: RowSpace, _ lastID: Int64) -> Int64 { space == .todos ? lastID : .max }

    static func greatestID(_ connection: borrowing Connection) throws(StoreError) -> Int64 {
        try connection.integer("SELECT max(id) FROM \(RowSpace.todos.rawValue)")
    }

    // MARK: Writing, within the caller's transaction

    /// Replaces the saved tree. `shared` must hold the rows of the tables. Returns the last id.
    static func save(_ shared: SharedIndex, _ connection: borrowing Connection) throws(StoreError) -> Int64 {
        try clear(connection)
        let lastID = try greatestID(connection)
        let insert: Statement = try Statement(appendPart, on: connection)
        try append(try header(shared.cluster, connection) + bytes(of: lastID), insert)
        for top in 0..<HashTree.fanOut {
            // Only the caller's thread changes the index, so other threads may have the lock in between.
            try append(shared.read { index, _ in leaves(of: UInt16(top), in: index) }, insert)
        }
        for site in shared.read({ index, _ in index.sites.sites }) {
            try append(shared.read { index, _ in sums(of: site, in: index) }, insert)
        }
        return lastID
    }

    /// Makes the saved tree valid for the present schema, or invalid without a `lastID`. Writes only what differs.
    static func setHeader(
        lastID: Int64?, of cluster: ClusterIdentity, _ connection: borrowing Connection
    ) throws(StoreError) {
        guard let lastID else { return try connection.execute("DELETE FROM tree WHERE part = 0") }
        let part = try header(cluster, connection) + bytes(of: lastID)
        // If another program has emptied the table, its parts are changes and no leaves.
        let insert = try Statement(
            """
            REPLACE INTO tree SELECT 0, ?1, ?2 WHERE EXISTS (SELECT 1 FROM tree WHERE part = \(firstChange - 1))
              AND NOT EXISTS (SELECT 1 FROM tree WHERE part = 0 AND value = ?1)
            """, on: connection)
        try insert.bind(blob: part, at: 1)
        try insert.bind(RowChecksum.of(part), at: 2)
        try insert.run()
    }

    /// Notes the changes of the rows that the saved tree covers. `insert`: a statement of `appendPart`.
    static func log(_ changes: [RowChange], lastID: Int64, _ insert: borrowing Statement) throws(StoreError) {
        var part: [UInt8] = []
        func note(_ entry: TreeIndex.Entry?, isInserted: Bool) {
            guard let entry, entry.reference.id <= Self.lastID(in: entry.reference.space, lastID) else { return }
            // A change has up to two entries of 25 bytes.
            if part.isEmpty { part.reserveCapacity(50 * changes.count) }
            part.append((isInserted ? 1 : 0) | (entry.digest.site == nil ? 0 : 2))
            if let site = entry.digest.site { part.append(bigEndian: site.rawValue) }
            part.append(bigEndian: entry.digest.keyHash)
            part.append(bigEndian: entry.digest.rowHash)
            part.append(bigEndian: UInt64(bitPattern: entry.reference.rawValue))
        }
        for change in changes {
            note(change.old, isInserted: false)
            note(change.new, isInserted: true)
        }
        if !part.isEmpty { try append(part, insert) }
    }

    /// The next start reads all rows.
    static func clear(_ connection: borrowing Connection) throws(StoreError) {
        // Without a condition SQLite would write a page even if the table is empty.
        try connection.execute("DELETE FROM tree WHERE part >= 0")
    }

    private static func header(
        _ cluster: ClusterIdentity, _ connection: borrowing Connection
    ) throws(StoreError) -> [UInt8] {
        bytes(of: Int64(bitPattern: cluster.id)) + bytes(of: try connection.integer("PRAGMA schema_version"))
    }

    private static func bytes(of value: Int64) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(bigEndian: UInt64(bitPattern: value))
        return bytes
    }

    private static func leaves(of top: UInt16, in index: TreeIndex) -> [UInt8] {
        var part: [UInt8] = []
        for low in UInt8.min...UInt8.max {
            let bucket = top << 8 | UInt16(low)
            let references = index.encodedReferences(bucket: bucket)
            guard !references.isEmpty else { continue }
            part.append(low)
            part.append(bigEndian: index.tree.sum(bucket: bucket))
            part.append(bigEndian: UInt32(references.count))
            part += references
        }
        return part
    }

    private static func sums(of site: SiteID, in index: TreeIndex) -> [UInt8] {
        let tree: HashTree = index.sites[site]
        var part: [UInt8] = [siteTag]
        part.append(bigEndian: site.rawValue)
        part.append(bigEndian: tree.summary.count)
        for bucket in site.buckets where tree.sum(bucket: bucket) != 0 {
            part.append(bigEndian: bucket)
            part.append(bigEndian: tree.sum(bucket: bucket))
        }
        return part
    }

    private static func append(_ part: [UInt8], _ insert: borrowing Statement) throws(StoreError) {
        defer { insert.clearBindings() }
        try insert.bind(blob: part, at: 1)
        try insert.bind(RowChecksum.of(part), at: 2)
        try insert.run()
    }

    // MARK: Reading

    static func isEmpty(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        try connection.integer("SELECT 1 FROM tree") == 0
    }

    /// Whether each part fits its checksum.
    static func isSound(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        let parts = try Statement("SELECT value, checksum FROM tree", on: connection)
        while try parts.step() {
            guard RowChecksum.of(parts.withRawBytes(0) { Array($0) }) == parts.integer(1) else { return false }
        }
        return true
    }

    /// `nil`: there is no saved tree, it is damaged, or it is not that of these tables. All rows must be read then.
    static func restore(
        of cluster: ClusterIdentity, _ connection: borrowing Connection
    ) throws(StoreError) -> Restored? {
        guard var restored = try readParts(of: cluster, connection) else { return nil }
        restored.unread = restored.index.totals
        let later = try RowScanner(.todos, .ids(after: restored.lastID, through: .max), on: connection)
        let hasher = cluster.hasher
        while try later.next() {
            guard case .verified(let entry, _, _) = later.state(hasher) else { return nil }
            restored.index.insert(entry)
            restored.unsavedCount += 1
        }
        return restored
    }

    private static func readParts(
        of cluster: ClusterIdentity, _ connection: borrowing Connection
    ) throws(StoreError) -> Restored? {
        let header = try header(cluster, connection)
        let parts = try Statement("SELECT part, value, checksum FROM tree ORDER BY part", on: connection)
        var (restored, number) = (Restored(lastID: 0), Int64(0))
        while try parts.step() {
            let part = parts.withRawBytes(1) { Array($0) }
            guard parts.integer(0) == number, RowChecksum.of(part) == parts.integer(2) else { return nil }
            var reader = ByteReader(part)
            do throws(ByteReader.Truncated) {
                switch number {
                case 0:
                    guard try reader.slice(header.count).elementsEqual(header) else { return nil }
                    restored.lastID = Int64(bitPattern: try reader.integer())
                case ..<firstChange: try readLeaves(&reader, of: UInt16(number - 1), into: &restored.index)
                case _ where part.first == siteTag: try readSite(&reader, into: &restored.index)
                default: try readChanges(&reader, into: &restored)
                }
            } catch { return nil }
            number += 1
        }
        return number >= firstChange ? restored : nil
    }

    private static func readLeaves(
        _ reader: inout ByteReader, of top: UInt16, into index: inout TreeIndex
    ) throws(ByteReader.Truncated) {
        while !reader.isAtEnd {
            let (low, sum) = (try reader.integer(UInt8.self), try reader.integer(UInt128.self))
            let references = Array(try reader.slice(Int(try reader.integer(UInt32.self))))
            index.restore(bucket: top << 8 | UInt16(low), sum: sum, references: references)
        }
    }

    private static func readSite(_ reader: inout ByteReader, into index: inout TreeIndex) throws(ByteReader.Truncated) {
        _ = try reader.integer(UInt8.self)
        let site: SiteID? = SiteID(rawValue: try reader.integer())
        let rowCount = Int(clamping: try reader.integer(UInt64.self))
        var sums: [(bucket: UInt16, sum: UInt128)] = []
        while !reader.isAtEnd { sums.append((try reader.integer(), try reader.integer())) }
        if let site { index.restore(site: site, rowCount: rowCount, sums: sums) }
    }

    private static func readChanges(
        _ reader: inout ByteReader, into restored: inout Restored
    ) throws(ByteReader.Truncated) {
        var removed: TreeIndex.Entry?
        while !reader.isAtEnd {
            let flags: UInt8 = try reader.integer()
            let isInserted: Bool = flags & 1 != 0
            let site: SiteID? = flags & 2 != 0 ? SiteID(rawValue: try reader.integer()) : nil
            let digest = RowDigest(keyHash: try reader.integer(), rowHash: try reader.integer(), site: site)
            let reference = RowReference(rawValue: Int64(bitPattern: try reader.integer()))
            let entry = TreeIndex.Entry(digest: digest, reference: reference)
            // A removal and the insertion after it are one update if they have one key and one reference.
            restored.index.apply(RowChange(old: removed, new: isInserted ? entry : nil))
            removed = isInserted ? nil : entry
            restored.unsavedCount += 1
        }
        restored.index.apply(RowChange(old: removed, new: nil))
    }
}
