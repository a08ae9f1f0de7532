import ACSRuntime
import ACSTestSupport
import Foundation
import Testing

/// Modes of files, dumps of memory, and nodes that have few threads or descriptors.
@Suite("Limits of a process", .serialized, .timeLimit(.minutes(5)))
final class ProcessLimitTests: SingleNode {
    /// The id of a user who has no other process. Limits do not apply to root, and root owns its files in /proc in any
    /// case.
    private static let user = 54_321

    /// Starts a node as `user`. `limits` are options of prlimit(1).
    private func runAsUser(_ yaml: String, _ limits: String...) async throws -> NodeProcess {
        try FileManager.default.setAttributes([.posixPermissions: 0o777], ofItemAtPath: directory.path)
        return try await run(yaml, launcher: ["/usr/bin/env", "prlimit"] + limits + Self.asUser)
    }

    private static let asUser = ["setpriv", "--reuid=\(user)", "--regid=\(user)", "--clear-groups"]

    private func limit(_ node: NodeProcess, _ limit: String, as user: [String] = []) throws {
        try Companion.run(["/usr/bin/env"] + user + ["prlimit", "--pid", "\(node.pid)", limit])
    }

    // MARK: Files and memory

    @Test("Only a node's user can read and write the files that the node creates")
    func modes() async throws {
        let node = try await run(http())
        #expect(try await client.send("POST", "/todos", #"{"extern_id":"a","todo":"x"}"#).status == 201)
        for suffix in ["", "-wal", "-shm", "-lock", "-admin-token"] {
            let path = directory.appendingPathComponent("node.db\(suffix)").path
            let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
            #expect(mode == 0o600, "\(suffix)")
        }
        node.stop()
    }

    @Test("A node warns at its start when all users may read its database or the database's log, and says what to do")
    func exposedDatabase() async throws {
        let path = directory.appendingPathComponent("node.db").path
        try database.run(SQLiteFile.seedSchema)
        for (mode, warns) in [(0o644, true), (0o600, false)] {
            #expect(chmod(path, mode_t(mode)) == 0)
            let node = try await run(http())
            // The log may lag behind the answers. This line comes after the warning.
            try await node.prints("Node is ready")
            #expect(node.hasLogged("can read the database", "path=\(path) ", "chmod 600") == warns, "\(node.output)")
            // The log of a crash stays, but the next start empties it, and SQLite gives it the database's mode.
            #expect(try FileManager.default.attributesOfItem(atPath: path + "-wal")[.posixPermissions] as? Int == mode)
            node.crash()
            try FileManager.default.removeItem(at: node.logFile)
        }
    }

    @Test(
        "A process with a key cannot be dumped, and the node still reports its own figures",
        .needsRoot, arguments: [false, true])
    func dumps(hasKey: Bool) async throws {
        let key = hasKey ? "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=" : "null"
        let node = try await runAsUser(
            http().replacing("node: {", with: "node: { transport: { bind_addr: \"127.0.0.1:0\" },")
                + "cluster: { encrypt_key: \(key), bootstrap: true }\n", "--core=1000000:1000000")
        let size = KernelFile.value(of: "Max core file size", in: "/proc/\(node.pid)/limits") ?? ""
        #expect(size.hasPrefix(hasKey ? "0 " : "1000000 "), "\(size)")
        // When a process may not be dumped, root owns these files, see proc(5).
        let owner = try FileManager.default.attributesOfItem(atPath: "/proc/\(node.pid)/mem")[.ownerAccountID] as? Int
        #expect(owner == (hasKey ? 0 : Self.user))
        let metrics = try await client.get("/metrics").text
        let open = metrics.firstMatch(of: /\nprocess_open_fds ([0-9]+)/).flatMap { Int($0.1) } ?? 0
        #expect(open > 10)
        node.stop()
    }

    // MARK: Threads

