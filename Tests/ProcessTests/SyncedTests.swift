import ACSTestSupport
import Foundation
import Testing

/// What real nodes say when they cannot have the cluster's data. `SimulationTests` has more in virtual time.
@Suite("Nodes that are not synced say so, and why", .serialized, .timeLimit(.minutes(5)))
struct SyncedTests {
    private static let keys = [1, 2].map { Data(repeating: $0, count: 32).base64EncodedString() }

    @Test(
        "empty nodes stay closed beside a seed with another key or transport",
        arguments: [("udp", "udp"), ("zmq", "zmq"), ("udp", "zmq"), ("zmq", "udp")])
    func mismatch(old: String, new: String) async throws {
        let cluster = try TestCluster(
            3, transports: [old, new, new], seeds: { $0 == 0 ? [0] : [0, 1, 2] },
            keys: { Self.keys[$0 > 0 && old == new ? 1 : 0] }, joinTimeout: 1)
        for index in 0..<3 { try cluster.start(index) }
        let reason = old == new ? "another cluster key" : "another transport"
        for index in 1...2 { try await cluster.isClosed(index, because: reason) }
        try await cluster.staysClosed(1)
        #expect(try await !cluster[2].info().synced)
        let status = try cluster.directory.command("status \(cluster[2].client.urlOption)")
        #expect(status.contains("the seed \(cluster.members[0].address), which has \(reason)"))
    }

    @Test("empty nodes wait for a silent seed, and are synced only when it has answered", arguments: Transports.all)
    func silentSeed(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport, seeds: { $0 == 0 ? [0] : [0, 1, 2] }, joinTimeout: 5)
        try cluster.start(0)
        try await cluster.ready(0)
        try await cluster[0].create("old", "x")
        try cluster.process(0).signal(SIGSTOP)
        let start = ContinuousClock.now
        for index in 1...2 { try cluster.start(index) }
        try await cluster.isClosed(1, because: "waiting for its seeds")
        for index in 1...2 {
            try await cluster.ready(index)
            #expect(ContinuousClock.now - start >= .seconds(5))
            #expect(try await !cluster[index].info().synced)
        }
        try cluster.process(0).signal(SIGCONT)
        try await cluster.converged(count: 1)
        try await cluster.areAllSynced()
    }

    @Test("a database that has forgotten its members under a new cluster name is not synced alone")
    func renamed() async throws {
        let cluster = try TestCluster(2, transport: "udp")
        try await cluster.startAll()
        try await cluster[0].create("a", "x")
        try await cluster.founded(0..<2)
        for index in 0..<2 {
            try cluster.stop(index)
            try cluster.configure(index, replacing: "cluster:\n", with: "cluster:\n  name: renamed\n")
        }
        try cluster.start(0)
        try await cluster.ready(0)
        #expect(try await !cluster[0].info().synced)
        try cluster.start(1)
        try await cluster.areAllSynced()
    }

    @Test("an empty node waits for a host name that leads only to itself")
    func ownName() async throws {
        let cluster = try TestCluster(1, transport: "udp", joinTimeout: 2)
        let seed = "localhost:\(cluster.members[0].port)"
        try cluster.configure(0, replacing: "seeds: [\"\(cluster.members[0].address)", with: "seeds: [\"\(seed)")
        let start = ContinuousClock.now
        try cluster.start(0)
        try await cluster.ready(0)
        #expect(ContinuousClock.now - start >= .seconds(2))
        #expect(try await !cluster[0].info().synced)
    }

    @Test("the last replica warns at its stop, and is not synced alone until the other one is evicted")
    func lastReplica() async throws {
        let cluster = try TestCluster(2, transport: "udp", joinTimeout: 1)
        try await cluster.startAll()
        try await cluster[0].create("a", "x")
        try await cluster.converged(count: 1)
        try await cluster.founded(0..<2)
        for index in [1, 0] { try cluster.stop(index) }
        #expect(try cluster.process(0).hasLogged("keep the database"))
        try cluster.start(0)
        try await cluster.ready(0)
        // Time is the input: the end of join_timeout proves nothing.
        try await Task.sleep(for: .seconds(2))
        #expect(try await cluster[0].client.get("/health/info").text.contains("the member node-2, which is down"))
        #expect(try await !cluster[0].info().synced)
        try cluster.directory.command("evict node-2 \(cluster[0].client.urlOption)")
        try await cluster.areAllSynced()
    }

    @Test(
        "a node whose name another has taken stops serving, and comes back under a new one", arguments: Transports.all)
    func lostName(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport, seeds: { _ in [0] })
        for index in 0..<2 { try cluster.start(index) }
        try await cluster.settled()
        try cluster.process(1).signal(SIGSTOP)
        try await cluster.eventually("the member has failed") {
            try await cluster[0].info().status(of: "node-2") == "failed"
        }
        try cluster.configure(2, replacing: "name: node-3", with: "name: node-2")
        try cluster.start(2)
        try await cluster.ready(2)
        try cluster.process(1).signal(SIGCONT)
        try await cluster.isClosed(1, because: "this node's name")
        #expect(try await cluster[1].client.get("/todos").status == 503)
        #expect(await cluster[2].isReady)
        try cluster.stop(1)
        try cluster.configure(1, replacing: "name: node-2", with: "name: node-3")
        try cluster.start(1)
        try await cluster.areAllSynced()
    }

    @Test("members keep the todos that a machine from a snapshot has forgotten", arguments: Transports.all)
    func snapshot(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport, joinTimeout: 1)
        for index in 0..<3 {
            try cluster.configure(
                index, replacing: "database: {", with: "database: { collection_interval: 0.3, tombstone_retention: 0.3,"
            )
        }
        try await cluster.startAll()
        try await cluster.founded(0..<3)
        let file = cluster.directory.appendingPathComponent(cluster.members[0].database)
        try cluster.stop(0)
        let snapshot = try Data(contentsOf: file)
        try cluster.start(0)
        try await cluster.ready(0)
        try await cluster[0].create("forgotten", "x")
        try await cluster.converged(count: 1)
        for index in 0..<3 { try cluster.stop(index) }

        try snapshot.write(to: file)
        try cluster.start(0)
        try await cluster.ready(0)
        for name in ["node-2", "node-3"] {
            try cluster.directory.command("evict \(name) \(cluster[0].client.urlOption)")
        }
        for key in ["new", "short-lived"] { try await cluster[0].create(key, "x") }
        try await cluster[0].delete("short-lived")
        try await cluster.eventually("the delete is collected") { try await cluster[0].info().collection.floor != nil }
        for index in 1...2 { try cluster.start(index) }
        for index in 1...2 {
            try await cluster.eventually("the member says that it keeps its todos") {
                try cluster.process(index).hasLogged("that a peer takes for deleted")
            }
            #expect(try await cluster[index].todo("forgotten") != nil)
        }

        try cluster.stop(0)
        try cluster.removeDatabase(0)
        try cluster.start(0)
        try await cluster.areAllSynced()
        try await cluster.converged(count: 2)
    }
}

extension TestCluster {
    fileprivate func isClosed(_ index: Int, because reason: String) async throws {
        try await eventually("\(members[index].name) is not ready: \(reason)") {
            let answer = try await self[index].client.get("/health/ready")
            return answer.status == 503 && answer.text.contains(reason)
        }
    }

    fileprivate func areAllSynced() async throws {
        try await eventually("all are synced") {
            try await self.running.asyncMap { try await self[$0].info() }.allSatisfy { $0.ready && $0.synced }
        }
    }
}
