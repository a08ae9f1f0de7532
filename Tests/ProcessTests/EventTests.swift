import ACSTestSupport
import Foundation
import Testing

/// `/events` of real nodes. The reader is curl.
@Suite("Events of processes", .serialized)
struct EventTests {
    @Test("Visible changes of any node, a write of another program and a farewell become events")
    func changes() async throws {
        let cluster = try TestCluster(2, transport: "udp")
        try await cluster.startAll()
        let url = "http://127.0.0.1:\(cluster[1].client.port)/events"
        let curl = try NodeProcess(command: ["/usr/bin/curl", "-sN", url], in: cluster.directory, log: "curl.log")
        try await curl.prints("ready")
        try await cluster[0].create("a", "milk")
        try await curl.prints(#""todo":"milk""#, #""local":false,"origin":"node-1""#)
        for _ in 0..<2 { _ = try await cluster[1].update("a", ["todo": "tea"]) }
        try await curl.prints(#""todo":"tea""#, #""local":true,"origin":"node-2""#)
        try await cluster.converged()
        try await cluster[0].delete("a")
        try await curl.prints(#""todo":"tea""#, #""origin":"node-1""#)
        let names = curl.output.matches(of: /event: (\w+ted)/).map(\.1)
        #expect(names == ["created", "updated", "deleted"])
        let count = curl.output.utf8.count
        for (sql, text) in [
            ("INSERT INTO todos (extern_id, todo) VALUES ('b', 'by hand')", "by hand"),
            ("UPDATE todos SET todo = 'edited'", "edited"),
        ] {
            try cluster.database(1).run(sql)
            try await curl.prints(#""todo":"\#(text)""#, #""local":true,"origin":"node-2""#)
            try await cluster.converged(count: 1)
            #expect(try await cluster[0].todo("b")?.todo == text)
        }
        #expect(curl.output.dropFirst(count).matches(of: /event: (\w+ted|reset)/).map(\.1) == ["created", "updated"])
        try cluster.stop(0)
        try await curl.prints(#""name":"node-1""#, #""status":"left""#)
        try cluster.stop(1)
        #expect(curl.waitForExit()?.status == 0)
    }

    @Test("curl over HTTP/2 follows a node with TLS and a token, and gets a reset after a restart")
    func secureStream() async throws {
        let (node, files, token) = (try SingleNode(), try TestCertificates(), "the-token-of-the-readers")
        try files.selfSigned("node")
        let (pem, url) = (files.path("node.pem"), "https://127.0.0.1:\(node.port)")
        let yaml = node.http(", token: \(token), tls: { cert: \(pem), key: \(files.path("node.key")) }")
        func start() async throws -> NodeProcess {
            let started = try node.start(yaml)
            try await started.eventually("the node is ready") {
                try await Curl.get("\(url)/health/ready", ["--cacert", pem]).status == 200
            }
            return started
        }
        var process = try await start()
        #expect(try await Curl.get("\(url)/events", ["--cacert", pem]).status == 401)
        #expect(try await Curl.get("\(url)/events", ["--cacert", pem, "--oauth2-bearer", "wrong"]).status == 401)
        let command = ["/usr/bin/curl", "-siN", "--http2", "--cacert", pem, "--oauth2-bearer", token, "\(url)/events"]
        let curl = try NodeProcess(command: command, in: node.directory, log: "curl.log")
        try await curl.prints("ready")
        let options = "--url \(url) --cacert \(pem) --token-file \(try files.write(token, to: "token"))"
        try node.directory.command("todos add a secret plan \(options)")
        try await curl.prints("a secret plan")
        let page = try await Curl.get(url, ["--cacert", pem])
        #expect(page.status == 200 && !page.body.contains("a secret plan"))
        process.stop()
        #expect(curl.waitForExit()?.status == 0 && curl.output.hasPrefix("HTTP/2 200"))
        let lastID = try #require(curl.output.split(separator: "\n").last { $0.hasPrefix("id: ") }).dropFirst(4)
        process = try await start()
        let resumed = try NodeProcess(
            command: command + ["--header", "Last-Event-ID: \(lastID)"], in: node.directory, log: "resumed.log")
        try await resumed.prints("event: reset")
        process.stop()
        extendLifetime((node, files))
    }

    @Test("A hundred readers get every event of the benchmark")
    func manyReaders() throws {
        let node = try SingleNode()
        #expect(try node.directory.command("bench events --readers 100 --seconds 1").contains("| 100 "))
        extendLifetime(node)
    }
}

extension NodeProcess {
    /// Waits for a line of output with all these words.
    func prints(_ words: String..., sourceLocation: SourceLocation = #_sourceLocation) async throws {
        try await eventually("it prints \(words)", sourceLocation: sourceLocation) {
            output.split(separator: "\n").contains { line in words.allSatisfy { line.contains($0) } }
        }
    }
}
