import AutoClusterSyncNode
import Foundation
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

    @Test("A start extends the stored lives, and takes a shorter one only by force")
    func lives() async throws {
        func hoursLeft(under hours: Int, isForced: Bool = false, writes: Bool) async throws -> Int? {
            var configuration = Node.Configuration(databasePath: "\(nodes.folder)/lives.db")
            configuration.collections["items"] = Node.Declaration(
                fields: ["name": .string, "price": .integer, "status": .string],
                expires: .after(.seconds(hours * 3_600)))
            configuration.settings["node.database.force_declarations"] = "\(isForced)"
            let node = try Node(configuration, logger: TestNodes.quiet)
            let items = try node.collection("items", of: Item.self)
            return try await node.run {
                if writes { try await items.put(Item(id: "a")) }
                return try await items.entry("a")?.expiresAt.map { Int(($0.timeIntervalSinceNow / 3_600).rounded()) }
            }
        }
        #expect(try await hoursLeft(under: 2, writes: true) == 2)
        #expect(try await hoursLeft(under: 9, writes: false) == 9)
        #expect(try await hoursLeft(under: 1, writes: true) == 9)
        #expect(try await hoursLeft(under: 1, isForced: true, writes: true) == 1)
    }

    @Test("Code can declare a history of zero")
    func erasing() throws {
        let notes = Node.Declaration(fields: ["text": .string]).keepingHistory(for: .zero)
        #expect(try nodes.alone(["notes": notes]).declarations.digest != nil)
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
