import ACSTestSupport
import Foundation
import Testing

@Suite("A disk that hangs", .serialized, .timeLimit(.minutes(5)))
struct HangingDiskTests {
    private let cluster: TestCluster
    private let disk: HangingDisk

    init() async throws {
        cluster = try TestCluster(3, transport: Transports.all[0])
        disk = try HangingDisk(in: cluster.directory)
        cluster.launchers[0] = disk.launcher
        try await cluster.startAll()
        try await cluster.founded(0..<3)
    }

    @Test("writes that wait behind a short hang lose against their repetitions, although their connections stay open")
    func shortHang() async throws {
        for key in ["edited", "deleted"] { try await cluster[0].create(key, "first") }
        try await cluster.converged(count: 2)
        try disk.hang()
        try await cluster[1].create("other", "its merge hangs on node-1")
        try await cluster.eventually("a commit of node-1 hangs") { disk.isHolding }

        let client = cluster[0].client
        let requests: [(method: String, path: String, body: String?)] = [
            ("POST", "/todos", #"{"extern_id":"created","todo":"draft"}"#),
            ("PUT", "/todos/by-extern-id/edited", #"{"todo":"second"}"#),
            ("DELETE", "/todos/by-extern-id/deleted", nil),
            ("POST", "/admin/import", #"{"todos":[{"extern_id":"imported","todo":"draft"}]}"#),
        ]
        let givenUp = requests.map { request in
            Task { try await client.send(request.method, request.path, request.body).status }
        }
        try await cluster.eventually("the writes wait on node-1") {
            try await cluster[0].scrape().sum("acs_store_waiting_writes") >= Double(requests.count)
        }
        for request in requests {
            #expect(try await cluster[1].client.send(request.method, request.path, request.body).status < 300)
        }
        try await cluster[1].create("deleted", "draft")
        let keys = ["created", "edited", "deleted", "imported"]
        for key in keys { try await cluster[1].update(key, ["todo": "final", "completed": true]) }
        try disk.release()
        for request in givenUp { _ = try await request.value }

        try await cluster.converged()
        for key in keys {
            let todo = try await cluster[0].todo(key)
            #expect(todo?.todo == "final" && todo?.completed == true, "\(key): \(String(describing: todo))")
        }
    }

    @Test("a long hang fails writes and readiness, and the node names its disk and not its peers")
    func longHang() async throws {
        try disk.hang()
        let answer = try await cluster[0].client.create("begun", "draft")
        #expect(answer.isProblem(503) && answer.text.contains("disk"), "\(answer)")
        #expect(try await cluster[0].client.create("refused").isProblem(503))
        let readiness = try await cluster[0].client.get("/health/ready")
        #expect(readiness.isProblem(503) && readiness.text.contains("the disk"), "\(readiness)")
        #expect(try await cluster[0].client.get("/health/live").status == 200)
        #expect(try await cluster[0].todos().isEmpty)
        try await cluster[1].create("begun", "final")

        try await cluster.eventually("node-1 blames its store") {
            let scrape = try await cluster[0].scrape()
            #expect(scrape[#"acs_replication_obstacles{cause="no_answer"}"#] == 0)
            return scrape[#"acs_replication_obstacles{cause="store"}"#] == 2
        }
        #expect(try await cluster[0].scrape()[#"acs_store_disk_fault{cause="hanging"}"#] == 1)
        let status = try cluster.directory.command("status \(cluster[0].client.urlOption)")
        #expect(status.contains("not ready: the disk does not answer") && !status.contains("equal"), "\(status)")
        #expect(try cluster.process(0).hasLogged("The disk does not answer"))
        for index in 0...2 { #expect(try !cluster.process(index).hasLogged("cannot be reached")) }
        for index in 1...2 { #expect(try await cluster[index].info().synced) }

        try disk.release()
        try await cluster.ready(0)
        try await cluster[0].create("after", "x")
        try await cluster.converged(count: 2)
        #expect(try await cluster[0].todo("begun")?.todo == "final")
        #expect(try await cluster[0].scrape().sum("acs_store_disk_fault") == 0)
    }
}
