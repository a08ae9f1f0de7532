import Foundation
import Testing

@Suite("Options and headers of requests for records", .serialized, .timeLimit(.minutes(5)))
final class RecordRequestTests: SingleNode {
    private func run() async throws -> NodeProcess {
        try await run(http() + "collections: {notes: {fields: {text: string}, ttl: 1h}, plain: {fields: {}}}")
    }

    private func batch(_ url: String, more: String = "") async throws -> HTTPAnswer {
        let request = #"{"method": "PUT", "url": "\#(url)", "body": {}\#(more)}"#
        return try await client.send("POST", "/api/_batch", #"{"requests": [\#(request)]}"#)
    }

    @Test("ttl=unchanged keeps the end of a record, and gives a new one the declared time")
    func unchangedExpiry() async throws {
        let node = try await run()
        for ttl in ["30d", "never"] {
            let end = try await client.send("PUT", "/api/notes/a?ttl=\(ttl)", "{}").json?["expires_at"]
            for method in ["PUT", "PATCH"] {
                let answer = try await client.send(method, "/api/notes/a?ttl=unchanged", #"{"text": "\#(method)"}"#)
                #expect(answer.json?["text"]?.text == method && answer.json?["expires_at"] == end)
            }
            #expect(try await batch("/api/notes/a?ttl=unchanged").status == 200)
            #expect(try await client.get("/api/notes/a").json?["expires_at"] == end)
        }
        let ends = try await ["b?ttl=59m", "c?ttl=unchanged", "d?ttl=61m"].asyncMap {
            try #require(await client.send("PUT", "/api/notes/\($0)", "{}").json?["expires_at"]?.text)
        }
        #expect(ends == ends.sorted())
        #expect(try await client.send("PUT", "/api/plain/a?ttl=unchanged", "{}").isProblem(422))
        #expect(try await batch("/api/plain/a?ttl=unchanged").status == 422)
        #expect(try await client.get("/openapi.json").text.contains("never|unchanged"))
        node.stop()
    }

    @Test("the 412 for a weak tag names it, and a real conflict does not")
    func weakTag() async throws {
        let node = try await run()
        try #require(await client.create("a").status == 201)
        try #require(await client.send("PUT", "/api/notes/a", "{}").status == 201)
        for path in ["/todos/1", "/api/notes/a"] {
            let tag = try #require(await client.get(path)["etag"])
            for (method, body) in [("GET", nil), ("PUT", "{}"), ("DELETE", nil)] {
                let weak = try await client.send(method, path, body, fields: ["If-Match: W/\(tag)"])
                #expect(weak.isProblem(412) && weak.text.contains("weak tag"), "\(method) \(path)")
                let other = try await client.send(method, path, body, fields: [#"If-Match: "0""#])
                #expect(other.isProblem(412) && !other.text.contains("weak"), "\(method) \(path)")
            }
        }
        let answer = try await batch("/api/notes/a", more: #", "headers": {"If-Match": "W/\"0\""}"#)
        #expect(answer.status == 412 && answer.text.contains("weak tag"))
        node.stop()
    }

    @Test("no cache may keep a problem, or an answer that it cannot revalidate")
    func caches() async throws {
        let node = try await run()
        for path in ["/api/notes/none", "/todos/7", "/nowhere", "/api", "/health/ready", "/health/info", "/metrics"] {
            #expect(try await client.get(path)["cache-control"] == "no-store", "\(path)")
        }
        #expect(try await client.get("/api/notes")["cache-control"] == "no-cache")
        node.stop()
    }

    @Test("the series of an operation on a collection appear at its first request")
    func series() async throws {
        let node = try await run()
        #expect(try await !client.get("/metrics").text.contains("-notes-record"))
        try #require(await client.send("PUT", "/api/notes/a", "{}").status == 201)
        let text = try await client.get("/metrics").text
        for series in [#"status="201"} 1"#, #"status="503"} 0"#] {
            #expect(text.contains(#"http_requests_total{operation="put-notes-record",\#(series)"#))
        }
        #expect(text.contains(#"http_request_duration_seconds_count{operation="put-notes-record"} 1"#))
        #expect(!text.contains("get-notes-record") && !text.contains("get-todo"))
        node.stop()
    }
}
