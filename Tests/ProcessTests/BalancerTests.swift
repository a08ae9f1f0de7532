import ACSRuntime
import Foundation
import Testing

/// Clients that know only the address of a round-robin balancer.
@Suite("Clients behind a balancer", .serialized, .timeLimit(.minutes(5)))
struct BalancerTests {
    private struct Progress: Sendable {
        /// The finished rounds of each writer, and last those of the reader of pages.
        var roundCounts = [Int](repeating: 0, count: BalancerTests.writerCount + 1)
        /// The todos that the writers have created and not deleted.
        var keptTodos: Set<String> = []
        var isStopping = false
        var hasFailed = false
    }

    /// A list whose fixed elements must come in this order, whatever changes between them.
    private struct List: Sendable {
        var path: String
        var key: String
        var fixed: [String]
    }

    private static let writerCount = 3
    private static let fixedCount = 90
    private static let filters = ["shelf=0", "shelf:in=1,2", "shelf:gte=2&id:starts_with=own"]

    @Test("own writes, pages, locations and live copies stay right while each node is killed and restarted")
    func kills() async throws {
        let cluster = try TestCluster(3, transport: "zmq")
        try cluster.declare("{items: {fields: {shelf: integer, version: integer}}}")
        try cluster.setBalanced()
        let tied = try cluster.dealTiedTodos(Self.fixedCount)
        try await cluster.startAll()
        let lists = try await fixedLists(in: cluster)
        let balancer = try Balancer(of: cluster)
        let client = balancer.client
        try await balancer.process.ready(at: client)
        let copies = Self.filters.map {
            LiveCopy("/events/items?snapshot=true&\($0)", of: client, in: cluster.directory)
        }
        for copy in copies { try await cluster.eventually("a copy is ready") { try copy.hasSeen("ready") } }

        let progress = LockedBox(Progress())
        try await withThrowingTaskGroup(of: Void.self) { group in
            for index in 0...Self.writerCount {
                group.addTask { try await Self.work(as: index, through: client, lists: lists, progress) }
            }
            try await killEachNode(of: cluster, following: copies, progress)
            progress.update { $0.isStopping = true }
            try await group.waitForAll()
        }

        let expected = tied.union(progress.value.keptTodos)
        try await cluster.converged()
        #expect(Set(try await cluster[0].todos().map(\.extern_id)).symmetricDifference(expected) == [])
        for (filter, copy) in zip(Self.filters, copies) {
            let list = try await cluster[0].client.get("/api/items?\(filter)")
            try await cluster.eventually("the copy of \(filter) is exact") {
                try copy.advance()
                return copy.equals(list)
            }
            #expect(!copy.records.isEmpty && copy.summaries.count { $0 == "reset" } > 1, "\(filter)")
        }
        extendLifetime(balancer)
    }

    /// Adds records that never change, and returns the order in which one node lists them and the tied todos.
    private func fixedLists(in cluster: TestCluster) async throws -> [List] {
        let requests = (0..<Self.fixedCount).map {
            #"{"method": "PUT", "url": "/api/items/fixed-\#($0)", "body": {"shelf": \#($0 % 3), "version": 0}}"#
        }
        let client = cluster[0].client
        let batch = try await client.send(
            "POST", "/api/_batch", #"{"requests": [\#(requests.joined(separator: ","))]}"#)
        try #require(batch.status == 200)
        try await cluster.converged(count: Self.fixedCount)
        let (todos, items) = (try await client.get("/todos"), try await client.get("/api/items?sort=-shelf"))
        try #require(items.texts("id").count == Self.fixedCount)
        return [
            List(path: "/todos?limit=17", key: "extern_id", fixed: todos.texts("extern_id")),
            List(path: "/api/items?sort=-shelf&limit=17", key: "id", fixed: items.texts("id")),
        ]
    }

    /// Every client finishes whole rounds between the kills.
    private func killEachNode(
        of cluster: TestCluster, following copies: [LiveCopy], _ progress: LockedBox<Progress>
    ) async throws {
        func follow(until claim: String, _ condition: () async -> Bool) async throws {
            try await cluster.eventually(claim) {
                for copy in copies { try copy.advance() }
                return await condition() || progress.value.hasFailed
            }
        }
        func finishRounds() async throws {
            let before = progress.value.roundCounts
            try await follow(until: "all clients go on") {
                zip(progress.value.roundCounts, before).allSatisfy { $0 >= $1 + 3 }
            }
        }
        for index in cluster.members.indices {
            try await finishRounds()
            cluster.crash(index)
            // A client may have to wait for this node, which alone has its last write. So only time ends the outage.
            let end = ContinuousClock.now + .seconds(1)
            try await follow(until: "the outage is over") { ContinuousClock.now > end }
            try cluster.start(index)
            try await follow(until: "the node is ready again") { await cluster[index].isReady }
        }
        try await finishRounds()
    }

    private static func work(
        as index: Int, through balancer: HTTPClient, lists: [List], _ progress: LockedBox<Progress>
    ) async throws {
        var client = BalancedClient(balancer)
        defer { progress.update { $0.hasFailed = $0.hasFailed || !$0.isStopping } }
        while !progress.value.isStopping {
            let round = progress.value.roundCounts[index]
            if index == writerCount {
                for list in lists {
                    let fixed = Set(list.fixed)
                    let walked = try await client.walk(list.path, reading: list.key).filter(fixed.contains)
                    try #require(walked == list.fixed, "\(list.path)")
                }
            } else {
                try await writeRecords(as: index, round: round, &client)
                let name = "todo-\(index)-\(round)"
                if try await writeTodo(name, deleting: round % 4 != 0, &client) {
                    progress.update { _ = $0.keptTodos.insert(name) }
                }
            }
            progress.update { $0.roundCounts[index] += 1 }
            try await Task.sleep(for: .milliseconds(20))
        }
        #expect(client.foreignReadCount > 0)
    }

    /// Moves one of the writer's records to the next shelf, and creates and deletes another.
    private static func writeRecords(as index: Int, round: Int, _ client: inout BalancedClient) async throws {
        let body = #"{"shelf": \#(round % 3), "version": \#(round)}"#
        let (own, brief) = ("/api/items/own-\(index)-\(round % 4)", "/api/items/brief-\(index)-\(round)")
        for path in [own, brief] {
            let put = try await client.send("PUT", path, body)
            try #require([200, 201].contains(put.status), "\(path): \(put.text)")
            let read = try await client.send("GET", path)
            try #require(read.json?["version"]?.integer == round, "a stale read of \(path): \(read.text)")
        }
        try await delete(brief, &client)
    }

    /// Returns whether the todo remains.
    private static func writeTodo(_ name: String, deleting: Bool, _ client: inout BalancedClient) async throws -> Bool {
        let created = try await client.send("POST", "/todos", #"{"extern_id": "\#(name)", "todo": "text"}"#)
        if created.status == 409, client.wasRepeated { return true }
        let location = try #require(created["location"], "\(created.text)")
        let read = try await client.send("GET", location)
        try #require(read.json?["extern_id"]?.text == name, "\(location) of \(name): \(read.text)")
        if deleting { try await delete(location, &client) }
        return !deleting
    }

    private static func delete(_ path: String, _ client: inout BalancedClient) async throws {
        let deleted = try await client.send("DELETE", path)
        // An earlier attempt has deleted it, and the token of that write is lost.
        if deleted.status == 404, client.wasRepeated { return }
        try #require(deleted.status == 204, "\(path): \(deleted.text)")
        let read = try await client.send("GET", path)
        try #require(read.status == 404, "a stale read of \(path): \(read.text)")
    }
}
