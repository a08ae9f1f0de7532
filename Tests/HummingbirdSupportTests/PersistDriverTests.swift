import ACSTestSupport
import AutoClusterSyncHummingbird
import AutoClusterSyncNode
import Hummingbird
import Testing

@Suite("Hummingbird's PersistDriver", .timeLimit(.minutes(5)))
struct PersistDriverTests {
    private struct Cart: Codable, Equatable {
        var lines: [String: Int]
    }

    private func withDriver(concern: Node.WriteConcern? = nil, _ body: (any PersistDriver) async throws -> Void)
        async throws
    {
        try await withNode(.init(databasePath: "", collections: ["sessions": .persist(concern: concern)])) { node in
            try await node.run { try await body(NodePersistDriver(node)) }
        }
    }

    @Test("A value is created once, replaced whole, and removed")
    func values() async throws {
        try await withDriver(concern: .majority) { driver in
            try await driver.create(key: "k", value: Cart(lines: ["a": 1]))
            await #expect(throws: PersistError.duplicate) { try await driver.create(key: "k", value: 1) }
            try await driver.set(key: "k", value: Cart(lines: ["b": 2]))
            #expect(try await driver.get(key: "k", as: Cart.self) == Cart(lines: ["b": 2]))
            await #expect(throws: PersistError.invalidConversion) { try await driver.get(key: "k", as: String.self) }
            for _ in 0..<2 { try await driver.remove(key: "k") }
            #expect(try await driver.get(key: "k", as: Cart.self) == nil)
        }
    }

    @Test("A write that misses its concern says so")
    func concern() async throws {
        try await withDriver(concern: .replicas(2)) { driver in
            let error = await #expect(throws: NodeError.self) { try await driver.set(key: "k", value: 1) }
            #expect(error?.code == .tooFewReplicas)
            for _ in 0..<2 {
                let error = await #expect(throws: NodeError.self) { try await driver.remove(key: "k") }
                #expect(error?.code == .tooFewReplicas)
            }
        }
    }

    @Test("Any text is a key, and a value may be a scalar or nil")
    func keys() async throws {
        try await withDriver { driver in
            let keys = ["", ".", "..", "a/b", "\u{0}", "\u{e9}", "e\u{301}", String(repeating: "k", count: 100_000)]
            for (index, key) in keys.enumerated() { try await driver.create(key: key, value: "\(index)") }
            for (index, key) in keys.enumerated() {
                #expect(try await driver.get(key: key, as: String.self) == "\(index)")
            }
            try await driver.set(key: "none", value: Int?.none)
            #expect(try await driver.get(key: "none", as: Int?.self) == .some(nil))
            let error = await #expect(throws: NodeError.self) { try await driver.set(key: "long", value: keys.last) }
            #expect(error?.description == "value: expected at most 65536 bytes")
        }
    }

    @Test("A set without an expiry keeps the old one, and an expired key is free")
    func expiry() async throws {
        try await withDriver { driver in
            try await driver.set(key: "k", value: 1)
            #expect(try #require(try await driver.getWithTTL(key: "k", as: Int.self)).ttl == nil)
            try await driver.set(key: "k", value: 2, expires: .seconds(1_000))
            try await driver.set(key: "k", value: 3)
            let (value, ttl) = try #require(try await driver.getWithTTL(key: "k", as: Int.self))
            #expect(value == 3 && (Duration.seconds(800)...Duration.seconds(1_001)).contains(ttl ?? .zero))
            try await driver.set(key: "k", value: 4, expires: .zero)
            try await eventually("the value is gone") { try await driver.get(key: "k", as: Int.self) == nil }
            try await driver.create(key: "k", value: 5)
            #expect(try #require(try await driver.getWithTTL(key: "k", as: Int.self)) == (5, nil))
        }
    }

    @Test("The driver refuses a collection that cannot hold its values, or that clients could use")
    func declaration() async throws {
        let yaml = """
            collections:
              lasting: {fields: {value: json}, access: {}}
              open: {fields: {value: json}, ttl: never}
              readable: {fields: {value: json}, ttl: never, access: {read: public}}
              good: {fields: {value: json}, ttl: never, access: {read: [], write: []}}
            """
        try await withNode(.init(yaml: yaml)) { node in
            _ = try NodePersistDriver(node, collection: "good")
            for name in ["lasting", "open", "readable", "missing"] {
                let error = #expect(throws: NodeError.self) { try NodePersistDriver(node, collection: name) }
                #expect(error?.code == .configuration)
            }
        }
    }
}
