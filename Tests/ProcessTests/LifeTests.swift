import ACSRuntime
import ACSTestSupport
import Foundation
import Testing

/// What an operator's tools may do to a node at any moment, and what the node answers them.
@Suite("Life of a process", .serialized, .timeLimit(.minutes(5)))
final class LifeTests: SingleNode {
    // MARK: Logs

    @Test("A log that is not read blocks neither the start, nor requests, nor the stop")
    func unreadLog() async throws {
        let path = directory.appendingPathComponent("stderr").path
        #expect(mkfifo(path, 0o600) == 0)
        let pipe = open(path, O_RDWR)
        defer { close(pipe) }
        #expect(fcntl(pipe, 1_031, 4_096) == 4_096)  // F_SETPIPE_SZ, which the headers declare only with _GNU_SOURCE.
        let launcher = ["/bin/sh", "-c", "exec \"$@\" 2>stderr", "sh"]
        let node = try await run("log_level: debug\n" + http(), launcher: launcher)
        for _ in 0..<500 { #expect(try await client.get("/todos").status == 200) }
        node.stop()
    }

    // MARK: Signals

    @Test(
        "A node stops on a signal while it takes over a large file, also as process 1, and leaves the file intact",
        .needsNamespaces, arguments: [SIGTERM, SIGINT])
    func signalWhileOpening(number: Int32) async throws {
        let count = 100_000
        try database.fill(count)
        for delay in [0, 100, 400] {
            // `unshare` stays as the parent: it shows the node's process id outside the new namespace, and passes on
            // its status. libdispatch traps unless /proc shows the node's own threads, as it does in a container.
            let launcher = ["/usr/bin/env", "unshare", "--pid", "--mount-proc", "--kill-child"]
            let node = try start(http(), launcher: launcher)
            try await node.eventually("it has begun") { !Self.children(of: node.pid).isEmpty }
            let inner = try #require(Self.children(of: node.pid).first)
            // Process 1 ignores signals that it has no handler for, so the node has to set its handlers first.
            try await node.eventually("it takes signals") { Self.catches(number, inner) }
            try await Task.sleep(for: .milliseconds(delay))
            kill(inner, number)
            let exit = node.waitForExit()
            #expect(exit == NodeProcess.Exit(status: 0, wasSignal: false), "\(delay) ms: \(node.output)")
            #expect(try database.rows("PRAGMA integrity_check; SELECT count(*) FROM todos") == ["ok", "\(count)"])
        }
        let node = try await run(http())
        #expect(try await client.get("/health/info").json?["todo_count"] == .number(Double(count)))
        node.stop(number)
    }

    @Test("A node stops on a signal with status 0 while another program locks its database")
    func measuredSignalWhileLocked() async throws {
        try database.fill(10)
        try await database.locked {
            let node = try start(http())
            try await node.eventually("it says that it reads") {
                try await client.get("/health/ready").json?["detail"] == .text("the node is reading its database")
            }
            #expect(ContinuousClock().measure { node.stop() } < .seconds(6))
        }
    }

    private static func children(of pid: Int32) -> [Int32] {
        KernelFile.text(of: "/proc/\(pid)/task/\(pid)/children").split(separator: " ").compactMap { Int32($0) }
    }

    private static func catches(_ number: Int32, _ pid: Int32) -> Bool {
        let mask = KernelFile.value(of: "SigCgt:", in: "/proc/\(pid)/status").flatMap { UInt64($0, radix: 16) } ?? 0
        return mask & 1 << UInt64(number - 1) != 0
    }

    @Test("A node stops on a signal during its first sync", arguments: Transports.all)
    func signalWhileSyncing(transport: String) async throws {
        let cluster = try TestCluster(2, transport: transport, seeds: { _ in [0, 1] })
        try cluster.database(0).fill(100_000)
        try cluster.start(0)
        try await cluster.ready(0)
        try cluster.start(1)
        let node = try cluster.process(1)
        try await node.eventually("it has begun to sync") { try await cluster[1].info().todo_count > 0 }
        node.stop()
    }

    // MARK: Health

    @Test("While the database is being read, health is answered, and todos are 503", arguments: [false, true])
    func healthWhileOpening(isMember: Bool) async throws {
        let disk = try HangingDisk(in: directory)
        try await checkHealthWhileOpening(isMember: isMember, launcher: disk.launcher) { checks in
            try disk.hang()
            try await checks()
            try disk.release()
        }
    }

    /// The lock has to last less than the 5 s that a node waits for another program.
    @Test("The same holds while another program locks the database", arguments: [false, true])
    func measuredHealthWhileOpening(isMember: Bool) async throws {
        try await checkHealthWhileOpening(isMember: isMember, launcher: []) { try await database.locked($0) }
    }

    /// `holding` keeps the database from opening while it calls its argument.
    private func checkHealthWhileOpening(
        isMember: Bool, launcher: [String], holding: (() async throws -> Void) async throws -> Void
    ) async throws {
        try database.fill(10)
        let ports = try FreePorts.take(2)
        let address = isMember ? ", transport: { bind_addr: \"127.0.0.1:\(ports[0])\" }" : ""
        let yaml = """
            node: { http: { host: 127.0.0.1, port: \(port), admin: "127.0.0.1:\(ports[1])" }, database: { path: node.db }\(address) }
            """
        var node: NodeProcess?
        try await holding {
            let started = try start(yaml, launcher: launcher)
            node = started
            let reading = "the node is reading its database"
            for client in [client, HTTPClient(port: ports[1])] {
                try await started.eventually("it says that it reads") {
                    let answer = try await client.get("/health/ready")
                    return answer.isProblem(503) && answer.json?["detail"] == .text(reading)
                }
                let live = try await client.get("/health/live")
                #expect(live.status == 200 && live.text == #"{"live":true}\#n"#)
                let info = try #require(try await client.get("/health/info").json)
                #expect(info["ready"] == .boolean(false) && info["synced"] == .boolean(false))
                #expect(info["activity"] == .text(reading) && info["cluster_mode"] == .boolean(isMember))
                #expect(info["todo_count"] == nil && info["fingerprint"] == nil && info["member_count"] == .number(1))
                #expect(try await client.get("/metrics").text.contains("\nacs_replication_ready 0"))
            }
            for (method, path) in [("GET", "/todos"), ("GET", "/todos/1"), ("DELETE", "/todos/1")] {
                let answer = try await client.send(method, path, nil as String?)
                #expect(answer.isProblem(503) && answer["retry-after"] == "1")
            }
            #expect(try await client.get("/docs").status == 200)
        }
        let started = try #require(node)
        try await started.ready(at: client)
        #expect(try await client.get("/health/info").json?["activity"] == nil)
        started.stop()
    }

    @Test("The listener for probes and scrapes asks for neither certificate nor token, and serves nothing else")
    func admin() async throws {
        let files = try TestCertificates()
        try files.selfSigned("a")
        let tls =
            "tls: { cert: \(files.path("a.pem")), key: \(files.path("a.key")), client_ca: \(files.path("a.pem")) }"
        let admin = try FreePorts.take(1)[0]
        let node = try start(http(", admin: \"127.0.0.1:\(admin)\", \(tls), token: abcdefghijklmnop"))
        let client = HTTPClient(port: admin)
        try await node.ready(at: client)
        for path in ["/health/live", "/health/info", "/metrics"] {
            #expect(try await client.get(path).status == 200, "\(path)")
        }
        for path in ["/todos", "/docs", "/openapi.json", "/"] {
            #expect(try await client.get(path).status == 404, "\(path)")
        }
        #expect(try await client.send("POST", "/todos", #"{"extern_id":"a","todo":"x"}"#).status == 404)
        for path in ["/health/info", "/metrics"] {
            let request = "GET \(path) HTTP/1.1\r\nHost: rebind.evil.example:\(admin)\r\nConnection: close\r\n\r\n"
            #expect(try HTTPAnswer(try await client.exchange(Array(request.utf8)), toHead: false).isProblem(421))
        }
        let metrics = try await client.get("/metrics").text
        let end =
            metrics.firstMatch(of: /\nhttp_certificate_end_time_seconds ([0-9.e+]+)/).flatMap { Double($0.1) } ?? 0
        #expect(abs(end - Date.now.timeIntervalSince1970 - 2 * 86_400) < 600)
        node.stop()
        let taken = try start(http(", admin: \"127.0.0.1:\(port)\""))
        #expect(taken.waitForExit()?.status == 1)
    }

    // MARK: Drain

    @Test(
        "A draining node goes on serving and says that it is not ready, until its time is over or a second signal comes"
    )
    func drain() async throws {
        for isHurried in [false, true] {
            let node = try await run(http(", drain: \(isHurried ? 3_600 : 2)"))
            let start = ContinuousClock.now
            node.signal(SIGTERM)
            // The short drain may be over before a request arrives.
            if isHurried {
                try await node.eventually("it is not ready") { try await client.get("/health/ready").isProblem(503) }
                #expect(try await client.get("/health/ready").json?["detail"] == .text("the node is stopping"))
                #expect(try await client.get("/health/live").status == 200)
                let body = #"{"extern_id":"late \#(isHurried)","todo":"x"}"#
                #expect(try await client.send("POST", "/todos", body).status == 201)
            }
            // A second signal, or none.
            node.stop(isHurried ? SIGTERM : 0)
            #expect(isHurried || ContinuousClock.now - start >= .seconds(2))
        }
    }
}
