import ACSRuntime
import ACSTestSupport
import Foundation
import NIOCore
import NIOSSL
import ServiceLifecycle
import Testing

@testable import ACSAPIValues
@testable import ACSOperations
@testable import ACSServer
@testable import AutoClusterSync

@Suite("The HTTP server", .timeLimit(.minutes(5)))
struct HTTPApplicationTests {
    private static let post = "POST /todos HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n"

    @Test("Port 0 takes a free one and tells which; requests follow each other on one connection")
    func keepAlive() async throws {
        try await withServer { port, _ in
            #expect(port > 0)
            try await RawConnection.with(port: port) { connection in
                for _ in 0..<3 {
                    try await connection.send("GET /health/ready HTTP/1.1\r\nHost: x\r\n\r\n")
                    let answer = try await connection.receive(until: "ready\"}")
                    #expect(answer?.hasPrefix("HTTP/1.1 200 OK\r\n") == true)
                    #expect(answer?.contains("Date: ") == true && answer?.contains("GMT\r\n") == true)
                }
            }
        }
    }

    @Test("A client that wants the connection closed gets that", arguments: ["close", "Close"])
    func connectionClose(wish: String) async throws {
        try await withServer { port, _ in
            let answer = try await RawConnection.with(port: port) { connection in
                try await connection.send("GET /health/ready HTTP/1.1\r\nHost: x\r\nConnection: \(wish)\r\n\r\n")
                return try await connection.receiveAll()
            }
            #expect(answer.hasSuffix("ready\"}\n"))
        }
    }

    @Test(
        "An answer that is the last of its connection is whole, however slowly it is taken",
        arguments: ["HTTP/1.0\r\n", "HTTP/1.1\r\nHost: x\r\nConnection: close\r\n"])
    func slowLastAnswer(version: String) async throws {
        let service = MemoryTodoService()
        service.fill(1000, text: String(repeating: "x", count: 8000))
        var limits = HTTPLimits()
        limits.lingerTimeout = .milliseconds(50)
        try await withServer(service, limits: limits) { port, _ in
            try await RawConnection.with(port: port, receiveBufferBytes: 65_536) { connection in
                try await connection.send("GET /todos?limit=1000 \(version)\r\n")
                try await eventually("the answer begins") { !connection.text.isEmpty }
                // The client takes nothing for ten times as long as a connection without more to send is kept.
                try await Task.sleep(for: .milliseconds(500))
                let answer = try await connection.receiveAll()
                #expect(answer.isWholeList, "\(answer.utf8.count)")
            }
        }
    }

    @Test("A shutdown does not cut off an answer that is on its way")
    func shutdownWhileAnswering() async throws {
        let service = MemoryTodoService()
        service.fill(1000, text: String(repeating: "x", count: 8000))
        // On a busy machine client and server may need longer than a node gives them.
        var limits = HTTPLimits()
        limits.lingerTimeout = .seconds(50)
        try await withServer(service, limits: limits, drainLimit: .seconds(50)) { port, group in
            try await RawConnection.with(port: port, receiveBufferBytes: 65_536) { connection in
                try await connection.send("GET /todos?limit=1000 HTTP/1.1\r\nHost: x\r\n\r\n")
                #expect(try await connection.receive { !$0.isEmpty })
                await group.triggerGracefulShutdown()
                try await eventually("the shutdown has begun") {
                    (try? await RawConnection.with(port: port) { _ in }) == nil
                }
                let answer = try await connection.receiveAll()
                #expect(answer.isWholeList, "\(answer.utf8.count)")
            }
        }
    }

    @Test(
        "A client that stops sending its body is told so, by whichever limit comes first",
        arguments: [(Duration.milliseconds(300), TimeAmount.seconds(50)), (.seconds(50), .seconds(2))])
    func silentBodies(body: Duration, idle: TimeAmount) async throws {
        var limits = HTTPLimits()
        (limits.bodyTimeout, limits.idleTimeout, limits.lingerTimeout) = (body, idle, .milliseconds(100))
        try await withServer(limits: limits) { port, _ in
            for begun in ["", "{"] {
                try await RawConnection.with(port: port, opening: (Self.post + begun).utf8) { connection in
                    let answer = try await connection.receiveAll()
                    #expect(answer.hasPrefix("HTTP/1.1 408") && answer.contains("Connection: close"), "\(answer)")
                }
            }
        }
    }

