import AutoClusterSyncNode
import Foundation
import Logging
import ServiceLifecycle
import Store
import TestSupport
import Testing
import Transport
import TransportInMemory
import TransportKit

/// Nodes without their program: real stores, and a network within this process.
@Suite("Two nodes in one process", .timeLimit(.minutes(2)))
final class TwoNodesTests {
    private struct Runner: Service {
        let node: Node

        func run() async throws { try await node.run() }
    }

    private let network = InMemoryNetwork()
    private let folder = FileManager.default.temporaryDirectory.appendingPathComponent("nodes-\(UUID())")
    private let logger = Logger(label: "node") { _ in SwiftLogNoOpLogHandler() }

    init() throws { try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(at: folder) }

    /// The node at port 1 founds the cluster.
    private func node(_ name: String, port: UInt16) -> Node {
        var database = NodeSettings.Database()
        database.path = folder.appendingPathComponent("\(name).db").path
        var cluster = NodeSettings.Cluster(
            transport: TransportPlugin(kind: "memory") { [network] settings throws(TransportError) in
                try network.bind(settings.bindAddress)
            })
        cluster.bindAddress = HostAndPort(host: "127.0.0.1", port: port)
        cluster.seeds = [HostAndPort(host: "127.0.0.1", port: 1)]
        cluster.isBootstrap = port == 1
        return Node(NodeSettings(name: name, database: database, cluster: cluster), logger: logger)
    }

    /// Starts `node`, runs `body` once it is ready, and stops it.
    private func with(_ node: Node, _ body: (Store) async throws -> Void) async throws {
        let group = ServiceGroup(services: [Runner(node: node)], logger: logger)
        async let running: Void = group.run()
        try await eventually("the node is ready", showing: "\(node.readiness)") { node.readiness == .ready }
        try await body(try #require(node.store))
        await group.triggerGracefulShutdown()
        try await running
        await node.close()
    }

    @Test("Writes replicate both ways, and a node that starts again catches up while the other one runs on")
    func replication() async throws {
        try await with(node("a", port: 1)) { a in
            try await with(node("b", port: 2)) { b in
                _ = try await a.create(externID: "1", text: "from a", isCompleted: false)
                try await eventually("b has a's write") { try await b.todo(externID: "1")?.text == "from a" }
                _ = try await b.create(externID: "2", text: "from b", isCompleted: false)
                try await eventually("a has b's write") { try await a.todo(externID: "2")?.text == "from b" }
            }
            _ = try await a.create(externID: "3", text: "while b is down", isCompleted: false)
            try await with(node("b", port: 2)) { b in
                try await eventually("b has all three") { b.todoCount == 3 && b.summary == a.summary }
            }
        }
    }

    @Test("A node whose address is taken fails with one sentence, and creates no file")
    func addressInUse() async throws {
        try await with(node("a", port: 1)) { _ in
            let second = node("b", port: 1)
            let error = await #expect(throws: StartError.self) { try await second.run() }
            #expect(error?.description == "cannot listen for the cluster on 127.0.0.1:1: the address is already in use")
            #expect(second.readiness == .starting && !second.isServing)
            #expect(!FileManager.default.fileExists(atPath: folder.appendingPathComponent("b.db").path))
        }
    }
}
