package import ACSAPIValues
package import HTTPTypes

// Problems that every API can answer with.
extension Problem {
    static let bodyRequired = Problem(status: .badRequest, detail: "request body is required")
    static let unsupportedMediaType = Problem(
        status: .unsupportedMediaType, detail: "unknown content type",
        faults: [RequestFault(message: "expected application/json", location: "body")])

    static func malformed(_ error: JSONSyntaxError) -> Self {
        let fault = RequestFault(message: "\(error)", location: "body")
        return Self(status: .badRequest, detail: "malformed JSON", faults: [fault])
    }

    /// 422: the request does not fit the description of its operation.
    package static func invalid(_ faults: RequestFaults) -> Self {
        Self(status: .unprocessableEntity, detail: "validation failed", faults: faults.list)
    }

    static func tooLarge(limit: Int) -> Self {
        Self(
            status: .contentTooLarge, detail: "the request body is over \(limit) bytes",
            headers: [.connection: "close"])
    }

    /// A body has not arrived in time.
    package static let tooSlow = Problem(
        status: .requestTimeout, detail: "the request body took too long", headers: [.connection: "close"])
    /// Nobody reads the answer any more.
    package static let abandoned = Problem(
        status: .requestTimeout, detail: "the request has waited, and its client has closed the connection")
    /// The header exceeds a limit.
    package static let headersTooLarge = Problem(
        status: .requestHeaderFieldsTooLarge, detail: "the request's header has too many fields, or one is too long",
        headers: [.connection: "close"])
    /// The bytes are no HTTP.
    package static let unreadable = Problem(
        status: .badRequest, detail: "the request is not HTTP, or its URL or header is too long")
    /// RFC 9112 §3.2.
    package static let unclearHost = Problem(
        status: .badRequest, detail: "the request needs one Host header, and a valid host")
    /// RFC 9112 §6.3.
    package static let unclearBody = Problem(
        status: .badRequest, detail: "with this transfer coding the body has no known end")
    /// RFC 9112 §6.1.
    package static let unknownCoding = Problem(status: .notImplemented, detail: "the transfer coding is not known")

    static let notFound = Problem(status: .notFound, detail: "there is nothing at this path")

    static func methodNotAllowed(allow: String) -> Self {
        Self(status: .methodNotAllowed, detail: "the method is not allowed here", headers: [.allow: allow])
    }

    /// 412: the resource is not in the state that `If-Match` or `If-None-Match` demands.
    package static let preconditionFailed = Problem(
        status: .preconditionFailed, detail: "the resource is not, or no longer, as If-Match or If-None-Match demands")

    /// 503: the clients, or this one alone, use all the room that the server has.
    package static let crowded = Problem(
        status: .serviceUnavailable, detail: "the server has too much to do for others",
        headers: [.retryAfter: "1", .connection: "close"])
    /// 500: the service failed. The client learns no details.
    package static let unexpected = Problem(status: .internalServerError, detail: "unexpected error")
}

extension HTTPResponse.Status {
    /// RFC 4918 §11.5.
    package static let insufficientStorage = Self(code: 507, reasonPhrase: "Insufficient Storage")

    /// RFC 9110 calls the status "Unprocessable Content"; clients know it by the older name.
    static let unprocessableEntity = Self(code: 422, reasonPhrase: "Unprocessable Entity")
}
