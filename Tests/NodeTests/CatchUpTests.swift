import ACSTestSupport
import AutoClusterSyncNode
import Testing

@Suite("Catching up in the library", .timeLimit(.minutes(5)))
struct CatchUpTests {
    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    @Test("A node fetches what its peer has, and names the peer once that has stopped")
    func twoNodes() async throws {
        let (a, b) = (try nodes.member(1, of: 1), try nodes.member(2, of: 1))
        try await a.run {
            try await b.run {
                try await b.collection("items", of: Item.self).put(Item(id: "1"))
                try await eventually("a has asked b") {
                    await a.status.members.count == 2 ? (try? await a.catchUp()) == [] : false
                }
                #expect(try await a.collection("items", of: Item.self).count() == 1)
            }
            #expect(try await a.catchUp() == ["n2"])
            try await a.wait(for: a.syncToken(after: "latest"))
        }
    }
}
