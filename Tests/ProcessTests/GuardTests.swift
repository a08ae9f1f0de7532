import ACSTestSupport
import Foundation
import Testing

@Suite("Guards fail closed", .serialized, .timeLimit(.minutes(5)))
final class GuardTests: SingleNode {
    private static let collections = """
        collections:
          orders: {fields: {text: string, details: json}, access: {read: [office], write: [till, office]}}
          plain: {fields: {text: string}}
        """

    private static func token(_ name: String) -> String { "the-long-token-of-\(name)" }
    /// The header lines of a client with this token; `nil`: without one.
    private func bearer(_ name: String?) -> [String] { name.map { ["Authorization: Bearer \(Self.token($0))"] } ?? [] }

    private func file(_ name: String) -> URL { directory.appendingPathComponent(name) }

    private func write(_ text: String, to name: String) throws {
        try text.write(to: file(name), atomically: true, encoding: .utf8)
    }

    /// Each token is in the file of its name. `more`: `node`, `admin` or both.
    private func configuration(_ more: String...) throws -> String {
        for name in ["till", "office", "node", "admin"] { try write(Self.token(name), to: name) }
        let keys = more.map { $0 == "node" ? ", tokens_file: node" : ", admin_tokens_file: admin" }.joined()
        return http("\(keys), roles: {till: {tokens_file: till}, office: {tokens_file: office}}") + Self.collections
    }

    @Test(
        "a file of tokens that is emptied, removed, unreadable or faulty admits nobody after SIGHUP",
        arguments: [("office", "/api/orders"), ("node", "/todos"), ("admin", "/admin/export")])
    func withdrawn(name: String, path: String) async throws {
        let node = try await run(configuration("node", "admin"))
        func reload(until status: Int, _ what: String) async throws {
            node.signal(SIGHUP)
            try await node.eventually(what) { try await client.get(path, bearer(name)).status == status }
        }
        for fault in ["", "# nobody", "withdrawn", "removed", "directory"] {
            try write(fault, to: name)
            if ["removed", "directory"].contains(fault) { try FileManager.default.removeItem(at: file(name)) }
            if fault == "directory" {
                try FileManager.default.createDirectory(at: file(name), withIntermediateDirectories: false)
            }
            try await reload(until: 401, "the token is refused: \(fault)")
            #expect(try await client.get(path).status == 401)
            try? FileManager.default.removeItem(at: file(name))
            try write(Self.token(name), to: name)
            try await reload(until: 200, "the token is back")
        }
        node.stop()
    }

    @Test("a node starts with a role that has no token")
    func emptyRole() async throws {
        let yaml = try configuration()
        try write("", to: "till")
        let node = try await run(yaml)
        #expect(try await client.send("PUT", "/api/orders/a", "{}", fields: bearer("till")).status == 401)
        #expect(try await client.send("PUT", "/api/orders/a", "{}", fields: bearer("office")).status == 201)
        #expect(node.hasLogged("till.tokens_file holds no token"))
        node.stop()
    }

