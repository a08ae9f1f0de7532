import ACSTestSupport
import Foundation
import Testing

@Suite("A node speaks only for the cluster that it knows", .serialized, .timeLimit(.minutes(5)))
struct MajorityTests {
    private func start(_ transport: String, collections: String = "{notes: {fields: {text: string}}}") async throws
        -> TestCluster
    {
        let cluster = try TestCluster(3, transport: transport, seeds: { _ in [0, 1, 2] }, joinTimeout: 1)
        try cluster.declare(collections)
        try await cluster.startAll()
        try await cluster.founded(0..<3)
        return cluster
    }

    @Test("an empty node without its seeds confirms no majority, holds tokens up, and says why")
    func emptyNode() async throws {
        // With collections, that node would not serve.
        let cluster = try await start("zmq", collections: "{}")
        func todo(_ id: String) -> String { #"{"extern_id": "\#(id)", "todo": "x"}"# }
        let token = try #require(await cluster[0].client.send("POST", "/todos?w=all", todo("a")).tokenField)
        for index in 0..<3 { cluster.crash(index) }
        try cluster.configure(2, replacing: #"path: "./"#, with: #"path: "./new-"#)
        try await cluster.start([2])
        let client = cluster[2].client
        let written = try await client.send("POST", "/todos?w=majority", todo("b"))
        #expect(written.status == 202 && written["sync-replicas"] == "1")
        #expect(try await client.get("/todos/by-extern-id/a", [token]).isProblem(503))
        #expect(try cluster.directory.command("status \(client.urlOption)").contains("does not know its cluster"))
        #expect(try await client.get("/metrics").text.contains(#"acs_replication_stalled{work="majority"} 1"#))
        try await cluster.eventually("the log tells") { try cluster.process(2).hasLogged("no majority is in reach") }

        try await cluster.start(0...1)
        try await cluster.eventually("the token holds") {
            try await client.get("/todos/by-extern-id/a", [token]).status == 200
        }
        #expect(try await client.send("POST", "/todos?w=majority", todo("c")).status == 201)
    }

    @Test("a half-loaded node stays closed until its operator has evicted the other members")
    func halfLoaded() async throws {
        let cluster = try await start("udp")
        #expect(try await cluster[0].client.send("PUT", "/api/notes/a?w=all", "{}").status == 201)
        try cluster.stop(0..<3)
        // The mark that an interrupted first sync leaves in the file.
        try cluster.database(2).run("CREATE TABLE acs_bulk_load (id INTEGER PRIMARY KEY, kind INTEGER, last_key TEXT)")
        try cluster.start(2)
        let client = cluster[2].client
        for name in ["node-1", "node-2"] {
            try await cluster.eventually("the node says why it is closed") {
                try await client.get("/health/ready").text.contains("only a part of the data")
            }
            #expect(try await client.get("/api/notes/b").isProblem(503))
            try cluster.directory.command("evict \(name) \(client.urlOption)")
        }
        try await cluster.ready(2)
        #expect(try await client.get("/api/notes/a").status == 200)
    }

    @Test("stopped replicas hold up no first record, and status names them where a majority needs them")
    func stoppedReplicas() async throws {
        let cluster = try await start("udp")
        try cluster.stop(0..<3)
        try await cluster.start([0])
        let client = cluster[0].client
        #expect(try await client.send("PUT", "/api/notes/a", "{}").status == 201)
        let status = try cluster.directory.command("status \(client.urlOption)")
        #expect(status.contains("start node-2, node-3, or run 'auto-cluster-sync evict'"))
    }
}
