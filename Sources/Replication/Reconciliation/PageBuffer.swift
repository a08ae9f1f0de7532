internal import ACSReplicatedData

/// Gathers the pages that a donor sends in key order, so that many share one commit.
///
/// A batch may be as large as all earlier ones together. So a connection that breaks often still makes progress.
struct PageBuffer: Sendable {
    /// About 4,000 todos. The donor must find room for as many while the store writes them.
    private static let maxPageCount: Int = 8

    let isBackfill: Bool
    private let pageBytes: Int
    private let maxBytes: Int
    /// Not one array: the reconciliation is copied with each message, so each page would copy all rows before it.
    private var pages: [[EncodedRow]] = []
    private var byteCount: Int = 0
    private var takenBytes: Int = 0

    /// A backfill keeps some indexes, and each commit writes much of those again. So its batches are larger.
    init(_ limit: ReadLimit, isBackfill: Bool) {
        self.isBackfill = isBackfill
        pageBytes = limit.pageBytes
        maxBytes = max(Self.maxPageCount * limit.pageBytes, isBackfill ? limit.readAheadBytes : 0)
    }

    var isEmpty: Bool { pages.isEmpty }
    var isFull: Bool { byteCount > min(max(takenBytes, pageBytes), maxBytes) }

    mutating func append(_ page: [EncodedRow]) {
        if !page.isEmpty { pages.append(page) }
        for row in page { byteCount += row.bytes.count }
    }

    /// The question that stores the rows.
    mutating func take(from watermark: Watermark, isLast: Bool) -> StoreQuestion {
        defer { (pages, byteCount, takenBytes) = ([], 0, takenBytes + byteCount) }
        var rows: [EncodedRow] = []
        rows.reserveCapacity(pages.reduce(0) { $0 + $1.count })
        for page in pages { rows += page }
        guard !isBackfill else { return .backfill(rows, from: watermark, isLast: isLast) }
        // A single page is worth no bulk load.
        return takenBytes + byteCount > pageBytes ? .bulkLoad(rows, from: watermark) : .merge(rows, from: watermark)
    }
}
