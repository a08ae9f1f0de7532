import AutoClusterSyncHummingbird
import AutoClusterSyncNode
import Foundation
import Hummingbird
import Logging
import ServiceLifecycle
import Testing
import TransportKit
import TransportUDP
import UnixSignals

/// Programs that follow docs/swift.md keep compiling. The page's first two blocks are whole files, and have tests of their own.
@Suite("The snippets of the library's manual")
struct ManualSnippetTests {
    @Test("This file has each line of the snippets, so the build has compiled them")
    func lines() throws {
        let file = URL(fileURLWithPath: #filePath)
        let manual = try String(
            contentsOf: file.appending(path: "../../../docs/swift.md").standardized, encoding: .utf8)
        let compiled = try String(contentsOf: file, encoding: .utf8).filter { !$0.isWhitespace }
        let blocks = manual.components(separatedBy: "```swift\n").dropFirst(3).map {
            $0.components(separatedBy: "```")[0]
        }
        try #require(!blocks.isEmpty)
        for line in blocks.joined().split(separator: "\n") {
            #expect(compiled.contains(String(line).filter { !$0.isWhitespace }), "\(line)")
        }
    }
}

private struct Product: Codable {
    var id: String
    var stock: Int
}

private func service(clusterKey: String, server: any Service, logger: Logger) async throws {
    var configuration = Node.Configuration(file: "node.yaml")  // or yaml:, or name:databasePath:…
    configuration.settings["cluster.encrypt_key"] = clusterKey
    configuration.collections["products"] = Node.Declaration(
        fields: ["name": .string(required: true), "price": .integer(minimum: 0)], indexes: [["price"]])
    let node = try Node(configuration, transports: [.udp], logger: logger)
    try await ServiceGroup(services: [node, server], gracefulShutdownSignals: [.sigterm], logger: logger).run()
}

private func records(
    products: RecordCollection<Product>, tea: Product, sale: Product, node: Node, otherNode: Node
) async throws {
    guard let entry = try await products.entry("tea") else { return }
    let cheap = products.records(where: [.less("price", 500)], sortedBy: [.descending("price")])
    try await products.put(tea, ifVersion: entry.version, concern: .majority)
    try await products.withIdempotencyKey(sale.id).update("tea") { $0.stock -= 2 }  // a counter: sends the difference
    try await otherNode.wait(for: node.syncToken())
    let mayBeStale = !node.missingReplicas.isEmpty  // the node is cut off, or not synced
    _ = (cheap, mayBeStale)
}

private func routes(configuration: inout Node.Configuration) async throws {
    configuration.collections["sessions"] = .persist(concern: .majority)
    let node = try Node(configuration, transports: [.udp])
    let sessions = try NodePersistDriver(node)
    let router = Router(context: AddressRequestContext.self)
    try router.addRoutes(of: node)  // or at: "/data"
    try await Application(router: router, services: [node]).runService()
    _ = sessions
}
