import Foundation
import Testing

/// Changes that another program, such as `sqlite3`, makes in the file of a running node.
/// `StoreTests.OutsideChangeTests` covers all kinds of changes.
@Suite("Files of running nodes changed by another program", .serialized, .timeLimit(.minutes(5)))
struct OutsideChangeTests {
    @Test(
        "an edit wins on all nodes, whether its bytes sort before or after the old ones, and a removed row is deleted",
        arguments: ["udp", "zmq"])
    func edited(transport: String) async throws {
        let cluster = try TestCluster(2, transport: transport)
        try await cluster.startAll()
        for key in ["lesser", "greater", "ticked", "removed"] { _ = try await cluster[0].create(key, "m") }
        _ = try await cluster[0].update("ticked", ["completed": true])
        try await cluster.converged(count: 4)
        try cluster.database(0).run(
            """
            UPDATE todos SET todo = 'a' WHERE extern_id = 'lesser'; UPDATE todos SET todo = 'z' WHERE extern_id = 'greater';
            UPDATE todos SET completed = 0 WHERE extern_id = 'ticked'; DELETE FROM todos WHERE extern_id = 'removed';
            """)
        try await cluster.converged(count: 3)
        for index in 0...1 {
            #expect(try await cluster[index].todo("lesser")?.todo == "a")
            #expect(try await cluster[index].todo("greater")?.todo == "z")
            #expect(try await cluster[index].todo("ticked")?.completed == false)
            #expect(try await cluster[index].todo("removed") == nil)
        }
    }
}
