import ACSTestSupport
import AutoClusterSyncNode
import Foundation
import Testing

@Suite("Typed collections", .timeLimit(.minutes(5)))
struct RecordCollectionTests {
    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    @Test("A record is created, replaced, updated and deleted")
    func life() async throws {
        try await nodes.withItems { items, _ in
            let made = try await items.create(Item(price: 3, status: nil))
            let id = try #require(made.id)
            #expect(UUID(uuidString: id) != nil && made == Item(id: id, price: 3, status: "live"))
            #expect(try await failure { try await items.create(made) }.code == .alreadyExists)
            #expect(try await items.put(Item(id: id, name: "Mate")) == Item(id: id, name: "Mate"))
            let updated = try await items.update(id, set: ["price": 7, "status": nil])
            #expect(updated == Item(id: id, name: "Mate", price: 7, status: nil))
            try await items.update(id) { ($0.price, $0.status) = (nil, "draft") }
            #expect(try await items.get(id) == Item(id: id, name: "Mate", status: "draft"))
            #expect(try await items.delete(id))
            #expect(try await !items.delete(id))
            for missing in [id, "", String(repeating: "x", count: 9_000)] {
                #expect(try await items.get(missing) == nil)
            }
            #expect(try await failure { try await items.update(id, set: [:]) }.code == .notFound)
        }
    }

    @Test("A write that breaks rules names all of them, and writes nothing")
    func rules() async throws {
        try await nodes.withItems { items, _ in
            let error = try await failure { try await items.put(Item(id: "..", name: "", price: -1, status: "x")) }
            #expect(error.code == .invalid && error.faults.map(\.field) == ["id", "name", "price", "status"])
            #expect(try await failure { try await items.put(Item()) }.description == "id: expected an id")
            try await items.put(Item(id: "a"))
            let unknown = try await failure { try await items.update("a", set: ["prize": 1, "name": nil]) }
            #expect(unknown.faults.map(\.field) == ["name", "prize"])
            #expect(try await failure { try await items.update("a") { $0.id = "b" } }.faults.map(\.field) == ["id"])
            #expect(try await items.records().collect() == [Item(id: "a")])
        }
    }

    @Test("A version guards a write, and concurrent updates lose none")
    func versions() async throws {
        try await nodes.withItems { items, _ in
            try await items.put(Item(id: "a", price: 0))
            let old = try #require(try await items.entry("a")).version
            try await items.update("a", set: ["name": "Mate"], ifVersion: old)
            #expect(try await failure { try await items.put(Item(id: "a"), ifVersion: old) }.code == .versionMismatch)
            for id in ["a", "missing"] {
                #expect(try await failure { try await items.delete(id, ifVersion: old) }.code == .versionMismatch)
            }
            try await withThrowingDiscardingTaskGroup { group in
                for _ in 0..<20 { group.addTask { try await items.update("a") { $0.price? += 1 } } }
            }
            #expect(try await items.get("a")?.price == 20)
        }
    }

    @Test("An update whose closure throws writes nothing, and only such a closure widens the type of errors")
    func throwingUpdate() async throws {
        struct SoldOut: Error {}
        try await nodes.withItems { items, _ in
            @Sendable func sell() async throws -> Item {
                try await items.update("a") { item in
                    item.price? -= 1
                    if item.price == -1 { throw SoldOut() }
                }
            }
            func refill() async throws(NodeError) -> Item { try await items.update("a") { $0.price? += 2 } }
            await #expect(throws: NodeError.self) { try await sell() }
            try await items.put(Item(id: "a", price: 1))
            #expect(try await sell().price == 0)
            await #expect(throws: SoldOut.self) { try await sell() }
            #expect(try await refill().price == 2)
        }
    }

    private struct Rich: Codable, Equatable {
        enum Size: String, Codable { case small, large }

        struct Detail: Codable, Equatable {
            var tags: [String]
            var seen: Date?
        }

