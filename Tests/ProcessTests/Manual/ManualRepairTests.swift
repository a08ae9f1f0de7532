import ACSTestSupport
import Foundation
import Testing

@Suite("The manual's repairs", .serialized, .timeLimit(.minutes(5)))
struct ManualRepairTests {
    /// node-1 runs on a snapshot, and has collected a delete apart from node-2, which keeps the forgotten todo.
    private func disputing() async throws -> TestCluster {
        let cluster = try await TestCluster.serving(["old"], count: 2)
        try cluster.stop(0)
        try cluster.copyFile("node-1.db", to: "snapshot.db")
        try await cluster.start([0])
        try await cluster[0].create("forgotten", "x")
        try await cluster.have(["forgotten", "old"])
        try cluster.stop(0...1)
        try cluster.removeDatabase(0)
        try cluster.copyFile("snapshot.db", to: "node-1.db")
        try await cluster.start([0])
        try cluster.directory.command("evict node-2 \(cluster[0].client.urlOption)")
        for key in ["new", "short"] { try await cluster[0].create(key, "x") }
        try await cluster.deleteAndCollect(["short"])
        try await cluster.start([1])
        try await cluster.eventually("node-2 keeps its todo, and says so") {
            try await cluster.keys(of: 1) == ["forgotten", "new", "old"]
                && cluster.process(1).hasLogged("records or todos that a peer takes for deleted")
        }
        return cluster
    }

    @Test("a disputed floor ends when the node from the snapshot starts empty, and no todo is lost")
    func peerFromSnapshot() async throws {
        let cluster = try await disputing()
        try cluster.stop(0)
        try cluster.removeDatabase(0)
        try await cluster.start([0])
        try await cluster.have(["forgotten", "new", "old"])
    }

    @Test("a disputed floor ends when the peer evicts the node that logs, which rescues its todo")
    func reallyDeleted() async throws {
        let cluster = try await disputing()
        let page = try Procedure(.disputed, in: cluster)
        try page.run("evict")
        page.finish()
        try await cluster.have(["new", "old"])
        #expect(try await cluster[1].info().collection.rescued == 1)
    }

    @Test("a node whose database is replaced gets all todos back")
    func replacingDatabase() async throws {
        let cluster = try await TestCluster.serving(["a", "flipped"], count: 2)
        let page = try Procedure(.replacingDatabase, in: cluster)
        try cluster.stop(0)
        let file: URL = cluster.directory.appendingPathComponent("node-1.db")
        try Data([UInt8](Data(contentsOf: file)).replacing(Array("flipped".utf8), with: Array("flopped".utf8)))
            .write(to: file)
        try page.run("mkdir")
        try page.run("restore", status: 3)
        try cluster.start(0)
        try page.run("probe")
        page.finish()
        #expect(try await cluster.keys(of: 0) == ["a", "flipped"])
    }

    @Test("a node whose log was emptied gets its latest writes back after a restart")
    func emptiedLog() async throws {
        let cluster = try await TestCluster.serving(["a", "b"], count: 2)
        try #require(truncate(cluster.directory.path + "/node-1.db-wal", 0) == 0)
        try cluster.stop(0)
        try await cluster.start([0])
        try await cluster.have(["a", "b"])
    }

    @Test("the files of 0.1.0 start as one cluster after a stop of all nodes")
    func firstRelease() async throws {
        let cluster = try TestCluster(2, transport: "udp", seeds: { _ in [0, 1] }, joinTimeout: 1)
        let files = Procedure.repository.appendingPathComponent("Tests/Releases/0.1.0")
        for (name, target) in [
            ("stopped.db", "node-1.db"), ("killed.db", "node-2.db"), ("killed.db-wal", "node-2.db-wal"),
        ] {
            try FileManager.default.copyItem(
                at: files.appendingPathComponent(name), to: cluster.directory.appendingPathComponent(target))
        }
        struct Expected: Decodable { var todos: [Todo] }
        let data = try Data(contentsOf: files.appendingPathComponent("expected.json"))
        // Both files are of one node.
        try cluster.directory.command("adopt node-2.db")
        try await cluster.start(0...1)
        let page = try Procedure(.newVersion, in: cluster)
        for index in 0...1 { try page.run("probe", on: index) }
        try await cluster.have(JSONDecoder().decode(Expected.self, from: data).todos.map(\.extern_id))
    }
}
