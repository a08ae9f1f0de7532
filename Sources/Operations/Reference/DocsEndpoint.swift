internal import CACSPages
internal import HTTPTypes
internal import Hummingbird
internal import NIOCore

extension Operation {
    static let docs = Operation(
        id: "docs", method: .get, path: "/docs", summary: "The reference of this API, for people",
        parameters: [.ifNoneMatch], answer: Answer(status: .ok, note: "A page."), isAlwaysServed: true)
}

/// Serves the reference page.
struct DocsEndpoint: Sendable {
    static let page: HTMLPage = HTMLPage(title: "API reference", files: acs_docs_page)

    let content: ByteBuffer
    let headers: HTTPFields
    private let entityTag: EntityTag

    /// - Parameter openAPI: the OpenAPI document as JSON.
    init(openAPI: ByteBuffer) {
        content = Self.page.content(document: openAPI)
        entityTag = EntityTag(of: content)
        var headers = Self.page.headers
        // The browser asks each time whether the page is current. The tag spares sending the same page again.
        headers[.cacheControl] = "no-cache"
        headers[.eTag] = "\(entityTag)"
        self.headers = headers
    }

    var endpoint: Endpoint { Endpoint(.docs) { try answer(to: try Preconditions($0)) } }

    private func answer(to preconditions: Preconditions) throws -> Response {
        try preconditions.answer(for: entityTag, headers)
            ?? Response(status: .ok, headers: headers, body: ResponseBody(byteBuffer: content))
    }
}
