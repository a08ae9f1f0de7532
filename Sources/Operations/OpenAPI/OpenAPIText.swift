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
        lazy var nodes: YAMLNodes = YAMLNodes()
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
                    try Yams.serialize(node: nodes.node(whole), width: -1, allowUnicode: true)[...].utf8
                for _ in 0..<sharedCount { lines = lines.drop { $0 != UInt8(ascii: "\n") }.dropFirst() }
                text.writeBytes(lines)
            }
            place = part.place
        }
        return text
    }
}

/// Makes the nodes of a YAML document. They share their tags: Yams builds tables of constructors for each new tag, and
/// matches regular expressions for each implicit one. The text shows none of these tags.
private struct YAMLNodes {
    private let scalar: Tag = Tag(.str)
    private let sequence: Tag = Tag(.seq)
    private let mapping: Tag = Tag(.map)

    /// Strings are quoted, so a YAML reader takes none for a number or a date.
    func node(_ value: JSONValue) -> Node {
        switch value {
        case .null: Node("null", scalar)
        case .boolean(let value): Node(value ? "true" : "false", scalar)
        case .number(let text): Node(text, scalar)
        case .string(let text): Node(text, scalar, .doubleQuoted)
        case .array(let values): .sequence(.init(values.map(node), sequence))
        case .object(let object): .mapping(.init(object.members.map { (key($0.name), node($0.value)) }, mapping))
        }
    }

    /// A key is quoted only where a YAML reader could misread it.
    private func key(_ name: String) -> Node {
        let isPlain: Bool = name.utf8.first.map { Character(Unicode.Scalar($0)).isLetter } ?? false
        return Node(name, scalar, isPlain && name != "null" ? .plain : .doubleQuoted)
    }
}
