import Foundation
import Testing

@Suite("Counters and sets on one node", .serialized, .timeLimit(.minutes(5)))
final class CounterAndSetTests: SingleNode {
    private static let collections = """
        collections:
          products:
            fields: {name: {type: string, required: true}, stock: {type: counter, minimum: 0, maximum: 200}, tags: set}
          pages: {fields: {views: counter, kind: {type: string, default: page}, details: json}, ttl: never}
          receipts: {fields: {}}
          players: {fields: {lives: {type: counter, default: 3}, items: {type: set, default: [map]}}}
        """

    private func run() async throws -> NodeProcess { try await run(http() + Self.collections) }

    @Test("operations change a counter within its bounds and a set by element, and are values in other fields")
    func operations() async throws {
        let node = try await run()
        try await client.expect(
            """
            POST /api/products {"id": "gum", "name": "Gum"} -> 201 {"stock": 0, "tags": []}
            PUT /api/products/tea {"name": "Tea", "stock": 100, "tags": ["new", "b", "new"]} -> 201 {"tags": ["b", "new"]}
            PATCH /api/products/tea {"stock": {"$add": -2}, "tags": {"$add": ["a"], "$remove": ["new", "none"]}}
            GET /api/products/tea -> 200 {"stock": 98, "tags": ["a", "b"]}
            PATCH /api/products/tea {"name": "X", "stock": {"$add": -99}} -> 422 expected a result >= 0
            PATCH /api/products/tea {"stock": {"$add": 103}} -> 422 expected a result <= 200
            PATCH /api/products/tea {"stock": {"$add": 1.5}} -> 422 body.stock
            PATCH /api/products/tea {"stock": {"$remove": 1}} -> 422 body.stock
            PATCH /api/products/tea {"tags": {"$add": "a"}} -> 422 body.tags
            PATCH /api/products/tea {"tags": {"$add": ["c"], "$remove": ["c"]}} -> 422 in both $add and $remove
            PATCH /api/products/tea {"tags": [1]} -> 422 body.tags
            PATCH /api/products/tea {"name": {"$add": 1}} -> 422 body.name
            PUT /api/products/tea {"name": "Tea", "stock": {"$add": 1}} -> 422 body.stock
            GET /api/products?tags:has=a&stock:gt=97 -> 200 [{"id": "tea", "name": "Tea", "stock": 98}]
            GET /api/products?tags:has=new -> 200 []
            GET /api/products?tags=a -> 422 ask for an element with :has
            GET /api/products?name:has=T -> 422 applies only to a set
            GET /api/products?sort=-stock -> 200 [{"id": "tea"}, {"id": "gum"}]
            PUT /api/products/tea {"name": "Mate"} -> 200 {"stock": 98, "tags": []}
            PATCH /api/products/tea {"stock": 7} -> 200 {"stock": 7}
            PATCH /api/products/tea {"stock": {"$add": -7}} -> 200 {"stock": 0}
            PATCH /api/products/tea {"stock": {"$add": 5}} -> 200 {"stock": 5}
            DELETE /api/products/tea -> 204
            PATCH /api/products/tea {"stock": {"$add": 1}} -> 404
            PATCH /api/products/tea?create=true {"stock": {"$add": 1}} -> 422 body.name
            PATCH /api/products/tea?create=true {"name": "Tea", "stock": {"$add": -1}} -> 422 body.stock
            PATCH /api/products/tea?create=true {"name": "Tea", "stock": {"$add": 1}} -> 201 {"stock": 1}
            PATCH /api/pages/home?create=true {"views": {"$add": 1}} -> 201 {"views": 1, "kind": "page"}
            PATCH /api/pages/home?create=true {"views": {"$add": 1}, "details": {"$add": 1}} -> 200 {"views": 2}
            GET /api/pages/home -> 200 {"details": {"$add": 1}}
            PATCH /api/pages/home {"views": {"$add": 9223372036854775805}} -> 200 "views":9223372036854775807
            PATCH /api/pages/home {"views": {"$add": 1}} -> 422 body.views
            PATCH /api/pages/home {"views": null} -> 200 {"views": 0}
            PATCH /api/pages/home {"views": {"$add": -9223372036854775808}} -> 200 "views":-9223372036854775808
            PATCH /api/pages/home {"views": {"$add": -1}} -> 422 body.views
            PATCH /api/players/a?create=true {"lives": {"$add": -1}, "items": {"$add": ["key"]}} -> 201
            GET /api/players/a -> 200 {"lives": 2, "items": ["key", "map"]}
            PUT /api/players/b {"lives": 9, "items": ["key"]} -> 201 {"lives": 9, "items": ["key"]}
            """)
        node.stop()
    }

    @Test("a batch counts whole or not at all, so a receipt keeps a repeated one from counting")
    func batches() async throws {
        let node = try await run()
        func batch(_ requests: String...) -> String {
            #"POST /api/_batch {"requests": [\#(requests.joined(separator: ", "))]}"#
        }
        let sale = #"{"method": "PATCH", "url": "/api/products/tea", "body": {"stock": {"$add": -2}}}"#
        let view = #"{"method": "PATCH", "url": "/api/pages/a?create=true&ttl=1h", "body": {"views": {"$add": 1}}}"#
        let receipt = #"{"method": "POST", "url": "/api/receipts", "body": {"id": "order-1"}}"#
        try await client.expect(
            """
            PUT /api/products/tea {"name": "Tea", "stock": 5}
            \(batch(sale, receipt)) -> 200
            \(batch(sale, receipt)) -> 409 {"index": 1}
            \(batch(view, sale, sale)) -> 422 {"index": 2}
            GET /api/products/tea -> 200 {"stock": 3}
            \(batch(view, view)) -> 200 {"responses": [{"status": 201}, {"status": 200, "body": {"views": 2}}]}
            \(batch(view.replacing("PATCH", with: "PUT"))) -> 422 body.requests[0].url
            GET /api/pages?expires_at:null=false -> 200 [{"views": 2}]
            """)
        node.stop()
    }

