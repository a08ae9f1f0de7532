internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

extension Problem {
    /// This problem as an empty stream of events; `nil` unless the problem is temporary and the client asks for a stream.
    ///
    /// An `EventSource` reconnects after the end of a stream, and gives up for good after any status but 200 (HTML
    /// §9.2.3).
    func emptyStream(for request: HTTPRequest) -> Response? {
        let type = Operation.Answer.eventsMediaType
        guard status == .serviceUnavailable, request.headerFields.value(of: .accept)?.hasPrefix(type) == true else {
            return nil
        }
        var fields = headers
        fields[.contentType] = type
        fields[.cacheControl] = "no-store"
        // No empty line: it would complete an event without an id, and a client could forget its last id.
        let text = ByteBuffer(string: "retry: 1000\n: \(detail)\n")
        return Response(status: .ok, headers: fields, body: ResponseBody(byteBuffer: text))
    }
}
