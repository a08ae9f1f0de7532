import HTTPTypes
import Testing

@testable import ACSAPIValues
@testable import ACSOperations
@testable import AutoClusterSync

@Suite("An API under a path")
struct BasePathTests {
    let api = RESTFixture(basePath: "/api/v1")

    @Test("Requests come with the path or without, and answers lead to where the proxy shows the API")
    func paths() async throws {
        for (number, path) in ["/api/v1/todos", "/todos"].enumerated() {
            let created = try await api.send(.post, path, #"{"extern_id":"\#(number)","todo":"x"}"#)
            let location = try #require(created.headers[.location])
            #expect(location == "/api/v1/todos/by-extern-id/\(number)")
            #expect(try await api.get(location).text == created.text)
        }
        let link = try #require(try await api.get("/api/v1/todos?limit=1").headers[.link])
        #expect(link.hasPrefix("</api/v1/todos?cursor=") && link.hasSuffix("&limit=1>; rel=\"next\""))
        for path in ["/api/v1", "/api/v1/", "/api/todos", "/api/v1/api/v1/todos", "/v1/todos", "/api/v1x/todos"] {
            #expect(try await api.get(path).status == 404, "\(path)")
        }
        #expect(try await api.send(.delete, "/api/v1/todos").headers[.allow] == "GET, HEAD, POST")
    }

    @Test("A path that is named as one of the API's own hides nothing")
    func sameName() async throws {
        let root = Operation(
            id: "root", method: .get, path: "/", tag: "t", summary: "s", answer: .init(status: .ok, note: "n"))
        let page = Endpoint(root) { _ in .json(.ok, JSONValue.string("page")) }
        let api = RESTFixture(basePath: "/todos", further: [page])
        try await api.create("a")
        for path in ["/todos", "/todos/todos", "/todos/1", "/todos/todos/1"] {
            #expect(try await api.get(path).text.contains(#""extern_id":"a""#), "\(path)")
        }
        #expect(try await api.get("/todos/").text.contains("page"))
        #expect(try await RESTFixture(basePath: "/api", further: [page]).get("/api").text.contains("page"))
    }

    @Test("The OpenAPI document names the path")
    func servers() throws {
        for (basePath, url) in [("", "/"), ("/api/v1", "/api/v1")] {
            var api = API(title: "t", version: "1", endpoints: [])
            api.basePath = basePath
            let document = OpenAPIDocument(api, limits: HTTPLimits(), wantsToken: false)
            guard case .object(let root) = document.json else { throw CancellationError() }
            #expect(root["servers"] == [["url": .string(url), "description": "This server."]])
        }
    }
}
