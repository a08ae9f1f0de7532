import ACSNodeConfiguration
import AutoClusterSyncHummingbird
import AutoClusterSyncNode
import Foundation
import Hummingbird
import NIOCore
import NIOHTTP1
import ServiceLifecycle
import Testing

@Suite("The node's routes in a user's router", .timeLimit(.minutes(5)))
struct RoutesTests {
    private static let token = "a-token-of-the-staff"
    private static let yaml = """
        node: {http: {token: null, roles: {staff: {token: \(token)}}, cors: {origins: ["https://shop.example"]}}}
        collections:
          notes: {fields: {text: string}}
          prices: {fields: {cents: {type: integer, minimum: 0}}, access: {read: public, write: staff}}
        """

    private struct Site {
        let node: Node
        let port: Int
        let group: ServiceGroup

        func open(_ line: String, _ body: String? = nil, _ headers: HTTPHeaders = [:]) async throws
            -> StreamedResponse
        {
            let words = line.split(separator: " ").map(String.init)
            return try await StreamedResponse(words[0], words[1], port: port, body: body ?? "", headers: headers)
        }

        func call(_ line: String, _ body: String? = nil, _ headers: HTTPHeaders = [:]) async throws
            -> (status: UInt, headers: HTTPHeaders, text: String)
        {
            let answer = try await open(line, body, headers)
            let text = String(buffer: try await answer.body().collect(upTo: 1 << 20))
            return (answer.head.status.code, answer.head.headers, text)
        }
    }

