/// Gathers the rows that a walk brings, so that the store writes each of its pages less often.
///
/// A batch may be as large as all earlier ones together. So a connection that breaks often still makes progress.
struct PageBuffer: Sendable {
    /// About 4,000 todos. The donor must find room for as many while the store writes them.
    private static let maxPageCount: Int = 8
    /// The sorted rows of one merge. Broadcasts are merged between two of them.
    private static let sliceCount: Int = 2_000

    private let pageBytes: Int
    private let maxMemoryBytes: Int
    /// Not one array: the walk is copied with each message, so each page would copy all rows before it.
    private var pages: [[EncodedRow]] = []
    private var sorted: ArraySlice<EncodedRow> = []
    private var byteCount: Int = 0
    private var memoryBytes: Int = 0
    private var takenBytes: Int = 0

    init(pageBytes: Int, maxMemoryBytes: Int) { (self.pageBytes, self.maxMemoryBytes) = (pageBytes, maxMemoryBytes) }

    var isEmpty: Bool { pages.isEmpty }
    /// For rows in key order.
    var isFull: Bool { byteCount > min(max(takenBytes, pageBytes), Self.maxPageCount * pageBytes) }
    /// For rows in the order of their hashes. The first page of them waits for nothing.
    var isDueForSorting: Bool { takenBytes <= pageBytes || byteCount > takenBytes || memoryBytes > maxMemoryBytes }
    /// Whether `takeSorted` has a further slice of its batch.
    var hasSorted: Bool { !sorted.isEmpty }

    mutating func append(_ page: [EncodedRow]) {
        if !page.isEmpty { pages.append(page) }
        for row in page {
            let registerCount: Int = row.record.map { $0.fields.count + $0.entries.count } ?? 0
            byteCount += row.bytes.count
            memoryBytes += row.bytes.count + (2 + registerCount) * MemoryLayout<UserRecord.Field>.stride
        }
    }

    /// The question that stores rows in key order. A single page is worth no bulk load.
    mutating func take(from floor: Floor) -> WalkQuestion {
        let rows: [EncodedRow] = takeRows()
        return takenBytes > pageBytes ? .bulkLoad(rows, from: floor) : .merge(rows, from: floor)
    }

    /// The question that stores the next slice of any other rows. In key order, neighbours in the file share a commit.
    mutating func takeSorted(from floor: Floor) -> WalkQuestion {
        if sorted.isEmpty { sorted = (pages.count > 1 ? Self.sortedByKey(takeRows()) : takeRows())[...] }
        defer { sorted = sorted.count > Self.sliceCount ? sorted.dropFirst(Self.sliceCount) : [] }
        return .merge(Array(sorted.prefix(Self.sliceCount)), from: floor)
    }

    private mutating func takeRows() -> [EncodedRow] {
        defer { (pages, byteCount, memoryBytes, takenBytes) = ([], 0, 0, takenBytes + byteCount) }
        var rows: [EncodedRow] = []
        rows.reserveCapacity(pages.reduce(0) { $0 + $1.count })
        for page in pages { rows += page }
        return rows
    }

    /// Comparing the rows themselves would spend most of the time on counts of references.
    private static func sortedByKey(_ rows: [EncodedRow]) -> [EncodedRow] {
        var keys: [UInt8] = []
        var places: [(key: Range<Int>, index: Int)] = rows.indices.map { index in
            let start: Int = keys.count
            keys += rows[index].key.text.utf8
            return (start..<keys.count, index)
        }
        keys.withUnsafeBufferPointer { all in places.sort { all[$0.key].lexicographicallyPrecedes(all[$1.key]) } }
        return places.map { rows[$0.index] }
    }
}
