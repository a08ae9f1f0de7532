import ACSTestSupport
import Foundation
import Testing

/// `/events` of real nodes. The readers are curl and the clients of docs/events.md.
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

    @Test("The documented clients, and curl over HTTP/2, follow a node with TLS and a token")
    func clients() async throws {
        let (node, files, token) = (try SingleNode(), try TestCertificates(), "the-token-of-the-readers")
        try files.selfSigned("node")
        let (pem, url) = (files.path("node.pem"), "https://127.0.0.1:\(node.port)")
        let yaml = node.http(", token: \(token), tls: { cert: \(pem), key: \(files.path("node.key")) }")
        var process = try node.start(yaml)
        let document = try String(
            contentsOf: URL(fileURLWithPath: "../../docs/events.md", relativeTo: URL(fileURLWithPath: #filePath)),
            encoding: .utf8)
        let programs = [("python", "/usr/bin/python3", "client.py"), ("js", "node", "client.mjs")]
        func start(_ language: String, _ program: String, _ name: String, token: String) throws -> NodeProcess {
            let code = try #require(document.split(separator: "```").first { $0.hasPrefix("\(language)\n") })
            let file = try files.write(String(code.dropFirst(language.count)), to: name)
            let command = [
                "/usr/bin/env", "SSL_CERT_FILE=\(pem)", "NODE_EXTRA_CA_CERTS=\(pem)", program, file, url + "/", token,
            ]
            return try NodeProcess(command: command, in: node.directory, log: "\(name)-\(token).log")
        }
        let clients = try programs.map { try start($0, $1, $2, token: token) }
        for client in clients { try await client.prints("ready {}") }
        for (language, program, name) in programs {
            try await start(language, program, "refused-\(name)", token: "wrong").prints("401")
        }
        #expect(try await Curl.get("\(url)/events", ["--cacert", pem]).status == 401)
        let curl = try NodeProcess(
            command: ["/usr/bin/curl", "-siN", "--http2", "--cacert", pem, "--oauth2-bearer", token, "\(url)/events"],
            in: node.directory, log: "curl.log")
        try await curl.prints("ready")
        let options = "--url \(url) --cacert \(pem) --token-file \(try files.write(token, to: "token"))"
        try node.directory.command("todos add a secret plan \(options)")
        for client in clients + [curl] { try await client.prints("a secret plan") }
        let page = try await Curl.get(url, ["--cacert", pem])
        #expect(page.status == 200 && !page.body.contains("a secret plan"))
        process.stop()
        #expect(curl.waitForExit()?.status == 0 && curl.output.hasPrefix("HTTP/2 200"))
        process = try node.start(yaml)
        for client in clients { try await client.prints("reset {}") }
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
