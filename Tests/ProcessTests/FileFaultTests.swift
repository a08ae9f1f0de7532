import ACSTestSupport
import Foundation
import Testing

/// The files of a running node are damaged or taken away. The node stays a member, and needs no restart.
@Suite("Files that change under a node", .serialized, .needsNamespaces)
struct FileFaultTests {
    private let disk: TestDisk
    private let text = "the text as it was"
    private var path: String { disk.path(of: "node-1.db") }

    init() throws { disk = try TestDisk(.tmpfs) }

    /// Two nodes with one todo and one record. The first node has them in its database file, not in the log.
    private func start(_ transport: String) async throws -> TestCluster {
        let cluster = try TestCluster(2, transport: transport, disks: [0: disk])
        try cluster.addRecordLoad()
        try await cluster.startAll()
        try await cluster.write("old", text, on: 0)
        try cluster.stop(0)
        try cluster.start(0)
        try await cluster.settled()
        try await cluster.converged(count: 1)
        return cluster
    }

    private func counts(_ metric: String, atLeast count: Int = 1, _ cluster: TestCluster) async throws {
        try await cluster.eventually(metric) { try await cluster[0].scrape()[metric] ?? 0 >= Double(count) }
    }

    @Test(
        "the scrub finds a flipped bit that no request meets, and a peer's copy replaces the row",
        arguments: Transports.all)
    func flippedBit(transport: String) async throws {
        let cluster = try await start(transport)
        try FileDamage.flip(text, in: path)
        try await counts(#"acs_store_outside_changes_total{kind="damaged"}"#, cluster)
        try await cluster.converged(count: 1)
        #expect(try await cluster[0].todo("old")?.todo == text)
        #expect(try await cluster[0].scrape()["acs_store_scrub_mismatches_total"] == 1)
    }

    @Test("a corrupt page makes writes answer 503 until the page is whole again", arguments: Transports.all)
    func corruptPage(transport: String) async throws {
        let cluster = try await start(transport)
        let damage = try FileDamage.destroyPage(with: text, in: path)
        try await counts("acs_store_scrub_mismatches_total", cluster)
        #expect(try await cluster[0].client.create("refused").isProblem(503))
        #expect(try await cluster[0].todo("missing") == nil)
        try await cluster.write("meanwhile", on: 1)
        try await cluster.allReady()
        try damage.undo()
        try await cluster.write("after", on: 0)
        try await cluster.converged(count: 3)
    }

    @Test("removed files are written anew, and a crash afterwards loses nothing", arguments: Transports.all)
    func removed(transport: String) async throws {
        let cluster = try await start(transport)
        try FileManager.default.removeItem(atPath: path + "-wal")
        try await counts("acs_store_recovered_files_total", cluster)
        try await cluster.write("first", on: 0)

        // The node must not recover one file while the others are still being removed.
        try cluster.process(0).signal(SIGSTOP)
        for suffix in ["", "-wal", "-shm", "-lock"] { try FileManager.default.removeItem(atPath: path + suffix) }
        try cluster.process(0).signal(SIGCONT)
        try await cluster.write("meanwhile", on: 1)
        #expect(try await cluster[0].todo("first") != nil)
        try await counts("acs_store_recovered_files_total", atLeast: 2, cluster)
        try await cluster.write("second", on: 0)
        try await cluster.converged(count: 4)

        for index in 0...1 { cluster.crash(index) }
        try cluster.start(0)
        try await cluster.eventually("the file has all todos") { try await cluster[0].info().todo_count == 4 }
        try await cluster.ready(0)
        try await cluster.checkRecordLoad()
    }

    @Test("a backup does not take the reserve of a disk, and an export needs no room")
    func tightDisk() async throws {
        let cluster = try await start(Transports.all[0])
        // The copy would fit into this, but not beside the least reserve.
        try disk.fill(leavingKilobytes: 1_024)
        #expect(try await cluster[0].client.send("POST", "/admin/backup").isProblem(507))
        #expect(try await cluster[0].client.get("/admin/export").text.contains(text))
    }

    @Test("a renamed database makes writes answer 503 until it is back", arguments: Transports.all)
    func renamed(transport: String) async throws {
        let cluster = try await start(transport)
        try #require(rename(path, path + ".away") == 0)
        #expect(try await cluster[0].client.create("refused").isProblem(503))
        #expect(try await cluster[0].todo("old")?.todo == text)
        try #require(rename(path + ".away", path) == 0)
        try await cluster.write("after", on: 0)
        try await cluster.converged(count: 2)
    }
}