    private func withSite<Context: RequestContext>(
        context: Context.Type,
        declaring collections: [String: Node.Declaration] = [:],
        _ add: (Router<Context>, Node) throws -> Void, _ body: (Site) async throws -> Void
    ) async throws where Context.Source == ApplicationRequestContextSource {
        var configuration = Node.Configuration(yaml: Self.yaml)
        configuration.collections = collections
        configuration.collections["sessions"] = .persist()
        try await withNode(configuration) { node in
            let router = Router(context: context)
            try add(router, node)
            let (ports, announce) = AsyncStream<Int?>.makeStream()
            let application = Application(
                router: router, configuration: .init(address: .hostname("127.0.0.1", port: 0)), services: [node],
                onServerRunning: { announce.yield($0.localAddress?.port) }, logger: quiet)
            let group = ServiceGroup(services: [application], logger: quiet)
            async let running: Void = group.run()
            let port = await ports.first { _ in true } ?? nil
            try await node.waitUntilReady()
            try await body(Site(node: node, port: try #require(port), group: group))
            await group.triggerGracefulShutdown()
            try await running
        }
    }

    @Test("A declaration in code keeps the access of the file, unless it has its own", arguments: [false, true])
    func accessOfTheFile(hasOwn: Bool) async throws {
        let prices = Node.Declaration(fields: ["cents": .integer], access: hasOwn ? (read: [], write: ["public"]) : nil)
        try await withSite(context: AddressRequestContext.self, declaring: ["prices": prices]) { router, node in
            try router.addRoutes(of: node)
        } _: { site in
            let answer = try await site.call("PUT /api/prices/a", "{}")
            #expect(answer.status == (hasOwn ? 201 : 401))
        }
    }

    @Test("Collections, health and metrics answer, and nothing else does", arguments: ["", "/v1/data"])
    func routes(base: String) async throws {
        try await withSite(context: AddressRequestContext.self) {
            try $0.addRoutes(of: $1, at: base)
        } _: { (site: Site) async throws in
            let made = try await site.call("POST \(base)/api/notes", #"{"id": "a/b", "text": "over HTTP"}"#)
            #expect(made.status == 201 && made.headers["location"] == ["\(base)/api/notes/a%2Fb"])
            try await site.node.wait(for: made.headers.first(name: "sync-token") ?? "none")
            let notes = try site.node.collection("notes", of: [String: String].self)
            let entry = try #require(try await notes.entry("a/b"))
            #expect(entry.record["text"] == "over HTTP" && made.headers["etag"] == ["\"\(entry.version)\""])
            try await notes.put(["id": "c", "text": "in Swift"])
            let page = try await site.call("GET \(base)/api/notes?limit=1&sort=-id")
            #expect(
                page.text.contains("in Swift") && page.headers["link"].first?.hasPrefix("<\(base)/api/notes?") == true)
            let head = try await site.call("HEAD \(base)/api/notes/a%2Fb")
            #expect(head.status == 200 && head.text.isEmpty)
            #expect(try await site.call("GET \(base)/health/ready").status == 200)
            #expect(
                try await site.call("GET \(base)/metrics").text.contains(
                    #"operation="create-notes-record",status="201"} 1"#))
            for line in ["GET \(base)/todos", "GET \(base)/docs", "POST \(base)/admin/import/notes"] {
                #expect(try await site.call(line).status == 404)
            }
        }
    }

    @Test("Roles, origins and host names hold as in the program, and nobody reads the sessions")
    func access() async throws {
        try await withSite(context: AddressRequestContext.self) {
            try $0.addRoutes(of: $1)
        } _: { (site: Site) async throws in
            let staff: HTTPHeaders = ["authorization": "Bearer \(Self.token)"]
            #expect(try await site.call("PUT /api/prices/tea", "{}").status == 401)
            #expect(try await site.call("PUT /api/prices/tea", "{}", staff).status == 201)
            #expect(try await site.call("GET /api/prices/tea").status == 200)
            for path in ["/api/sessions", "/events/sessions"] {
                #expect(try await site.call("GET \(path)", nil, staff).status == 403)
            }
            #expect(try await site.call("POST /api/notes", "{}", ["origin": "https://other.example"]).status == 403)
            #expect(try await site.call("GET /api/notes", nil, ["host": "other.example"]).status == 421)
            let preflight: HTTPHeaders = ["origin": "https://shop.example", "access-control-request-method": "PUT"]
            #expect(try await site.call("OPTIONS /api/notes/a", nil, preflight).status == 204)
        }
    }

    @Test("Without addresses, each client counts as another machine", arguments: [false, true])
    func withoutAddresses(hasTLS: Bool) async throws {
        try await withSite(context: BasicRequestContext.self) {
            try $0.addRoutes(of: $1, hasTLS: hasTLS)
        } _: { (site: Site) async throws in
            for path in ["/api/notes", "/health/info", "/metrics"] {
                let answer = try await site.call("GET \(path)")
                #expect(answer.status == 401 && answer.text.contains("allow_open"))
            }
            for path in ["/api/prices", "/health/ready"] { #expect(try await site.call("GET \(path)").status == 200) }
            let write = try await site.call("PUT /api/prices/tea", "{}", ["authorization": "Bearer \(Self.token)"])
            #expect(hasTLS ? write.status == 201 : write.status == 403 && write.text.contains("allow_clear"))
        }
    }

    @Test("The routes lose the rights that shared declarations withdraw, and the program keeps its fields")
    func sharedDeclarations() async throws {
        try await withSite(context: AddressRequestContext.self) {
            try $0.addRoutes(of: $1)
        } _: { (site: Site) async throws in
            let staff: HTTPHeaders = ["authorization": "Bearer \(Self.token)"]
            #expect(try await site.call("PUT /api/prices/tea", #"{"cents": 7}"#, staff).status == 201)
            #expect(try await site.call("GET /api/prices/tea").status == 200)
            let text = "collections: {prices: {fields: {euros: integer}, access: {read: staff, write: staff}}}"
            try await site.node.apply(CollectionsFile(text: text))
            #expect(try await site.call("GET /api/prices/tea").status == 401)
            #expect(try await site.call("GET /api/prices/tea", nil, staff).text.contains("cents"))
            #expect(try await site.call("GET /api/notes", nil, staff).status == 403)
            try await site.node.collection("notes", of: [String: String].self).put(["id": "a", "text": "in Swift"])
        }
    }

    @Test("A live query shows a write of Swift code, and does not hold up the stop")
    func liveQuery() async throws {
        try await withSite(context: AddressRequestContext.self) {
            try $0.addRoutes(of: $1)
        } _: { (site: Site) async throws in
            var (text, hasWritten) = ("", false)
            for try await part in try await site.open("GET /events/notes").body() {
                text += String(buffer: part)
                if text.contains("event: ready"), !hasWritten {
                    hasWritten = true
                    try await site.node.collection("notes").put(["id": "a", "text": "b"])
                }
                if text.contains("event: created") { await site.group.triggerGracefulShutdown() }
            }
            #expect(text.contains(#"{"record":{"id":"a""#))
        }
    }

    @Test("A client that does not read its long answer does not hold up the stop")
    func stalledReader() async throws {
        var unread: StreamedResponse?
        try await withSite(context: AddressRequestContext.self) {
            try $0.addRoutes(of: $1)
        } _: { (site: Site) async throws in
            let notes = try site.node.collection("notes", of: [String: String].self)
            // More than the buffers of both sockets hold.
            for _ in 0..<3 {
                var batch = Node.Batch()
                for _ in 0..<200 { try batch.create(["text": String(repeating: "x", count: 60_000)], in: notes) }
                try await site.node.write(batch)
            }
            unread = try await site.open("GET /events/notes?snapshot=true")
        }
        let body = try #require(unread).body()
        await #expect(throws: (any Error).self) { try await body.collect(upTo: 100 << 20) }
    }

    @Test("An error of the node is an answer, and a group with a path gets advice")
    func errors() async throws {
        try await withSite(context: AddressRequestContext.self) { router, node in
            try router.group("v1").addRoutes(of: node)
            #expect(throws: NodeError.self) { try router.addRoutes(of: node, at: "/{tenant}") }
            router.get("own") { _, _ in
                try await node.collection("prices").create(["cents": -4711]).description
            }
        } _: { (site: Site) async throws in
            let own = try await site.call("GET /own")
            #expect(own.status == 422 && own.text.contains("expected number >= 0") && !own.text.contains("4711"))
            #expect(try await site.call("GET /v1/api").text.contains("use addRoutes(of:at:)"))
        }
    }
}
