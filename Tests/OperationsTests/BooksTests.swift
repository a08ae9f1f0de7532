import Foundation
import FoundationNetworking
import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore
import ServiceLifecycle
import Testing

@testable import ACSOperations
@testable import ACSServer

/// The example of the README, and all that it gets without a further line.
@Suite("An API of books")
struct BooksTests {
    private let responder: Responder

    init() { responder = Responder(Books.api(Shelf()).documented()) }

    private func send(
        _ method: HTTPRequest.Method, _ path: String, _ body: String? = nil
    ) async throws -> (status: Int, headers: HTTPFields, body: String) {
        var head = HTTPRequest(method: method, scheme: "http", authority: "test", path: path)
        head.headerFields[.contentLength] = body.map { String($0.utf8.count) }
        let response = try await responder.respond(to: head, body: RequestBody(buffer: ByteBuffer(string: body ?? "")))
        let collector = GarbageCollector()
        try await response.body.write(collector)
        return (response.status.code, response.headers, String(decoding: collector.bytes, as: UTF8.self))
    }

    @Test("The README has exactly this file")
    func readme() throws {
        let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        let code = try String(contentsOf: tests.appendingPathComponent("Books.swift"), encoding: .utf8)
        let readme = tests.appendingPathComponent("../../Sources/Operations/README.md")
        #expect(try String(contentsOf: readme, encoding: .utf8).contains("```swift\n\(code)```\n"))
    }

    @Test("Operations answer, and a write shows in the next read")
    func works() async throws {
        let book = try await send(.get, "/books/9780141439518")
        #expect(book.status == 200 && book.body == #"{"isbn":"9780141439518","title":"Pride and Prejudice"}\#n"#)
        #expect(try await send(.put, "/books/9780141439587", #"{"title":"Emma"}"#).status == 200)
        #expect(try await send(.get, "/books/9780141439587").body.contains("Emma"))
        #expect(try await send(.get, "/books/0000000000000").status == 404)
    }

    @Test("Requests are checked against the description, and refused with problem details")
    func checks() async throws {
        let wrong = try await send(.put, "/books/1", #"{"title":"","author":1}"#)
        #expect(wrong.status == 422 && wrong.headers[.contentType] == "application/problem+json")
        for location in ["path.isbn", "body.title", "body.author"] { #expect(wrong.body.contains(location)) }
        #expect(try await send(.put, "/books/9780141439587", "{").status == 400)
        let method = try await send(.delete, "/books/9780141439587")
        #expect(method.status == 405 && method.headers[.allow] == "GET, HEAD, PUT")
    }

    @Test("The API describes itself, for programs and for people")
    func documents() async throws {
        let json = try await send(.get, "/openapi.json")
        #expect(json.body.contains("\"put-book\"") && json.body.contains("^[0-9]{13}$"))
        #expect(try await send(.get, "/openapi.yaml").status == 200)
        #expect(try await send(.get, "/docs").body.contains("put-book"))
    }

    @Test("The server serves it on a socket, and ends when it is told to")
    func server() async throws {
        let (ports, continuation) = AsyncStream.makeStream(of: UInt16.self)
        let api = Books.api(Shelf())
        let server = HTTPServer(api, port: 0, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }) {
            continuation.yield($0)
        }
        let group = ServiceGroup(services: [server], logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        async let end: Void = group.run()
        var iterator = ports.makeAsyncIterator()
        let port = try #require(await iterator.next())
        let url = try #require(URL(string: "http://127.0.0.1:\(port)/books/9780141439518"))
        let (data, response) = try await URLSession.shared.data(from: url)
        #expect((response as? HTTPURLResponse)?.statusCode == 200 && !data.isEmpty)
        await group.triggerGracefulShutdown()
        try await end
    }
}

private final class GarbageCollector: ResponseBodyWriter {
    private(set) var bytes: [UInt8] = []

    func write(_ buffer: ByteBuffer) { bytes += buffer.readableBytesView }
    func finish(_ trailingHeaders: HTTPFields?) {}
}
