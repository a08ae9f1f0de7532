import ACSTestSupport
import Foundation
import Testing

@Suite("The manual's procedures for data", .serialized, .timeLimit(.minutes(5)))
struct ManualDataTests {
    @Test(
        "backup, verify, restore and export warn and end with 3 on a node that reaches no other replica, or is not synced"
    )
    func warnings() async throws {
        let cluster = try await TestCluster.serving(["a"], count: 2)
        let (directory, url) = (cluster.directory, cluster[0].client.urlOption)
        let page = try Procedure(.backup, in: cluster)
        for words in ["backup", "verify"] { #expect(try !page.run(words).contains("arning")) }
        page.finish()

        func warns(_ name: String, _ reason: String) throws {
            let lines = [
                ("backup \(name).db \(url)", 3), ("export \(name).jsonl \(url)", 3), ("verify \(name).db", 3),
                ("restore \(name).db \(name)-restored.db", 3), ("export \(name)-saved.jsonl --from \(name).db", 3),
            ]
            for (line, status) in lines {
                let output = try directory.command(line + " --json", status: Int32(status))
                #expect(output.contains(try Regex(#""warning":"the \w+ may lack writes: the node \#(reason)"#)))
                #expect(output.contains(try Regex(#"\nWarning: the \w+ may lack writes: the node \#(reason)"#)))
            }
        }
        try cluster.stop(1)
        try await cluster.eventually("node-2 is down") { try await cluster[0].info().collection.held_up_by.count == 1 }
        try warns("cut", "reached none")
        #expect(
            try String(contentsOf: directory.appendingPathComponent("cut.jsonl"), encoding: .utf8).contains("first"))

        try directory.command("evict node-2 \(url)")
        try await cluster.have(["a"])
        try directory.command("backup only.db \(url)")

        // The seed that is left holds its port, and does not answer.
        try await cluster.start([1])
        try cluster.stop(0)
        try cluster.process(1).signal(SIGSTOP)
        try cluster.removeDatabase(0)
        try await cluster.start([0])
        try warns("empty", "was not synced")
    }

    @Test("undelete keeps later writes, before and after a collection, while a member is down")
    func undelete() async throws {
        let todos = ["edited", "other", "shopping-1", "shopping-2"]
        let cluster = try await TestCluster.serving(todos, transport: "zmq")
        try await cluster[0].update("shopping-1", ["completed": true])
        let before = try #require(try await cluster[0].todo("shopping-1"))
        try cluster.backUp()
        try await cluster[0].update("edited", ["todo": "today"])
        try await cluster[0].create("today", "today")
        try await cluster.deleteAndCollect(["shopping-1", "other"])
        try cluster.stop(2)
        try await cluster[0].delete("shopping-2")
        try await cluster.have(["edited", "today"])
        #expect(try await cluster[1].info().collection.tombstones == 1)

        let page = try Procedure(.undelete, in: cluster)
        #expect(try page.run("grep", on: 1).contains("Created 2 todos"))
        try await cluster.have(["edited", "shopping-1", "shopping-2", "today"])
        #expect(try page.run("monday.db | auto-cluster-sync import").contains("Created 1 todo,"))
        page.finish()
        try await cluster.start([2])
        try await cluster.have(todos + ["today"])
        let after = try await cluster[2].todo("shopping-1")
        #expect(after?.completed == true && after?.created_at == before.created_at)
        #expect(try await cluster[2].todo("edited")?.todo == "today")

        try cluster.directory.command("export --from monday.db \(cluster[0].client.urlOption)", status: 2)
        try FileDamage.flip("first", in: cluster.directory.path + "/monday.db")
        for file in ["monday.db", "missing.db", "node-1.yaml"] {
            try cluster.directory.command("export --from \(file)", status: 1)
        }
    }

    @Test("a restored node gets later writes, and an adopted copy runs beside its original")
    func restoring() async throws {
        let cluster = try await TestCluster.serving(["kept", "deleted"], count: 4, running: 2)
        try cluster.backUp()
        try await cluster.deleteAndCollect(["deleted"])
        try await cluster[0].create("later", "x")
        let (restoring, copies) = (try Procedure(.restoring, in: cluster), try Procedure(.copies, in: cluster))
        try restoring.run("restore", on: 2)
        try cluster.stop(1)
        try cluster.copyFile("node-2.db", to: "node-4.db")
        try copies.run("adopt", on: 3)
        try await cluster.start(1...3)
        try await cluster.have(["kept", "later"])
        #expect(try await cluster[2].info().collection.rescued == 1)
        for page in [restoring, copies] { page.finish() }
    }

