import Foundation
import Testing

/// Nodes that start while others are down, as after a power cut. A node that may lack data of the cluster does not say
/// that it is synced. `SimulationTests` has the same in virtual time.
@Suite("Starts of processes", .serialized, .timeLimit(.minutes(5)))
struct StartTests {
    /// Three nodes that all had `count` todos and were killed.
    private func stoppedCluster(_ transport: String, count: Int, joinTimeout: Double = 10) async throws -> TestCluster {
        let cluster = try TestCluster(3, transport: transport, joinTimeout: joinTimeout)
        try await cluster.startAll()
        for number in 0..<count { try await cluster[number % 3].create("todo \(number)", "x") }
        try await cluster.converged(count: count)
        for index in 0..<3 { cluster.crash(index) }
        return cluster
    }

    private func wipe(_ index: Int, of cluster: TestCluster) throws {
        for suffix in ["", "-wal", "-shm"] {
            let file = cluster.directory.appendingPathComponent(cluster.members[index].database + suffix)
            if FileManager.default.fileExists(atPath: file.path) { try FileManager.default.removeItem(at: file) }
        }
    }

    @Test(
        "a node that lost its disk and starts first serves nothing before it has the others' todos",
        arguments: ["udp", "zmq"])
    func wipedFirst(transport: String) async throws {
        let cluster = try await stoppedCluster(transport, count: 12)
        try wipe(2, of: cluster)
        try cluster.start(2)
        try await cluster.staysClosed(2)
        #expect(try await cluster[2].client.get("/todos").status == 503)
        try cluster.start(0)
        try cluster.start(1)
        try await cluster.eventually("the wiped node is ready") { await cluster[2].isReady }
        #expect(try await cluster[2].todos().count == 12)
        try await cluster.settled()
        try await cluster.converged(count: 12)
    }

    @Test(
        "a node without data opens unsynced when its seeds have not come within join_timeout, and synced with bootstrap"
    )
    func nobodyComes() async throws {
        for (joinTimeout, isBootstrap) in [(2, false), (100, true)] as [(Double, Bool)] {
            let cluster = try TestCluster(3, transport: "udp", joinTimeout: joinTimeout, isBootstrap: isBootstrap)
            let start = ContinuousClock.now
            try cluster.start(0)
            try await cluster.ready(0)
            #expect(isBootstrap || ContinuousClock.now - start >= .seconds(joinTimeout))
            #expect(try await cluster[0].info().synced == isBootstrap)
        }
    }

    @Test(
        "a node that was away and starts first serves its todos at once, but does not say that it is synced",
        arguments: ["udp", "zmq"])
    func staleFirst(transport: String) async throws {
        let cluster = try await stoppedCluster(transport, count: 6)
        for index in [0, 2] { try cluster.start(index) }
        for index in [0, 2] { try await cluster.ready(index) }
        try await cluster[0].delete("todo 0")
        try await cluster.converged(count: 5)
        for index in [0, 2] { cluster.crash(index) }
        // A node that waited for its seeds would outlast the test's patience.
        try cluster.configure(1, replacing: "join_timeout: 10.0", with: "join_timeout: 100")
        try cluster.start(1)
        try await cluster.ready(1)
        #expect(try await cluster[1].info().synced == false)
        #expect(try await cluster[1].todos().count == 6)
        for index in [0, 2] { try cluster.start(index) }
        try await cluster.settled()
        try await cluster.converged(count: 5)
    }

    @Test(
        "a node without data waits for others that still read a large file, and they do not wait for it",
        arguments: ["udp", "zmq"])
    func readingCounts(transport: String) async throws {
        let count = 30_000
        let cluster = try TestCluster(3, transport: transport)
        for index in 0..<2 {
            try cluster.database(index).fill(count)
            try cluster.start(index)
        }
        for index in 0..<2 { try await cluster.ready(index) }
        try await cluster.converged(count: count)
        for index in 0..<2 { cluster.crash(index) }
        for index in 0..<3 { try cluster.start(index) }
        var isChecked = false
        try await cluster.eventually("all are ready") {
            // The empty node is asked first, so that the answers of the others are not older than its answer.
            let isEmptyOneReady = await cluster[2].isReady
            let areReady = await (0..<2).asyncMap { await cluster[$0].isReady } + [isEmptyOneReady]
            if isEmptyOneReady, !isChecked {
                isChecked = true
                #expect(areReady[0] || areReady[1])
                let found = try await cluster[2].info().todo_count
                #expect(found == count)
            }
            return areReady.allSatisfy { $0 }
        }
        try await cluster.converged(count: count)
    }
}
