import ACSStore
import Foundation
import HTTPTypes
import HummingbirdCore
import NIOCore
import Testing

@testable import ACSOperations
@testable import AutoClusterSync

@Suite("Conditional requests")
struct ConditionalRequestTests {
    let api = RESTFixture()

    private func tag(_ path: String) async throws -> String { try #require(try await api.get(path).headers[.eTag]) }

    @Test("A todo that is again as it was has its old tag again")
    func sameState() async throws {
        let first = try await api.create("a", "x").headers[.eTag]
        #expect(try await api.send(.put, "/todos/1", #"{"completed":true}"#).headers[.eTag] != first)
        #expect(try await api.send(.put, "/todos/1", #"{"completed":false}"#).headers[.eTag] == first)
    }

    @Test("Caches have to ask again, whether the answer is whole or a 304", arguments: ["/todos", "/todos/1"])
    func cacheControl(path: String) async throws {
        try await api.create("a", "x")
        for (value, status) in [(try await tag(path), 304), ("\"other\"", 200)] {
            let answer = try await api.send(.get, path, headers: [.ifNoneMatch: value])
            #expect(answer.status == status && answer.headers[.cacheControl] == "no-cache")
        }
    }

    @Test("A header names at most 100 tags", arguments: [HTTPField.Name.ifMatch, .ifNoneMatch])
    func manyTags(field: HTTPField.Name) async throws {
        try await api.create("a", "x")
        for (count, status) in [(100, field == .ifMatch ? 412 : 204), (101, 422)] {
            let tags = (0..<count).map { "\"\($0)\"" }.joined(separator: ",")
            let answer = try await api.send(.delete, "/todos/1", headers: [field: tags])
            #expect(answer.status == status)
            guard status == 422 else { continue }
            #expect(answer.faults == ["header.\(field.rawName): expected at most 100 tags"])
        }
    }

    @Test(
        "A todo that is not there is a 404 whatever is demanded of it",
        arguments: [HTTPRequest.Method.get, .put, .delete])
    func missing(method: HTTPRequest.Method) async throws {
        for headers in [[.ifMatch: "*"], [.ifMatch: "\"x\""], [.ifNoneMatch: "*"]] as [HTTPFields] {
            let body = method == .put ? "{}" : nil
            #expect(try await api.send(method, "/todos/7", body, headers: headers).isProblem(404))
        }
    }

    @Test("A malformed tag in If-Match fits no state, also not for a read", arguments: ["\"\"", "nonsense", ""])
    func malformedTags(value: String) async throws {
        try await api.create("a", "x")
        for method in [HTTPRequest.Method.get, .put, .delete] {
            let answer = try await api.send(
                method, "/todos/1", method == .put ? "{}" : nil, headers: [.ifMatch: value])
            #expect(answer.isProblem(412), "\(method)")
        }
    }

    @Test("If-None-Match keeps a write from the state that it names")
    func ifNoneMatch() async throws {
        try await api.create("a", "x")
        let tag = try await tag("/todos/1")
        for value in [tag, "W/\(tag)", "*"] {
            #expect(try await api.send(.delete, "/todos/1", headers: [.ifNoneMatch: value]).isProblem(412))
        }
        #expect(try await api.send(.put, "/todos/1", "{}", headers: [.ifNoneMatch: "\"other\""]).status == 200)
    }

    @Test("Several header lines are one list")
    func severalLines() async throws {
        try await api.create("a", "x")
        var headers: HTTPFields = [.ifNoneMatch: "\"other\""]
        headers.append(HTTPField(name: .ifNoneMatch, value: try await tag("/todos/1")))
        #expect(try await api.send(.get, "/todos/1", headers: headers).status == 304)
    }
}
