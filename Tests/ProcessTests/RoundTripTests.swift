import ACSTestSupport
import Foundation
import Testing

@Suite("A node takes back what it gave out", .serialized, .timeLimit(.minutes(5)))
struct RoundTripTests {
    private static let old = """
        {fields: {name: string, size: integer, gone: timestamp, kind: string, price: number, details: json}, ttl: never}
        """
    /// Each kind of change at once.
    private static let new = """
        {fields: {title: {type: string, stored_as: name, max_length: 2}, size: {type: string, default: s}, \
        kind: {type: string, enum: [new]}, price: {type: number, minimum: 10}, details: json, \
        n: {type: integer, required: true, default: 1}, m: {type: boolean, required: true}}}
        """
    private static let tea = """
        {"name": "Tea", "size": 5, "gone": "2026-01-02", "kind": "old", "price": 2, "details": "text"}
        """

    private let cluster: TestCluster
    private var client: HTTPClient { cluster[0].client }

    init() async throws {
        cluster = try TestCluster(1, transport: "udp")
        try cluster.declare("{items: \(Self.old), copies: {fields: {title: string, kind: string}}}")
        try await cluster.startAll()
        try #require(try await client.send("PUT", "/api/items/tea?ttl=1d", Self.tea).status == 201)
    }

    private func redeclare(_ from: String, as declaration: String) async throws {
        try cluster.stop(0)
        try cluster.configure(0, replacing: from, with: declaration)
        try await cluster.startAll()
    }

    @discardableResult
    private func run(_ line: String, status: Int32 = 0) throws -> String {
        try cluster.directory.command("\(line) \(client.urlOption)", status: status)
    }

    private func write(_ text: String, to file: String) throws {
        try text.write(to: cluster.directory.appendingPathComponent(file), atomically: true, encoding: .utf8)
    }