    @Test(
        "SIGHUP changes nothing while there is no thread to read the files again, and the node goes on",
        .needsRoot)
    func noThreads() async throws {
        let tokens = directory.appendingPathComponent("tokens")
        try "first-of-the-tokens\n".write(to: tokens, atomically: true, encoding: .utf8)
        let node = try await runAsUser(http(", tokens_file: tokens"))
        try limit(node, "--nproc=1:", as: Self.asUser)
        node.signal(SIGHUP)
        try await node.eventually("it says so") { node.hasLogged("Could not reload") }
        #expect(try await client.get("/health/ready").status == 200)
        try limit(node, "--nproc=4096:", as: Self.asUser)
        try "second-of-the-tokens\n".write(to: tokens, atomically: true, encoding: .utf8)
        node.signal(SIGHUP)
        try await node.eventually("the new token works") {
            try await client.get("/todos", ["Authorization: Bearer second-of-the-tokens"]).status == 200
        }
        node.stop()
    }

    // MARK: Descriptors

    @Test("A node with too few descriptors ends at its start, and leaves no database")
    func tooFewFiles() throws {
        let node = try start(http(), launcher: ["/usr/bin/env", "prlimit", "--nofile=40:40"])
        #expect(node.waitForExit() == NodeProcess.Exit(status: 1, wasSignal: false))
        #expect(!FileManager.default.fileExists(atPath: directory.appendingPathComponent("node.db").path))
    }

    private static var hardLimit: UInt {
        var limits = rlimit()
        return getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limits) == 0 ? limits.rlim_max : 0
    }

    @Test(
        "A node takes at most 65,536 descriptors, even where it may have more",
        .enabled(if: hardLimit > 70_000, "needs a hard limit of over 70,000 descriptors"))
    func manyFiles() async throws {
        let node = try await run(http(), launcher: ["/usr/bin/env", "prlimit", "--nofile=70000:70000"])
        let limit = KernelFile.value(of: "Max open files", in: "/proc/\(node.pid)/limits") ?? ""
        #expect(limit.hasPrefix("65536 "), "\(limit)")
        node.stop()
    }

    @Test("A node without free descriptors recovers when there are some again")
    func usedUpFiles() async throws { try await useUpFiles(isMeasured: false) }

    @Test("A node without free descriptors stays idle")
    func measuredUsedUpFiles() async throws { try await useUpFiles(isMeasured: true) }

    private func useUpFiles(isMeasured: Bool) async throws {
        let ports = try FreePorts.take(2)
        let transport = "node: { transport: { kind: udp, bind_addr: \"127.0.0.1:\(ports[0])\" },"
        let node = try await run(http().replacing("node: {", with: transport) + "cluster: { bootstrap: true }\n")
        // The limit applies to descriptor numbers, so a limit at the lowest free number leaves none.
        let names = try FileManager.default.contentsOfDirectory(atPath: "/proc/\(node.pid)/fd")
        let taken = Set(names.compactMap { Int($0) })
        try limit(node, "--nofile=\(try #require((0...taken.count).first { !taken.contains($0) })):")
        let waiting = Task { [client] in try await client.get("/health/ready").status }
        // Several connections, since a descriptor below the limit may have become free.
        let strangers = (0..<4).compactMap { _ in Loopback.connect(ports[0]) }
        defer { for stranger in strangers { close(stranger) } }
        #expect(strangers.count == 4)
        try await node.eventually("the node notices it") { node.output.contains("short of file descriptors") }
        if isMeasured { #expect(try await node.processorShare(during: .seconds(2)) < 0.5) }
        try limit(node, "--nofile=1024:")
        #expect(try await waiting.value == 200)
        let rest = REST(client: client)
        let metrics = try await rest.scrape()
        let refusals: String = #"acs_transport_refusals_total{reason="out_of_descriptors"}"#
        #expect(metrics[refusals] ?? 0 > 0)
        // These counts depend on how long the shortage has lasted.
        for name in ["http_accept_failures_total", refusals] where isMeasured {
            let count = metrics[name] ?? 0
            #expect(count > 0 && count < 100, "\(name)")
        }
        let other = """
            node:
              { name: other, transport: { bind_addr: "127.0.0.1:0" }, http: { port: \(ports[1]) }, database: { path: other.db } }
            cluster: { seeds: ["127.0.0.1:\(ports[0])"] }
            """
        try other.write(to: directory.appendingPathComponent("other.yaml"), atomically: true, encoding: .utf8)
        let member = try NodeProcess(["-config", "other.yaml"], in: directory, log: "other.log")
        try await node.eventually("another node joins") { try await rest.info().status(of: "other") == "alive" }
        member.stop()
        node.stop()
    }
}
