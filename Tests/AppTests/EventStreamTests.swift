import ACSRuntime
import ACSTestSupport
import HTTPTypes
import NIOConcurrencyHelpers
import NIOCore
import ServiceLifecycle
import Testing

@testable import ACSAPIValues
@testable import ACSOperations
@testable import ACSREST
@testable import ACSServer
@testable import AutoClusterSync

@Suite("Streams of events")
struct EventStreamTests {
    private struct Note: ServerEvent {
        let text: String
        var name: StaticString { "note" }
        var byteCount: Int { text.utf8.count }
        func writeData(to buffer: inout ByteBuffer) { buffer.writeJSON(text) }
    }

    private struct Server {
        let stream: EventStream<Note>
        let port: Int

        /// Returns after the first event, or after a problem.
        func reader(_ fields: String..., source: String = "127.0.0.1") async throws -> RawConnection {
            let reader = try await RawConnection(port: port, source: source, receiveBufferBytes: 64 << 10)
            try await reader.send("GET /events HTTP/1.1\r\nHost: x\r\n" + fields.map { "\($0)\r\n" }.joined() + "\r\n")
            try await reader.gets("}")
            return reader
        }
    }

    @Test("The ring gives each event once and in order from every position, within its bound")
    func ring() throws {
        var ring = EventRing<Note>(maxBytes: 100 << 10)
        for count in [1, 3_000, 1, 1, 700, 2] {
            ring.append((1...count).map { Note(text: "\(ring.head + $0)") })
            #expect(ring.byteCount <= 100 << 10)
        }
        var lost = ring.tail - 1
        #expect(lost > 0 && ring.read(after: &lost) == nil)
        for start in [ring.tail, ring.tail + 1, 3_000, 3_001, 3_002, 3_003, 3_704] {
            var (position, text) = (start, "")
            while let bytes = ring.read(after: &position) { text += String(buffer: bytes) }
            #expect(text.fields("data") == (start + 1...ring.head).map { "\"\($0)\"" })
            let id = try #require(text.fields("id").first)
            #expect(ring.position(of: id) == start + 1 && EventRing<Note>(maxBytes: 1).position(of: id) == nil)
            for end in ["", "-1", "\(lost)", "3706", "99999999999999999999", "\u{301}"] {
                #expect(ring.position(of: id.prefix { $0 != "-" } + "-" + end) == nil)
            }
        }
    }

    @Test("A node that is not ready tells an EventSource to come back, and gives other clients 503")
    func notReady() async throws {
        let api = RESTFixture(further: [EventFeed(nodeName: "a", limits: EventLimits(HTTPLimits())).endpoint])
        api.isReady.withLockedValue { $0 = false }
        let headers: HTTPFields = [.accept: "text/event-stream"]
        let answer = try await api.send(.get, "/events", headers: headers)
        #expect(answer.status == 200 && answer.headers[.contentType] == "text/event-stream")
        #expect(answer.text == "retry: 1000\n: the node is not ready; /health/ready says why\n")
        #expect(try await api.get("/events").isProblem(503))
        #expect(try await api.send(.get, "/todos", headers: headers).isProblem(503))
    }

    @Test("Comments come before the server takes a silent stream for a stalled one")
    func shortStall() {
        var http = HTTPLimits()
        #expect(EventLimits(http).keepAlive == .seconds(10))
        http.stallTimeout = .seconds(3)
        #expect(EventLimits(http).keepAlive < .seconds(3))
    }

    @Test("A reader resumes after its last id; an unknown id and a flood give a reset")
    func resumes() async throws {
        try await serve { server in
            server.stream.send([Note(text: "unread")])
            let first = try await server.reader()
            server.stream.send([Note(text: "a"), Note(text: "b\nevent: forged")])
            try await first.gets("forged")
            #expect(first.text.fields("event") == ["ready", "note", "note"])
            let second = try await server.reader("Last-Event-ID: \(first.text.fields("id")[1])")
            try await second.gets("forged")
            #expect(second.text.fields("event") == ["ready", "note"])
            #expect(try await server.reader("Last-Event-ID: x-1").text.fields("event") == ["reset"])
            server.stream.send([Note(text: String(repeating: "x", count: 200 << 10))])
            try await first.gets("event: reset")
        }
    }

