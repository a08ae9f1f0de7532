import ACSStore
import Foundation
import HTTPTypes
import HummingbirdCore
import NIOCore
import Testing

@testable import ACSOperations
@testable import ACSREST
@testable import AutoClusterSync

@Suite("Lists in pages")
struct TodoListTests {
    let api = RESTFixture()

    /// Follows the links from `path` to the end: the ids of each page.
    private func pages(_ path: String) async throws -> [[Int]] {
        var pages: [[Int]] = []
        var next: String? = path
        while let path = next {
            let answer = try await api.get(path)
            let list = try #require(answer.json as? [[String: Any]])
            pages.append(list.compactMap { $0["id"] as? Int })
            try #require(pages.count <= 100)
            next = try answer.headers[.link].map { link in
                try #require(link.hasPrefix("</todos?") && link.hasSuffix(">; rel=\"next\""))
                return String(link.dropFirst().dropLast(">; rel=\"next\"".count))
            }
        }
        return pages
    }

    @Test("completed shows one kind only, also over pages and in long lists")
    func completed() async throws {
        api.service.fill(600, text: "x")
        for id in stride(from: Int64(2), through: 600, by: 2) {
            try api.service.write(TodoWrite(.update, .id(id), isCompleted: true))
        }
        let even = Array(stride(from: 600, through: 2, by: -2))
        #expect(try await pages("/todos?completed=true") == [even])
        #expect(try await pages("/todos?completed=true&limit=7").flatMap { $0 } == even)
        #expect(try await pages("/todos?limit=100&completed=false").flatMap { $0 } == even.map { $0 - 1 })
    }

    @Test("A cursor without a limit leads to all that is left")
    func cursorAlone() async throws {
        api.service.fill(600, text: "x")
        let cursor = TodoCursor(after: api.service.todos[590])
        let answer = try await api.get("/todos?cursor=\(TodoScope.node(1).text(of: cursor))")
        #expect((answer.json as? [[String: Any]])?.compactMap { $0["id"] as? Int } == Array((1...590).reversed()))
    }

    @Test(
        "Cursors have one text each, whatever the numbers",
        arguments: [0, 1, -1, .max, .min, 1_767_323_045_678] as [Int64])
    func cursorTexts(number: Int64) throws {
        let cursor = TodoCursor(createdAtMilliseconds: number, id: number &+ 1)
        let text = TodoScope.node(1).text(of: cursor)
        // The first 32 digits name no node.
        for form in [text, String(text.prefix(32))] { #expect(try TodoScope.node(1).cursor(form) == cursor) }
        for other in [TodoScope.node(2), .cluster] { #expect(throws: Problem.self) { try other.cursor(text) } }
        let shared = TodoCursor(createdAtMilliseconds: number, id: 0, externID: "a-\u{e9}")
        #expect(try TodoScope.cluster.cursor(TodoScope.cluster.text(of: shared)) == shared)
    }

    @Test(
        "What is almost a value is refused with its place",
        arguments: [
            "limit=1001", "limit", "limit=%2B1", "limit=%", "limit=1&limit=1", "cursor=",
            "cursor=0000000000000000000000000000000G", "cursor=0000000000000000000000000000000A",
            "cursor=-000000000000000+000000000000001", "completed=truth", "completed",
        ])
    func refused(query: String) async throws {
        let answer = try await api.get("/todos?\(query)")
        let location = "query.\(query.prefix { $0 != "=" })"
        #expect(answer.isProblem(422) && answer.errors.map { $0["location"] as? String } == [location])
    }

    @Test("What is almost a parameter is let through, and names may be percent-encoded")
    func otherParameters() async throws {
        api.service.fill(3, text: "x")
        for query in ["", "=", "LIMIT=0", "limit%00=0"] {
            #expect(try await pages("/todos?\(query)") == [[3, 2, 1]], "\(query)")
        }
        #expect(try await pages("/todos?%6Cimit=%32&x=1") == [[3, 2], [1]])
    }
}
