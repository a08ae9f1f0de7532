package import ACSAPIValues
package import HTTPTypes
package import HummingbirdCore
package import NIOCore

extension Response {
    /// An answer whose body is JSON already. A line break is added, so that a shell's prompt starts a new line.
    package static func json(
        _ status: HTTPResponse.Status, _ buffer: consuming ByteBuffer,
        _ headers: consuming HTTPFields = [.contentType: "application/json"]
    ) -> Response {
        buffer.writeStaticString("\n")
        // The library would copy the fields to add this one.
        headers.append(HTTPField(name: .contentLength, value: String(buffer.readableBytes)))
        return Response(status: status, headers: headers, body: ResponseBody(byteBuffer: buffer))
    }

    /// An answer with `value` as its body.
    package static func json(_ status: HTTPResponse.Status, _ value: JSONValue) -> Response { json(status, value.text) }
}

extension HTTPFields {
    /// The headers of a JSON answer with this tag. `no-cache` lets a cache keep the answer, but makes it ask each time
    /// whether the answer is current (RFC 9111 §5.2.2.4). Otherwise a cache may guess how long the answer stays current
    /// (§4.2.2).
    package static func json(_ tag: EntityTag) -> HTTPFields {
        var fields: HTTPFields = revalidatedJSON
        // The server adds further fields.
        fields.reserveCapacity(12)
        fields.append(HTTPField(name: .eTag, value: tag.description))
        return fields
    }

    private static let revalidatedJSON: HTTPFields = [.contentType: "application/json", .cacheControl: "no-cache"]
}
