import ACSTestSupport
import Foundation
import Testing

@Suite("Collections on real nodes", .serialized, .timeLimit(.minutes(5)))
struct CollectionTests {
    private static let fields = """
        name: {type: string, required: true}, price: {type: integer, minimum: 0},
                      status: {type: string, enum: [draft, live], default: draft}, details: json
        """

    private func cluster(_ count: Int, _ transport: String) throws -> TestCluster {
        let cluster = try TestCluster(count, transport: transport)
        for index in 0..<count {
            try cluster.configure(
                index, replacing: "cluster:", with: "collections: {products: {fields: {\(Self.fields)}}}\ncluster:")
        }
        return cluster
    }

    @Test("nodes with different declarations have the same records, and lose no field")
    func declarations() async throws {
        let cluster = try cluster(3, "zmq")
        try cluster.configure(1, replacing: "details: json", with: "weight: number, size: string")
        try cluster.configure(0, replacing: "details: json", with: "details: json, size: integer")
        try cluster.configure(2, replacing: "details: json", with: "details: json, size: integer")
        try cluster.configure(2, replacing: "products:", with: "others:")
        try await cluster.startAll()
        let (first, second) = (cluster[0].client, cluster[1].client)
        let created = try await first.send(
            "POST", "/api/products", #"{"id": "tea", "name": "Tea", "details": [1], "size": 3}"#)
        #expect(created.status == 201 && created["location"] == "/api/products/tea")
        try await cluster.converged(count: 0)
        let other = try #require(created["etag"])
        #expect(try await second.get("/api/products/tea", ["If-Match: \(other)"]).status == 412)
        let tag = try #require(try await second.get("/api/products/tea")["etag"])
        let put = try await second.send(
            "PUT", "/api/products/tea", #"{"name": "Green", "weight": 0.5}"#, fields: ["If-Match: \(tag)"])
        #expect(put.status == 200)
        try cluster.database(1).run("UPDATE products SET price = 9007199254740993")
        try await cluster.eventually("the edit has come") {
            try cluster.database(0).rows("SELECT name, price, details, size FROM products") == [
                "Green|9007199254740993|[1]|3"
            ]
        }
        #expect(try await cluster[2].client.get("/api/products").status == 404)
        let status = try cluster.directory.command("status \(first.urlOption)")
        #expect(status.contains("1 record") && status.contains("other declarations of collections: node-2, node-3"))

        try await cluster.converged(count: 0)
        try cluster.stop(2)
        try cluster.configure(2, replacing: "others:", with: "products:")
        try cluster.start(2)
        try await cluster.ready(2)
        #expect(try await cluster[2].client.get("/api/products/tea").text == first.get("/api/products/tea").text)
    }

    @Test("requests get the answers of the manual")
    func requests() async throws {
        let cluster = try cluster(1, "udp")
        try await cluster.startAll()
        let client = cluster[0].client
        func batch(_ requests: String...) async throws -> HTTPAnswer {
            try await client.send("POST", "/api/_batch", #"{"requests": [\#(requests.joined(separator: ","))]}"#)
        }
        func post(_ id: Int) -> String {
            #"{"method": "POST", "url": "/api/products", "body": {"id": \#(id), "name": "n \#(id % 3)"}}"#
        }
        let failed = try await batch(post(1), post(1), #"{"method": "POST", "url": "/api/products", "body": {}}"#)
        #expect(failed.status == 409 && failed.json?["index"]?.integer == 1)
        #expect(try await client.get("/api/products").text == "[]\n")
        let wrong = try await batch(
            #"{"method": "PUT", "url": "/api/products/1", "body": {}, "headers": {"IfMatch": "*"}}"#)
        #expect(wrong.locations == ["body.requests[0].body.name", "body.requests[0].headers.IfMatch"])
        #expect(try await batch((0..<1_000).map(post).joined(separator: ",")).status == 200)
        #expect(try await batch((0...1_000).map(post).joined(separator: ",")).locations == ["body.requests"])

        let faults = try await client.send("PATCH", "/api/products/1?x=1", #"{"name": null, "price": -1, "other": 1}"#)
        #expect(faults.locations == ["body.name", "body.other", "body.price", "query.x"])
        #expect(
            try await client.get("/api/products?no=1&price:gt=x&sort=no").locations == [
                "query.no", "query.price:gt", "query.sort",
            ])
        let large = String(repeating: "x", count: 64 << 10)
        #expect(try await client.send("PUT", "/api/products/large", #"{"name": "\#(large)"}"#).status == 201)
        #expect(
            try await client.send("PUT", "/api/products/large", #"{"name": "\#(large)x"}"#).locations == ["body.name"])
        _ = try await client.send("PUT", "/api/products/larger", #"{"name": "\#(large)"}"#)
        let link = try #require(await client.get("/api/products?sort=-name&limit=1&fields=price")["link"])
        let next = String(link.dropFirst().prefix { $0 != ">" })
        #expect(try await client.get(next).text == #"[{"id":"larger","price":null}]"# + "\n")
        _ = try await client.send("PATCH", "/api/products/large", #"{"name": "short"}"#)
        #expect(try await client.get(next).locations == ["query.cursor"])
    }

    @Test("a node that was killed ends with the last imported file")
    func imports() async throws {
        let cluster = try cluster(2, "zmq")
        try await cluster.startAll()
        func run(_ rows: String, _ option: String, on index: Int, status: Int32 = 0) throws -> String {
            try ("id,name,price\n" + rows).write(
                to: cluster.directory.appendingPathComponent("p.csv"), atomically: true, encoding: .utf8)
            return try cluster.directory.command(
                "import p.csv --collection products \(option) \(cluster[index].client.urlOption)", status: status)
        }
        #expect(
            try run("a,A,1\nb,B,2\nc,C,3\nd,D,-4\n", "", on: 0, status: 1).contains(
                "line 5, price: expected number >= 0"))
        #expect(try run("a,A,1\nb,B,2\nc,C,3\n", "", on: 0).contains("Created 3 records"))
        try await cluster.converged(count: 0)
        cluster.crash(0)
        #expect(try run("", "--replace", on: 1, status: 1).contains("would delete all"))
        let replaced = try run("a,A,1\nb,B,\ne,E,5\n", "--replace --force", on: 1)
        #expect(replaced.contains("would delete 1 of the 3 records"), "\(replaced)")
        #expect(replaced.hasSuffix("\nCreated 1 record, updated 1, deleted 1, skipped 1 that changed nothing\n"))
        try cluster.start(0)
        try await cluster.ready(0)
        try await cluster.converged(count: 0)
        #expect(
            try cluster.database(0).rows("SELECT id, price, status FROM products ORDER BY id") == [
                "a|1|draft", "b|NULL|draft", "e|5|draft",
            ])
        let exports = try (0...1).map {
            try cluster.directory.command("export --collection products \(cluster[$0].client.urlOption)")
        }
        #expect(exports[0] == exports[1] && exports[0].split(separator: "\n").count == 3)
        let saved = try cluster.directory.command("backup saved.db \(cluster[0].client.urlOption)")
        #expect(saved.contains("0 todos, 3 records"))
        try cluster.directory.command("restore saved.db restored.db")
        #expect(try cluster.directory.command("check restored.db").contains("3 records"))
        #expect(try cluster.directory.command("export --from restored.db --collection products") == exports[0])
        try cluster.directory.command("export --from saved.db --collection others", status: 1)
        let url = cluster[0].client.urlOption
        #expect(try cluster.directory.command("export \(url)").contains("also has collections"))
        #expect(try cluster.directory.command("import p.csv \(url)", status: 1).contains("needs --collection"))
    }

    @Test("an import fits its requests to the limit of a proxy, and names a record that is too large alone")
    func importThroughProxy() async throws {
        let cluster = try cluster(1, "udp")
        try cluster.configure(0, replacing: "http: {", with: "http: { admin_tokens_file: token,")
        let token = cluster.directory.appendingPathComponent("token")
        try (String(repeating: "0123456789abcdef", count: 4) + "\n").write(to: token, atomically: true, encoding: .utf8)
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: token.path)
        try await cluster.startAll()
        let proxy = try Balancer(of: cluster, maxBodyBytes: 20_000)
        try await proxy.process.ready(at: proxy.client)
        func run(_ header: String, _ lengths: [Int], _ option: String, status: Int32 = 0) throws -> String {
            let rows = lengths.enumerated().map { "a-key-of-some-length-\($0),\(String(repeating: "x", count: $1))\n" }
            try (header + "\n" + rows.joined()).write(
                to: cluster.directory.appendingPathComponent("p.csv"), atomically: true, encoding: .utf8)
            return try cluster.directory.command(
                "import p.csv \(option) --token-file token \(proxy.client.urlOption)", status: status)
        }
        let refusal = try run("id,name", [1, 30_000, 1], "--collection products", status: 1)
        #expect(refusal.contains("line 3: this record alone") && refusal.contains("Nothing is changed"))
        let lengths = Array(repeating: 400, count: 4_000)
        #expect(try run("id,name", lengths, "--collection products").contains("Created 4000 records, skipped 0 "))
        #expect(try run("id,name", lengths, "--collection products --update").contains("skipped 4000 "))
        #expect(try run("id,name", [1], "--collection products --replace --force").contains("updated 1, deleted 3999,"))
        #expect(try run("extern_id,todo", lengths, "").contains("Created 4000 todos, skipped 0 "))
    }

    @Test("the offline commands say that a file is from an unfinished first sync")
    func unfinishedFile() async throws {
        let cluster = try cluster(1, "udp")
        try await cluster.startAll()
        try cluster.stop(0)
        try cluster.database(0).run("CREATE TABLE acs_bulk_load (id INTEGER PRIMARY KEY, kind INTEGER, last_key TEXT)")
        let file = cluster.members[0].database
        #expect(try cluster.directory.command("check \(file)").contains("the first one is not finished"))
        for option in ["", "--collection products"] {
            let output = try cluster.directory.command("export --from \(file) \(option)", status: 3)
            #expect(output.contains("had not finished its first sync"))
        }
    }
}