    @Test(
        "after going back in time an old database stays apart under the new name; detached, it removes no todo",
        arguments: zip(["udp", "zmq"], [true, false]))
    func goingBack(transport: String, isCollected: Bool) async throws {
        let cluster = try await TestCluster.serving(["a", "b"], transport: transport)
        try cluster.backUp()
        if isCollected {
            try await cluster.deleteAndCollect(["a", "b"])
        } else {
            try cluster.stop(1)
            for key in ["a", "b"] { try await cluster[0].delete(key) }
        }
        try await cluster[0].create("since", "x")
        try await cluster.have(["since"])

        let (back, merging) = (try Procedure(.goingBack, in: cluster), try Procedure(.merging, in: cluster))
        try cluster.stop(cluster.running)
        for index in 0...1 { try cluster.removeDatabase(index) }
        try cluster.setClusterName("monday", of: 0...2)
        try back.run("restore")
        try await cluster.start([0])
        try await cluster.start([1])
        try await cluster.have(["a", "b"])

        try await cluster.startApart(2, cause: "went back in time", remedy: "detach")
        try await cluster.ready(2)
        #expect(try await cluster.keys(of: 2) == ["since"])
        try await cluster.have(["a", "b"], on: [0, 1])
        try cluster.stop(2)
        #expect(try merging.run("detach", on: 2).contains("removes no todo"))
        try await cluster.start([2])
        try await cluster.have(["a", "b", "since"])
        for page in [back, merging] { page.finish() }
    }

    @Test("after a restamping a file that was left out and an earlier backup stay apart until they are restamped")
    func wrongClock() async throws {
        let cluster = try await TestCluster.serving(["collected", "deleted", "edited"], count: 4, running: 3)
        try await cluster.deleteAndCollect(["collected"])
        try cluster.backUp()
        try cluster.stop(2)
        try await cluster[0].create("later", "x")
        try await cluster[0].update("edited", ["todo": "second"])
        try await cluster[0].delete("deleted")
        try await cluster.have(["edited", "later"])

        let page = try Procedure(.wrongClock, in: cluster)
        let time = ISO8601DateFormatter().string(from: Date(timeIntervalSinceNow: -25 * 3_600))
        func restamp(_ file: String) throws {
            try page.run("--restamp") {
                $0.replacing(/--at \S+/, with: "--at \(time)").replacing("node-1.db", with: file)
            }
        }
        #expect(try page.run("clock").contains("0 of 3 rows"))
        try cluster.stop(0...1)
        for file in ["node-1.db", "node-2.db"] { try restamp(file) }
        try await cluster.start(0...1)

        try Procedure(.restoring, in: cluster).run("restore", on: 3)
        for index in 2...3 { try await cluster.startApart(index, cause: "restamped", remedy: "clock --restamp") }
        for index in 0...1 { #expect(try await cluster.keys(of: index) == ["edited", "later"]) }
        try cluster.stop(2...3)
        try cluster.removeDatabase(3)
        for file in ["node-3.db", "monday.db"] { try restamp(file) }
        try Procedure(.restoring, in: cluster).run("restore", on: 3)
        try await cluster.start(2...3)
        try await cluster.have(["edited", "later"])
        #expect(try await cluster[3].todo("edited")?.todo == "second")
        page.finish()
    }

    @Test("a backup starts as staging, and export and import carry later todos there")
    func staging() async throws {
        let cluster = try await TestCluster.serving(["common"], count: 4, running: 2)
        try cluster.backUp()
        for index in 2...3 { try cluster.configure(index, seeds: [2, 3]) }
        try cluster.setClusterName("staging", of: 2...3)
        try Procedure(.restoring, in: cluster).run("restore", on: 2)
        try await cluster.start(2...3)
        try await cluster[0].create("later", "x")
        try await cluster[3].create("of staging", "x")
        try await cluster.have(["common", "of staging"], on: [2, 3])
        let page = try Procedure(.export, in: cluster)
        try page.run("export")
        try page.run("import", on: 2)
        page.finish()
        try await cluster.have(["common", "later", "of staging"], on: [2, 3])
        try await cluster.have(["common", "later"], on: [0, 1])
    }

    @Test("a vacuumed file is sound and stays in its cluster; a damaged one is found, and its node starts empty")
    func files() async throws {
        let cluster = try await TestCluster.serving(["a", "b"], count: 2)
        let (deleted, damage) = (try Procedure(.deleted, in: cluster), try Procedure(.damage, in: cluster))
        try cluster.stop(1)
        try deleted.run("VACUUM", on: 1)
        try damage.run("check", on: 1)
        try await cluster.start([1])
        try await cluster.have(["a", "b"])
        try cluster.stop(1)
        try FileDamage.destroyPage(with: "first", in: cluster.directory.path + "/node-2.db")
        try damage.run("check", on: 1, status: 1)
        try cluster.removeDatabase(1)
        try await cluster.start([1])
        try await cluster.have(["a", "b"])
        for page in [deleted, damage] { page.finish() }
    }
}

extension TestCluster {
    func copyFile(_ name: String, to other: String) throws {
        try FileManager.default.copyItem(
            at: directory.appendingPathComponent(name), to: directory.appendingPathComponent(other))
    }
}
