import AutoClusterSyncNode
import Foundation
import Testing

@Suite("A put in the library", .timeLimit(.minutes(5)))
struct PutTests {
    private struct Part: Codable, Equatable {
        var id: String = "bolt"
        var name: String = "Bolt"
        var note: String? = "old"
        var status: String = "draft"
        var stock: Int = 100
    }

    private struct Note: Codable, Equatable {
        var id: String = "bolt"
        var note: String?
    }

    private struct Cart: Codable, Equatable {
        var id: String = "a"
        var note: String?
        var createdAt: Date?
        var expiresAt: Date?
    }

    private static let collections: [String: Node.Declaration] = [
        "parts": Node.Declaration(fields: [
            "name": .string(required: true), "note": .string, "status": .string(default: "live"), "stock": .counter(),
        ]),
        "carts": Node.Declaration(fields: ["note": .string], expires: .after(.seconds(1_800))),
    ]

    private let node: Node
    private let nodes: TestNodes

    init() throws {
        nodes = try TestNodes()
        node = try nodes.alone(Self.collections)
    }

    @Test("It writes only the fields of its type, and a nil among them clears one")
    func fieldsOfType() async throws {
        let parts = try node.collection("parts", of: Part.self)
        let notes = try node.collection("parts", of: Note.self)
        try await node.run {
            #expect(try await failure { try await notes.put(Note()) }.faults.map(\.field) == ["name"])
            try await parts.put(Part())
            try await notes.put(Note(note: "new"))
            #expect(try await parts.get("bolt") == Part(note: "new"))
            var batch = Node.Batch()
            try batch.put(Note(), in: notes)
            try await node.write(batch)
            #expect(try await parts.get("bolt") == Part(note: nil))
        }
    }

    @Test("It leaves equal values alone, and changes a counter only with a version")
    func counters() async throws {
        let parts = try node.collection("parts", of: Part.self)
        try await node.run {
            try await parts.put(Part())
            try await parts.update("bolt") { $0.stock -= 20 }
            let version = try await parts.entry("bolt")?.version
            #expect(try await failure { try await parts.put(Part(name: "Screw")) }.code == .versionRequired)
            var batch = Node.Batch()
            try batch.put(Part(), in: parts)
            let error = try await failure { try await node.write(batch) }
            #expect(error.code == .versionRequired && error.batchIndex == 0)
            try await parts.put(Part(stock: 80))
            #expect(try await parts.entry("bolt")?.version == version)
            #expect(try await parts.put(Part(), ifVersion: version) == Part())
        }
    }

    @Test("Its times are obeyed, equal or refused")
    func times() async throws {
        let carts = try node.collection("carts", of: Cart.self)
        let end = Date(timeIntervalSince1970: 4_000_000_000)
        try await node.run {
            var cart = try await carts.put(Cart(), expires: .after(.seconds(86_400)))
            cart.note = "edited"
            #expect(try await carts.put(cart) == cart)
            #expect(try await carts.put(Cart(expiresAt: end)).expiresAt == end)
            let error = try await failure { try await carts.put(Cart(createdAt: end, expiresAt: cart.expiresAt)) }
            #expect(error.code == .invalid && error.faults.map(\.field) == ["created_at", "expires_at"])
        }
    }
}
