import HTTPTypes
import NIOCore
import Testing

@testable import ACSServer

@Suite("The head of an answer of HTTP/1")
struct HTTP1EncoderTests {
    private func text(_ status: HTTPResponse.Status, _ fields: HTTPFields, isOld: Bool = false) -> String {
        let head: HTTPResponse = HTTPResponse(status: status, headerFields: fields)
        return String(buffer: HTTP1Encoder.encode(head, isOld: isOld, spareBytes: 0).bytes)
    }

    @Test("Fields keep their order and their bytes")
    func fields() {
        let head: String = text(.created, [.location: "/é", .eTag: "", .contentLength: "2"])
        #expect(head == "HTTP/1.1 201 Created\r\nLocation: /é\r\nETag: \r\nContent-Length: 2\r\n\r\n")
    }

    @Test("A body of unknown length comes in chunks, except with HTTP/1.0")
    func unknownLength() {
        #expect(text(.ok, [:]) == "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n")
        #expect(text(.ok, [:], isOld: true) == "HTTP/1.0 200 OK\r\n\r\n")
    }

    @Test("A status without a body has neither a length nor chunks")
    func withoutBody() {
        #expect(text(.noContent, [.contentLength: "0"]) == "HTTP/1.1 204 No Content\r\n\r\n")
        #expect(text(.notModified, [:]) == "HTTP/1.1 304 Not Modified\r\n\r\n")
    }
}
