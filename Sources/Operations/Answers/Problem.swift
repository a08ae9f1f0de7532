package import ACSAPIValues
package import HTTPTypes
package import HummingbirdCore
package import NIOCore

/// Problem details (RFC 9457), the only form in which an API reports that a request failed.
package struct Problem: Error, Equatable, Sendable {
    /// The status of the answer.
    package var status: HTTPResponse.Status
    /// For people: one clause without a full stop.
    package var detail: String
    /// Every fault of the request.
    package var faults: [RequestFault]
    /// Members besides those of RFC 9457. `API.problemMembers` describes them.
    package var members: JSONObject
    /// Headers of the answer besides `Content-Type`.
    package var headers: HTTPFields
    /// Whether the service itself failed, so that the observer learns the cause. By default: every 5xx but 503.
    package var isFault: Bool

    /// A fault leaves out a value that is longer than this as JSON.
    static let maximumValueBytes = 4096
    static let mediaType = "application/problem+json"

    package init(
        status: HTTPResponse.Status, detail: String, faults: [RequestFault] = [], members: JSONObject = JSONObject(),
        headers: HTTPFields = [:], isFault: Bool? = nil
    ) {
        self.status = status
        self.detail = detail
        self.faults = faults
        self.members = members
        self.headers = headers
        self.isFault = isFault ?? (status.code >= 500 && status != .serviceUnavailable)
    }

    /// `application/problem+json`, with `json` as the body.
    package func response() -> Response {
        var fields = headers
        fields[.contentType] = Self.mediaType
        // A cache may otherwise keep a 404 or a 410 (RFC 9110 §15.1).
        fields[.cacheControl] = "no-store"
        return Response(status: status, headers: fields, body: ResponseBody(byteBuffer: json))
    }

    /// Title, status, detail, the faults as `errors`, and `members`.
    var value: JSONValue {
        var object = JSONObject([
            ("title", .string(status.reasonPhrase)), ("status", .integer(status.code)), ("detail", .string(detail)),
        ])
        if !faults.isEmpty { object.append("errors", .array(faults.map(Self.value(of:)))) }
        object.members += members.members
        return .object(object)
    }

    /// The body of the answer.
    package var json: ByteBuffer {
        var body = value.text
        body.writeStaticString("\n")
        return body
    }

    private static func value(of fault: RequestFault) -> JSONValue {
        var object = JSONObject([("message", .string(fault.message)), ("location", .string(fault.location))])
        if let value = fault.value, value.text.readableBytes <= maximumValueBytes { object.append("value", value) }
        return .object(object)
    }
}