    @Test("a snapshot, a list, an export and a backup that are under way end with their token")
    func longAnswers() async throws {
        let node = try await run(configuration("admin"))
        let text = String(repeating: "x", count: 60_000)
        for part in 0..<4 {
            let records = (0..<100).map { #"{"id": "\#(part)-\#($0)", "text": "\#(text)"}"# }.joined(separator: ",")
            let answer = try await client.send(
                "POST", "/admin/import/orders", #"{"records": [\#(records)]}"#, fields: bearer("admin"))
            try #require(answer.status == 200)
        }
        let requests = [
            ("office", "GET", "/events/orders?snapshot=true"), ("office", "GET", "/api/orders"),
            ("admin", "GET", "/admin/export/orders"), ("admin", "POST", "/admin/backup"),
        ]
        // Each reader takes one byte, and the rest when the file `go` exists.
        let readers = try requests.enumerated().map { index, request in
            let script = """
                curl --silent --noproxy '*' --max-time 60 -X \(request.1) --oauth2-bearer \(Self.token(request.0)) \
                    'http://127.0.0.1:\(port)\(request.2)' | {
                    head -c 1 >/dev/null && echo begun
                    for _ in $(seq 600); do [ -e go ] || sleep 0.1; done
                    wc -c
                }
                """
            return try NodeProcess(command: ["/bin/sh", "-c", script], in: directory, log: "reader-\(index).log")
        }
        try await node.eventually("all answers have begun") {
            readers.allSatisfy { $0.output.contains("begun") }
        }
        for name in ["office", "admin"] { try write(Self.token("other-\(name)"), to: name) }
        node.signal(SIGHUP)
        try await node.eventually("the tokens are withdrawn") {
            try await client.get("/api/orders/none", bearer("office")).status == 401
        }
        try write("", to: "go")
        for (reader, request) in zip(readers, requests) {
            try await node.eventually("\(request.2) ends") { !reader.isRunning }
            let byteCount = try #require(reader.output.split(separator: "\n").last.flatMap { Int($0) })
            #expect((1..<12_000_000).contains(byteCount), "of 24 MB, \(request.2)")
        }
        node.stop()
    }

    @Test("an admin token suffices for import and export")
    func adminToken() async throws {
        let node = try await run(configuration("node", "admin"))
        let options = "--collection orders \(client.urlOption) --token-file"
        try write("id,text\n" + (0..<1_100).map { "a+b \($0),old\n" }.joined(), to: "first.csv")
        try write("id,text\na+b 7,new\n", to: "second.csv")
        try directory.command("import first.csv \(options) admin")
        #expect(try directory.command("import second.csv --replace --force \(options) admin").contains("deleted 1099"))
        let lines = try directory.command("export \(options) admin").split(separator: "\n")
        #expect(lines.count == 1 && lines[0].contains("new"))
        try directory.command("export \(options) office", status: 1)
        #expect(try await client.get("/api/orders", bearer("admin")).status == 200)
        node.stop()
    }

    @Test("a writer who may not read can ask nothing about stored values")
    func writeOnly() async throws {
        let node = try await run(configuration())
        let created = try await client.send(
            "PUT", "/api/orders/a", #"{"details": {"paid": true}}"#, fields: bearer("office"))
        let tag = try #require(created["etag"])
        let merge = #"{"details": {"note": "x"}}"#
        for (method, body, fields, status) in [
            ("PATCH", merge, [], 403), ("PATCH", "{}", ["If-Match: \(tag)"], 403),
            ("PATCH", "{}", [#"If-Match: "0""#], 403), ("DELETE", nil, ["If-None-Match: \(tag)"], 403),
            ("PATCH", #"{"text": "t", "details": [1]}"#, ["If-Match: *"], 200), ("PUT", merge, [], 200),
        ] as [(String, String?, [String], Int)] {
            let answer = try await client.send(method, "/api/orders/a", body, fields: bearer("till") + fields)
            #expect(answer.status == status, "\(method) \(fields): \(answer.text)")
        }
        for rest in [#""body": \#(merge)"#, #""body": {}, "headers": {"If-Match": "\"0\""}"#] {
            let batch = #"{"requests": [{"method": "PATCH", "url": "/api/orders/a", \#(rest)}]}"#
            #expect(try await client.send("POST", "/api/_batch", batch, fields: bearer("till")).status == 403)
        }
        #expect(try await client.send("PATCH", "/api/orders/a", merge, fields: bearer("office")).status == 200)
        node.stop()
    }

    @Test("a gauge on each node shows that one lacks the access of a collection")
    func otherDeclarations() async throws {
        let cluster = try TestCluster(2, transport: "udp", joinTimeout: 1)
        try cluster.declare("{orders: {fields: {}, access: {read: []}}}")
        try cluster.configure(1, replacing: ", access: {read: []}", with: "")
        try await cluster.startAll()
        func gauges(are value: Double) async throws {
            try await cluster.eventually("both gauges are \(value)") {
                try await [0, 1].asyncMap { try await cluster[$0].scrape() }.allSatisfy {
                    $0["acs_membership_other_declarations"] == value
                        && $0[#"acs_membership_members{state="alive"}"#] == 2
                }
            }
        }
        try await gauges(are: 1)
        try cluster.stop(1)
        try cluster.configure(1, replacing: "fields: {}", with: "fields: {}, access: {read: []}")
        try cluster.start(1)
        try await cluster.settled()
        try await gauges(are: 0)
    }
}
