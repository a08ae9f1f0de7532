import AutoClusterSyncNode
import Testing

@Suite("New declarations of a running node", .timeLimit(.minutes(5)))
struct DeclaringTests {
    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    @Test("Code can list the searched fields, and make an integer a reference")
    func searchList() throws {
        let notes = Node.Declaration(fields: ["text": .string, "tags": .set, "parent": .integer.referencing("notes")])
        let listed = try nodes.alone(["notes": notes.indexedForSearch(["tags"])]).declarations
        let all = try nodes.alone(["notes": notes.indexedForSearch()]).declarations
        #expect(listed.digest != all.digest)
        #expect(throws: (any Error).self) { _ = try nodes.alone(["notes": notes.indexedForSearch(["parent"])]) }
    }

    @Test("A node announces declarations only after it has made their routes")
    func announcing() async throws {
        let notes = Node.Declaration(fields: ["text": .string])
        let node = try nodes.alone(["notes": notes])
        let old = node.declarations
        let new = try nodes.alone(["notes": notes.indexedForSearch(), "drafts": notes]).declarations
        try await node.run {
            var served: Declarations?
            try await node.declare(new) { served = node.declarations }
            #expect(served?.collections.count == 2)
            #expect(served?.digest == old.digest)
            #expect(node.declarations.digest == new.digest)
        }
    }
}
