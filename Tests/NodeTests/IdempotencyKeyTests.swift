import ACSTestSupport
import AutoClusterSyncNode
import Foundation
import Testing

@Suite("Idempotency keys in the library", .timeLimit(.minutes(5)))
struct IdempotencyKeyTests {
    private struct Product: Codable, Equatable {
        var id: String?
        var stock = 0
    }

    private static let collections: [String: Node.Declaration] = [
        "products": Node.Declaration(fields: ["stock": .counter()]).keepingHistory(for: .seconds(3_600))
    ]

    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    @Test("Each kind of write counts once, and another write cannot use its key")
    func writes() async throws {
        let node = try nodes.alone(Self.collections)
        let products = try node.collection("products", of: Product.self)
        try await node.run {
            try await products.put(Product(id: "tea", stock: 100))
            let version = try await products.history(of: "tea")[0].version
            let tag = try await products.entry("tea")?.version
            var created: Set<String?> = []
            for _ in 0..<2 {
                try await products.withIdempotencyKey("put").put(Product(id: "tea", stock: 50), ifVersion: tag)
                try await products.withIdempotencyKey("undo").undo("tea", toVersion: version)
                try await products.withIdempotencyKey("set").update("tea", set: ["stock": 50])
                try await products.withIdempotencyKey("add").update("tea", set: ["stock": Node.FieldOperation.add(-2)])
                try await products.withIdempotencyKey("change").update("tea") { tea in
                    guard tea.stock >= 48 else { throw CancellationError() }
                    tea.stock -= 3
                }
                created.insert(try await products.withIdempotencyKey("create").create(Product()).id)
                #expect(try await products.get("tea")?.stock == 45)
            }
            #expect(try await products.count() == 2 && created.count == 1)
            for key in ["add", "", "Süd", "a\tb"] {
                let error = try await failure { try await products.withIdempotencyKey(key).delete("tea") }
                #expect(error.code == .invalid && error.faults.map(\.field) == ["Idempotency-Key"])
            }
            for _ in 0..<2 { #expect(try await products.withIdempotencyKey("delete").delete("tea")) }
            let gone = try await failure {
                try await products.withIdempotencyKey("put").put(Product(id: "tea", stock: 50), ifVersion: tag)
            }
            #expect(try await products.count() == 1 && gone.code == .notFound)
        }
    }

    @Test("A batch that is built again with its key has the same ids, and counts once")
    func batches() async throws {
        let node = try nodes.alone(Self.collections)
        let products = try node.collection("products", of: Product.self)
        try await node.run {
            var ids: Set<String> = []
            for key in ["first", "first", "second"] {
                var batch = Node.Batch(idempotencyKey: key)
                for _ in 0..<2 { ids.insert(try batch.create(Product(), in: products)) }
                try batch.upsert("tea", in: products, set: ["stock": Node.FieldOperation.add(1)])
                try await node.write(batch)
            }
            #expect(try await products.get("tea")?.stock == 2)
            #expect(try await Set(products.records().collect().map(\.id)) == Set(ids.union(["tea"]).map { $0 }))
            #expect(ids.count == 4)
            var batch = Node.Batch()
            let keyed = products.withIdempotencyKey("third")
            #expect(try await failure { try batch.delete("tea", in: keyed) }.code == .invalid)
        }
    }
}
