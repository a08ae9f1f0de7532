import ACSStore
import ACSTestSupport
import AutoClusterSyncNode
import Foundation
import ServiceLifecycle
import Testing

/// Nodes without their program: real stores, and a network within this process.
@Suite("Nodes in one process", .timeLimit(.minutes(5)))
struct ClusterOfNodesTests {
    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    @Test("Writes replicate both ways, and a node that starts again catches up while the other one runs on")
    func replication() async throws {
        let (a, b) = (try nodes.member(1, of: 1), try nodes.member(2, of: 1))
        let first = try a.collection("items", of: Item.self)
        try await a.run {
            try await b.run {
                let second = try b.collection("items", of: Item.self)
                var changes = second.changes().makeAsyncIterator()
                try await first.put(Item(id: "1"))
                #expect(try await changes.next() == .created(Item(id: "1")))
                try await second.update("1", set: ["price": 2])
                try await a.wait(for: b.syncToken())
                #expect(try await first.get("1")?.price == 2)
                _ = try await b.write(TodoWrite(.create, .externID("2"), text: "from b"))
                try await eventually("a has b's todo") { try await a.todo(.externID("2"))?.text == "from b" }
            }
            try await eventually("a knows that b has left") { await a.status.members.map(\.state) == [.alive, .left] }
            try await first.put(Item(id: "while b is down"))
            let again = try nodes.member(2, of: 1)
            try await again.run {
                try await eventually("b is synced") { await again.status.isSynced }
                #expect(try await again.collection("items", of: Item.self).count() == 2)
                #expect(await again.status.fingerprint == a.status.fingerprint)
            }
        }
    }

    @Test("Every node of a new cluster takes a record as soon as it is ready", arguments: 0..<4)
    func firstWrites(round: Int) async throws {
        let all = try (1...3).map { try nodes.member($0, of: 3) }
        let group = ServiceGroup(services: all, logger: TestNodes.quiet)
        async let running: Void = group.run()
        try await withThrowingDiscardingTaskGroup { tasks in
            for (index, node) in all.enumerated() {
                tasks.addTask {
                    try await node.waitUntilReady()
                    try await node.collection("items").put(Item(id: "\(index)"))
                }
            }
        }
        for node in all {
            try await eventually("it has all") { try await node.collection("items", of: Item.self).count() == 3 }
        }
        await group.triggerGracefulShutdown()
        try await running
    }

    @Test("A write concern returns when the replicas have the write, and says so if too few have")
    func concern() async throws {
        let all = try (1...3).map { try nodes.member($0, of: 3) }
        let items = try all.map { try $0.collection("items", of: Item.self) }
        try await Node.run(all) {
            try await eventually("three replicas") {
                try await items[0].put(Item(id: "a"), concern: .replicas(3)).id == "a"
            }
            try await items[0].put(Item(id: "b"), concern: .all)
            for each in items { #expect(try await each.get("b") != nil) }
            let error = try await failure { try await items[0].put(Item(id: "c"), concern: .replicas(4)) }
            #expect(error.code == .tooFewReplicas)
            #expect(try await items[2].get("c") != nil)
            #expect(try await failure { try await all[1].wait(for: "AAAA") }.code == .unusableToken)
        }
    }

    @Test("A repeated write waits for its concern, and says so if it misses that")
    func repeatedWrite() async throws {
        let all = try (1...2).map { try nodes.member($0, of: 2) }
        let items = try all.map { try $0.collection("items", of: Item.self) }
        try await Node.run(all) {
            try await eventually("two replicas") {
                try await items[0].put(Item(id: "a"), concern: .replicas(2)).id == "a"
            }
            #expect(try await !items[1].delete("none", concern: .all))
            let error = try await failure { try await items[1].create(Item(id: "a"), concern: .all) }
            #expect(error.code == .alreadyExists && error.tooFewReplicaCount == nil)
        }
        try await nodes.withItems { items, _ in
            try await items.put(Item(id: "a"))
            let error = try await failure { try await items.create(Item(id: "a"), concern: .replicas(2)) }
            #expect(error.code == .alreadyExists && error.tooFewReplicaCount == 1)
            for _ in 0..<2 {
                #expect(
                    try await failure { try await items.delete("a", concern: .replicas(2)) }.code == .tooFewReplicas)
            }
        }
    }

    @Test("A node whose address is taken fails with one sentence, and creates no file")
    func addressInUse() async throws {
        try await nodes.member(1, of: 1).run {
            let second = try nodes.member(1, of: 1, file: "second")
            let error = try await failure { try await second.run { _ = Issue.record("the node is ready") } }
            #expect(error.code == .cannotRun)
            #expect(error.description == "cannot listen for the cluster on 127.0.0.1:1: the address is already in use")
            #expect(try await failure { try await second.waitUntilReady() }.description == error.description)
            #expect(!FileManager.default.fileExists(atPath: "\(nodes.folder)/second.db"))
        }
    }

    @Test(
        "A node serves only while it runs, runs once, and frees its file after a cancellation",
        arguments: [false, true])
    func states(isMember: Bool) async throws {
        for _ in 0..<2 {
            let node = try isMember ? nodes.member(1, of: 1) : nodes.alone(Item.collections)
            let items = try node.collection("items", of: Item.self)
            #expect(try await failure { _ = try await items.get("a") }.code == .notReady)
            #expect(await !node.status.isReady)
            let running = Task { try await node.run() }
            try await node.waitUntilReady()
            try await items.put(Item(id: "a"))
            #expect(await node.status.isReady)
            #expect(try await failure { try await node.run() }.code == .cannotRun)
            running.cancel()
            try await running.value
            #expect(try await failure { try await items.put(Item(id: "a")) }.code == .notReady)
            #expect(await node.status.message == "the node has stopped")
        }
    }

    @Test("A start that fails frees the address, and ends the nodes that were to run with it")
    func failedStart() async throws {
        let (broken, other) = (try nodes.member(1, of: 1, file: "missing/x"), try nodes.member(2, of: 1))
        #expect(try await failure { try await broken.run() }.code == .cannotRun)
        #expect(try await failure { try await Node.run([other, broken]) {} }.code == .cannotRun)
        #expect(try await failure { try await other.waitUntilReady() }.code == .cannotRun)
        let next = try nodes.member(1, of: 1)
        let token = try await next.run { try await next.syncToken() }
        #expect(try await failure { try await next.wait(for: token) }.code == .notReady)
    }

    @Test("A node that has run is released")
    func release() async throws {
        weak var released: Node?
        do {
            let node = try nodes.member(1, of: 1)
            released = node
            try await node.run { _ = try await node.collection("items").put(Item(id: "a")) }
        }
        try await eventually("the node is gone") { released == nil }
    }
}
