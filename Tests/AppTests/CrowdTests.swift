import ACSTestSupport
import HTTPTypes
import NIOCore
import NIOPosix
import Testing

@testable import ACSAPIValues
@testable import ACSOperations
@testable import ACSServer
@testable import AutoClusterSync

/// Many clients at once, of whom some leave everything undone.
@Suite("A crowd of clients", .timeLimit(.minutes(5)))
struct CrowdTests {
    private static let ask = "GET /todos HTTP/1.1\r\nHost: x\r\n\r\n"
    private static let health = "GET /health/ready HTTP/1.1\r\nHost: x\r\n\r\n"

    /// Without its last byte.
    private static func unfinished(_ bytes: Int) -> String {
        "POST /todos HTTP/1.1\r\nHost: x\r\nContent-Length: \(bytes + 1)\r\n\r\n" + String(repeating: " ", count: bytes)
    }

    /// Eight places, of which one client has two.
    private static let eight = {
        var limits = HTTPLimits()
        limits.maximumConnections = 8
        return limits
    }()

    // MARK: Memory

    @Test("Unfinished bodies of all clients have one bound; beyond it a 503 comes at once, and small todos still pass")
    func bodies() async throws {
        var limits = HTTPLimits()
        // One client may have half: one of these.
        (limits.maximumRequestBytes, limits.bodyTimeout) = (64 << 10, .seconds(40))
        try await withServer(limits: limits) { port, _ in
            var connections: [RawConnection] = []
            for _ in 0..<6 {
                let connection = try await RawConnection(port: port)
                try await connection.send(Self.unfinished(20_000))
                connections.append(connection)
            }
            try await eventually("all but one are refused") { connections.count { !$0.text.isEmpty } >= 5 }
            for connection in connections where !connection.text.isEmpty {
                let answer = try await connection.receiveAll()
                #expect(answer.hasPrefix("HTTP/1.1 503") && answer.contains("Retry-After: 1\r\n"))
            }
            let body = #"{"extern_id":"a","todo":"x"}"#
            let small = try await RawConnection(port: port)
            let post = "POST /todos HTTP/1.1\r\nHost: x\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
            #expect(try await small.answer(to: post).hasPrefix("HTTP/1.1 201"))
            // What they held is free again when they have gone.
            connections.forEach { $0.close() }
            try await eventually("there is room again") {
                let again = try await RawConnection(port: port)
                return try await again.answer(to: Self.unfinished(20_000) + " ").hasPrefix("HTTP/1.1 400")
            }
        }
    }

    @Test("Requests that wait behind one that is not taken count too, and end their connection alone")
    func pipelined() async throws {
        var limits = HTTPLimits()
        limits.maximumRequestBytes = 64 << 10
        try await withServer(limits: limits) { port, _ in
            let first = try await RawConnection(port: port)
            try await first.send("POST /todos HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{")
            try await first.send("}" + String(repeating: Self.health, count: 20_000))
            try await first.receiveAll()
            let second = try await RawConnection(port: port)
            #expect(try await second.answer(to: Self.unfinished(20_000) + " ").hasPrefix("HTTP/1.1 400"))
        }
    }

