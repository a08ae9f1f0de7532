import ACSStore
import Foundation
import NIOCore
import Testing

@testable import ACSOperations
@testable import ACSREST
@testable import AutoClusterSync

/// Todos as JSON, against a reader that is not ours.
@Suite("Todos as JSON")
struct TodoJSONTests {
    private struct Shown: Decodable, Equatable {
        var id: Int64
        var extern_id: String
        var todo: String
        var completed: Bool
        var created_at: String
    }

    private static let texts = [
        "plain", "", "\"quoted\"", "back\\slash", "line\nfeed\ttab\u{0}\u{1f}", "ümläut 🛒 e\u{301} \u{2028}",
        String(repeating: "🛒", count: 500), String(repeating: "\"", count: 500), "\u{7f}", "/",
    ]

    @Test("What goes in comes out, whether or not something has to be escaped", arguments: texts, texts)
    func roundTrip(externID: String, text: String) throws {
        for id in [1, 9, 10, 123_456_789, Int64.max] {
            let todo = Todo(
                id: id, externID: externID, text: text, isCompleted: id % 2 == 0,
                createdAtMilliseconds: 1_767_323_045_678)
            var buffer = ByteBuffer()
            RecordForm.write(todo, to: &buffer)
            let shown = try JSONDecoder().decode(Shown.self, from: Data(buffer.readableBytesView))
            #expect(shown.id == id && shown.completed == todo.isCompleted)
            #expect(Array(shown.extern_id.utf8) == Array(externID.utf8) && Array(shown.todo.utf8) == Array(text.utf8))
            #expect(shown.created_at == "2026-01-02T03:04:05.678Z")
        }
    }
}
