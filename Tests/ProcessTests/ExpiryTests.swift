import Foundation
import Testing

@Suite("Expiry of records", .serialized, .timeLimit(.minutes(5)))
struct ExpiryTests {
    private static let body = #"{"user": "ann"}"#

    private func start(_ count: Int) async throws -> TestCluster {
        let cluster = try TestCluster(count, transport: "udp", joinTimeout: 1)
        try cluster.declare(
            "{sessions: {fields: {user: string}, ttl: 30m}, keys: {fields: {user: string}, ttl: never}, "
                + "users: {fields: {user: string}}}")
        try await cluster.startAll()
        return cluster
    }

    @Test("each write sets expires_at by its own ttl, or else by that of the collection")
    func timesToLive() async throws {
        let cluster = try await start(1)
        let client = cluster[0].client
        let batch = #"{"requests": [{"method": "PUT", "url": "/api/keys/b?ttl=2h", "body": {}}]}"#
        let steps: [(method: String, path: String, body: String, seconds: Double?)] = [
            ("POST", "/api/sessions?ttl=90s", #"{"id": "a"}"#, 90), ("PATCH", "/api/sessions/a", Self.body, 1_800),
            ("PUT", "/api/sessions/a?ttl=never", Self.body, nil), ("PATCH", "/api/sessions/a?ttl=5m", Self.body, 300),
            ("PUT", "/api/keys/a", Self.body, nil), ("POST", "/api/_batch", batch, 7_200),
        ]
        for step in steps {
            let before = Date()
            let answer = try await client.send(step.method, step.path, step.body)
            let after = Date()
            try #require([200, 201].contains(answer.status), "\(step): \(answer.text)")
            let record = answer.json?["responses"]?.elements.first?["body"] ?? answer.json
            guard let seconds = step.seconds else {
                #expect(record?["expires_at"]?.text == nil, "\(step)")
                continue
            }
            let text = try #require(record?["expires_at"]?.text, "\(step)")
            let expiry = try Date.ISO8601FormatStyle(includingFractionalSeconds: true).parse(text)
            #expect((before - 1...after + 1).contains(expiry - seconds), "\(step): \(text)")
        }
        for path in ["/api/users/a?ttl=90s", "/api/sessions/a?ttl=soon", "/api/sessions/a?ttl=-1s"] {
            let answer = try await client.send("PUT", path, Self.body)
            #expect(answer.isProblem(422) && answer.locations == ["query.ttl"], "\(path)")
        }
        extendLifetime(cluster)
    }

    @Test("an expired record is not read, listed or counted, and streams say that it is deleted")
    func hidden() async throws {
        let cluster = try await start(1)
        let client = cluster[0].client
        for id in ["brief", "long"] { _ = try await client.send("PUT", "/api/sessions/\(id)", Self.body) }
        let copy = LiveCopy("/events/sessions?snapshot=true", of: client, in: cluster.directory)
        try await cluster.eventually("the stream is ready") { try copy.hasSeen("ready") }
        #expect(try await client.send("PATCH", "/api/sessions/brief?ttl=1s", "{}").status == 200)
        try await cluster.eventually("the stream tells") { try copy.hasSeen("deleted brief") }

        #expect(try await client.get("/api/sessions/brief").status == 404)
        #expect(try await client.send("PATCH", "/api/sessions/brief", "{}").status == 404)
        let list = try await client.get("/api/sessions?count=true")
        #expect(list.texts("id") == ["long"] && list["x-total-count"] == "1" && copy.equals(list))
        let entry = try await client.get("/api").json?.elements.first { $0["name"]?.text == "sessions" }
        #expect(entry?["count"]?.integer == 1)
        let again = try await client.send("POST", "/api/sessions", #"{"id": "brief"}"#)
        #expect(again.status == 201 && again.json?["user"] == .null)
        extendLifetime(cluster)
    }

    @Test("an import keeps the expiry of its file, also none, and else applies the ttl")
    func imported() async throws {
        let cluster = try await start(1)
        let client = cluster[0].client
        let lines = [
            #"{"id": "kept", "expires_at": "2200-01-01T00:00:00.000Z"}"#, #"{"id": "never", "expires_at": null}"#,
            #"{"id": "plain", "user": "ann"}"#,
        ]
        try Data(lines.joined(separator: "\n").utf8).write(to: cluster.directory.appendingPathComponent("in.jsonl"))
        try cluster.directory.command("import in.jsonl --collection sessions --replace \(client.urlOption)")
        let ends = try await client.get("/api/sessions").json?.elements.map { $0["expires_at"]?.text }
        try #require(ends?.count == 3)
        #expect(ends?[0] == "2200-01-01T00:00:00.000Z" && ends?[1] == nil && ends?[2] != nil)
        extendLifetime(cluster)
    }

    /// The two nodes never run at the same time between the renewal and the expiry, which is a cut for them.
    @Test("rows stay while a replica is away, whose renewal then wins; the other rows go")
    func renewal() async throws {
        let cluster = try await start(2)
        let (first, second) = (cluster[0].client, cluster[1].client)
        func rows(_ index: Int) throws -> [String] {
            try cluster.database(index).rows("SELECT id FROM sessions ORDER BY id")
        }
        for id in ["forgotten", "renewed"] {
            #expect(try await first.send("PUT", "/api/sessions/\(id)?ttl=10s&w=all", Self.body).status == 201)
        }
        cluster.crash(1)
        #expect(try await first.send("PATCH", "/api/sessions/renewed", "{}").status == 200)
        cluster.crash(0)

        try cluster.start(1)
        try await cluster.eventually("both have expired") { try await second.get("/api/sessions").json == .array([]) }
        // With all replicas running, the rows go within 8 s.
        let end = ContinuousClock.now + .seconds(9)
        while ContinuousClock.now < end {
            try #require(try rows(1) == ["forgotten", "renewed"])
            try await Task.sleep(for: .milliseconds(200))
        }

        try cluster.start(0)
        try await cluster.eventually("only the renewed row remains") {
            try [rows(0), rows(1)] == [["renewed"], ["renewed"]]
        }
        for client in [first, second] {
            #expect(try await client.get("/api/sessions/renewed").json?["user"]?.text == "ann")
        }
        extendLifetime(cluster)
    }
}
