internal import ACSAPIValues
internal import NIOCore

/// The rows of one request of an import, as JSON. A part of them can be sent alone, if a proxy refuses the whole.
struct ImportBatch: Sendable {
    /// Each row has a comma before it.
    private var text: ByteBuffer = ByteBuffer()
    private var starts: [Int] = []

    var indices: Range<Int> { starts.indices }
    var byteCount: Int { text.readableBytes }

    mutating func append(_ row: JSONValue) {
        beginRow()
        text.writeJSON(row)
    }

    mutating func append(encoded row: ByteBuffer) {
        beginRow()
        text.writeImmutableBuffer(row)
    }

    /// An object with these rows in the array `name`. `rest`: further members, each after a comma.
    func body(_ range: Range<Int>, as name: String, rest: String = "") -> ByteBuffer {
        var body: ByteBuffer = ByteBuffer(string: #"{"\#(name)":["#)
        if !range.isEmpty {
            let end: Int = range.upperBound < starts.count ? starts[range.upperBound] : text.writerIndex
            body.writeBytes(text.readableBytesView[(starts[range.lowerBound] + 1)..<end])
        }
        body.writeString("]\(rest)}")
        return body
    }

    private mutating func beginRow() {
        starts.append(text.writerIndex)
        text.writeStaticString(",")
    }
}
