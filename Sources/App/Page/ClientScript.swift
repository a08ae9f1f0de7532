internal import ACSOperations
internal import CACSPages
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

/// Serves the JavaScript client. The module is the same on all nodes, so any page may import it, without a token.
enum ClientScript {
    private static let operation = Operation(
        id: "client-script", method: .get, path: "/client.js", summary: "The JavaScript client",
        answer: Operation.Answer(status: .ok, note: "An ES module."), isAlwaysServed: true, isOpen: true)
    private static let content = ByteBuffer(string: String(cString: acs_client_script))

    static var endpoint: Endpoint {
        Endpoint(operation) { _ in
            let headers: HTTPFields = [
                .contentType: "text/javascript; charset=utf-8", .accessControlAllowOrigin: "*",
                .cacheControl: "max-age=300",
            ]
            return Response(status: .ok, headers: headers, body: ResponseBody(byteBuffer: content))
        }
    }
}
