import Foundation
import Testing

@Suite("Roles and access", .serialized, .timeLimit(.minutes(2)))
final class AccessTests: SingleNode {
    private static let body = #"{"text": "secret"}"#
    private static let collections = """
        collections:
          prices: {fields: {note: string, text: string}, access: {read: [till, office], write: [office]}}
          menu: {fields: {text: string}, access: {read: [public]}}
          reports: {fields: {text: string, note: string}, access: {read: [office], write: [till]}}
          inbox: {fields: {text: string}, access: {write: [public]}}
          plain: {fields: {text: string}}
        """

    private static func token(_ name: String) -> String { "the-long-token-of-\(name)" }
    /// The header lines of a client with this token; `nil`: without one.
    private func bearer(_ name: String?) -> [String] { name.map { ["Authorization: Bearer \(Self.token($0))"] } ?? [] }

    private func setToken(of role: String, to name: String) throws {
        try Self.token(name).write(
            to: directory.appendingPathComponent("\(role).tokens"), atomically: true, encoding: .utf8)
    }

    private func configuration() throws -> String {
        for role in ["till", "office"] { try setToken(of: role, to: role) }
        let roles = "roles: {till: {tokens_file: till.tokens}, office: {tokens_file: office.tokens}}"
        return http(", token: \(Self.token("node")), \(roles)") + Self.collections
    }

    @Test("a missing or wrong token is 401, and a valid token without the right is 403")
    func statuses() async throws {
        let node = try await run(configuration())
        let clients = [nil, "stranger", "node", "till", "office"]
        for (method, path, expected) in [
            ("POST", "/api/prices", [401, 401, 403, 403, 201]), ("GET", "/api/prices", [401, 401, 403, 200, 200]),
            ("GET", "/api/reports/none", [401, 401, 403, 403, 404]),
            ("DELETE", "/api/prices/none", [401, 401, 403, 403, 404]),
            ("POST", "/api/menu", [401, 401, 403, 403, 403]), ("GET", "/api/inbox", [401, 401, 403, 403, 403]),
            ("GET", "/events/inbox", [401, 401, 403, 403, 403]),
        ] {
            let statuses = try await clients.asyncMap {
                try await client.send(method, path, method == "POST" ? Self.body : nil, fields: bearer($0)).status
            }
            #expect(statuses == expected, "\(method) \(path)")
        }
        #expect(try await client.get("/api/menu").status == 200)
        #expect(try await client.send("POST", "/api/inbox", Self.body).status == 201)
        #expect(try await client.get("/api/plain").status == 401)
        #expect(try await client.get("/api/plain", bearer("node")).status == 200)
        let copy = LiveCopy("/events/prices?snapshot=true", of: client, in: directory, fields: bearer("till"))
        try await node.eventually("a role reads its stream") { try copy.hasSeen("ready") }
        #expect(copy.records.count == 1)

        for (name, readable) in [
            ("till", ["menu", "prices"]), ("office", ["menu", "prices", "reports"]), ("node", ["menu", "plain"]),
        ] {
            #expect(try await client.get("/api", bearer(name)).texts("name").sorted() == readable, "\(name)")
        }
        node.stop()
    }

    @Test("a batch fails at its first forbidden request, and a writer who may not read learns no field")
    func writers() async throws {
        let node = try await run(configuration())
        func send(_ method: String, _ path: String, _ body: String) async throws -> HTTPAnswer {
            try await client.send(method, path, body, fields: bearer("till"))
        }
        func batch(_ paths: String...) async throws -> HTTPAnswer {
            let requests = paths.map { #"{"method": "PATCH", "url": "\#($0)", "body": {"note": "batch"}}"# }
            return try await send("POST", "/api/_batch", #"{"requests": [\#(requests.joined(separator: ","))]}"#)
        }
        #expect(try await send("PUT", "/api/reports/a", Self.body).status == 201)
        let forbidden = try await batch("/api/reports/a", "/api/prices/a")
        #expect(forbidden.status == 403 && forbidden.json?["index"]?.integer == 1)
        #expect(try await client.get("/api/reports/a", bearer("office")).json?["note"] == .null)

        let onlyID = AnyJSON.object(["id": .text("a")])
        #expect(try await send("PATCH", "/api/reports/a", #"{"note": "n"}"#).json == onlyID)
        #expect(try await batch("/api/reports/a").json?["responses"]?.elements.first?["body"] == onlyID)
        let conflict = try await send("POST", "/api/reports", #"{"id": "a"}"#)
        #expect(conflict.status == 409 && !conflict.text.contains("secret"))
        #expect(try await send("PUT", "/api/reports/a", Self.body).json == onlyID)
        node.stop()
    }

    @Test("SIGHUP replaces the tokens of a role")
    func reload() async throws {
        let node = try await run(configuration())
        #expect(try await client.get("/api/prices", bearer("till")).status == 200)
        try setToken(of: "till", to: "new-till")
        node.signal(SIGHUP)
        try await node.eventually("the new token holds") {
            try await client.get("/api/prices", bearer("new-till")).status == 200
        }
        #expect(try await client.get("/api/prices", bearer("till")).status == 401)
        #expect(try await client.get("/api/prices", bearer("office")).status == 200)
        node.stop()
    }

    @Test("a role that is not declared is a fault of the configuration")
    func unknownRole() throws {
        let node = try start(configuration().replacingOccurrences(of: "write: [office]", with: "write: [bakery]"))
        #expect(node.waitForExit(seconds: 20) == NodeProcess.Exit(status: 2, wasSignal: false))
        #expect(node.output.contains("bakery"))
    }
}
