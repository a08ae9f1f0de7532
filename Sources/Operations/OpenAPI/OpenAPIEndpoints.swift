internal import ACSAPIValues
internal import HTTPTypes
internal import Hummingbird
internal import NIOCore
internal import Yams

extension Operation {
    static let openAPIJSON = openAPI(id: "openapi-json", path: "/openapi.json")
    static let openAPIYAML = openAPI(id: "openapi-yaml", path: "/openapi.yaml")

    private static func openAPI(id: String, path: String) -> Self {
        Operation(
            id: id, method: .get, path: path, summary: "This description",
            answer: Answer(status: .ok, note: "An OpenAPI 3.1 document."), isAlwaysServed: true)
    }
}

/// Serves the OpenAPI document and its page. Each text is made once, at its first request: together they would take a
/// quarter of a server's start.
actor OpenAPIEndpoints {
    private let describe: @Sendable () -> OpenAPIDocument
    private lazy var document = describe().json
    private lazy var page = DocsEndpoint(openAPI: json)
    private var madeYAML: ByteBuffer?
    private lazy var json: ByteBuffer = {
        var json = document.text
        json.writeStaticString("\n")
        return json
    }()

    init(_ describe: @escaping @Sendable () -> OpenAPIDocument) { self.describe = describe }

    nonisolated var all: [Endpoint] {
        [
            Endpoint(.openAPIJSON) { _ in Self.answer(await self.json, type: "application/openapi+json") },
            // The media type of RFC 9512.
            Endpoint(.openAPIYAML) { _ in Self.answer(try await self.yaml(), type: "application/openapi+yaml") },
            Endpoint(.docs) { try await self.page.endpoint.run($0) },
        ]
    }

    private func yaml() throws -> ByteBuffer {
        let text =
            try madeYAML ?? ByteBuffer(string: Yams.serialize(node: Node(document), width: -1, allowUnicode: true))
        madeYAML = text
        return text
    }

    private static func answer(_ text: ByteBuffer, type: String) -> Response {
        Response(status: .ok, headers: [.contentType: type], body: ResponseBody(byteBuffer: text))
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
