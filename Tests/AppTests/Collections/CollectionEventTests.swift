import ACSRuntime
import ACSTestSupport
import HTTPTypes
import HummingbirdCore
import NIOCore
import Testing

@Suite("Events of todos and of records")
struct CollectionEventTests {
    /// The lines that a reader gets while `body` runs, up to the text `end`.
    private func lines(
        of served: ServedCollection, headers: HTTPFields = [:], until end: String, _ body: () async throws -> Void
    ) async throws -> [String] {
        let text = LockedBox("")
        let reader = Task {
            _ = try await served.open(.get, served.kind.events, headers: headers).read {
                text.value += String(buffer: $0)
            }
        }
        defer { reader.cancel() }
        try await eventually("the stream begins") { !text.value.isEmpty }
        try await body()
        try await eventually("the stream has \(end)") { text.value.contains(end) }
        return text.value.split(separator: "\n").map(String.init)
    }

    @Test("A reader gets each change of its kind in order, and none of the other", arguments: CollectionKind.allCases)
    func order(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            let other: CollectionKind = kind == .todos ? .records : .todos
            let lines = try await lines(of: served, until: "event: deleted") {
                try await served.send(.post, other.list, other.item("other"))
                try await served.import([kind.item("a", "first")])
                try await served.send(.post, kind.list, kind.item("a", "refused"))
                try await served.send(kind.update, kind.path("a"), #"{"todo":"second"}"#)
                try await served.send(.delete, kind.path("a"))
            }
            #expect(
                lines.filter { $0.hasPrefix("event: ") }.map { $0.dropFirst(7) } == [
                    "ready", "created", "updated", "deleted",
                ])
            let data = lines.filter { $0.hasPrefix(#"data: {"\#(kind == .todos ? "todo" : "record")":{"#) }
            #expect(data.count == 3)
            for (line, text) in zip(data, ["first", "second", "second"]) {
                #expect(line.contains(#""todo":"\#(text)""#) && line.contains(#""local":true,"origin":"#))
            }
        }
    }

    @Test("A reader that comes back gets what it has missed", arguments: CollectionKind.allCases)
    func resumes(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            let first = try await lines(of: served, until: "seen") { try await served.import([kind.item("seen")]) }
            let id = try #require(first.last { $0.hasPrefix("id: ") }?.dropFirst(4))
            try await served.import([kind.item("missed")])
            let name = try #require(HTTPField.Name("Last-Event-ID"))
            let second = try await lines(of: served, headers: [name: String(id)], until: "missed") {}
            #expect(!second.contains { $0.contains("seen") || $0 == "event: reset" })
        }
    }

    @Test("An import sends small requests while a reader follows", arguments: CollectionKind.allCases)
    func pace(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            _ = try await lines(of: served, until: "\"b\"") {
                try await served.import([kind.item("a")])
                let answer = try await served.import([kind.item("b")])
                #expect(answer.object["max_bytes"] as? Int == 1 << 20)
            }
        }
    }
}
