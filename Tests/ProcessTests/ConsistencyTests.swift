import ACSTestSupport
import Foundation
import Testing

@Suite("Tokens, write concern and balanced nodes", .serialized, .timeLimit(.minutes(5)))
struct ConsistencyTests {
    private static let body = #"{"text": "tea"}"#
    private static let todo = #"{"extern_id": "a", "todo": "tea"}"#

    private func cluster(_ count: Int = 2) throws -> TestCluster {
        let cluster = try TestCluster(count, transport: "udp", joinTimeout: 1)
        try cluster.declare("{notes: {fields: {text: string}}, orders: {fields: {text: string}, write_concern: all}}")
        return cluster
    }

    @Test("every write has a token, with which the other node shows the whole chain")
    func chain() async throws {
        let cluster = try cluster()
        try await cluster.startAll()
        let batch = #"{"requests": [{"method": "PUT", "url": "/api/notes/b", "body": {"text": "batch"}}]}"#
        let steps: [(method: String, path: String, body: String?, read: String, shows: String)] = [
            ("POST", "/todos", Self.todo, "/todos", "tea"),
            ("PUT", "/todos/by-extern-id/a", #"{"todo": "milk"}"#, "/todos/by-extern-id/a", "milk"),
            ("POST", "/api/notes", #"{"id": "a", "text": "new"}"#, "/api/notes/a", "new"),
            ("PUT", "/api/notes/a", #"{"text": "replaced"}"#, "/api/notes", "replaced"),
            ("PATCH", "/api/notes/a", #"{"text": "patched"}"#, "/api/notes/a", "patched"),
            ("DELETE", "/api/notes/a", nil, "/api/notes", "[]"),
            ("POST", "/api/_batch", batch, "/api/notes/b", "batch"),
            ("DELETE", "/todos/by-extern-id/a", nil, "/todos", "[]"),
        ]
        var fields: [String] = []
        for (number, step) in steps.enumerated() {
            let written = try await cluster[number % 2].client.send(step.method, step.path, step.body, fields: fields)
            try #require((200..<300).contains(written.status), "\(step): \(written.text)")
            let token = try #require(written["sync-token"], "\(step)")
            #expect(token.utf8.count <= 512 && written["sync-replicas"] == nil)
            fields = ["Sync-Token: \(token)"]
            let read = try await cluster[1 - number % 2].client.get(step.read, fields)
            #expect(read.status == 200 && read.text.contains(step.shows), "\(step): \(read.text)")
        }
    }

    @Test("a token that is garbled, altered or of another cluster is refused, and its write is not made")
    func wrongTokens() async throws {
        let (own, other) = (try cluster(1), try cluster(1))
        try other.configure(0, replacing: "cluster:", with: "cluster:\n  name: other")
        let tokens = try await [own, other].asyncMap { cluster in
            try await cluster.startAll()
            return try #require(await cluster[0].client.create("a")["sync-token"])
        }
        var altered = Array(tokens[0])
        altered[altered.count / 2] = altered[altered.count / 2] == "A" ? "B" : "A"
        let client = own[0].client
        for token in ["rubbish", String(tokens[0].dropLast(4)), String(altered), tokens[1]] {
            let fields = ["Sync-Token: \(token)"]
            #expect(try await client.get("/todos", fields).isProblem(422), "\(token)")
            #expect(try await client.send("PUT", "/api/notes/a", Self.body, fields: fields).isProblem(422), "\(token)")
        }
        #expect(try await client.get("/api/notes/a", ["Sync-Token: \(tokens[0])"]).status == 404)
        extendLifetime(own)
    }

    @Test("a write with a concern is in the other node's file at its answer")
    func concern() async throws {
        let cluster = try cluster()
        try await cluster.startAll()
        let client = cluster[0].client
        for (table, id, query) in [
            ("notes", "a", "?w=2"), ("notes", "b", "?w=majority"), ("notes", "c", "?w=all"), ("orders", "d", ""),
        ] {
            let answer = try await client.send("PUT", "/api/\(table)/\(id)\(query)", Self.body)
            #expect(answer.status == 201 && answer["sync-replicas"] == "2", "\(table)\(query)")
            #expect(try cluster.database(1).rows("SELECT text FROM \(table) WHERE id = '\(id)'") == ["tea"])
        }
        for value in ["0", "-1", "most", ""] {
            for (path, body) in [("/todos", Self.todo), ("/api/notes", Self.body)] {
                let answer = try await client.send("POST", "\(path)?w=\(value)", body)
                #expect(answer.isProblem(422) && answer.locations == ["query.w"], "\(path)?w=\(value)")
            }
        }
        let todo = try await client.send("POST", "/todos?w=all", Self.todo)
        #expect(todo.status == 201 && todo["sync-replicas"] == "2")
        #expect(try cluster.database(1).rows("SELECT extern_id FROM todos") == ["a"])
    }

    @Test("a write that one node alone has is 202; its token is 503 elsewhere, and 410 after that node's eviction")
    func lostWrite() async throws {
        let cluster = try cluster()
        try await cluster.startAll()
        // Otherwise the empty node would begin another cluster at its next start.
        try await cluster.founded(0..<2)
        cluster.crash(1)
        let written = try await cluster[0].client.send("PUT", "/api/orders/a", Self.body)
        #expect(written.status == 202 && written["sync-replicas"] == "1" && written.json?["text"]?.text == "tea")
        let fields = [try #require(written.tokenField)]
        #expect(try await cluster[0].client.get("/api/orders/a", fields).status == 200)
        cluster.crash(0)

        try cluster.start(1)
        try await cluster.ready(1)
        let client = cluster[1].client
        let waited = try await client.get("/api/orders/a", fields)
        #expect(waited.isProblem(503) && waited["retry-after"] != nil)
        #expect(try await client.get("/api/orders/a").status == 404)
        try cluster.directory.command("evict node-1 --force \(client.urlOption)")
        try await cluster.eventually("the token is void") {
            try await client.get("/api/orders/a", fields).isProblem(410)
        }
    }

    @Test("balanced nodes give locations, tags and cursors that hold on each of them")
    func balanced() async throws {
        let cluster = try cluster()
        try cluster.setBalanced()
        let tied = try cluster.dealTiedTodos(10)
        try await cluster.startAll()
        try await cluster.converged(count: tied.count)
        let (first, second) = (cluster[0].client, cluster[1].client)

        var (next, names) = (Optional("/todos?limit=3"), [String]())
        for turn in 0..<tied.count {
            guard let page = next else { break }
            let answer = try await cluster[turn % 2].client.get(page)
            names += answer.texts("extern_id")
            next = answer.nextPage
        }
        #expect(names == tied.sorted() || names == tied.sorted(by: >))
        #expect(try await second.get("/todos").texts("extern_id") == names)

        let path = "/todos/by-extern-id/tied-0"
        let (here, there) = (try await first.get(path), try await second.get(path))
        try #require(here.id != there.id)
        let tag = try #require(here["etag"])
        #expect(there["etag"] == tag)
        let edited = here.text.replacingOccurrences(of: #""text""#, with: #""edited""#)
        let put = try await second.send("PUT", path, edited, fields: ["If-Match: \(tag)"])
        #expect(put.status == 200 && put.id == there.id && put.json?["todo"]?.text == "edited")

        for (method, body) in [("GET", nil), ("PUT", #"{"todo": "x"}"#), ("DELETE", nil)] {
            let answer = try await first.send(method, "/todos/1", body)
            #expect(answer.isProblem(422) && answer.text.contains("/todos/by-extern-id/"), "\(method)")
        }
        #expect(try await first.create("a b/c")["location"] == "/todos/by-extern-id/a%20b%2Fc")
        #expect(try await first.get("/todos", ["X-Forwarded-For: 127.0.0.1"]).texts("extern_id").count == 11)
    }

    @Test("other nodes refuse a foreign cursor, unless it has come through a proxy")
    func notBalanced() async throws {
        let cluster = try cluster()
        // A request with `Forwarded` counts as one from another machine.
        try cluster.configure(1, replacing: "http: {", with: "http: { allow_open: true,")
        let tied = try cluster.dealTiedTodos(4)
        try await cluster.startAll()
        try await cluster.converged(count: tied.count)
        let next = try #require(await cluster[0].client.get("/todos?limit=2").nextPage)
        #expect(try await cluster[0].client.get(next).texts("extern_id").count == 2)
        let refused = try await cluster[1].client.get(next)
        #expect(refused.isProblem(422) && refused.locations == ["query.cursor"])

        let shared = try #require(
            await cluster[0].client.get("/todos?limit=2", ["X-Forwarded-For: 127.0.0.1"]).nextPage)
        #expect(try await cluster[1].client.get(shared, ["Forwarded: for=127.0.0.1"]).texts("extern_id").count == 2)
    }

    /// Writes whose repetition changes nothing, with the status of that repetition.
    private static let repeats: [(method: String, path: String, body: String?, status: Int)] = [
        ("POST", "/api/notes", #"{"id": "new"}"#, 409), ("DELETE", "/api/notes/old", nil, 404),
        ("POST", "/todos", todo, 409), ("DELETE", "/todos/by-extern-id/old", nil, 404),
        (
            "POST", "/api/_batch",
            #"{"requests": [{"method": "POST", "url": "/api/notes", "body": {"id": "b"}}, "#
                + #"{"method": "PUT", "url": "/api/notes/c", "body": {}}]}"#, 409
        ),
        ("PATCH", "/api/notes/new", "{}", 200), ("PUT", "/todos/by-extern-id/a", "{}", 200),
    ]

    @Test("a repeated write has a token and a concern that cover the first one, though an earlier start took that")
    func repeatedAfterRestart() async throws {
        let cluster = try cluster()
        try await cluster.startAll()
        try await cluster.founded(0..<2)
        let (first, second) = (cluster[0].client, cluster[1].client)
        try #require(await first.send("PUT", "/api/notes/old?w=all", "{}").status == 201)
        for name in ["by-id", "old"] {
            try #require(
                await first.send("POST", "/todos?w=all", #"{"extern_id": "\#(name)", "todo": "x"}"#).status == 201)
        }
        cluster.crash(1)
        let steps = [("DELETE", "/todos/1", nil, 404)] + Self.repeats
        for step in steps { try #require(await first.send(step.0, step.1, step.2).status < 300) }
        cluster.crash(0)
        try cluster.start(0)
        try await cluster.ready(0)
        var tokens: [String] = []
        for step in steps {
            let answer = try await first.send(step.0, step.1, step.2)
            #expect(answer.status == step.3 && answer.tokenField != nil, "\(step)")
            tokens += answer.tokenField.map { [$0] } ?? []
        }
        let missed = try await first.send("DELETE", "/api/notes/old?w=all")
        #expect(missed.isProblem(404) && missed["sync-replicas"] == "1")
        cluster.crash(0)

        try cluster.start(1)
        try await cluster.ready(1)
        let statuses = try await withThrowingTaskGroup(of: Int.self) { group in
            for token in tokens { group.addTask { try await second.get("/todos", [token]).status } }
            return try await group.reduce(into: []) { $0.append($1) }
        }
        #expect(statuses == steps.map { _ in 503 })
    }

    @Test("a repeated write on another node sends the rows again, and waits until the replicas have them")
    func repeatedElsewhere() async throws {
        let cluster = try cluster()
        try await cluster.startAll()
        let (first, second) = (cluster[0].client, cluster[1].client)
        try #require(await first.send("PUT", "/api/notes/old?w=all", "{}").status == 201)
        try #require(await first.create("old").status == 201)
        // This node has written nothing yet.
        let none = try await second.send("DELETE", "/api/orders/none")
        #expect(none.isProblem(404) && none["sync-replicas"] == "2")
        for step in Self.repeats {
            try #require(await first.send(step.method, "\(step.path)?w=all", step.body)["sync-replicas"] == "2")
            let before = try await cluster[1].scrape()["acs_replication_sent_rows_total"] ?? 0
            let answer = try await second.send(step.method, "\(step.path)?w=all", step.body)
            #expect(answer.status == step.status && answer["sync-replicas"] == "2", "\(step)")
            #expect(try await first.get("/todos", [try #require(answer.tokenField)]).status == 200)
            // A tombstone that all replicas have may be collected already.
            guard step.method != "DELETE" else { continue }
            let sent = try await cluster[1].scrape()["acs_replication_sent_rows_total"] ?? 0
            #expect(sent - before == (step.path == "/api/_batch" ? 2 : 1), "\(step)")
        }
        let stale = try await second.send("PUT", "/api/notes/new?w=all", "{}", fields: ["If-None-Match: *"])
        #expect(stale.isProblem(412) && stale["sync-replicas"] == "2" && stale.tokenField != nil)
        #expect(try await second.send("POST", "/api/notes", #"{"text": 1}"#).tokenField == nil)
    }
}