    @Test("A new reader gets no event that was sent before it came", arguments: 1...20)
    func earlierEvents(round: Int) async throws {
        try await serve { server in
            let first = try await server.reader()
            server.stream.send([Note(text: "pause")])
            try await first.gets("pause")
            // The stream pauses after a round, so this event usually waits.
            server.stream.send([Note(text: "earlier")])
            let second = try await server.reader()
            server.stream.send([Note(text: "later")])
            for reader in [first, second] { try await reader.gets("later") }
            #expect(first.text.contains("earlier") && !second.text.contains("earlier"))
        }
    }

    @Test("A reader that stands still is cut off, and another one misses nothing")
    func slowReader() async throws {
        try await serve { server in
            let (slow, fast) = (try await server.reader(), try await server.reader())
            var count = 0
            while await server.stream.figures.cutReaders == 0 {
                count += 1
                try #require(count < 100)
                server.stream.send([Note(text: String(repeating: "x", count: 60_000) + "<\(count)>")])
                try await fast.gets("<\(count)>")
            }
            #expect(await server.stream.figures.readers == 1 && fast.text.fields("id").count == count + 1)
            #expect(try await slow.receiveAll().fields("id").count < count && !slow.isOpen)
        }
    }

    @Test("Events wake only the readers that get them; the others outlast the ring, and miss nothing")
    func wakesOnlyMatching() async throws {
        try await serve(hasViews: true) { server in
            let quiet = [try await server.reader("Accept-Language: q"), try await server.reader("Accept-Language: q")]
            let busy = try await server.reader("Accept-Language: x")
            for count in 1...8 {
                server.stream.send([Note(text: String(repeating: "x", count: 60_000) + "<\(count)>")])
                try await busy.gets("<\(count)>")
            }
            let figures = await server.stream.figures
            // A round that the system interrupts may wake all three.
            #expect((8...12).contains(figures.wakes) && figures.cutReaders == 0)
            server.stream.send([Note(text: "x"), Note(text: "q1"), Note(text: "x")])
            for reader in quiet {
                try await reader.gets(#""q1""#)
                #expect(reader.text.fields("data") == ["{}", #""q1""#])
            }
            server.stream.reset()
            for reader in quiet { try await reader.gets("event: reset") }
        }
    }

    @Test("A crowd rests after a write and keeps its news meanwhile; a reader with another filter does not wait for it")
    func restingCrowd() {
        var (readers, texts, askedCount) = (EventReaders(), [String](), 0)
        let seats = (0...1_000).map { _ in AtomicFlag() }
        let all = seats.enumerated().map { index, seat in
            let wanted = index == 0 ? "q" : "x"
            return readers.add(ObjectIdentifier(seat), Arguments(), Bell(), key: Array(wanted.utf8)) {
                askedCount += 1
                return texts.contains(wanted)
            }
        }
        var head = 0
        let start = ContinuousClock.now
        func round(_ new: [String], at milliseconds: Int) -> EventReaders.Round {
            (texts, head) = (new, head + new.count)
            return readers.wake(
                for: head - new.count...head, isForAll: false, tail: 0, at: start + .milliseconds(milliseconds))
        }
        #expect(round(["z"], at: 0).wokenCount == 0 && askedCount == 2 && all.allSatisfy { $0.position == 1 })
        #expect(round(["x"], at: 10).wokenCount == 1_000 && all.map(\.position).prefix(2) == [2, 1])
        for reader in all { reader.position = head }
        let resting = round(["x", "q"], at: 20)
        #expect(resting.wokenCount == 1 && resting.hasNewsLeft && all[1].position == 2)
        #expect(round(["z"], at: 259).wokenCount == 0 && all[1].position == 2)
        let last = round([], at: 260)
        #expect(last.wokenCount == 1_000 && !last.hasNewsLeft)
        #expect(round(["x"], at: 270).hasNewsLeft)
        readers.endRests()
        #expect(round([], at: 280).wokenCount == 1_000)
        for seat in seats.dropFirst() { readers.remove(ObjectIdentifier(seat)) }
        askedCount = 0
        #expect(round(["x"], at: 600).wokenCount == 0 && askedCount == 1)
    }

    @Test("One client takes half of the seats; readers that have gone free their seats, and then the ring")
    func seats() async throws {
        try await serve { server in
            var readers: [RawConnection] = []
            for _ in 0..<3 { readers.append(try await server.reader()) }
            #expect(try await server.reader().text.hasPrefix("HTTP/1.1 503"))
            readers.append(try await server.reader(source: "127.0.0.2"))
            let id = try #require(readers[3].text.fields("id").first)
            for reader in readers { reader.close() }
            try await eventually("the stream makes no more events") {
                var isMade = false
                server.stream.send(
                    {
                        isMade = true; return []
                    }())
                return !isMade
            }
            #expect(try await server.reader("Last-Event-ID: \(id)").text.fields("event") == ["reset"])
        }
    }

    @Test("A stream ends after its token is withdrawn")
    func token() async throws {
        let tokens = try AccessTokens([try #require(AccessToken("the-first-of-the-tokens"))])
        try await serve(tokens) { server in
            let reader = try await server.reader("Authorization: Bearer the-first-of-the-tokens")
            try await reader.gets(":\n\n")
            try tokens.replace(with: [try #require(AccessToken("the-second-of-the-tokens"))])
            try await reader.gets("\r\n0\r\n\r\n")
        }
    }

    /// The notes that begin with `start`.
    private static func view(of start: String) -> EventView<Note> {
        EventView(
            beginsWithSnapshot: false, key: Array(start.utf8), wantsAny: { $0.contains { $0.text.hasPrefix(start) } },
            name: { $0.text.hasPrefix(start) ? $0.name : nil }, snapshot: { { nil } })
    }

    /// `hasViews`: a reader's `Accept-Language` chooses its view.
    private func serve(_ tokens: AccessTokens? = nil, hasViews: Bool = false, _ body: (Server) async throws -> Void)
        async throws
    {
        var limits = EventLimits(HTTPLimits())
        (limits.ringBytes, limits.readerCount) = (256 << 10, 6)
        (limits.keepAlive, limits.retention) = (.milliseconds(50), .zero)
        let stream = EventStream<Note>(limits, hasViews: hasViews)
        let endpoint = Endpoint(.events) {
            try stream.response(to: $0, view: $0.headers[.acceptLanguage].map { Self.view(of: $0) })
        }
        let api = API(title: "", version: "", endpoints: [endpoint])
        let listening = ListeningPort()
        let server = HTTPServer(api, port: 0, tokens: tokens, logger: .silent) { listening.announce($0) }
        let group = ServiceGroup(services: [server, stream], logger: .silent)
        async let end: Void = group.run()
        try await body(Server(stream: stream, port: Int(try #require(await listening.port()))))
        await group.triggerGracefulShutdown()
        try await end
    }
}

extension RawConnection {
    /// Reads until `text` is among the last bytes.
    fileprivate func gets(_ text: String) async throws {
        try #require(try await receive { $0.suffix(4_096).contains(text.utf8) }, "\(text)")
    }
}

extension String {
    /// The values of one field in a stream.
    fileprivate func fields(_ name: String) -> [String] {
        utf8.split(separator: 10).filter { $0.starts(with: "\(name): ".utf8) }
            .map { String(decoding: $0.dropFirst(name.count + 2), as: UTF8.self) }
    }
}
