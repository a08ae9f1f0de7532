import ACSTestSupport
import Foundation
import Testing

/// The promises of a cluster, checked with real processes that are used as a user would use them.
@Suite("Cluster of processes", .serialized)
struct ClusterTests {
    @Test(
        "a todo too large for a packet reaches all nodes: 500 emoji under a key of 80 two-byte characters",
        arguments: Transports.all)
    func largeTodos(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport)
        try await cluster.startAll()
        let key = String(repeating: "ä", count: 80)
        let text = String(repeating: "🦀", count: 500)
        try await cluster[1].create(key, text)
        try await cluster.converged(count: 1)
        #expect(try await cluster[2].todo(key)?.todo == text)
    }

    @Test(
        "a new node has all todos before it says that it is ready", .timeLimit(.minutes(5)), arguments: Transports.all)
    func fullSync(transport: String) async throws {
        let cluster = try TestCluster(2, transport: transport)
        try cluster.start(0)
        try await cluster.ready(0)
        try await create(3_000, on: [cluster[0]], connections: 16)
        for index in stride(from: 0, to: 3_000, by: 100) {
            try await cluster[0].update("todo-\(index)", ["completed": true])
        }
        try await cluster[0].delete("todo-5")
        try cluster.start(1)
        try await cluster.ready(1)
        let todos = try await cluster[1].todos()
        #expect(todos.count == 2_999)
        #expect(todos.count { $0.completed } == 30)
        try await cluster.converged(count: 2_999)
    }

    @Test(
        "bursts of writes to one node, and to all at once, reach every node completely", .timeLimit(.minutes(5)),
        arguments: Transports.all)
    func bursts(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport)
        try await cluster.startAll()
        try await create(2_000, on: [cluster[0]], connections: 16)
        try await cluster.converged(count: 2_000)
        try await create(2_000, on: (0..<3).map { cluster[$0] }, connections: 16, prefix: "more")
        try await cluster.converged(count: 4_000)
    }

    @Test(
        "a killed node is seen as failed, and has all that happened meanwhile when it is ready again",
        .timeLimit(.minutes(5)),
        arguments: Transports.all)
    func crashAndRestart(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport)
        try await cluster.startAll()
        try await create(50, on: [cluster[1]], connections: 8)
        try await cluster.converged(count: 50)
        cluster.crash(1)
        try await cluster.eventually("node-2 is failed") {
            let first = try await cluster[0].info().status(of: "node-2")
            let third = try await cluster[2].info().status(of: "node-2")
            return first == "failed" && third == "failed"
        }
        for index in 0..<20 { try await cluster[0].delete("todo-\(index)") }
        for index in 20..<40 { try await cluster[2].update("todo-\(index)", ["todo": "changed"]) }
        try await cluster[0].create("new", "made meanwhile")
        try await cluster.eventually("the two agree") {
            let first = try await cluster[0].info().fingerprint
            let third = try await cluster[2].info().fingerprint
            return first == third
        }
        try cluster.start(1)
        try await cluster.ready(1)
        let before = try await cluster[0].info().fingerprint
        let after = try await cluster[1].info().fingerprint
        #expect(before == after, "equal before it says ready")
        try await cluster.settled()
        try await cluster.converged(count: 31)
    }

    @Test(
        "nodes that are all killed and restarted in another order have every acknowledged write",
        .timeLimit(.minutes(5)),
        arguments: Transports.all)
    func allCrash(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport)
        try await cluster.startAll()
        try await create(100, on: (0..<3).map { cluster[$0] }, connections: 8)
        for index in 0..<30 { try await cluster[index % 3].delete("todo-\(index)") }
        for index in 0..<3 { cluster.crash(index) }
        for index in [2, 0, 1] {
            try cluster.start(index)
            try await cluster.ready(index)
        }
        try await cluster.settled()
        try await cluster.converged(count: 70)
    }

    @Test(
        "conflicting writes end the same on every node, and changes of different fields are both kept",
        .timeLimit(.minutes(5)),
        arguments: Transports.all)
    func conflicts(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport)
        try await cluster.startAll()
        try await create(100, on: [cluster[0]], connections: 16)
        try await cluster.converged(count: 100)
        await withTaskGroup(of: Void.self) { group in
            for index in 0..<100 {
                for node in [0, 1] {
                    let rest = cluster[node]
                    group.addTask { _ = try? await rest.update("todo-\(index)", ["todo": "from \(node)"]) }
                }
            }
            for index in 0..<50 {
                for node in 0..<3 {
                    let rest = cluster[node]
                    group.addTask { _ = try? await rest.create("same-\(index)", "from \(node)") }
                }
            }
        }
        try await cluster.converged(count: 150)
        await withTaskGroup(of: Void.self) { group in
            let (first, second) = (cluster[0], cluster[1])
            for index in 0..<50 {
                group.addTask { _ = try? await first.update("todo-\(index)", ["todo": "edited"]) }
                group.addTask { _ = try? await second.update("todo-\(index)", ["completed": true]) }
            }
        }
        try await cluster.converged(count: 150)
        let todos = try await cluster[2].todos().filter { $0.extern_id.hasPrefix("todo-") && $0.completed }
        #expect(todos.count == 50)
        #expect(todos.allSatisfy { $0.todo == "edited" })
    }

    @Test(
        "a node that is paused for 3 s while others write is not declared failed, and misses nothing",
        arguments: Transports.all)
    func measuredPause(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport)
        try await cluster.startAll()
        try cluster.process(2).signal(SIGSTOP)
        let start = ContinuousClock.now
        var count = 0
        while ContinuousClock.now - start < .seconds(3) {
            try await cluster[count % 2].create("during-\(count)", "x")
            count += 1
            for index in 0..<2 {
                let status = try await cluster[index].info().status(of: "node-3")
                #expect(status == "alive" || status == "suspect")
            }
            try await Task.sleep(for: .milliseconds(20))
        }
        try cluster.process(2).signal(SIGCONT)
        try await cluster.settled()
        try await cluster.converged(count: count)
    }

    @Test(
        "two clusters become one when the nodes of one are detached and get a seed of the other",
        arguments: Transports.all)
    func merge(transport: String) async throws {
        let cluster = try TestCluster(4, transport: transport, seeds: { [[0], [0], [2], [2]][$0] })
        for index in 0..<4 { try cluster.start(index) }
        for index in 0..<4 { try await cluster.ready(index) }
        try await cluster[0].create("left", "x")
        try await cluster[3].create("right", "y")
        for index in 2...3 { try cluster.stop(index) }
        for index in 2...3 { try cluster.detach(index) }
        for index in 2...3 { try cluster.configure(index, seeds: [0]) }
        for index in 2...3 { try cluster.start(index) }
        try await cluster.settled()
        try await cluster.converged(count: 2)
    }

    @Test(
        "nodes with different keys, or none, turn each other away and exchange nothing",
        arguments: Transports.all)
    func keys(transport: String) async throws {
        let keys = [Self.key(1), Self.key(2), ""]
        let cluster = try TestCluster(3, transport: transport, keys: { keys[$0] }, joinTimeout: 2, isBootstrap: true)
        for index in 0..<3 { try cluster.start(index) }
        for index in 0..<3 {
            try await cluster.ready(index)
            try await cluster[index].create("of-\(index)", "secret \(index)")
        }
        for index in 0..<3 {
            try await cluster.eventually("node \(index + 1) has turned several attempts away") {
                try await cluster[index].scrape().sum("acs_transport_refusals_total") >= 5
            }
        }
        for index in 0..<3 {
            let info = try await cluster[index].info()
            #expect(info.todo_count == 1)
            #expect(info.member_count == 1, "\(info.members)")
        }
    }

    @Test(
        "a node whose seed speaks another transport goes on alone with bootstrap, and both nodes keep answering",
        arguments: Transports.pairs)
    func otherTransport(transports: [String]) async throws {
        let cluster = try TestCluster(2, transports: transports, seeds: { _ in [0] }, joinTimeout: 2, isBootstrap: true)
        for index in 0..<2 {
            try cluster.start(index)
            try await cluster.ready(index)
            try await cluster[index].create("of-\(index)", "x")
        }
        let pids = try (0..<2).map { try cluster.process($0).pid }
        // Long enough for several attempts.
        let end = ContinuousClock.now + .seconds(4)
        while ContinuousClock.now < end {
            for index in 0..<2 {
                let info = try await cluster[index].info()
                #expect(info.transport == transports[index] && info.ready)
                #expect(info.member_count == 1, "\(info.members)")
                #expect(info.todo_count == 1)
            }
            try await Task.sleep(for: .milliseconds(200))
        }
        for index in 0..<2 {
            #expect(try cluster.process(index).isRunning && cluster.process(index).pid == pids[index])
            try await cluster[index].update("of-\(index)", ["completed": true])
        }
    }

    @Test("nodes that share a key replicate large and small todos", arguments: Transports.all)
    func sealed(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport, keys: { _ in Self.key(1) })
        try await cluster.startAll()
        try await create(300, on: (0..<3).map { cluster[$0] }, connections: 8)
        try await cluster[1].create("large", String(repeating: "🦀", count: 500))
        try await cluster.converged(count: 301)
    }

    // MARK: - Helpers

    static func key(_ seed: UInt8) -> String { Data((0..<32).map { $0 &* 7 &+ seed }).base64EncodedString() }

    private func create(
        _ count: Int, on nodes: [REST], connections: Int, prefix: String = "todo"
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for connection in 0..<connections {
                group.addTask {
                    for index in stride(from: connection, to: count, by: connections) {
                        try await nodes[index % nodes.count].create("\(prefix)-\(index)", "text \(index)")
                    }
                }
            }
            try await group.waitForAll()
        }
    }
}
