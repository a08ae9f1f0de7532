/// Gathers the pages that a donor sends in key order, so that many share one commit.
///
/// A batch may be as large as all earlier ones together. So a connection that breaks often still makes progress.
struct PageBuffer: Sendable {
    /// About 4,000 todos. The donor must find room for as many while the store writes them.
    private static let maxPageCount: Int = 8

    private let pageBytes: Int
    private var rows: [EncodedRow] = []
    private var byteCount: Int = 0
    private var takenBytes: Int = 0

    init(_ limit: WalkLimit) { pageBytes = limit.pageBytes }

    var isEmpty: Bool { rows.isEmpty }
    var isFull: Bool { byteCount > min(max(takenBytes, pageBytes), Self.maxPageCount * pageBytes) }

    mutating func append(_ page: [EncodedRow]) {
        rows += page
        for row in page { byteCount += row.bytes.count }
    }

    /// The question that stores the rows. A single page is worth no bulk load.
    mutating func take(from floor: Floor) -> WalkQuestion {
        defer { (rows, byteCount, takenBytes) = ([], 0, takenBytes + byteCount) }
        return takenBytes + byteCount > pageBytes ? .bulkLoad(rows, from: floor) : .merge(rows, from: floor)
    }
}
