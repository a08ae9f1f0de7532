import NIOCore
import Testing
import Transport

@testable import ACSAPIValues
@testable import ACSOperations
@testable import ACSServer
@testable import AutoClusterSync

/// One client that takes nothing of its answers, from 127.0.0.1, and others that need room meanwhile.
@Suite("The share of one client", .timeLimit(.minutes(5)))
struct ClientShareTests {
    private static let other = "127.0.0.2"
    private static let list = "HEAD /todos HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"

    private static func heads(_ method: String, _ path: String, _ count: Int, end: Bool = true) -> [UInt8] {
        (0..<UInt32(count)).flatMap { HTTP2Frames.head(method, path, stream: 2 * $0 + 1, end: end) }
    }

    /// Runs `body` while `count` connections with shut windows have asked for `path` a number of times each.
    private static func whileUntaken(
        _ path: String, times: Int, connections count: Int, port: Int, _ secure: SecureServer,
        _ body: @escaping @Sendable () async throws -> Void
    ) async throws {
        guard count > 0 else { return try await body() }
        try await RawConnection.with(port: port, tls: secure.client("h2")) { connection in
            try await connection.send(HTTP2Frames.opening(window: 0) + heads("GET", path, times))
            // An answer's head, or a reset, comes for each, whatever the window.
            #expect(
                try await connection.receive { bytes in
                    let kinds = [HTTP2Frames.Kind.headers.rawValue, HTTP2Frames.Kind.resetStream.rawValue]
                    return Set(HTTP2Frames.parse(bytes).filter { kinds.contains($0.kind) }.map(\.stream)).count == times
                })
            try await whileUntaken(path, times: times, connections: count - 1, port: port, secure, body)
        }
    }

    @Test("A client may hold as much as it leaves free; what it gives back is there again")
    func shares() {
        let room = SharedRoom(maximum: 1200)
        let hosts = (0..<3 as Range<UInt32>).map { ClientNetwork.v4($0) }
        let shares = hosts.map { room.share(of: $0) }
        #expect(!shares[0].take(601) && shares[0].take(600) && !shares[0].take(1))
        #expect(!shares[1].take(301) && shares[1].take(300))
        #expect(shares[2].take(150) && !shares[2].take(1) && room.current == 1050)
        shares[0].give(600)
        #expect(shares[2].take(300) && !shares[2].take(1))
        // A long answer needs room below three quarters.
        #expect(shares.map(\.isUsedUp) == [false, true, true])
        shares[0].add(1000)
        #expect(room.isFull && shares[0].isUsedUp)
    }

    @Test("Streams whose answers are not taken have nobody else's refused, nor the first one of a connection")
    func streams() async throws {
        let secure = try SecureServer()
        var limits = HTTPLimits()
        limits.maximumRequestBytes = 32 * SecureChannel.streamBytes
        try await withServer(limits: limits, tls: secure.context) { port, _ in
            try await Self.whileUntaken("/todos", times: 10, connections: 5, port: port, secure) {
                let client = try secure.client("h2")
                try await RawConnection.with(port: port, source: Self.other, tls: client) { connection in
                    try await connection.send(HTTP2Frames.opening() + Self.heads("GET", "/todos", 5))
                    #expect(
                        try await connection.receive { bytes in
                            let ended = HTTP2Frames.parse(bytes).filter { $0.flags & 1 != 0 && $0.stream != 0 }
                            return ended.count == 5
                        })
                    #expect(HTTP2Frames.first(.resetStream, in: connection.bytes) == nil)
                }
                try await RawConnection.with(port: port, tls: client) { connection in
                    try await connection.send(HTTP2Frames.opening() + Self.heads("GET", "/health/ready", 1))
                    #expect(try await connection.receive { String(decoding: $0, as: UTF8.self).contains("ready\"}") })
                }
            }
        }
    }

    @Test("Pages that are not taken have nobody else's lists refused; their client gets no more of them, but can write")
    func pages() async throws {
        let secure = try SecureServer()
        var limits = HTTPLimits()
        limits.maximumUnsentBytes = 4 << 20
        try await withServer(limits: limits, tls: secure.context) { port, _ in
            try await Self.whileUntaken("/docs", times: 100, connections: 2, port: port, secure) {
                let client = try secure.client()
                let ask = { (source: String, request: String) in
                    try await RawConnection.with(port: port, source: source, tls: client) { connection in
                        try await connection.send(request)
                        return try await connection.receiveAll()
                    }
                }
                #expect(try await ask(Self.other, Self.list).hasPrefix("HTTP/1.1 200"))
                #expect(try await ask("127.0.0.1", Self.list).hasPrefix("HTTP/1.1 503"))
                let docs = "GET /docs HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"
                #expect(try await ask(Self.other, docs).hasPrefix("HTTP/1.1 200"))
                #expect(try await ask("127.0.0.1", docs).hasPrefix("HTTP/1.1 503"))
                let body = #"{"extern_id":"a","todo":"x"}"#
                let post = "POST /todos HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 28\r\n\r\n\(body)"
                #expect(try await ask("127.0.0.1", post).hasPrefix("HTTP/1.1 201"))
            }
        }
    }

    @Test("Requests in clear that wait behind an answer leave room for others' bodies")
    func waitingRequests() async throws {
        let service = MemoryTodoService()
        service.fill(20_000, text: String(repeating: "x", count: 500))
        var limits = HTTPLimits()
        limits.maximumRequestBytes = 64 << 10
        try await withServer(service, limits: limits) { port, _ in
            let requests =
                "GET /todos HTTP/1.1\r\nHost: x\r\n\r\n"
                + String(repeating: "GET /health/ready HTTP/1.1\r\nHost: x\r\n\r\n", count: 24)
            try await RawConnection.with(port: port, receiveBufferBytes: 4096) { first in
                try await first.send(requests)
                // They came together: the others wait by then.
                #expect(try await first.receive(until: "HTTP/1.1 200") != nil)
                try await RawConnection.with(port: port, receiveBufferBytes: 4096) { second in
                    try await second.send(requests)
                    #expect(try await second.receive(until: "HTTP/1.1 200") != nil)
                    let body = String(repeating: " ", count: 10_000)
                    let post = "POST /todos HTTP/1.1\r\nHost: x\r\nContent-Length: 10000\r\n\r\n\(body)"
                    let other = try await RawConnection(port: port, source: Self.other)
                    #expect(try await other.answer(to: post).hasPrefix("HTTP/1.1 400"))
                }
            }
        }
    }

    @Test("Long headers count too: where there is no room for one the answer is a 503, or the stream is refused")
    func headers() async throws {
        let secure = try SecureServer()
        var limits = HTTPLimits()
        limits.maximumRequestBytes = 8 << 10
        let fields = (0..<20).map { ("x-\($0)", String(repeating: "y", count: 120)) }
        let long = (0..<3).map { _ in ("x-long", String(repeating: "y", count: 3_000)) }
        let head = (fields + long).map { "\($0): \($1)\r\n" }.joined()
        try await withServer(limits: limits) { port, _ in
            try await RawConnection.with(port: port) { connection in
                try await connection.send("GET /todos HTTP/1.1\r\nHost: x\r\n\(head)\r\n")
                let answer = try await connection.receiveAll()
                #expect(answer.hasPrefix("HTTP/1.1 503") && answer.contains("\"status\":503"))
                #expect(answer.lowercased().contains("retry-after: 1\r\n"))
            }
        }
        try await secure.withHTTP2(limits: limits) { connection in
            let many = (0..<80).map { ("x-\($0)", String(repeating: "y", count: 120)) }
            try await connection.send(
                HTTP2Frames.opening() + HTTP2Frames.head("GET", "/todos", many, stream: 1, end: true))
            #expect(
                try await connection.receive {
                    let reset = HTTP2Frames.first(.resetStream, in: $0)
                    return reset?.stream == 1 && reset?.errorCode == 7
                })
            try await connection.send(HTTP2Frames.head("GET", "/todos", stream: 3, end: true))
            #expect(try await connection.receive { HTTP2Frames.parse($0).contains { $0.stream == 3 } })
        }
    }
}