    @Test("live queries follow operations of requests and of SQL, and a counter ends with its record")
    func followers() async throws {
        let node = try await run()
        try await client.expect(#"PUT /api/products/tea {"name": "Tea", "stock": 5}"#)
        let copy = LiveCopy("/events/products?tags:has=green&stock:gt=0&snapshot=true", of: client, in: directory)
        try await node.eventually("the stream is ready") { try copy.hasSeen("ready") }
        try await client.expect(#"PATCH /api/products/tea {"tags": {"$add": ["new", "green"]}, "stock": {"$add": 1}}"#)
        #expect(try database.rows("SELECT stock, tags FROM products") == [#"6|["green","new"]"#])
        try database.run("UPDATE products SET stock = stock - 2")
        try await node.eventually("the edit is told") { try copy.hasSeen("updated tea") }
        #expect(copy.records["tea"]?["stock"]?.integer == 4)
        try await client.expect(#"PATCH /api/products/tea {"stock": {"$add": -4}}"#)
        try await node.eventually("the record leaves") { try copy.hasSeen("left tea") }
        #expect(copy.summaries == ["reset", "ready", "created tea", "updated tea", "left tea"])

        try await client.expect(#"PATCH /api/pages/a?create=true&ttl=1s {"views": {"$add": 5}} -> 201"#)
        try await node.eventually("the record expires") { try await client.get("/api/pages/a").status == 404 }
        try await client.expect(#"PATCH /api/pages/a?create=true {"views": {"$add": 1}} -> 201 {"views": 1}"#)
        node.stop()
    }

    @Test("a full set says so, and compact makes room without changing a value")
    func full() async throws {
        let node = try await run()
        func elements(_ numbers: Range<Int>, bytes: Int = 4) -> String {
            "\(numbers.map { String($0).padding(toLength: bytes, withPad: "x", startingAt: 0) })"
        }
        try await client.expect(
            """
            PUT /api/products/gum {"name": "Gum", "tags": \(elements(0..<1, bytes: 1_025))} -> 422 at most 1024 bytes
            PUT /api/products/gum {"name": "Gum", "tags": \(elements(0..<63, bytes: 1_024))} -> 201
            PATCH /api/products/gum {"tags": {"$add": \(elements(63..<64, bytes: 1_024))}} -> 409 the set tags is full
            PATCH /api/products/tea?create=true {"name": "Tea", "stock": {"$add": 3}}
            PATCH /api/products/tea {"tags": {"$add": \(elements(0..<4_095))}} -> 200
            PATCH /api/products/tea {"tags": {"$add": ["more"]}} -> 409 auto-cluster-sync compact
            PATCH /api/products/tea {"stock": {"$add": 1}} -> 200 {"stock": 4}
            """)
        try await node.eventually("the log warns") { node.hasLogged("a quarter of the entries", "products") }
        let before = try await client.get("/api/products").text
        let compact = "compact \(client.urlOption) --collection products"
        #expect(try directory.command(compact) == "Compacted 1 record.\n")
        #expect(try directory.command(compact) == "Compacted 0 records.\n")
        #expect(try directory.command("\(compact) --id gum") == "Compacted 1 record.\n")
        try directory.command("\(compact) --id none", status: 1)
        #expect(try await client.get("/api/products").text == before)
        try await client.expect(
            """
            PATCH /api/products/tea {"tags": {"$add": ["more"], "$remove": \(elements(0..<4_094))}, "stock": {"$add": 1}}
            GET /api/products/tea -> 200 {"stock": 5, "tags": ["4094", "more"]}
            """)
        node.stop()
    }

    @Test("counters and sets come back from an export and from a backup, and go on")
    func copies() async throws {
        var node = try await run()
        let (url, export) = (client.urlOption, "export --collection products")
        try await client.expect(
            """
            PUT /api/products/tea {"name": "Tea", "stock": 100, "tags": ["a", "b"]}
            PATCH /api/products/tea {"stock": {"$add": -2}, "tags": {"$add": ["c,d"], "$remove": ["a"]}}
            """)
        let change = """
            GET /api/products/tea -> 200 {"stock": 98, "tags": ["b", "c,d"]}
            PATCH /api/products/tea {"stock": {"$add": 5}, "tags": {"$add": ["a"]}} -> 200 {"stock": 103, "tags": ["a", "b", "c,d"]}
            """
        let saved = try directory.command("\(export) \(url)")
        try directory.command("backup saved.db \(url)")
        #expect(try directory.command("\(export) --from saved.db") == saved)
        let table = try directory.command("\(export) --format csv \(url)")
        for file in ["saved.jsonl", "saved.csv"] {
            try directory.command("\(export) \(file) \(url)")
            try await client.expect(change)
            try directory.command("import \(file) --collection products --update \(url)")
            #expect(try directory.command("\(export) --format csv \(url)") == table)
        }
        try await client.expect(change)
        node.stop()

        try directory.command("restore saved.db restored.db")
        node = try await run(http().replacing("node.db", with: "restored.db") + Self.collections)
        try await client.expect(change)
        node.stop()
        try directory.command("check restored.db")
    }
}
