internal import ACSAPIValues
internal import ACSOperations
internal import ACSREST
internal import NIOCore

/// The rows of one request of an import, as JSON. A part of them can be sent alone, if a proxy refuses the whole.
struct ImportBatch: Sendable {
    enum Kind {
        case rows
        /// The rows are the ids of records to delete.
        case deletes
        /// The rows are the parts of one record that exceeds a request.
        case parts
    }

    let kind: Kind
    /// Each row has a comma before it.
    private var text: ByteBuffer = ByteBuffer()
    /// The bytes and the JSON values before each row, and after the last one.
    private var ends: [(bytes: Int, values: Int)] = [(0, 0)]
    /// Where the file has the rows.
    private(set) var places: [Record] = []
    /// One for each row, or none: see `BatchSpool`.
    private(set) var sortKeys: [String] = []

    init(_ kind: Kind = .rows) { self.kind = kind }

    var indices: Range<Int> { places.indices }
    var byteCount: Int { text.readableBytes }

    /// Whether a node takes a request with this row alone. A short line always makes such a row.
    static func canSend(_ row: JSONValue, from source: Record) -> Bool {
        guard source.size > 128 << 10 else { return true }
        var text: ByteBuffer = ByteBuffer()
        text.writeJSON(row)
        // The request has a few members around the row.
        return text.readableBytes + 64 <= Operation.maximumImportBytes
            && row.valueCount + 4 <= Operation.maximumImportBytes / 32
    }

    mutating func append(_ row: JSONValue, from source: Record, sortKey: String? = nil) {
        if let sortKey { sortKeys.append(sortKey) }
        text.writeStaticString(",")
        text.writeJSON(row)
        ends.append((text.writerIndex, ends[places.count].values + row.valueCount))
        places.append(Record(fields: [], line: source.line, number: source.number, isRow: source.isRow))
    }

    /// Copies a row of another batch.
    mutating func append(_ index: Int, of other: ImportBatch) {
        let (start, end) = (other.ends[index], other.ends[index + 1])
        text.writeBytes(other.text.readableBytesView[start.bytes..<end.bytes])
        ends.append((text.writerIndex, ends[places.count].values + end.values - start.values))
        places.append(other.places[index])
    }

    /// Appends these rows in the form that `append(decoding:)` reads. Only this process reads it.
    func encode(_ range: Range<Int>, to bytes: inout ByteBuffer) {
        let start: (bytes: Int, values: Int) = ends[range.lowerBound]
        bytes.writeInteger(range.count)
        for (place, end) in zip(places[range], ends[(range.lowerBound + 1)...]) {
            bytes.writeMultipleIntegers(
                UInt32(end.bytes - start.bytes), UInt32(end.values - start.values), place.line, place.number ?? 0,
                UInt8(place.isRow ? 1 : 0))
        }
        bytes.writeBytes(text.readableBytesView[start.bytes..<ends[range.upperBound].bytes])
    }

    /// Appends the rows that `encode` has written. `false`: the bytes are damaged.
    mutating func append(decoding encoded: ByteBuffer) -> Bool {
        var bytes: ByteBuffer = encoded
        let start: (bytes: Int, values: Int) = ends[places.count]
        guard let count = bytes.readInteger(as: Int.self) else { return false }
        for _ in 0..<count {
            guard
                let (end, values, line, number, isRow) = bytes.readMultipleIntegers(
                    as: (UInt32, UInt32, Int, Int, UInt8).self)
            else { return false }
            ends.append((start.bytes + Int(end), start.values + Int(values)))
            places.append(Record(fields: [], line: line, number: number == 0 ? nil : number, isRow: isRow == 1))
        }
        text.writeImmutableBuffer(bytes)
        return text.readableBytes == ends[places.count].bytes
    }

    /// Whether all rows can go together. Each part of a record has a request of its own.
    func isWithin(_ size: ImportRequestSize) -> Bool { kind == .parts || fits(indices, size) }

    func fits(_ range: Range<Int>, _ size: ImportRequestSize) -> Bool {
        guard kind != .deletes || range.count <= Operation.maximumIDCount else { return false }
        let (start, end) = (ends[range.lowerBound], ends[range.upperBound])
        return size.allows(rowCount: range.count, bytes: end.bytes - start.bytes, valueCount: end.values - start.values)
    }

    /// The fault of the row for which the node has refused a request with the rows of `range`, if it names one.
    func fault(in range: Range<Int>, namedBy refusal: NodeRefusal) -> RecordFault? {
        let prefix: String = "body.records["
        guard refusal.status == 422, var fault = refusal.fault, fault.location.hasPrefix(prefix) else { return nil }
        let rest: Substring = fault.location.dropFirst(prefix.count)
        guard let offset = Int(rest.prefix { $0 != "]" }), (0..<range.count).contains(offset) else { return nil }
        fault.location = String(rest.drop { $0 != "]" }.dropFirst())
        return RecordFault(places[range.lowerBound + offset], fault)
    }

    /// All such rows. Only the first few have a fault to show.
    func faults(in range: Range<Int>, listedBy refusal: NodeRefusal) -> [RecordFault?] {
        refusal.body.objects(Operation.faultyRecordsMember).compactMap { (entry: JSONObject) -> RecordFault?? in
            guard let offset = entry.integer("index"), (0..<Int64(range.count)).contains(offset) else { return nil }
            let index: Int = range.lowerBound + Int(offset)
            guard let message = entry.string("message") else { return .some(nil) }
            let fault = RequestFault(message: message, location: entry.string("location") ?? "", value: entry["value"])
            return RecordFault(places[index], fault)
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
