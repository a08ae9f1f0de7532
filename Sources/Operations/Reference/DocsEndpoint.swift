internal import CACSPages
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

extension Operation {
    static let docs = Operation(
        id: "docs", method: .get, path: "/docs", summary: "The reference of this API, for people",
        parameters: [.ifNoneMatch], answer: Answer(status: .ok, note: "A page."), isAlwaysServed: true
    ).alsoForAdmins

    /// An admin token opens all collections, so it also opens their description.
    var alsoForAdmins: Operation {
        var operation: Operation = self
        operation.admitsAdmin = true
        return operation
    }
}

/// Serves the reference page.
struct DocsEndpoint: Sendable {
    static let page: HTMLPage = HTMLPage(title: "API reference", files: acs_docs_page)
    private static let emptyPage: ByteBuffer = page.content(document: ByteBuffer(staticString: "null"))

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

    /// Gives a browser's 401 the page without its document as the body. A link cannot carry a token, but that page can
    /// read the document with one.
    static func askForToken(in response: inout Response, to request: HTTPRequest) {
        guard response.status == .unauthorized, request.headerFields[.accept]?.hasPrefix("text/html") == true else {
            return
        }
        var headers: HTTPFields = page.headers
        headers[.wwwAuthenticate] = response.headers[.wwwAuthenticate]
        response = Response(status: .unauthorized, headers: headers, body: ResponseBody(byteBuffer: emptyPage))
    }

    private func answer(to preconditions: Preconditions) throws -> Response {
        try preconditions.answer(for: entityTag, headers)
            ?? Response(status: .ok, headers: headers, body: ResponseBody(byteBuffer: content))
    }
}
