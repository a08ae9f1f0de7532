import ACSTestSupport
import AutoClusterSyncNode
import Foundation
import Testing
import TransportKit
import TransportUDP

@Suite("Backups, eviction and keys in the library", .timeLimit(.minutes(5)))
struct AdministrationTests {
    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    private func refuses(
        _ code: NodeError.Code, sourceLocation: SourceLocation = #_sourceLocation, _ body: () async throws -> Void
    ) async {
        let error = try? await failure(sourceLocation: sourceLocation, body)
        #expect(error?.code == code, sourceLocation: sourceLocation)
    }

    @Test("A backup has the acknowledged writes, replaces no file, and leaves none behind after a failure")
    func backup() async throws {
        let path = "\(nodes.folder)/copy.db"
        try await nodes.withItems { items, node in
            try await items.put(Item(id: "before"))
            async let other = node.backup(to: path + "2")
            let backup = try await node.backup(to: path)
            #expect(await backup.fingerprint == node.status.fingerprint && backup.warning == nil)
            let second = try await other
            #expect(second == backup)
            try await items.put(Item(id: "after"))
            for (target, cause) in [(path, "exists"), ("\(nodes.folder)/missing/copy.db", "No such file")] {
                let error = try await failure { try await node.backup(to: target) }
                #expect(error.code == .storage && error.description.contains(cause))
            }
        }
        let files = try FileManager.default.contentsOfDirectory(atPath: nodes.folder)
        #expect(files.filter { $0.contains("copy") || $0.contains("backup") }.sorted() == ["copy.db", "copy.db2"])
        let restored = try Node(.init(databasePath: path, collections: Item.collections), logger: TestNodes.quiet)
        let ids = try await restored.run {
            try await restored.collection("items", of: Item.self).records().collect().map(\.id)
        }
        #expect(ids == ["before"])
        await refuses(.notReady) { try await restored.backup(to: path + "3") }
    }

    @Test("After an eviction, a write concern waits for the lost replica no longer")
    func evict() async throws {
        let (a, b) = (try nodes.member(1, of: 1), try nodes.member(2, of: 1))
        let items = try a.collection("items", of: Item.self)
        try await a.run {
            try await b.run {
                try await eventually("two replicas") {
                    try await items.put(Item(id: "a"), concern: .replicas(2)).id == "a"
                }
                for (name, code) in [("n1", .refused), ("n2", NodeError.Code.refused), ("n3", .notFound)] {
                    await refuses(code) { try await a.evict(name) }
                }
            }
            try await eventually("a knows that b has left") { await a.status.members.last?.state == .left }
            await refuses(.tooFewReplicas) { try await items.put(Item(id: "b"), concern: .all) }
            try await a.evict("n2")
            try await items.put(Item(id: "c"), concern: .all)
        }
    }

    @Test("A node that leaves hands its writes over, and serves no more; the last one cannot leave")
    func leave() async throws {
        let (a, b) = (try nodes.member(1, of: 1), try nodes.member(2, of: 1))
        let items = try [a, b].map { try $0.collection("items", of: Item.self) }
        try await a.run {
            try await b.run {
                try await eventually("b is synced") { await b.status.isSynced }
                try await items[1].put(Item(id: "a"))
                try await b.leave()
                #expect(try await items[0].get("a") != nil)
                await refuses(.notReady) { try await items[1].put(Item(id: "b")) }
            }
            try await items[0].put(Item(id: "c"), concern: .all)
            try await eventually("a knows that b has left") { await a.status.members.last?.state != .alive }
            await refuses(.refused) { try await a.leave() }
            try await items[0].put(Item(id: "d"))
        }
    }

    @Test("A key is rotated in three steps, and the cluster goes on")
    func keys() async throws {
        let (old, new) = (
            Data(repeating: 1, count: 32).base64EncodedString(), Data(repeating: 2, count: 32).base64EncodedString()
        )
        // The transport in memory has no keys.
        func member(_ name: String, seeds: [String]) throws -> Node {
            var configuration = Node.Configuration(
                name: name, databasePath: "\(nodes.folder)/\(name).db", bindAddress: "127.0.0.1:0", seeds: seeds,
                collections: Item.collections)
            configuration.settings["cluster.encrypt_key"] = old
            return try Node(configuration, transports: [.udp], logger: TestNodes.quiet)
        }
        let a = try member("a", seeds: [])
        try await a.run {
            let b = try member("b", seeds: await a.status.members.map(\.address))
            try await b.run {
                try await eventually("both are synced") {
                    await a.status.members.count == 2 ? await b.status.isSynced : false
                }
                let first = try #require(try await a.keys().members.first?.keys?.first)
                await refuses(.invalid) { _ = try await a.addKey("short") }
                let second = try #require(try await a.addKey(new).key)
                await refuses(.refused) { _ = try await a.removeKey(named: first) }
                #expect(try await b.useKey(named: second).isComplete)
                #expect(try await a.removeKey(named: first).members.map(\.keys) == [[second], [second]])
                try await a.collection("items", of: Item.self).put(Item(id: "a"), concern: .replicas(2))
            }
            await refuses(.notReady) { _ = try await b.keys() }
            await refuses(.notReady) { try await b.leave() }
        }
        try await nodes.withItems { _, node in
            await refuses(.refused) { _ = try await node.keys() }
        }
    }
}
