import ACSTestSupport
import Foundation
import Testing

@Suite("History, undo and conflicts", .serialized, .timeLimit(.minutes(5)))
final class HistoryTests: SingleNode {
    private static let collections = """
        collections:
          products: {fields: {name: string, price: integer, stock: counter, tags: set}, history: 7d}
          plain: {fields: {name: string}}
        """

    /// A time that lies between all earlier writes and all later ones.
    private func moment() async throws -> String {
        try await Task.sleep(for: .milliseconds(5))
        let time = Date().formatted(Date.ISO8601FormatStyle(includingFractionalSeconds: true))
        try await Task.sleep(for: .milliseconds(5))
        return time
    }

    @Test("the history lists each version in pages, and an undo goes back to any time that it reaches")
    func versions() async throws {
        var node = try await run(http() + Self.collections)
        var times = [try await moment()]
        for request in [
            #"PUT /api/products/tea {"name": "Tea", "stock": 5, "tags": ["a"]}"#,
            #"PATCH /api/products/tea {"price": 3, "stock": {"$add": 2}, "tags": {"$add": ["b"]}}"#,
            "DELETE /api/products/tea", #"POST /api/products {"id": "tea", "name": "Mate"}"#,
        ] {
            try await client.expect(request)
            times.append(try await moment())
        }
        let versions = try await client.get("/api/products/tea/history").json?.elements ?? []
        try #require(versions.map { $0["record"]?["stock"]?.integer } == [0, nil, 7, 5])
        for (index, version) in versions.reversed().enumerated() {
            #expect(version.kinds.keys.sorted() == ["at", "origin", "record", "version"])
            #expect((times[index]...times[index + 1]).contains(version["at"]?.text ?? ""))
        }
        #expect(try await client.pages("/api/products/tea/history?limit=1") == versions.map { [$0] })

        for (time, version) in [(2, 2), (1, 3), (3, 1), (4, 0), (0, 1), (2, 2)] {
            let answer = try await client.send("POST", "/api/products/tea/undo", #"{"to": "\#(times[time])"}"#)
            let wanted = versions[version]["record"]
            #expect(answer.status == 200 && answer.json == wanted, "\(time): \(answer.text)")
            let read = try await client.get("/api/products/tea")
            #expect(wanted == .null ? read.status == 404 : read.json == wanted)
        }
        try await client.expect(
            """
            PATCH /api/products/tea {"stock": {"$add": 1}} -> 200 {"stock": 8}
            POST /api/products/tea/undo {"to": "10m"} -> 410
            POST /api/products/tea/undo {"to": "2026"} -> 422 body.to
            POST /api/products/tea/undo {"to": "2999-01-01T00:00:00Z"} -> 422 expected a time before
            POST /api/products/none/undo {"to": "\(times[1])"} -> 404
            GET /api/products/none/history -> 404
            PUT /api/products/history {} -> 201
            PUT /api/plain/a {} -> 201
            GET /api/plain/a/history -> 404
            GET /api/_conflicts?collection=plain -> 200 []
            GET /api/_conflicts?collection=none -> 404
            GET /api/_conflicts -> 200 []
            """)
        // A start with `history: 0s` is the purge.
        for (history, count) in [(", history: 7d", 11), (", history: 0s", nil), (", history: 7d", 1)] {
            node.stop()
            node = try await run(http() + Self.collections.replacing(", history: 7d", with: history))
            let answer = try await client.get("/api/products/tea/history")
            #expect(count == nil ? answer.status == 404 : answer.json?.elements.count == count, "\(answer.text)")
        }
        try await client.expect(#"POST /api/products/tea/undo {"to": "\#(times[4])"} -> 410"#)
        node.stop()
    }

    @Test("one command undoes a wrong import --replace, and another one the undo")
    func wrongImport() async throws {
        let node = try await run(http() + Self.collections)
        @discardableResult
        func command(_ line: String, status: Int32 = 0) throws -> String {
            try directory.command("\(line) --collection products \(client.urlOption)", status: status)
        }
        func replace(with rows: [String]) throws {
            let text = (["id,name,price,stock"] + rows).joined(separator: "\n")
            try text.write(to: directory.appendingPathComponent("p.csv"), atomically: true, encoding: .utf8)
            try command("import p.csv --replace --force")
        }
        // More than two pages of an undo.
        try replace(with: (0..<2_500).map { "p\($0),Product \($0),\($0),10" })
        for id in ["p1", "p2"] {
            try await client.expect(#"PATCH /api/products/\#(id) {"stock": {"$add": -3}, "tags": {"$add": ["a"]}}"#)
        }
        let (right, before) = (try command("export --format csv"), try await moment())
        try replace(with: ["p0,Product 0,0,10", "p1,Other,,99", "new,New,1,1"])
        let (wrong, after) = (try command("export --format csv"), try await moment())

        let plan = try command("undo --to \(before)")
        for words in ["bring back 2498 records", "change 1 record: 'p1'", "delete 1 record: 'new'", "--yes"] {
            #expect(plan.contains(words), "\(plan)")
        }
        #expect(try command("undo --to 10m --yes", status: 1).contains("history"))
        #expect(try command("export --format csv") == wrong)
        try command("undo --to \(before) --yes")
        let isRestored = try command("export --format csv") == right
        #expect(isRestored)
        #expect(try command("undo --to \(before)").contains("bring back 0 records\n  change 0 records\n  delete 0"))
        try command("undo --to \(after) --yes")
        #expect(try command("export --format csv") == wrong)
        node.stop()
    }

    /// The two nodes never run at the same time while they write, which is a cut for them.
    @Test("every node lists and counts the conflicts, in pages that hold on any node, until one dismisses them")
    func conflicts() async throws {
        let cluster = try TestCluster(2, transport: "udp", joinTimeout: 1)
        try cluster.declare("{products: {fields: {name: string, price: integer, size: integer}, history: 7d}}")
        try await cluster.startAll()
        let clients = [cluster[0].client, cluster[1].client]
        for (index, id) in [(0, "tea"), (0, "gum"), (1, "tea")] {
            try await clients[index].expect(#"PUT /api/products/\#(id)?w=all {"name": "by \#(index)", "price": 1}"#)
        }
        cluster.crash(1)
        try await clients[0].expect(
            """
            PATCH /api/products/tea {"name": "First", "price": 2, "size": 9}
            PATCH /api/products/gum {"price": 3}
            """)
        cluster.crash(0)
        try cluster.start(1)
        try await cluster.ready(1)
        try await clients[1].expect(
            """
            PATCH /api/products/tea {"name": "Second", "price": 4, "size": 9}
            DELETE /api/products/gum
            """)
        try cluster.start(0)
        try await cluster.settled()
        func awaitConflicts(_ count: Int) async throws {
            for client in clients {
                try await cluster.eventually("there are \(count) conflicts") {
                    let answer = try await client.get("/api/_conflicts")
                    return answer.status == 200 && answer.json?.elements.count == count
                }
            }
        }
        try await awaitConflicts(3)
        let all = try await clients[0].get("/api/_conflicts?collection=products").json?.elements ?? []
        for pattern in [
            #"{"collection": "products", "id": "gum", "field": "price", "lost": 3, "kept": null, "origin": "node-1"}"#,
            #"{"id": "tea", "field": "name", "lost": "First", "kept": "Second", "origin": "node-1"}"#,
            #"{"id": "tea", "field": "price", "lost": 2, "kept": 4}"#,
        ] {
            let isListed = try all.contains { try $0.matches(AnyJSON(parsing: pattern)) }
            #expect(isListed, "\(pattern) in \(all)")
        }
        let next = try #require(try await clients[0].get("/api/_conflicts?limit=1").nextPage)
        #expect(try await clients[1].pages(next) == all.dropFirst().map { [$0] })
        #expect(try await clients[1].get("/api/_conflicts?id=gum").json?.elements == [all[0]])
        for index in 0..<2 { #expect(try await cluster[index].scrape()["acs_store_conflicts_total"] == 3) }
        try await clients[1].expect(#"GET /api -> 200 [{"name": "products", "count": 1}]"#)

        let dismiss = #"POST /api/_conflicts/dismiss {"collection": "products", "id": "tea""#
        try await clients[1].expect(#"\#(dismiss), "field": "none"} -> 422 body.field"#)
        try await clients[1].expect(#"\#(dismiss), "field": "name"} -> 204"#)
        try await awaitConflicts(2)
        try await clients[0].expect("\(dismiss)} -> 204")
        try await awaitConflicts(1)
    }
}
