import Foundation
import Testing

/// Requests as common clients send them when their users take no special care.
@Suite("Ordinary requests", .serialized)
struct OrdinaryRequestTests {
    private static let body = #"{"extern_id":"a","todo":"b"}"#
    private static let form = "Content-Type: application/x-www-form-urlencoded"
    private static let plain = "Content-Type: text/plain;charset=UTF-8"

    private static func post(_ port: Int, _ body: String, _ headers: [String] = []) async throws -> Int {
        try await Curl.get("http://127.0.0.1:\(port)/todos", ["-d", body] + headers.flatMap { ["-H", $0] }).status
    }

    @Test("JSON is read under the default types of curl and fetch, and after a byte order mark")
    func bodies() async throws {
        let node = try await StandaloneNode()
        let (client, port) = (node.client, node.client.port)
        let ownPage = [Self.plain, "User-Agent: Mozilla/5.0", "Origin: http://127.0.0.1:\(port)"]
        let powerShell = [Self.form, "User-Agent: Mozilla/5.0 (Windows NT 10.0) WindowsPowerShell/5.1"]
        for (index, headers) in [[], [Self.plain], ["Content-Type: Text/Plain"], ownPage, powerShell].enumerated() {
            #expect(try await Self.post(port, #"{"extern_id":"\#(index)","todo":"x+y%20&z"}"#, headers) == 201)
            #expect(try await client.get("/todos/by-extern-id/\(index)").json?["todo"] == .text("x+y%20&z"))
        }
        #expect(try await client.send("POST", "/todos", "\u{feff}" + Self.body).status == 201)
        #expect(try await Self.post(port, "extern_id=c&todo=d") == 415)
        #expect(try await Self.post(port, "{extern_id:c}") == 400)
        let wide = try await client.send("POST", "/todos", Self.body.map { "\($0)\u{0}" }.joined())
        #expect(wide.isProblem(400) && wide.text.contains("UTF-16"), "\(wide.text)")
    }

    @Test("No form and no plain text of another origin is read, though the node has no token")
    func otherOrigins() async throws {
        let node = try await StandaloneNode()
        let port = node.client.port
        for type in [Self.form, Self.plain, "Content-Type: multipart/form-data; boundary=x"] {
            for mark in ["Origin: http://other.example", "Origin: null", "Sec-Fetch-Site: cross-site"] {
                #expect(try await Self.post(port, Self.body, [type, mark]) == 403, "\(type), \(mark)")
            }
        }
        // Forms of browsers that name no origin.
        for mark in ["User-Agent: Mozilla/5.0", "Referer: http://other.example/", "Accept: text/html, */*"] {
            #expect(try await Self.post(port, Self.body + "\r\n", [Self.plain, mark]) == 415, "\(mark)")
            let encoded = "%7B%22extern_id%22%3A%22a%22%2C%22todo%22%3A%22=%22%7D"
            #expect(try await Self.post(port, encoded, [Self.form, mark]) == 415, "\(mark)")
        }
        #expect(try await node.client.get("/todos").json?.elements == [])
    }

    @Test("A new todo may be completed, a path may end with a slash, and a boolean may be True or 1")
    func todos() async throws {
        let node = try await StandaloneNode()
        let client = node.client
        for value in [false, true] {
            let body = #"{"extern_id":"\#(value)","todo":"x","completed":\#(value)}"#
            let created = try await client.send("POST", "/todos/", body)
            #expect(created.status == 201 && created.json?["completed"] == .boolean(value))
            for word in value ? ["True", "TRUE", "1"] : ["False", "0"] {
                let list = try await client.get("/todos/?completed=\(word)")
                #expect(list.json?.elements == created.json.map { [$0] }, "\(word)")
            }
        }
        for path in ["/todos/", "/todos/1/", "/todos/by-extern-id/true/", "/health/ready/", "/openapi.json/"] {
            let answer = try await client.get(path)
            #expect(answer.status == 200 && answer.text.hasSuffix("\n"), "\(path)")
        }
        #expect(try await client.send("DELETE", "/todos/").isProblem(405))
        #expect(try await client.get("/nothing/").text.hasSuffix("}\n"))
    }

    @Test("A parameter is refused only if an answer that ignores it would have the wrong todos")
    func parameters() async throws {
        let node = try await StandaloneNode()
        for query in ["offset=1", "skip=10", "page=2", "complete=true", "done=false", "extern_id=a"] {
            let answer = try await node.client.get("/todos?limit=5&\(query)")
            #expect(answer.isProblem(422) && answer.locations == ["query.\(query.prefix { $0 != "=" })"], "\(query)")
        }
        for query in ["offset=0", "page=1", "offset=", "_=1767323045", "per_page=10"] {
            #expect(try await node.client.get("/todos?\(query)").status == 200, "\(query)")
        }
        withExtendedLifetime(node) {}
    }
}
