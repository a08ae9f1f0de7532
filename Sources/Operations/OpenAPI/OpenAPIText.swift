internal import ACSAPIValues
internal import NIOCore
internal import Yams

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
    mutating func next(bytes: Int) throws -> ByteBuffer {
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
                // Each object around the part takes one line, which an earlier part may have written.
                let whole: JSONValue = (part.place + [part.name]).reversed().reduce(part.value) { [$1: $0] }
                var lines: Substring.UTF8View =
                    try Yams.serialize(node: Node(whole), width: -1, allowUnicode: true)[...].utf8
                for _ in 0..<sharedCount { lines = lines.drop { $0 != UInt8(ascii: "\n") }.dropFirst() }
                text.writeBytes(lines)
            }
            place = part.place
        }
        return text
    }
}

extension Node {
    /// Strings are quoted, so a YAML reader takes none for a number or a date.
    fileprivate init(_ value: JSONValue) {
        switch value {
        case .null: self = Node("null")
        case .boolean(let value): self = Node(value ? "true" : "false")
        case .number(let text): self = Node(text)
        case .string(let text): self = Node(text, Tag(.str), .doubleQuoted)
        case .array(let values): self = .sequence(.init(values.map { Node($0) }))
        case .object(let object):
            self = .mapping(.init(object.members.map { (Node(key: $0.name), Node($0.value)) }))
        }
    }

    /// A key is quoted only where a YAML reader could misread it.
    private init(key: String) {
        let isPlain = key.utf8.first.map { Character(Unicode.Scalar($0)).isLetter } ?? false
        self = Node(key, Tag(.str), isPlain && key != "null" ? .plain : .doubleQuoted)
    }
}
