internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

extension Operation {
    static let openAPIJSON = openAPI(id: "openapi-json", path: "/openapi.json")
    static let openAPIYAML = openAPI(id: "openapi-yaml", path: "/openapi.yaml")

    private static func openAPI(id: String, path: String) -> Self {
        Operation(
            id: id, method: .get, path: path, summary: "This description",
            answer: Answer(status: .ok, note: "An OpenAPI 3.1 document."), isAlwaysServed: true
        ).alsoForAdmins
    }
}

/// Serves the OpenAPI document and its page. Each text is made at its first request: together they would take a quarter of
/// a server's start. A short text is kept. A long one is made anew for each request, while it is sent.
actor OpenAPIEndpoints {
    private static let maxKeptBytes: Int = 4 << 20
    private static let pieceBytes: Int = 64 << 10

    private let describe: @Sendable () -> OpenAPIDocument
    /// `nil` for a long text.
    private var kept: [OpenAPIText.Form: ByteBuffer?] = [:]
    private var keptPage: DocsEndpoint?

    init(_ describe: @escaping @Sendable () -> OpenAPIDocument) { self.describe = describe }

    nonisolated var all: [Endpoint] {
        [
            Endpoint(.openAPIJSON) { _ in try await self.answer(.json, type: "application/openapi+json") },
            // The media type of RFC 9512.
            Endpoint(.openAPIYAML) { _ in try await self.answer(.yaml, type: "application/openapi+yaml") },
            Endpoint(.docs) { try await self.page($0) },
        ]
    }

    private func answer(_ form: OpenAPIText.Form, type: String) throws -> Response {
        let body: ResponseBody = try whole(form).map { ResponseBody(byteBuffer: $0) } ?? pieces(form)
        return Response(status: .ok, headers: [.contentType: type], body: body)
    }

    private func page(_ arguments: Arguments) async throws -> Response {
        if keptPage == nil { keptPage = try whole(.json).map(DocsEndpoint.init) }
        if let keptPage { return try await keptPage.endpoint.run(arguments) }
        return Response(status: .ok, headers: DocsEndpoint.page.headers, body: pieces(.json, in: DocsEndpoint.page))
    }

    /// `nil` for a long text.
    private func whole(_ form: OpenAPIText.Form) throws -> ByteBuffer? {
        if let known = kept[form] { return known }
        var text: OpenAPIText = OpenAPIText(describe(), form)
        let start: ByteBuffer = try text.next(bytes: Self.maxKeptBytes)
        kept.updateValue(text.isAtEnd ? start : nil, forKey: form)
        return text.isAtEnd ? start : nil
    }

    private func pieces(_ form: OpenAPIText.Form, in page: HTMLPage? = nil) -> ResponseBody {
        ResponseBody { [start = OpenAPIText(describe(), form)] writer in
            var (text, isFirst): (OpenAPIText, Bool) = (start, true)
            while !text.isAtEnd {
                let piece: ByteBuffer
                // The event loop has other connections to serve.
                (piece, text) = try await withTaskExecutorPreference(globalConcurrentExecutor) { [text] in
                    try await self.next(of: text)
                }
                try await writer.write(page?.content(document: piece, isFirst: isFirst, isLast: text.isAtEnd) ?? piece)
                isFirst = false
            }
            try await writer.finish(nil)
        }
    }

    /// On this actor, so that all requests together take one processor.
    private func next(of text: OpenAPIText) throws -> (piece: ByteBuffer, rest: OpenAPIText) {
        var rest: OpenAPIText = text
        return (try rest.next(bytes: Self.pieceBytes), rest)
    }
}