    @Test("After HEAD the connection goes on, also for a list whose length is not known in advance")
    func head() async throws {
        let service = MemoryTodoService()
        service.fill(300, text: "x")
        try await withServer(service) { port, _ in
            try await RawConnection.with(port: port) { connection in
                let requests = ["HEAD /todos", "HEAD /todos/1", "GET /health/ready"]
                try await connection.send(requests.map { "\($0) HTTP/1.1\r\nHost: x\r\n\r\n" }.joined())
                let answers = try await connection.receive(until: "ready\"}")?.components(separatedBy: "\r\n\r\n")
                #expect(answers?.map { $0.hasPrefix("HTTP/1.1 200") } == [true, true, true, false])
            }
        }
    }

    @Test("A chunked body over 64 KiB is refused without waiting for its end")
    func chunked() async throws {
        try await withServer { port, _ in
            try await RawConnection.with(port: port) { connection in
                try await connection.send("POST /todos HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n")
                for _ in 0..<2 {
                    try await connection.send("10000\r\n" + String(repeating: " ", count: 65536) + "\r\n")
                }
                let answer = try await connection.receiveAll()
                #expect(answer.hasPrefix("HTTP/1.1 413") && answer.contains("Connection: close"))
            }
        }
    }

    @Test("A body that says it is too large is refused before it is sent, and the connection ends")
    func declaredTooLarge() async throws {
        try await withServer { port, _ in
            for (method, path, status) in [
                ("POST", "/todos", "413"), ("DELETE", "/todos/1", "404"), ("POST", "/nope", "404"),
            ] {
                try await RawConnection.with(port: port) { connection in
                    try await connection.send(
                        "\(method) \(path) HTTP/1.1\r\nHost: x\r\nContent-Length: 10000000000\r\n\r\n")
                    let answer = try await connection.receiveAll()
                    #expect(answer.hasPrefix("HTTP/1.1 \(status)") && answer.contains("Connection: close"))
                    #expect(answer.contains("application/problem+json"))
                }
            }
        }
    }

    @Test(
        "What is no HTTP is refused",
        arguments: ["nonsense\r\n\r\n", "GET / HTTP/1.1\r\nA b: c\r\n\r\n", "GET /\u{0} HTTP/1.1\r\n\r\n"])
    func noHTTP(text: String) async throws {
        try await withServer { port, _ in
            let answer = try await RawConnection.with(port: port) { connection in
                try await connection.send(text)
                return try await connection.receiveAll()
            }
            #expect(answer.isEmpty || answer.hasPrefix("HTTP/1.1 400"))
        }
    }

    @Test("Headers without end are refused")
    func longHeaders() async throws {
        try await withServer { port, _ in
            for head in [
                "X: " + String(repeating: "a", count: 20_000) + "\r\n", String(repeating: "X: y\r\n", count: 200),
                String(repeating: "X: " + String(repeating: "a", count: 10_000) + "\r\n", count: 10),
            ] {
                let answer = try await RawConnection.with(port: port) { connection in
                    try await connection.send("GET /health/ready HTTP/1.1\r\nHost: x\r\n" + head + "\r\n")
                    return try await connection.receiveAll()
                }
                #expect(!answer.contains(" 200 "), "\(answer)")
            }
        }
    }

    @Test("Clients that say nothing, or stop in the middle, are cut off")
    func slowClients() async throws {
        // With the default limits, the waits below would pass their deadlines.
        try await withServer(limits: .short) { port, _ in
            for text in ["", "GET /health", "GET /todos HTTP/1.1\r\nX: ", Self.post, Self.post + "{"] {
                let answer = try await RawConnection.with(port: port, opening: text.utf8) { try await $0.receiveAll() }
                #expect(!answer.contains(" 200 "))
            }
        }
    }

