import HTTPTypes
import HummingbirdCore
import InMemoryTracing
import NIOCore
import Testing
import Tracing

@testable import ACSOperations

@Suite("Traces")
struct TraceTests {
    @Test("Only a traceparent by the rules of W3C counts")
    func header() {
        let (trace, parent) = ("0123456789abcdef0123456789abcdef", "00000000000000a1")
        #expect(TraceParent("00-\(trace)-\(parent)-01")?.text == "00-\(trace)-\(parent)-01")
        #expect(TraceParent("01-\(trace)-\(parent)-00-more")?.text == "01-\(trace)-\(parent)-00")
        for wrong in [
            "", "---", "00-\(trace)-\(parent)", "00-\(trace)-\(parent)-01-more", "ff-\(trace)-\(parent)-01",
            "00-\(trace.uppercased())-\(parent)-01", "00-\(trace)-0000000000000000-01", "00-\(trace)-\(parent)-é",
        ] { #expect(TraceParent(wrong) == nil, "\(wrong)") }
    }

    @Test("An installed tracer gets a span with the caller's trace, the route and the status")
    func span() async throws {
        let tracer = InMemoryTracer()
        let responder = withTracer(tracer) { Responder(Books.api(Shelf())) }
        var head = HTTPRequest(method: .get, scheme: "http", authority: "test", path: "/books/0000000000000")
        for (key, value) in [(InMemoryTracer.traceIDKey, "trace"), (InMemoryTracer.spanIDKey, "caller")] {
            head.headerFields[try #require(HTTPField.Name(key))] = value
        }
        _ = try await responder.respond(to: head)
        let span = try #require(tracer.finishedSpans.first)
        #expect(span.operationName == "GET /books/{isbn}" && span.kind == .server)
        #expect(span.traceID == "trace" && span.parentSpanID == "caller")
        #expect(span.attributes.get("http.response.status_code") == .int64(404))
    }
}
