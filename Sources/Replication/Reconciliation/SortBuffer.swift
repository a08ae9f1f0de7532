internal import ACSReplicatedData
internal import Transport

/// Gathers the rows of a comparison, which come in the order of their hashes. In key order, neighbours in the file share a
/// commit.
///
/// A batch may be as large as all earlier ones together. So a connection that breaks often still makes progress.
/// The buffer keeps only encodings, since a decoded row takes several times as much memory.
struct SortBuffer: Sendable {
    /// Where a row lies in `pages`: its key, and then its encoding.
    private struct Place: Sendable {
        let page: Int32
        let start: Int32
        let keyEnd: Int32
    }

    /// The limit of one merge, whose rows are decoded. Broadcasts are merged between two of them.
    private static let sliceBytes: Int = ReadLimit().maxBytes

    private let pageBytes: Int
    private let maxMemoryBytes: Int
    /// Not one array: the reconciliation is copied with each message, so each page would copy all rows before it.
    private var pages: [(bytes: [UInt8], places: [Place])] = []
    private var sorted: ArraySlice<Place> = []
    private var byteCount: Int = 0
    private var memoryBytes: Int = 0
    private var takenBytes: Int = 0
    private var hasLeadingRow: Bool = false

    init(pageBytes: Int, maxMemoryBytes: Int) { (self.pageBytes, self.maxMemoryBytes) = (pageBytes, maxMemoryBytes) }

    var isEmpty: Bool { pages.isEmpty }
    /// The first page of rows waits for nothing, and neither does a later part of the `LeadingRow`.
    var isFull: Bool {
        takenBytes <= pageBytes || hasLeadingRow || byteCount > takenBytes || memoryBytes > maxMemoryBytes
    }
    /// Whether `take` has a further slice of its batch.
    var hasSorted: Bool { !sorted.isEmpty }

    mutating func append(_ rows: [EncodedRow]) {
        var (bytes, places): ([UInt8], [Place]) = ([], [])
        bytes.reserveCapacity(rows.reduce(0) { $0 + $1.key.text.utf8.count + $1.bytes.count })
        places.reserveCapacity(rows.count)
        for row in rows {
            let start = Int32(bytes.count)
            bytes += row.key.text.utf8
            places.append(Place(page: Int32(pages.count), start: start, keyEnd: Int32(bytes.count)))
            bytes += row.bytes
            byteCount += row.bytes.count
        }
        pages.append((bytes, places))
        hasLeadingRow = rows.first?.key == .sharedDeclarations
        // The sort copies the places, and needs scratch space.
        memoryBytes += bytes.count + 3 * places.count * MemoryLayout<Place>.stride
    }

    /// The question that stores the next slice.
    mutating func take(from watermark: Watermark) -> StoreQuestion {
        if sorted.isEmpty { sorted = sortedPlaces()[...] }
        var (rows, bytes): ([EncodedRow], Int) = ([], 0)
        while bytes < Self.sliceBytes, let place = sorted.popFirst() {
            let row: EncodedRow = decodedRow(at: place)
            rows.append(row)
            bytes += row.bytes.count
        }
        if sorted.isEmpty {
            (pages, sorted, byteCount, memoryBytes, takenBytes) = ([], [], 0, 0, takenBytes + byteCount)
        }
        return .merge(rows, from: watermark)
    }

    private func sortedPlaces() -> [Place] {
        var places: [Place] = pages.flatMap { $0.places }
        // A single page goes into one commit anyway.
        if pages.count > 1 { places.sort { key(at: $0).order(to: key(at: $1)) < 0 } }
        return places
    }

    private func key(at place: Place) -> ArraySlice<UInt8> {
        pages[Int(place.page)].bytes[Int(place.start)..<Int(place.keyEnd)]
    }

    private func decodedRow(at place: Place) -> EncodedRow {
        var reader = ByteReader(pages[Int(place.page)].bytes[Int(place.keyEnd)...])
        guard let row = try? RowCodec.decode(from: &reader) else { preconditionFailure("a gathered row is invalid") }
        return row
    }
}
