import ACSStore
import Foundation
import HTTPTypes
import HummingbirdCore
import NIOConcurrencyHelpers
import Testing

@testable import ACSOperations
@testable import ACSServer
@testable import AutoClusterSync

/// Edge cases. `ProcessTests/RESTContract` has the contract itself.
@Suite("The todo API")
struct TodoAPITests {
    let api = RESTFixture()

    @Test(
        "created_at can be written back as other libraries spell the same moment",
        arguments: ["2026-01-02T03:04:05.679000+00:00", "2026-01-02T04:04:05.679+01:00"])
    func otherTime(text: String) async throws {
        let created = try await api.create("a", "x")
        #expect(try await api.send(.put, "/todos/1", #"{"created_at":"\#(text)"}"#).text == created.text)
    }

    @Test(
        "A member that cannot be changed is a fault with another value, each by its name",
        arguments: [
            (#"{"id":2}"#, ["body.id"]), (#"{"extern_id":"b","todo":"y"}"#, ["body.extern_id"]),
            (#"{"extern_id":"a\u0301","completed":true}"#, ["body.extern_id"]),
            (#"{"created_at":"2026-01-02T03:04:05.678Z"}"#, ["body.created_at"]),
            (#"{"created_at":"yesterday","id":1}"#, ["body.created_at"]),
            (
                #"{"id":7,"extern_id":"b","created_at":"","todo":"y"}"#,
                ["body.id", "body.extern_id", "body.created_at"]
            ),
        ])
    func fixedMembers(body: String, locations: [String]) async throws {
        let created = try await api.create("a", "x")
        for headers in [[:], [.ifMatch: "\"other\""]] as [HTTPFields] {
            let answer = try await api.send(.put, "/todos/1", body, headers: headers)
            #expect(answer.isProblem(422) && answer.errors.compactMap { $0["location"] as? String } == locations)
        }
        #expect(try await api.get("/todos/1").text == created.text)
        #expect(try await api.send(.put, "/todos/2", body).isProblem(404))
    }

    @Test("An extern_id that no path can hold is refused, with the reason", arguments: [".", ".."])
    func dots(externID: String) async throws {
        let answer = try await api.create(externID)
        #expect(answer.isProblem(422) && answer.faults.count == 1)
        #expect(answer.faults.first?.hasPrefix("body.extern_id: expected anything but . and ..") == true)
        for similar in ["...", ". ", "a..", "\u{2024}"] { #expect(try await api.create(similar).status == 201) }
        // One that is there from before can still be reached by clients that leave paths alone.
        _ = try api.service.create(externID: externID, text: "x")
        for path in [externID, externID.replacing(".", with: "%2e")] {
            #expect(try await api.get("/todos/by-extern-id/\(path)").object["extern_id"] as? String == externID)
        }
    }

    @Test("Control characters come back as they went in, also in paths, and are escaped in the answer")
    func controlCharacters() async throws {
        let text = String(String.UnicodeScalarView((0..<0x80).compactMap(Unicode.Scalar.init)))
        let created = try await api.create("\u{0}\"\\/", text)
        #expect(created.object["todo"] as? String == text && created.object["extern_id"] as? String == "\u{0}\"\\/")
        #expect(!created.bytes.dropLast().contains { $0 < 0x20 })
        #expect(try await api.get("/todos/by-extern-id/%00%22%5C%2F").text == created.text)
    }

    @Test("Escapes in a body stand for their characters")
    func escapesInBody() async throws {
        let body = #"{"extern_id":"\u0041\ud83d\ude00\/\b\f\n\r\t","todo":"\"\\"}"#
        let answer = try await api.send(.post, "/todos", body)
        #expect(answer.status == 201)
        #expect(api.service.todos[0].externID == "A\u{1f600}/\u{8}\u{c}\n\r\t" && api.service.todos[0].text == "\"\\")
    }

    @Test("Lists are whole and valid where their last page is nearly full, full, and just begun", arguments: 255...257)
    func longLists(count: Int) async throws {
        api.service.fill(count, text: "x")
        let answer = try await api.get("/todos")
        let list = try #require(answer.json as? [[String: Any]])
        #expect(list.compactMap { $0["id"] as? Int } == Array((1...count).reversed()))
        #expect(api.service.pageCount == (count + 255) / 256)
        #expect((answer.headers[.contentLength] == nil) == (count > 256))
    }

    @Test("A list that fails on its first page is a 500, later it breaks off")
    func failingList() async throws {
        api.service.fill(300, text: "x")
        let request = HTTPRequest(method: .get, scheme: nil, authority: nil, path: "/todos")
        let response = try await api.responder.respond(to: request)
        api.service.failure = CocoaError(.fileNoSuchFile)
        await #expect(throws: CocoaError.self) { try await response.body.write(GarbageCollector()) }
        #expect(try await api.get("/todos").isProblem(500))
    }

    @Test("An update leaves what is null as it is")
    func nullValues() async throws {
        let created = try await api.create("a", "x")
        #expect(try await api.send(.put, "/todos/1", #"{"todo":null,"completed":null}"#).text == created.text)
    }

    @Test(
        "A fault of a path is told with its reason",
        arguments: [
            ("abc", "path.id: invalid integer"), ("by-extern-id", "path.id: invalid integer"),
            ("0", "path.id: expected number >= 1"), ("1%", "path.id: invalid percent-encoding"),
            ("%zz", "path.id: invalid percent-encoding"), ("%ff", "path.id: invalid percent-encoding"),
            ("by-extern-id/%", "path.extern_id: invalid percent-encoding"),
            ("by-extern-id/a%4", "path.extern_id: invalid percent-encoding"),
            ("by-extern-id/%C3", "path.extern_id: invalid percent-encoding"),
            ("by-extern-id/%ED%A0%80", "path.extern_id: invalid percent-encoding"),
        ])
    func badPaths(path: String, fault: String) async throws {
        let answer = try await api.get("/todos/\(path)")
        #expect(answer.isProblem(422) && answer.faults == [fault])
    }

    @Test("What is no path is a 404 too", arguments: ["", "*"])
    func noPaths(path: String) async throws {
        for method in [HTTPRequest.Method.get, .options] {
            #expect(try await api.send(method, path).isProblem(404), "\(method)")
        }
    }

    @Test(
        "A path may be percent-encoded, and a query is ignored",
        arguments: ["/%74odos", "/todos?x=1", "/todos?", "/todos#x"])
    func otherSpellings(path: String) async throws {
        #expect(try await api.get(path).status == (path.contains("#") ? 404 : 200))
    }

    @Test("/health/info tells when a failed member was last seen, and what is missing of it")
    func failedMember() async throws {
        #expect(
            try await api.get("/health/info").text.contains(
                #"{"name":"node-2","addr":"127.0.0.1:7947","status":"failed","last_seen":"2026-01-02T03:04:05.678Z","#
                    + #""lag":1.250}"#))
    }

    @Test("A full disk is a 507, and a store that cannot answer now a 503; neither shows the store's text")
    func storeErrors() async throws {
        for (error, status) in [
            (StoreError.diskFull(path: "database") as any Error, 507), (StoreError.overloaded, 503),
            (StoreError.closed, 503), (StoreError.busy(path: "database"), 503), (CancellationError(), 503),
        ] {
            api.service.failure = error
            for answer in [try await api.get("/todos"), try await api.create("a"), try await api.get("/todos/1")] {
                #expect(answer.isProblem(status) && !answer.text.contains("database"))
            }
        }
    }

    @Test("created_at is UTC with Z and three digits at any time")
    func timestamps() {
        for (milliseconds, text) in [
            (0, "1970-01-01T00:00:00.000Z"), (-1, "1969-12-31T23:59:59.999Z"),
            (951_782_399_999, "2000-02-28T23:59:59.999Z"),
            (951_782_400_000, "2000-02-29T00:00:00.000Z"), (4_107_542_400_000, "2100-03-01T00:00:00.000Z"),
            (Int64.max, "9999-12-31T23:59:59.999Z"), (Int64.min, "0001-01-01T00:00:00.000Z"),
        ] {
            #expect(Timestamp.format(milliseconds) == text)
        }
        let formatter = ISO8601DateFormatter()
        for index in 0..<2000 {
            let milliseconds = Int64(index) * 86_399_999 * 17 - 20_000_000_000_000 / 12
            let seconds = (Double(milliseconds) / 1000).rounded(.down)
            let expected = formatter.string(from: Date(timeIntervalSince1970: seconds)).prefix(19)
            #expect(Timestamp.format(milliseconds).prefix(19) == expected)
        }
        #expect(HTTPDate.text(second: 784_111_777) == "Sun, 06 Nov 1994 08:49:37 GMT")
        #expect(HTTPDate.text(second: -1) == "Wed, 31 Dec 1969 23:59:59 GMT")
        #expect(HTTPDate.text(second: 253_402_300_799) == "Fri, 31 Dec 9999 23:59:59 GMT")
    }
}
