internal import ACSAPIValues
internal import HTTPTypes
internal import NIOCore

extension HTTPRequest {
    /// Whether an unread body may be so long that closing the connection costs less than reading to its end.
    var hasLongBody: Bool {
        if headerFields.contains(.transferEncoding) { return true }
        guard let length = headerFields.value(of: .contentLength) else { return false }
        // After an early answer, a client with `Expect: 100-continue` may leave out the body and send its next request.
        return (Int(length) ?? .max) > (headerFields.contains(.expect) ? 0 : 64 << 10)
    }

    /// Checks the headers that concern the body, before any of the body is read. The request must have passed
    /// `BrowserRules.checkOrigin`.
    func checkBodyMayBeJSON(maximumBytes: Int) throws(Problem) {
        let length = headerFields.value(of: .contentLength).map { Int($0) ?? .max }
        guard headerFields.contains(.transferEncoding) || (length ?? 0) > 0 else { throw .bodyRequired }
        if let type = headerFields.value(of: .contentType), !type.isJSONMediaType, !isClientDefault(type) {
            throw .unsupportedMediaType
        }
        if let length, length > maximumBytes { throw .tooLarge(limit: maximumBytes) }
    }

    /// Reads the body of this request. A byte order mark is skipped (RFC 8259 §8.1).
    func json(
        in body: ByteBuffer, maximumValueCount: Int = JSONParser.maximumValueCount,
        maximumDepth: Int = JSONParser.maximumDepth
    ) throws(Problem) -> JSONValue {
        var bytes = body.readableBytesView
        guard let first = bytes.first else { throw .bodyRequired }
        if first == 0xef, bytes.starts(with: [0xef, 0xbb, 0xbf]) { bytes = bytes.dropFirst(3) }
        do throws(JSONSyntaxError) {
            return try JSONParser.parse(bytes, maximumValueCount: maximumValueCount, maximumDepth: maximumDepth)
        } catch {
            // JSON begins with an ASCII character, so wider encodings have a zero among their first bytes.
            if bytes.prefix(4).contains(0) {
                throw .malformed(JSONSyntaxError(message: "expected UTF-8, found UTF-16 or UTF-32", offset: 0))
            }
            let isDeclared = headerFields.value(of: .contentType)?.isJSONMediaType ?? true
            let isObject = bytes.first { $0 > UInt8(ascii: " ") } == UInt8(ascii: "{")
            throw isDeclared || isObject ? .malformed(error) : .unsupportedMediaType
        }
    }

    /// Whether clients send this type when their user names none: `curl -d` that of a form, and `fetch` plain text.
    private func isClientDefault(_ type: String) -> Bool {
        switch type.prefix(while: { $0 != ";" }).filter({ $0 != " " }).lowercased() {
        // A browser percent-encodes the braces and quotes of such a form, so no form yields JSON.
        case "application/x-www-form-urlencoded": true
        // Such a form can yield JSON, and old browsers submit it without the origin that would give it away.
        case "text/plain": headerFields.contains(.origin) || !isFromBrowser
        default: false
        }
    }

    /// A form cannot change these headers.
    private var isFromBrowser: Bool {
        let agent = headerFields.value(of: .userAgent) ?? ""
        return agent.hasPrefix("Mozilla/") || agent.hasPrefix("Opera/") || headerFields.contains(.referer)
            || headerFields.value(of: .accept)?.hasPrefix("text/html") == true
    }
}
