import ACSTestSupport
import Foundation
import Testing

@Suite("Collection of tombstones, and members that go and come back", .timeLimit(.minutes(5)))
struct GarbageCollectionTests {
    @Test(
        "a member that is down holds collection up until it is evicted, and comes back as a guest",
        arguments: Transports.all)
    func evict(transport: String) async throws {
        let cluster = try await TestCluster.collecting(transport, todos: ["kept", "deleted", "wanted"])
        let (directory, first, third) = (cluster.directory, cluster[0].client.urlOption, cluster[2].client.urlOption)
        for name in ["node-3", "node-1", "nobody"] { try directory.command("evict \(name) \(first)", status: 1) }
        try cluster.stop(2)
        try cluster.database(2).run("INSERT INTO todos (extern_id, todo) VALUES ('its own', 'x')")
        for key in ["deleted", "wanted"] { try await cluster[0].delete(key) }
        try await cluster.eventually("the log names the member") {
            try cluster.process(0).hasLogged("Tombstones wait", "node-3", "since=")
        }
        let waiting = try await cluster[0].info().collection
        #expect(waiting.tombstones == 2 && waiting.held_up_by.map { $0["name"] } == ["node-3"])
        #expect(try await cluster[0].scrape().sum("acs_replication_holdup_start_time_seconds") > 0)

        try directory.command("evict node-3 \(first)")
        try await cluster.collected(count: 1, roster: ["node-1", "node-2"])
        try cluster.start(2)
        try await cluster.ready(2)
        #expect(try await cluster[2].todo("deleted") == nil)
        try await cluster.collected(count: 2, roster: ["node-1", "node-2", "node-3"])

        #expect(try await cluster[2].info().collection.rescued == 2)
        #expect(try directory.command("rescued list \(third)").split(separator: "\n").count == 2)
        try directory.command("leave \(third)", status: 1)
        try directory.command("rescued drop \(third)", status: 2)
        try directory.command("rescued restore kept \(third)", status: 1)
        try directory.command("rescued restore wanted \(third)")
        #expect(try directory.command("rescued drop --all --json \(third)") == "{\"count\":1,\"remaining\":0}\n")
        try await cluster.converged(count: 3)
    }

    @Test(
        "a node leaves for good, another expires, and a restored backup brings nothing back", arguments: Transports.all)
    func leave(transport: String) async throws {
        let cluster = try await TestCluster.collecting(transport, todos: ["kept", "deleted"], retention: "2")
        try cluster.directory.command("backup saved.db \(cluster[0].client.urlOption)")
        try cluster.stop(1)
        try await cluster.collected(count: 2, roster: ["node-1", "node-3"])
        try await cluster[2].delete("deleted")
        try cluster.directory.command("leave \(cluster[2].client.urlOption)")
        #expect(try await cluster[0].info().collection.roster == ["node-1"])
        #expect(try cluster.process(2).waitForExit() == NodeProcess.Exit(status: 0, wasSignal: false))
        try await cluster.collected(count: 1, roster: ["node-1"])
        try cluster.directory.command("leave \(cluster[0].client.urlOption)", status: 1)

        try cluster.removeDatabase(2)
        try cluster.directory.command("restore saved.db node-3.db")
        try cluster.start(2)
        try await cluster.ready(2)
        #expect(try await cluster[2].todo("deleted") == nil)
        try await cluster.collected(count: 1, roster: ["node-1", "node-3"])
    }

    @Test("after all todos are deleted, no tombstone is left and the files are small", arguments: Transports.all)
    func deleteAll(transport: String) async throws {
        let cluster = try await TestCluster.collecting(transport, todos: [])
        try cluster.database(0).run(
            """
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 9000)
            INSERT INTO todos (extern_id, todo) SELECT 'key ' || i, 'text' FROM n
            """)
        try await cluster.converged(count: 9_000)
        try cluster.database(1).run("DELETE FROM todos")
        try await cluster.collected(count: 0, roster: ["node-1", "node-2", "node-3"])
        for index in 0..<3 {
            try await cluster.eventually("the files are small") {
                let scrape = try await cluster[index].scrape()
                // An empty database has about 135 kB. A few pages may stay free, and the log may have all these pages.
                return scrape.sum("acs_store_database_bytes") < 200_000 && scrape.sum("acs_store_log_bytes") < 200_000
            }
        }
    }

    @Test(
        "a copy that has opened stops serving when it meets its original, until it is adopted",
        arguments: Transports.all)
    func copy(transport: String) async throws {
        let cluster = try TestCluster(2, transport: transport, seeds: { _ in [0] }, joinTimeout: 0.5)
        try cluster.start(0)
        try await cluster.ready(0)
        try await cluster[0].create("a", "x")
        try cluster.directory.command("backup node-2.db \(cluster[0].client.urlOption)")
        try cluster.process(0).signal(SIGSTOP)
        try cluster.start(1)
        try await cluster.ready(1)
        try await cluster[1].create("of the copy", "x")
        try cluster.process(0).signal(SIGCONT)
        try await cluster.eventually("the copy stands back") {
            try await cluster[1].client.get("/health/ready").text.contains("adopt")
        }
        #expect(try await cluster[1].client.get("/todos").status == 503)
        #expect(await cluster[0].isReady)
        try cluster.stop(1)
        try cluster.directory.command("adopt node-2.db")
        try cluster.start(1)
        try await cluster.settled()
        try await cluster.converged(count: 2)
    }

    @Test("a node that stands alone collects too")
    func alone() async throws {
        let single = try SingleNode()
        let node = try await single.run(
            single.http().replacing(
                "database: {", with: "database: { collection_interval: 0.2, tombstone_retention: 0.2,"))
        let rest = REST(client: single.client)
        try await rest.create("a", "x")
        try await rest.delete("a")
        try await node.eventually("the tombstone is gone") { try await rest.info().collection.tombstones == 0 }
    }
}

extension TestCluster {
    /// Three running nodes with these todos and frequent rounds of garbage collection.
    fileprivate static func collecting(_ transport: String, todos: [String], retention: String = "null") async throws
        -> TestCluster
    {
        let cluster = try TestCluster(3, transport: transport)
        for index in 0..<3 {
            try cluster.configure(
                index, replacing: "database: {", with: "database: { collection_interval: 0.3, tombstone_retention: 0.3,"
            )
            try cluster.configure(index, replacing: "cluster:", with: "cluster:\n  member_retention: \(retention)")
        }
        try await cluster.startAll()
        for key in todos { try await cluster[0].create(key, "x") }
        try await cluster.collected(count: todos.count, roster: cluster.members.map(\.name))
        return cluster
    }

    /// Waits until all running nodes have `count` equal todos, this roster, and no tombstone.
    fileprivate func collected(count: Int, roster: [String]) async throws {
        try await eventually("\(count) todos, no tombstone, and the roster \(roster)") {
            try await self.running.asyncMap { try await self[$0].info() }.allSatisfy {
                $0.ready && $0.todo_count == count && $0.collection.tombstones == 0 && $0.collection.roster == roster
            }
        }
        try await converged(count: count)
    }
}
