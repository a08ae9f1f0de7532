internal import ACSOperations
internal import CACSPages
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

extension Operation {
    /// Only a page without state may set `isOpen`. An open operation skips the check of the host name, so a stranger's
    /// page could read the state by DNS rebinding.
    static let page = Operation(
        id: "page", method: .get, path: "/", summary: "The cluster and its data, for people",
        answer: Answer(status: .ok, note: "A page."), isAlwaysServed: true)
}

/// The page `/`: the tables of records and todos, the members and the rates, kept current by events.
struct LivePage: Sendable {
    private let page = HTMLPage(title: "auto-cluster-sync", files: acs_live_page)

    /// - Parameter state: JSON for the first paint: `{"info":…,"rates":…}`, or `null` if the node wants a token.
    func response(state: ByteBuffer) -> Response {
        var headers = page.headers
        headers[.cacheControl] = "no-store"
        return Response(status: .ok, headers: headers, body: ResponseBody(byteBuffer: page.content(document: state)))
    }
}