    @Test("PUT, PATCH and a batch take a record that is older than the rules, and judge every other value")
    func getThenPut() async throws {
        let original = try await client.get("/api/items/tea").text
        try await redeclare(Self.old, as: Self.new)
        let read = try await client.get("/api/items/tea")
        for method in ["PUT", "PATCH"] {
            // A null in a patch clears a field.
            let body = method == "PUT" ? read.text : read.text.replacing(#""size":null,"#, with: "")
            #expect(try await client.send(method, "/api/items/tea", body).text == read.text)
            let changed = body.replacing(#""old""#, with: #""older""#)
            #expect(try await client.send(method, "/api/items/tea", changed).locations == ["body.kind"])
        }
        let batch = #"{"requests": [{"method": "PUT", "url": "/api/items/tea", "body": \#(read.text)}]}"#
        #expect(try await client.send("POST", "/api/_batch", batch).status == 200)
        let faults = ["body.kind", "body.m", "body.n", "body.price", "body.title"]
        #expect(
            try await client.send("POST", "/api/_batch", batch.replacing("tea", with: "mate")).locations
                == faults.map { "body.requests[0].\($0)" })
        for method in ["PUT", "PATCH"] {
            let other = read.text.replacing("tea", with: "mate")
            #expect(try await client.send(method, "/api/items/mate", other).locations == faults)
        }
        #expect(try await client.send("PUT", "/api/items/tea", read.text, fields: [#"If-Match: "1""#]).status == 412)
        #expect(try await client.send("PUT", "/api/items/tea", "[]").locations == ["body"])
        #expect(try await client.send("PATCH", "/api/items/tea", #"{"n": 3}"#).status == 200)
        #expect(try await client.send("PUT", "/api/items/tea", read.text).locations == ["body.n"])
        try await redeclare(Self.new, as: Self.old)
        #expect(try await client.get("/api/items/tea").text == original)
    }

    @Test("a record's tag changes with the declared fields, and not with their rules")
    func tags() async throws {
        let read = try await client.get("/api/items/tea")
        let tag = try #require(read["etag"])
        try await redeclare("kind: string, price", as: "kind: {type: string, max_length: 9}, price")
        #expect(try await client.get("/api/items/tea", ["If-None-Match: \(tag)"]).status == 304)
        try await redeclare("details: json", as: "details: json, stock: integer")
        #expect(try await client.get("/api/items/tea", ["If-None-Match: \(tag)"]).status == 200)
        #expect(try await client.send("PUT", "/api/items/tea", read.text, fields: ["If-Match: \(tag)"]).status == 412)
    }

    @Test("an undelete brings back the whole record, from a backup made before or after a change of declaration")
    func undelete() async throws {
        let original = try await client.get("/api/items/tea").text
        try run("backup before.db")
        try await redeclare(Self.old, as: Self.new)
        try run("backup after.db")
        try run("export live.jsonl --collection items --hidden keep")
        for name in ["before", "after"] {
            try cluster.directory.command("export \(name).jsonl --from \(name).db --collection items --hidden keep")
        }
        let whole = try run("export --collection items --hidden keep")
        for name in ["before", "after", "live"] {
            #expect(try await client.send("DELETE", "/api/items/tea").status == 204)
            let output = try run("import \(name).jsonl --collection items")
            #expect(output.contains("Kept values") && output.contains("size") && output.contains("gone"), "\(output)")
            #expect(try run("export --collection items --hidden keep") == whole)
            #expect(
                try run("import \(name).jsonl --collection items --update").contains("skipped 1 that changed nothing"))
        }
        #expect(try await client.send("PATCH", "/api/items/tea", #"{"n": 3, "title": "T"}"#).status == 200)
        try run("import before.jsonl --collection items --replace")
        // The import has cleared `n`, which no write had named before.
        let replaced: String = try run("export --collection items --hidden keep")
        #expect(
            replaced.components(separatedBy: #","nulls":["n"],"#).first
                == whole.components(separatedBy: #","unset":"#).first)
        try await redeclare(Self.new, as: Self.old)
        #expect(try await client.send("DELETE", "/api/items/tea").status == 204)
        #expect(try run("import after.jsonl --collection items") == "Created 1 record, skipped 0 that existed\n")
        #expect(try await client.get("/api/items/tea").text == original)
    }

    @Test("an edited line, or one of another collection, is new input, and the import names what it leaves out")
    func newInput() async throws {
        try await redeclare(Self.old, as: Self.new)
        let line = try run("export --collection items --hidden keep")
        try write(line.replacing(#""Tea""#, with: #""Teas""#), to: "edited.jsonl")
        #expect(try run("import edited.jsonl --collection items --update", status: 1).contains("line 1, title"))
        let request = #"{"records": [\#(line.replacing("tea", with: "mate"))]}"#
        #expect(
            try await client.send("POST", "/admin/import/items", request).locations.contains("body.records[0]._stored"))
        try write(line, to: "whole.jsonl")
        let output = try run("import whole.jsonl --collection copies --force")
        #expect(output.contains("Left out the hidden values") && output.contains("gone"), "\(output)")
        #expect(try await client.get("/api/copies/tea").json?["title"]?.text == "Tea")
        try write("id,name,m\nmate,M,true\n", to: "old.csv")
        try run("import old.csv --collection items")
        #expect(try await client.get("/api/items/mate").json?["title"]?.text == "M")
        #expect(try !cluster.directory.command("declare whole.jsonl").contains("stored"))
    }

    @Test("export and import say which records have expired since they were saved")
    func expiry() async throws {
        try run("backup saved.db")
        try #require(try run("export saved.jsonl --collection items").contains("1 record"))
        try cluster.stop(0)
        let later = try TestWallClock(in: cluster.directory, name: "later")
        try later.set(milliseconds: 2 * 86_400_000)
        cluster.launchers[0] = later.launcher
        try await cluster.startAll()
        #expect(try await client.get("/api/items/tea").status == 404)
        for (line, words) in [
            ("import saved.jsonl --collection items \(client.urlOption)", "Past their expiry"),
            ("export --from saved.db --collection items", "1 expired record"),
        ] {
            let command: [String] = later.launcher + [NodeProcess.executable.path] + line.components(separatedBy: " ")
            let process = try NodeProcess(command: command, in: cluster.directory, log: "\(UUID()).log")
            #expect(process.waitForExit()?.status == 0 && process.output.contains(words), "\(process.output)")
        }
    }
}