        var id: Int
        var key = UUID()
        var size = Size.large
        var small: UInt8 = 200
        var least = Int64.min
        var ratio = 0.1
        var whole = 5.0
        var flag = true
        var bytes = Data([0, 255])
        var text = "a\u{0}\"/\u{1F375}e\u{301}"
        var when = Date(timeIntervalSince1970: 1_700_000_000.125)
        var detail = Detail(tags: ["x"], seen: Date(timeIntervalSince1970: -1))
        var word = "5"
        var createdAt: Date?
    }

    private static let rich = Node.Declaration(fields: [
        "key": .string, "size": .string, "small": .integer, "least": .integer, "ratio": .number, "whole": .number,
        "flag": .boolean, "bytes": .string, "text": .string, "when": .timestamp, "detail": .json, "word": .json,
    ])

    @Test("The usual Swift types come back as they were written, and serve in conditions")
    func types() async throws {
        let node = try nodes.alone(["rich": Self.rich])
        let all = try node.collection("rich", of: Rich.self)
        try await node.run {
            var record = Rich(id: -7)
            let made = try await all.create(record)
            #expect(made.createdAt != nil)
            record.createdAt = made.createdAt
            #expect(try await all.get("-7") == record)
            let conditions: [Node.Condition] = [
                .equal("key", record.key), .oneOf("size", [Rich.Size.large]), .equal("flag", true),
                .lessOrEqual("when", record.when), .equal("detail", record.detail), .equal("word", "5"),
                .greater("createdAt", record.when), .equal("id", -7), .equal("text", record.text),
            ]
            #expect(try await all.records(where: conditions).collect() == [record])
            let replaced = try await all.update("-7") { $0.detail.seen = nil }
            #expect(replaced.detail == Rich.Detail(tags: ["x"]))
            #expect(try await failure { try await all.put(Rich(id: 1, ratio: .nan)) }.faults.map(\.field) == ["ratio"])
            let early = try await failure { try await all.put(Rich(id: 1, when: .distantPast - 1e9)) }
            #expect(early.faults.map(\.field) == ["when"])
        }
    }

    private struct Misspelt: Codable { var prise: Int? }
    private struct Strict: Codable { var price: Int }
    private struct Mistyped: Codable { var name: Int }

    @Test("A type that does not fit gets an error with the field, and never a silent nil")
    func misfits() async throws {
        try await nodes.withItems { items, node in
            func reason<Record: Codable & Sendable>(_ type: Record.Type) async throws -> String {
                let error = try await failure { _ = try await node.collection("items", of: type).get("a") }
                #expect(error.code == .undecodable)
                return error.description
            }
            try await items.put(Item(id: "a"))
            #expect(try await reason(Misspelt.self).hasSuffix("prise is not a declared field"))
            #expect(try await reason(Strict.self).hasSuffix("price is nil, and its property is not optional"))
            #expect(try await reason(Mistyped.self) == #"the record "a" of items is no Mistyped: name is no Int"#)
        }
    }

    private struct Keyed: Codable, Equatable {
        var id: UUID?
        var name = "Tea"
    }

    private struct Numbered: Codable {
        var id: Int?
        var name = "Tea"
    }

    @Test("A UUID names one record, and a record that its type could not read is not written")
    func ids() async throws {
        try await nodes.withItems { items, node in
            let keyed = try node.collection("items", of: Keyed.self)
            let made = try await keyed.create(Keyed())
            try await keyed.put(made)
            #expect(try await keyed.get(made.id?.uuidString ?? "") == made)
            let error = try await failure { try await node.collection("items").create(Numbered()) }
            #expect(error.code == .invalid && error.localizedDescription.hasSuffix("id is no Int"))
            #expect(try await items.count() == 1)
            let lower = try await items.create(Item()).id ?? ""
            #expect(try await failure { _ = try await keyed.get(lower) }.code == .undecodable)
        }
    }

