internal import ACSReplicatedData

/// Reads one page of rows in key order, within the caller's snapshot.
///
/// Rows lie in the order of their ids. Read key by key, each would cost a descent into each table, mostly to pages that are
/// not in the cache. So the scan takes many keys from the indexes, and prefetches their rows in the order of their ids.
struct PageScan {
    /// An entry of an index of keys.
    private struct Entry {
        let reference: RowReference
        let keyHash: Int
    }

    /// The first rows tell how many will fit. Fewer than these are not prefetched.
    private static let sampleCount: Int = 32
    /// So many tell how fast the disk is.
    private static let timedCount: Int = 512
    private static let maxPrefetchCount: Int = 16_384
    private static let idsPerQuery: Int = 256

    private(set) var page: RowPage = RowPage(rows: [], isLast: true)
    private let reader: Reader
    /// See `StoreQuestion.inView`.
    private let view: SiteID?
    private let maxBytes: Int
    private let timeShare: () -> Double

    /// `timeShare`: the share of the page's time that has passed. A slow disk gives shorter pages.
    init(_ reader: Reader, in view: SiteID?, maxBytes: Int, timeShare: @escaping () -> Double) {
        self.reader = reader
        self.view = view
        self.maxBytes = maxBytes
        self.timeShare = timeShare
    }

    /// Adds the rows of one kind that other nodes may have, as far as there is room.
    mutating func add(_ kind: RowKey.Kind, after: RowKey?) throws(StoreError) {
        let keys: Statement = try Statement(RowTables.keysInOrder(of: kind), on: reader.connection)
        // The least key that is greater.
        try keys.bind(after.map { $0.text.string + "\0" } ?? "", at: 1)
        var sought: RowKey?
        while page.isLast {
            let count: Int = min(expectedCount, affordableCount)
            guard count > 0 else { return page.isLast = false }
            var entries: [Entry] = []
            while entries.count < count, try step(keys, of: kind, &sought) {
                // Another program has spoilt such a row.
                guard keys.integer(1) > 0 else { continue }
                let reference: RowReference = RowReference(
                    RowSpace(kind, isDeleted: keys.integer(2) == 1), keys.integer(1))
                entries.append(Entry(reference: reference, keyHash: keys.withRawBytes(0, Self.hash)))
            }
            try add(entries, of: kind)
            if entries.count < count { return }
        }
    }

    /// Moves to the next key of the view; `false` at the end. It seeks past each range of another site's records.
    /// `sought`: the end of the last such range. Seeks only go forward, so a damaged index cannot lead in a circle.
    private func step(_ keys: borrowing Statement, of kind: RowKey.Kind, _ sought: inout RowKey?) throws(StoreError)
        -> Bool
    {
        while try keys.step() {
            guard view != nil, case let key = RowKey(kind, ByteString(keys.text(0))), !key.isVisible(at: view) else {
                return true
            }
            guard let end = key.endOfSiteRange, sought.map({ $0 < end }) ?? true else { continue }
            sought = end
            keys.reset()
            try keys.bind(end.text.string, at: 1)
        }
        return false
    }

    /// A little less than the number of rows that still fit.
    private var expectedCount: Int {
        guard page.count > 0 else { return Self.sampleCount }
        let fitting: Int = (maxBytes - page.byteCount) / (page.byteCount / page.count)
        return min(max(fitting - fitting / 16, Self.sampleCount), Self.maxPrefetchCount)
    }

    /// The pace so far has misled, as when only the first rows were in the system's cache.
    private var isOverdue: Bool { timeShare() > 2 }

    /// The number of rows that the rest of the time allows, at the pace so far.
    private var affordableCount: Int {
        guard page.count >= Self.timedCount else { return Self.timedCount - page.count }
        return Int(Double(page.count) * (1 / max(timeShare(), 0.001) - 1))
    }

    private mutating func add(_ entries: [Entry], of kind: RowKey.Kind) throws(StoreError) {
        let (bytes, ranges): ([UInt8], [Range<Int>]) = try prefetch(entries, of: kind)
        if bytes.count > page.byteCount { page.reserve(bytes.count + bytes.count / 4) }
        for (entry, range) in zip(entries, ranges) {
            if range.isEmpty, page.count > 0, isOverdue { return page.isLast = false }
            guard let row = range.isEmpty ? try read(entry) : bytes[range] else {
                page.hasSkipped = true
                continue
            }
            guard row.count <= maxBytes - page.byteCount || page.count == 0 else { return page.isLast = false }
            page.append(row)
        }
    }

    /// Encodings, and the range of each entry in them, which may be empty. It stops when it holds as much as
    /// the page has room for.
    private func prefetch(_ entries: [Entry], of kind: RowKey.Kind) throws(StoreError) -> ([UInt8], [Range<Int>]) {
        var (bytes, ranges): ([UInt8], [Range<Int>]) = ([], Array(repeating: 0..<0, count: entries.count))
        let room: Int = maxBytes - page.byteCount
        bytes.reserveCapacity(max(0, min(room, entries.count * 256)))
        for space in [RowSpace(kind, isDeleted: false), RowSpace(kind, isDeleted: true)] {
            var wanted: [(id: Int64, index: Int)] = []
            for (index, entry) in entries.enumerated() where entry.reference.space == space {
                wanted.append((entry.reference.id, index))
            }
            guard wanted.count > Self.sampleCount else { continue }
            wanted.sort { $0.id < $1.id }
            let scanner: RowScanner = try RowScanner(space, .listedIDs(count: Self.idsPerQuery), on: reader.connection)
            for start in stride(from: 0, to: wanted.count, by: Self.idsPerQuery) where bytes.count < room && !isOverdue
            {
                defer { scanner.statement.reset() }
                let last: Int = min(start + Self.idsPerQuery, wanted.count) - 1
                for offset in 0..<Self.idsPerQuery {
                    try scanner.statement.bind(wanted[min(start + offset, last)].id, at: Int32(offset + 1))
                }
                for (id, index) in wanted[start...last] {
                    // After damage the ids differ, and `read` looks at each row.
                    guard bytes.count < room, try scanner.next(), scanner.id == id else { break }
                    guard let row = Self.row(of: entries[index], scanner) else { continue }
                    ranges[index] = bytes.count..<(bytes.count + row.count)
                    bytes += row
                }
            }
        }
        return (bytes, ranges)
    }

    private func read(_ entry: Entry) throws(StoreError) -> ArraySlice<UInt8>? {
        let found: ArraySlice<UInt8>?? = try reader.lookup.read(entry.reference) { .some(Self.row(of: entry, $0)) }
        guard let found else {
            throw .corrupt(path: reader.recordByKey.statement.databasePath, reason: "an index leads to no row")
        }
        return found
    }

    /// A row with another key than its entry is left out, since the next page begins after the last key.
    private static func row(of entry: Entry, _ scanner: RowScanner) -> ArraySlice<UInt8>? {
        scanner.statement.withRawBytes(1, hash) == entry.keyHash ? scanner.verifiedEncoding() : nil
    }

    private static func hash(_ key: UnsafeRawBufferPointer) -> Int {
        var hasher: Hasher = Hasher()
        hasher.combine(bytes: key)
        return hasher.finalize()
    }
}
