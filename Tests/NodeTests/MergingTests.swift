import ACSTestSupport
import AutoClusterSyncNode
import Foundation
import Testing

@Suite("Counters, sets, history and conflicts in the library", .timeLimit(.minutes(5)))
struct MergingTests {
    private struct Product: Codable, Equatable {
        var id: String? = "tea"
        var price: Int?
        var stock = 0
        var tags: Set<String> = []
    }

    private static let collections: [String: Node.Declaration] = [
        "products": Node.Declaration(fields: ["price": .integer, "stock": .counter(minimum: 0), "tags": .set])
            .keepingHistory(for: .seconds(3_600), maximumBytes: 1 << 20)
    ]

    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    private func add(_ amount: Int) -> Node.FieldOperation { .add(amount) }

    @Test("Operations work in updates, upserts and batches, and a rejected one names its field")
    func operations() async throws {
        let node = try nodes.alone(Self.collections)
        let products = try node.collection("products", of: Product.self)
        try await node.run {
            #expect(try await products.upsert("tea", set: ["stock": add(5), "tags": ["a", "b"]]).stock == 5)
            let edit = Node.FieldOperation.edit(adding: ["c"], removing: ["a"])
            let edited = try await products.update("tea", set: ["stock": add(-2), "tags": edit])
            #expect(edited == Product(stock: 3, tags: ["b", "c"]))
            let below = try await failure { try await products.update("tea", set: ["stock": add(-4)]) }
            #expect(below.code == .invalid && below.faults.map(\.field) == ["stock"])
            let many = Node.FieldOperation.edit(adding: (0..<5_000).map { "\($0)" })
            #expect(try await failure { try await products.update("tea", set: ["tags": many]) }.code == .full)

            var batch = Node.Batch()
            try batch.upsert("gum", in: products, set: ["stock": add(1)])
            try batch.update("tea", in: products, set: ["stock": add(-2)])
            try await node.write(batch)
            #expect(try await failure { try await node.write(batch) }.batchIndex == 1)
            #expect(try await products.get("gum") == Product(id: "gum", stock: 1))
            let found = try await products.records(where: [.has("tags", "c")]).collect()
            #expect(found == [Product(stock: 1, tags: ["b", "c"])])
        }
    }

    @Test("An undo goes back to a version of the history, and no further")
    func history() async throws {
        let node = try nodes.alone(Self.collections.merging(Item.collections) { own, _ in own })
        let products = try node.collection("products", of: Product.self)
        let (first, second) = (Product(price: 1, stock: 5), Product(price: 2, stock: 4, tags: ["a"]))
        try await node.run {
            for product in [first, second, nil] {
                // Versions of one millisecond have the same time.
                try await Task.sleep(for: .milliseconds(5))
                let version = try await products.entry("tea")?.version
                if let product {
                    try await products.put(product, ifVersion: version)
                } else {
                    try await products.delete("tea")
                }
            }
            let versions = try await products.history(of: "tea")
            try #require(versions.map(\.record) == [nil, second, first])
            #expect(try await products.history(of: "tea", limit: 2).count == 2)
            for version in versions.reversed() {
                #expect(try await products.undo("tea", to: version.at) == version.record)
                #expect(try await products.get("tea") == version.record)
            }
            #expect(try await failure { try await products.undo("tea", to: .distantPast) }.code == .beyondHistory)
            #expect(try await failure { try await products.undo("tea", toVersion: "0") }.code == .beyondHistory)
            for version in try await products.history(of: "tea").reversed() {
                #expect(try await products.undo("tea", toVersion: version.version) == version.record)
            }
            try await products.put(second, ifVersion: products.entry("tea")?.version)
            let mixed = Product(price: 1, stock: 4, tags: ["a"])
            #expect(try await products.undo("tea", to: versions[2].at, fields: ["price"]) == mixed)
            #expect(try await products.undo("tea", toVersion: versions[1].version, fields: ["price"]) == second)
            #expect(try await products.undo("tea", toVersion: versions[0].version, fields: ["price"]) == second)
            #expect(try await failure { try await products.undo("tea", to: .now, fields: ["prize"]) }.code == .invalid)
            #expect(try await failure { _ = try await products.history(of: "none") }.code == .notFound)
            let items = try node.collection("items", of: Item.self)
            #expect(try await failure { _ = try await items.history(of: "a") }.code == .invalid)
        }
    }

    @Test("Changes that two nodes have made apart add up in a counter and a set, and are a conflict in another field")
    func apart() async throws {
        let (a, b) = (try nodes.member(1, of: 1, Self.collections), try nodes.member(2, of: 1, Self.collections))
        let products = try a.collection("products", of: Product.self)
        func sell(_ count: Int, on node: Node) async throws {
            try await node.collection("products", of: Product.self).update("tea") {
                ($0.price, $0.stock, $0.tags) = (count, $0.stock - count, $0.tags.union(["\(count)"]))
            }
        }
        try await a.run {
            try await b.run {
                try await products.put(Product(price: 1, stock: 100))
                try await b.wait(for: a.syncToken())
            }
            try await sell(20, on: a)
            let configuration = Node.Configuration(databasePath: "\(nodes.folder)/n2.db", collections: Self.collections)
            let alone = try Node(configuration, logger: TestNodes.quiet)
            try await alone.run { try await sell(30, on: alone) }
            try await nodes.member(2, of: 1, Self.collections).run {
                try await eventually("both sales count") { try await products.get("tea")?.stock == 50 }
                try await eventually("the conflict is listed") { try await !products.conflicts().isEmpty }
                #expect(try await products.get("tea") == Product(price: 30, stock: 50, tags: ["20", "30"]))
                let conflicts = try await products.conflicts(of: "tea")
                try #require(conflicts.map { [$0.id, $0.field, $0.origin] } == [["tea", "price", "n1"]])
                #expect(try conflicts[0].lost(as: Int.self) == 20)
                #expect(try conflicts[0].kept(as: Int.self) == 30)
                try await products.dismissConflicts(of: "tea")
                #expect(try await products.conflicts().isEmpty)
                let all = try await products.changes(after: nil)
                #expect(all.changes.map(\.record?.stock) == [50] && !all.hasMore)
                try await products.delete("tea")
                let news = try await products.changes(after: all.cursor)
                #expect(news.changes.map(\.id) == ["tea"] && news.changes.allSatisfy { $0.record == nil })
            }
        }
    }
}
