/// The search indexes.
///
/// FTS5's own check needs the write lock, and does not know the records. So this asks the index for each trigram of the
/// records, as a search would. An entry too many is harmless, since each candidate is tested.
enum DerivedSearch: DerivedData {
    /// The records that are read at a time.
    private static let stepBytes: Int = 256 << 10
    /// A snapshot ends at either number, with about 15 MiB. Each trigram costs a query in each snapshot that has it.
    private static let maxCounts: (trigrams: Int, entries: Int) = (50_000, 1_000_000)

    static func condition(tables: String) -> String { "tbl_name GLOB 'acs_search:*'" }

    static func verify(_ inspection: Inspection) throws(StoreError) -> [DerivedPart] {
        var parts: [DerivedPart] = []
        for name in try SearchIndexes.collections(inspection.connection) {
            var last: Int64 = 0
            var isSound: Bool? = true
            while isSound == true, last < .max {
                isSound = try inspection.read { (connection) throws(StoreError) in
                    do throws(StoreError) { return try findsRecords(of: name, after: &last, connection) } catch .failed
                    {
                        return false
                    }
                }
            }
            if isSound != true { parts.append(DerivedPart(kind: .search, name: SearchIndexes.name(of: name))) }
        }
        return parts
    }

    /// Searches scan until the upkeep has built the new index.
    static func rebuild(_ part: DerivedPart, in transaction: inout Transaction) throws(StoreError) {
        guard let name = part.name.split(separator: ":").dropFirst().first else { return }
        if part.hasDamagedPages { try transaction.database.connection.discard(part) }
        // Other tables of the index may be damaged too, so the reconciliation drops the rest.
        try SearchIndexes.markForRemoval(String(name), transaction.database.connection)
    }

    /// FTS5 notes a delete by writing the trigrams once more, and keeps both until later writes merge them away.
    static func purge(_ collection: String, in transaction: inout Transaction) throws(StoreError) {
        try transaction.state.search.empty(collection, transaction.database.connection)
    }

    /// Whether the index finds the next records. Moves `last`; to `.max` at the end.
    private static func findsRecords(of name: String, after last: inout Int64, _ connection: borrowing Connection)
        throws(StoreError) -> Bool
    {
        let start: Int64 = exchange(&last, with: .max)
        // An older release does not maintain the index, and no search uses one that is not complete.
        guard let (scope, lastID) = try SearchIndexes.progress(of: name, connection), lastID == .max,
            try connection.layout(of: name)?.createTable == connection.definition(of: name)
        else { return true }
        var ids: [UInt64: [Int64]] = [:]
        var entryCount: Int = 0
        last = start
        // The bound is for records without texts.
        for _ in 0..<64 where last < .max && ids.count < maxCounts.trigrams && entryCount < maxCounts.entries {
            last = try SearchIndexes.readTexts(of: scope, after: last, maxBytes: stepBytes, connection) { id, text in
                forEachTrigram(of: text) { trigram in
                    guard ids[trigram]?.last != id else { return }
                    ids[trigram, default: []].append(id)
                    entryCount += 1
                }
            }
        }
        let select = try Statement(
            "SELECT rowid FROM \(SearchIndexes.table(of: name))(?1) WHERE rowid >= ?2", on: connection)
        for (trigram, expected) in ids.sorted(by: { $0.key < $1.key }) {
            defer { select.reset() }
            let scalars: [Unicode.Scalar] = [42, 21, 0].compactMap { Unicode.Scalar(UInt32(trigram >> $0 & 0x1f_ffff)) }
            try select.bind([String(String.UnicodeScalarView(scalars)).quotedForSQL, expected[0]])
            for id in expected {
                repeat { guard try select.step() else { return false } } while select.integer(0) < id
                guard select.integer(0) == id else { return false }
            }
        }
        return true
    }

    /// Each trigram as three scalars of 21 bits. No search asks for one with a blank.
    private static func forEachTrigram(of text: String, _ body: (UInt64) -> Void) {
        var trigram: UInt64 = 0
        for scalar in text.unicodeScalars {
            trigram = scalar == " " ? 0 : (trigram << 21 | UInt64(scalar.value)) & (.max >> 1)
            if trigram >> 42 != 0 { body(trigram) }
        }
    }
}
