/// Gathers the pages that a donor sends in key order, so that many share one commit.
///
/// A batch may be as large as all earlier ones together. So a connection that breaks often still makes progress.
struct PageBuffer: Sendable {
    /// About 4,000 todos. The donor must find room for as many while the store writes them.
    private static let maxPageCount: Int = 8

    private let pageBytes: Int
    /// Not one array: the walk is copied with each message, so each page would copy all rows before it.
    private var pages: [[EncodedRow]] = []
    private var byteCount: Int = 0
    private var takenBytes: Int = 0

    init(_ limit: WalkLimit) { pageBytes = limit.pageBytes }

    var isEmpty: Bool { pages.isEmpty }
    var isFull: Bool { byteCount > min(max(takenBytes, pageBytes), Self.maxPageCount * pageBytes) }

    mutating func append(_ page: [EncodedRow]) {
        if !page.isEmpty { pages.append(page) }
        for row in page { byteCount += row.bytes.count }
    }

    /// The question that stores the rows. A single page is worth no bulk load.
    mutating func take(from floor: Floor) -> WalkQuestion {
        defer { (pages, byteCount, takenBytes) = ([], 0, takenBytes + byteCount) }
        var rows: [EncodedRow] = []
        rows.reserveCapacity(pages.reduce(0) { $0 + $1.count })
        for page in pages { rows += page }
        return takenBytes + byteCount > pageBytes ? .bulkLoad(rows, from: floor) : .merge(rows, from: floor)
    }
}