    @Test("Conditions, orders, pages and whole lists agree with Swift's own")
    func queries() async throws {
        try await nodes.withItems { items, node in
            let all = (0..<2_500).map {
                Item(id: "i\(10_000 + $0)", name: "n,\($0 % 7)", price: $0 % 9 == 0 ? nil : $0 % 50)
            }
            for start in stride(from: 0, to: all.count, by: 500) {
                var batch = Node.Batch()
                for item in all[start..<start + 500] { try batch.create(item, in: items) }
                try await node.write(batch)
            }
            #expect(try await items.records().collect() == all)
            let cases: [(Node.Condition, (Item) -> Bool)] = [
                (.notEqual("price", 3), { $0.price ?? 3 != 3 }), (.less("price", 5), { $0.price ?? 5 < 5 }),
                (.greaterOrEqual("price", 48), { $0.price ?? 0 >= 48 }), (.isNull("price"), { $0.price == nil }),
                (.isNotNull("price"), { $0.price != nil }), (.contains("name", ",3"), { $0.name == "n,3" }),
                (.startsWith("id", "i102"), { $0.id?.hasPrefix("i102") == true }),
                (.oneOf("name", ["n,1", "n,2"]), { ["n,1", "n,2"].contains($0.name) }),
                (.oneOf("price", [Int]()), { _ in false }),
            ]
            for (condition, test) in cases {
                #expect(try await items.count(where: [condition]) == all.count(where: test))
            }
            var (paged, cursor) = ([Item](), String?.none)
            repeat {
                let page = try await items.page(sortedBy: [.descending("price")], limit: 333, after: cursor)
                (paged, cursor) = (paged + page.records, page.next)
            } while cursor != nil && paged.count <= all.count
            #expect(paged == all.sorted { $0.price ?? -1 > $1.price ?? -1 })
            let wrong = try await failure {
                _ = try await items.page(
                    where: [.equal("prize", 1), .less("price", "x"), .equal("name", String?.none)], limit: 0)
            }
            #expect(wrong.faults.map(\.field) == ["prize", "price", "name", "limit"])
        }
    }

    @Test("A batch is written whole or not at all, and has a bound")
    func batches() async throws {
        try await nodes.withItems { items, node in
            var batch = Node.Batch()
            let id = try batch.create(Item(), in: items)
            try batch.update(id, in: items, set: ["price": 4])
            try batch.delete("old", in: items)
            let error = try await failure { try await node.write(batch) }
            #expect(error.code == .notFound && error.batchIndex == 2)
            #expect(try await items.count() == 0)
            try await items.put(Item(id: "old"))
            try await node.write(batch)
            #expect(try await items.records().collect() == [Item(id: id, price: 4)])
            for _ in 3..<1_000 { try batch.put(Item(id: "a"), in: items) }
            #expect(try await failure { try batch.put(Item(id: "a"), in: items) }.code == .tooLarge)
        }
    }

    @Test("A write gives, keeps or clears the expiry")
    func expiry() async throws {
        let node = try nodes.alone([
            "items": Node.Declaration(
                fields: ["name": .string, "price": .integer, "status": .string], expires: .after(.seconds(1_000)))
        ])
        let items = try node.collection("items", of: Item.self)
        func left(after expires: Node.Expiry?) async throws -> Int? {
            try await items.put(Item(id: "a"), expires: expires)
            return try #require(try await items.entry("a")).expiresAt.map {
                Int(($0.timeIntervalSinceNow / 500).rounded())
            }
        }
        try await node.run {
            let steps: [(Node.Expiry?, Int?)] = [
                (.unchanged, 2), (.after(.seconds(5_000)), 10), (.unchanged, 10), (.never, nil), (.unchanged, nil),
                (nil, 2),
            ]
            for (expires, wanted) in steps { #expect(try await left(after: expires) == wanted) }
            let assigned = try await failure { try await items.update("a", set: ["expiresAt": Date()]) }
            #expect(assigned.faults.map(\.field) == ["expires_at"])
            try await items.put(Item(id: "a"), expires: .after(.seconds(-1)))
            try await eventually("the record is gone") { try await items.get("a") == nil }
        }
    }
}
