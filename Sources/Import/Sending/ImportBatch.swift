internal import ACSAPIValues
internal import ACSOperations
internal import ACSREST
internal import NIOCore

/// The rows of one request of an import, as JSON. A part of them can be sent alone, if a proxy refuses the whole.
struct ImportBatch: Sendable {
    /// Each row has a comma before it.
    private var text: ByteBuffer = ByteBuffer()
    /// The bytes and the JSON values before each row, and after the last one.
    private var ends: [(bytes: Int, values: Int)] = [(0, 0)]
    /// Where the file has the rows.
    private(set) var places: [Record] = []

    var indices: Range<Int> { places.indices }

    /// Whether a node takes a request with this row alone. A short line always makes such a row.
    static func canSend(_ row: JSONValue, from source: Record) -> Bool {
        guard source.size > 128 << 10 else { return true }
        var text: ByteBuffer = ByteBuffer()
        text.writeJSON(row)
        // The request has a few members around the row.
        return text.readableBytes + 64 <= Operation.maximumImportBytes
            && row.valueCount + 4 <= Operation.maximumImportBytes / 32
    }

    mutating func append(_ row: JSONValue, from source: Record) {
        text.writeStaticString(",")
        text.writeJSON(row)
        ends.append((text.writerIndex, ends[places.count].values + row.valueCount))
        places.append(
            Record(
                fields: [], line: source.line, number: source.number, isRow: source.isRow, isPartial: source.isPartial))
    }

    func fits(_ range: Range<Int>, _ size: ImportRequestSize) -> Bool {
        let (start, end) = (ends[range.lowerBound], ends[range.upperBound])
        return size.allows(rowCount: range.count, bytes: end.bytes - start.bytes, valueCount: end.values - start.values)
    }

    /// The row for which the node has refused a request with the rows of `range`, if it names one.
    func fault(in range: Range<Int>, namedBy refusal: NodeRefusal) -> (index: Int, fault: RecordFault)? {
        let prefix: String = "body.records["
        guard refusal.status == 422, var fault = refusal.fault, fault.location.hasPrefix(prefix) else { return nil }
        let rest: Substring = fault.location.dropFirst(prefix.count)
        guard let offset = Int(rest.prefix { $0 != "]" }), (0..<range.count).contains(offset) else { return nil }
        fault.location = String(rest.drop { $0 != "]" }.dropFirst())
        return (range.lowerBound + offset, RecordFault(places[range.lowerBound + offset], fault))
    }

    /// All such rows. Only the first few have a fault to show.
    func faults(in range: Range<Int>, listedBy refusal: NodeRefusal) -> [(index: Int, fault: RecordFault?)] {
        refusal.faultyRecords.compactMap { (entry: JSONObject) -> (index: Int, fault: RecordFault?)? in
            guard let offset = entry.integer("index"), (0..<Int64(range.count)).contains(offset) else { return nil }
            let index: Int = range.lowerBound + Int(offset)
            guard let message = entry.string("message") else { return (index, nil) }
            let fault = RequestFault(message: message, location: entry.string("location") ?? "", value: entry["value"])
            return (index, RecordFault(places[index], fault))
        }
    }

    /// An object with these rows in the array `name`. `rest`: further members, each after a comma.
    func body(_ range: Range<Int>, as name: String, rest: String) -> ByteBuffer {
        var body: ByteBuffer = ByteBuffer(string: #"{"\#(name)":["#)
        body.writeBytes(text.readableBytesView[ends[range.lowerBound].bytes..<ends[range.upperBound].bytes].dropFirst())
        body.writeString("]\(rest)}")
        return body
    }
}

extension JSONValue {
    fileprivate var valueCount: Int {
        switch self {
        case .array(let values): values.reduce(1) { $0 + $1.valueCount }
        case .object(let object): object.members.reduce(1) { $0 + $1.value.valueCount }
        default: 1
        }
    }
}
