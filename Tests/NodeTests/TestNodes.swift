import AutoClusterSyncNode
import Foundation
import Logging
import Testing
import TransportInMemory
import TransportKit

/// Makes nodes through the public API alone, with files in a folder of their own.
final class TestNodes: Sendable {
    static let quiet = Logger(label: "node") { _ in SwiftLogNoOpLogHandler() }

    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("nodes-\(UUID())").path
    private let network = InMemoryNetwork()

    init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    func alone(_ collections: [String: Node.Declaration]) throws -> Node {
        try Node(.init(databasePath: "\(folder)/alone.db", collections: collections), logger: Self.quiet)
    }

    /// Node `number` of a cluster of `size`.
    func member(
        _ number: Int, of size: Int, _ collections: [String: Node.Declaration] = Item.collections,
        file: String? = nil
    ) throws -> Node {
        let configuration = Node.Configuration(
            name: "n\(number)", databasePath: "\(folder)/\(file ?? "n\(number)").db",
            bindAddress: "127.0.0.1:\(number)", seeds: (1...size).map { "127.0.0.1:\($0)" }, collections: collections)
        return try Node(configuration, transports: [.inMemory(network)], logger: Self.quiet)
    }

    /// Runs a node that stands alone, with the collection of `Item`.
    func withItems(_ body: (RecordCollection<Item>, Node) async throws -> Void) async throws {
        let node = try alone(Item.collections)
        try await node.run { try await body(node.collection("items"), node) }
    }
}

struct Item: Codable, Equatable {
    static let collections: [String: Node.Declaration] = [
        "items": Node.Declaration(
            fields: [
                "name": .string(required: true, length: 1...20), "price": .integer(minimum: 0),
                "status": .string(default: "live", oneOf: ["draft", "live"]),
            ], indexes: [["price"]], expires: .never)
    ]

    var id: String?
    var name = "Tea"
    var price: Int?
    var status: String? = "live"
}

/// The error of a call that must fail.
func failure(sourceLocation: SourceLocation = #_sourceLocation, _ body: () async throws -> Void) async throws
    -> NodeError
{
    try await #require(throws: NodeError.self, sourceLocation: sourceLocation) { try await body() }
}
