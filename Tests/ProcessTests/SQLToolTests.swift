import ACSTestSupport
import Foundation
import Testing

@Suite("SQL tools on the file of a real node", .serialized, .timeLimit(.minutes(5)))
struct SQLToolTests {
    private func started() async throws -> TestCluster {
        let cluster = try TestCluster(2, transport: "udp")
        try cluster.declare("{items: {fields: {name: string, at: timestamp, details: json}}}")
        try await cluster.startAll()
        #expect(try await cluster[1].client.send("PUT", "/api/items/first?w=all", "{}").status == 201)
        return cluster
    }

    private func ids(_ query: String, _ client: HTTPClient) async throws -> [String] {
        let encoded = try #require(query.addingPercentEncoding(withAllowedCharacters: .urlQueryAllowed))
        return try await client.get("/api/items?" + encoded).texts("id")
    }

    @Test("a confirmed write wins over an earlier one by SQL")
    func laterWrite() async throws {
        let cluster = try await started()
        for round in 0..<10 {
            try cluster.database(0).run("UPDATE items SET name = 'older \(round)'")
            try await Task.sleep(for: .milliseconds(50))
            let patch = try await cluster[1].client.send("PATCH", "/api/items/first?w=all", #"{"name": "newer"}"#)
            #expect(try patch.status == 200 && cluster.database(0).rows("SELECT name FROM items") == ["newer"])
        }
    }

    @Test(
        "SQLAlchemy and sqlite-utils write, query and migrate",
        .enabled(if: Checkers.areInstalled, "needs scripts/install-checkers"))
    func tools() async throws {
        let cluster = try await started()
        let (path, peer) = (cluster.database(0).path, cluster[1].client)
        let directory = URL(fileURLWithPath: path).deletingLastPathComponent()
        func orm(_ step: String) throws {
            let script = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("orm.py")
            try Checkers.run("python", [script.path, path, step], in: directory)
        }
        func peerHas(_ rows: [String]) async throws {
            try await cluster.eventually("the peer has \(rows)") {
                try cluster.database(1).rows("SELECT id, name, at, details FROM items WHERE id <> 'first' ORDER BY id")
                    == rows
            }
        }
        let time = "2026-03-01T09:00:00.999Z"

        try orm("insert")
        try await peerHas(["plain|NULL|NULL|NULL", #"tea|Tea|\#(time)|{"from":"Zürich","a":1}"#])
        try orm("find")
        #expect(try await ids(#"details={"a":1.0,"from":"Zürich"}"#, peer) == ["tea"])
        #expect(try await ids(#"details:ne={"a":1,"from":"Zürich"}"#, peer) == [])
        #expect(try await ids("details:contains=Zürich", peer) == ["tea"])

        try orm("index")
        #expect(try await cluster[0].client.send("PATCH", "/api/items/first", #"{"name": "x"}"#).status == 200)
        let status = "status \(cluster[0].client.urlOption)"
        #expect(try cluster.directory.command(status).contains("CREATE INDEX loud_names"))

        try cluster.stop(0)
        #expect(try await peer.send("PATCH", "/api/items/tea", #"{"details": {"a": 2}}"#).status == 200)
        try orm("save")
        let file = directory.appendingPathComponent("new.json")
        try #"{"id": "cup", "name": "Cup", "size": 3}"#.write(to: file, atomically: false, encoding: .utf8)
        try Checkers.run("sqlite-utils", ["query", path, "DELETE FROM items WHERE id = 'plain'"], in: directory)
        try Checkers.run("sqlite-utils", ["insert", path, "items", file.path, "--alter"], in: directory)
        try cluster.configure(0, replacing: "details: json", with: "details: json, size: integer")
        try cluster.start(0)
        try await cluster.ready(0)
        try await peerHas(["cup|Cup|NULL|NULL", #"tea|Green|\#(time)|{"from":"Zürich","a":2}"#])
        #expect(try await ids("size=3", cluster[0].client) == ["cup"])
        #expect(try cluster.directory.command(status).contains("items (replaced "))
    }
}
