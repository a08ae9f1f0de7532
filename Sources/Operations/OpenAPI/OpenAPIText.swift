internal import ACSAPIValues
internal import NIOCore

/// Writes an OpenAPI document in pieces.
struct OpenAPIText: Sendable {
    enum Form: Sendable { case json, yaml }

    private var document: OpenAPIDocument
    private let form: Form
    /// That of the last part; `nil` before the first one.
    private var place: [String]?
    private(set) var isAtEnd: Bool = false

    init(_ document: OpenAPIDocument, _ form: Form) { (self.document, self.form) = (document, form) }

    /// At least so many bytes, unless the text ends before. The last piece may be empty.
    mutating func next(bytes: Int) -> ByteBuffer {
        var text: ByteBuffer = ByteBuffer()
        while !isAtEnd, text.readableBytes < bytes {
            let open: [String] = place ?? []
            guard let part = document.next() else {
                if form == .json { text.writeString(String(repeating: "}", count: open.count + 1) + "\n") }
                isAtEnd = true
                break
            }
            let sharedCount: Int = zip(open, part.place).prefix { $0 == $1 }.count
            switch form {
            case .json:
                text.writeString(String(repeating: "}", count: open.count - sharedCount) + (place == nil ? "{" : ","))
                for name in part.place[sharedCount...] { text.writeString("\"\(name)\":{") }
                text.writeJSON(part.name)
                text.writeStaticString(":")
                text.writeJSON(part.value)
            case .yaml:
                for depth in sharedCount..<part.place.count { text.writeYAML(part.place[depth], nil, depth: depth) }
                text.writeYAML(part.name, part.value, depth: part.place.count)
            }
            place = part.place
        }
        return text
    }
}
