import AutoClusterSyncNode
import Foundation
import Testing

@Suite("Searches, totals and views of the library", .timeLimit(.minutes(5)))
struct RowsTests {
    private struct Sum: Decodable, Equatable {
        let status: String
        let price: Int

        enum CodingKeys: String, CodingKey { case status, price = "sum_price" }
    }

    private struct Note: Codable {
        var id: String? = "a"
        var author: String? = "ann"
        var changed: Date?
    }

    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    /// Runs a node with three items, and a view that doubles their prices.
    private func withItems(_ body: (RecordCollection<Item>, Node) async throws -> Void) async throws {
        var configuration = Node.Configuration(databasePath: "\(nodes.folder)/rows.db", collections: Item.collections)
        configuration.views["doubled"] = Node.View(sql: "SELECT id, name, 2 * price AS price, status FROM items")
        let node: Node = try Node(configuration, logger: TestNodes.quiet)
        try await node.run {
            let items: RecordCollection<Item> = try node.collection("items")
            try await items.put(Item(id: "a", name: "Grüner Tee", price: 3))
            try await items.put(Item(id: "b", name: "Tee", price: 5))
            try await items.put(Item(id: "c", name: "Mate", price: 10, status: "draft"))
            try await body(items, node)
        }
    }

    @Test("A search is a condition, and a page may begin at an offset")
    func searchAndOffset() async throws {
        try await withItems { items, _ in
            #expect(try await items.count(where: [.search("TEE")]) == 2)
            #expect(try await items.count(where: [.search("live gruner")]) == 1)
            let second = try await items.page(sortedBy: [.descending("price")], limit: 1, offset: 1)
            let rest = try await items.page(sortedBy: [.descending("price")], after: second.next)
            let ids: [String?] = (second.records + rest.records).map(\.id)
            #expect(ids == ["b", "a"])
            let error: NodeError = try await failure { _ = try await items.page(offset: -1) }
            #expect(error.code == .invalid)
        }
    }

    @Test("Totals are rows of a Swift type")
    func totals() async throws {
        try await withItems { items, _ in
            let sums: [Sum] = try await items.totals(
                ["sum:price"], groupedBy: ["status"], sortedBy: [.ascending("sum_price")])
            #expect(sums == [Sum(status: "live", price: 8), Sum(status: "draft", price: 10)])
            let all: [[String: Double]] = try await items.totals(["count", "avg:price"], where: [.less("price", 10)])
            #expect(all == [["count": 2, "avg_price": 4]])
            let wrong: NodeError = try await failure { _ = try await items.totals(["sum:name"], as: Sum.self) }
            let unfit: NodeError = try await failure { _ = try await items.totals(["count"], as: Sum.self) }
            #expect(wrong.code == .invalid && unfit.code == .undecodable)
        }
    }

    @Test("A view takes conditions, an order and an offset")
    func views() async throws {
        try await withItems { _, node in
            let rows: [Item] = try await node.rows(
                ofView: "doubled", where: [.greater("price", 6)], sortedBy: [.descending("price")], offset: 1)
            #expect(rows == [Item(id: "b", name: "Tee", price: 10)])
            let error: NodeError = try await failure { _ = try await node.rows(ofView: "items", as: Item.self) }
            #expect(error.code == .configuration)
        }
    }

    @Test("Each write sets an automatic time, and an owner does not bind Swift code")
    func timesAndOwners() async throws {
        let declaration: Node.Declaration = Node.Declaration(fields: ["author": .string, "changed": .updatedAt])
        let node: Node = try nodes.alone(["notes": declaration.owned(by: "author").allowing(read: [])])
        try await node.run {
            let notes: RecordCollection<Note> = try node.collection("notes")
            let start: Date = Date() - 0.002
            let made: Date = try #require(try await notes.put(Note(changed: Date(timeIntervalSince1970: 1))).changed)
            try await Task.sleep(for: .milliseconds(5))
            let given: Note = try await notes.update("a", set: ["author": "bob"])
            let changed: Date = try #require(given.changed)
            #expect(start <= made && made < changed && given.author == "bob")
        }
        for faulty in [declaration.owned(by: "changed").allowing(read: []), declaration.owned(by: "author")] {
            #expect(try await failure { _ = try nodes.alone(["notes": faulty]) }.code == .configuration)
        }
    }

    @Test("A write in Swift code names no user, whatever its value says")
    func noWriter() async throws {
        let declaration = Node.Declaration(fields: ["author": .changedBy, "changed": .updatedAt])
        let node: Node = try nodes.alone(["notes": declaration])
        try await node.run {
            let notes = try node.collection("notes", of: [String: String?].self)
            #expect(try await notes.put(["id": "a", "author": "ann"])["author"].flatMap(\.self) == nil)
            let named = try await failure { try await notes.update("a", set: ["author": "bob"]) }
            #expect(named.code == .invalid && named.faults.map(\.field) == ["author"])
            #expect(try await notes.get("a")?["author"].flatMap(\.self) == nil)
        }
    }
}