    @Test("Streams of HTTP/2 count as well: beyond a client's share they are refused, so that it may try again")
    func streams() async throws {
        let secure = try SecureServer()
        var limits = HTTPLimits()
        limits.maximumRequestBytes = 8 * SecureChannel.streamBytes
        try await secure.withHTTP2(limits: limits) { connection in
            try await connection.send(HTTP2Frames.opening())
            for stream in stride(from: 1, through: 15, by: 2) as StrideThrough<UInt32> {
                try await connection.send(HTTP2Frames.head("POST", "/todos", stream: stream, end: false))
            }
            #expect(
                try await connection.receive { bytes in
                    let resets = HTTP2Frames.parse(bytes).filter { $0.kind == HTTP2Frames.Kind.resetStream.rawValue }
                    // The first one always has room.
                    return resets.map(\.stream) == [11, 13, 15] && resets.allSatisfy { $0.errorCode == 7 }
                })
            try await connection.send(
                HTTP2Frames.frame(.data, stream: 1, payload: Array(repeating: 0x20, count: 10_000)))
            #expect(try await connection.receive { String(decoding: $0, as: UTF8.self).contains("\"status\":503") })
            try await connection.send(
                HTTP2Frames.frame(.data, flags: HTTP2Frames.endStream, stream: 3, payload: Array("{}".utf8)))
            #expect(try await connection.receive { String(decoding: $0, as: UTF8.self).contains("\"status\":422") })
        }
    }

    // MARK: Connections

    @Test("A client that has its share gives up its longest idle connection for a new one")
    func ownIdle() async throws {
        try await withServer(limits: Self.eight) { port, _ in
            let first = try await RawConnection(port: port)
            let second = try await RawConnection(port: port)
            for connection in [second, first, second] {
                #expect(try await connection.answer(to: Self.ask).hasPrefix("HTTP/1.1 200"))
            }
            let third = try await RawConnection(port: port)
            #expect(try await third.answer(to: Self.ask).hasPrefix("HTTP/1.1 200"))
            try await first.receiveAll()
            #expect(try await second.answer(to: Self.ask).hasPrefix("HTTP/1.1 200"))
        }
    }

    @Test("A client whose share is busy is told how the node is, and to come again; others notice nothing")
    func busyShare() async throws {
        try await withServer(limits: Self.eight) { port, _ in
            var busy: [RawConnection] = []
            for _ in 0..<2 {
                let connection = try await RawConnection(port: port)
                // Its head has been read when it is told to go on.
                try await connection.send(
                    "POST /todos HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\n")
                #expect(try await connection.receive(until: "HTTP/1.1 100") != nil)
                busy.append(connection)
            }
            let health = try await RawConnection(port: port).answer(to: Self.health)
            #expect(health.hasPrefix("HTTP/1.1 200") && health.contains("Connection: close"))
            let refused = try await RawConnection(port: port).answer(to: Self.ask)
            #expect(refused.hasPrefix("HTTP/1.1 503") && refused.contains("Retry-After: 1\r\n"))
            let other = try await RawConnection(port: port, source: "127.0.0.2")
            #expect(try await other.answer(to: Self.ask).hasPrefix("HTTP/1.1 200"))
            // A guest that came before there was a place gets it with its first request.
            var guest = try await RawConnection(port: port)
            busy[0].close()
            try await eventually("there is a place") {
                if !guest.isOpen { guest = try await RawConnection(port: port) }
                return try await guest.answer(to: Self.ask).hasPrefix("HTTP/1.1 200")
            }
            #expect(busy[1].isOpen)
        }
    }

    @Test("When all places are taken, the longest idle connection of any client gives way")
    func allIdle() async throws {
        try await withServer(limits: Self.eight) { port, _ in
            var connections: [RawConnection] = []
            for number in 0..<8 {
                let connection = try await RawConnection(port: port, source: "127.0.0.\(2 + number / 2)")
                #expect(try await connection.answer(to: Self.ask).hasPrefix("HTTP/1.1 200"))
                connections.append(connection)
            }
            let next = try await RawConnection(port: port)
            #expect(try await next.answer(to: Self.ask).hasPrefix("HTTP/1.1 200"))
            try await connections[0].receiveAll()
            #expect(connections.dropFirst().allSatisfy { $0.isOpen })
        }
    }

    @Test(
        "One client is an IPv4 address in either form, and an IPv6 network of 64 bits",
        arguments: [
            ("192.0.2.1", "::ffff:192.0.2.1", true), ("192.0.2.1", "192.0.2.2", false),
            ("2001:db8:0:1::1", "2001:db8:0:1:ffff::2", true), ("2001:db8:0:1::1", "2001:db8:0:2::1", false),
        ])
    func networks(one: String, other: String, isSame: Bool) throws {
        let networks = try [one, other].map { try #require(ClientNetwork(try SocketAddress(ipAddress: $0, port: 1))) }
        #expect((networks[0] == networks[1]) == isSame)
    }

    // MARK: Time

    @Test("A connection is kept for the idle time, also where a client may stall for less", arguments: [false, true])
    func idle(isSecure: Bool) async throws {
        var limits = HTTPLimits()
        (limits.idleTimeout, limits.stallTimeout) = (.seconds(10), .seconds(4))
        let secure = try SecureServer()
        let client = try secure.client("http/1.1")
        try await withServer(limits: limits, tls: isSecure ? secure.context : nil) { port, _ in
            let start = ContinuousClock.now
            try await RawConnection.with(port: port, tls: isSecure ? client : nil, opening: Self.health.utf8) {
                connection in
                #expect(try await connection.receive(until: "ready\"}") != nil)
                let rest = try await connection.receiveAll()
                #expect(rest.isEmpty && ContinuousClock.now - start >= .seconds(10))
            }
        }
    }
}