    @Test("A client that drips its body is told so")
    func drippingClient() async throws {
        var limits = HTTPLimits()
        limits.bodyTimeout = .milliseconds(500)
        try await withServer(limits: limits) { port, _ in
            try await RawConnection.with(port: port, opening: Self.post.utf8) { connection in
                try await eventually("the answer is 408") {
                    try? await connection.send(" ")
                    return connection.text.hasPrefix("HTTP/1.1 408")
                }
            }
        }
    }

    @Test("A client that takes nothing of its answer is cut off, and the rest of the answer is never read")
    func stalledReader() async throws {
        let service = MemoryTodoService()
        service.fill(20_000, text: String(repeating: "x", count: 500))
        var limits = HTTPLimits()
        // Long enough for the server to begin its answer, on a busy machine too.
        limits.stallTimeout = .seconds(8)
        try await withServer(service, limits: limits) { port, _ in
            let list = "GET /todos HTTP/1.1\r\nHost: x\r\n\r\n"
            try await RawConnection.with(port: port, opening: list.utf8) { connection in
                try await connection.waitForCutOff()
                #expect((1..<79).contains(service.pageCount))
            }
        }
    }

    @Test("A client that reads slowly, but steadily, gets all, however long that takes")
    func slowReader() async throws {
        let service = MemoryTodoService()
        service.fill(1000, text: String(repeating: "\u{1}", count: 500))
        var limits = HTTPLimits()
        limits.stallTimeout = .milliseconds(2500)
        try await withServer(service, limits: limits) { port, _ in
            let text = try await Blocking.run {
                try SlowReader.read("/todos?limit=1000", port: UInt16(port), bytes: 10 << 10, every: .milliseconds(20))
            }
            #expect(text.hasPrefix("HTTP/1.1 200") && text.hasSuffix("]\n\r\n0\r\n\r\n"))
            #expect(text.utf8.count > 3_000_000)
        }
    }

    @Test("A shutdown finishes the request that has begun, and takes no more")
    func gracefulShutdown() async throws {
        try await withServer(drainLimit: .seconds(30)) { port, group in
            try await RawConnection.with(port: port) { connection in
                try await connection.send(
                    "POST /todos HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 28\r\n\r\n")
                // The server has the head.
                #expect(try await connection.receive(until: "100 Continue\r\n\r\n") != nil)
                try await RawConnection.with(port: port) { other in
                    try await other.send("GET /health/ready HTTP/1.1\r\nHost: x\r\n\r\n")
                    _ = try await other.receive(until: "ready\"}")
                    await group.triggerGracefulShutdown()
                    #expect(try await other.receiveAll().isEmpty)
                }
                try await connection.send("{\"extern_id\":\"a\",\"todo\":\"x\"}")
                let answer = try await connection.receiveAll()
                #expect(answer.hasPrefix("HTTP/1.1 201"), "\(answer)")
            }
            await #expect(throws: (any Error).self) { try await RawConnection(port: port) }
        }
    }

    @Test("An address that cannot be bound is one sentence that names it")
    func portInUse() async throws {
        try await withServer { port, _ in
            let error = await #expect(throws: HTTPServerError.self) {
                try await ServiceGroup(services: [application(port: UInt16(port))], logger: .silent).run()
            }
            #expect(error?.description == "cannot listen for HTTP on 127.0.0.1:\(port): address already in use")
        }
        for host in ["192.0.2.1", "no-such-host.invalid"] {
            let error = await #expect(throws: HTTPServerError.self) {
                try await application(host: host, port: 0).run()
            }
            #expect(error?.description.hasPrefix("cannot listen for HTTP on \(host):0: ") == true)
        }
    }

    @Test("Many clients at once are all answered")
    func concurrency() async throws {
        try await withServer { port, _ in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for client in 0..<32 {
                    group.addTask {
                        try await RawConnection.with(port: port) { connection in
                            for number in 0..<20 {
                                let body = #"{"extern_id":"\#(client)-\#(number)","todo":"x"}"#
                                try await connection.send(
                                    "POST /todos HTTP/1.1\r\nHost: x\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
                                )
                                #expect(try await connection.receive(until: "Z\"}")?.hasPrefix("HTTP/1.1 201") == true)
                            }
                        }
                    }
                }
                try await group.waitForAll()
            }
        }
    }
}
