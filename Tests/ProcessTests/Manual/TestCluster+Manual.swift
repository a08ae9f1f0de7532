import ACSTestSupport
import Foundation
import Testing

/// The steps that the manual gives in words.
extension TestCluster {
    /// `count` nodes that collect often, with the first two as seeds. The first `running` are synced, and have the todos.
    static func serving(
        _ todos: [String], count: Int = 3, running: Int? = nil, transport: String = "udp", key: String = ""
    ) async throws -> TestCluster {
        let first = 0..<(running ?? count)
        let cluster = try TestCluster(
            count, transport: transport, seeds: { _ in [0, 1] }, keys: { _ in key }, joinTimeout: 1)
        for index in 0..<count {
            try cluster.configure(
                index, replacing: "database: {", with: "database: { collection_interval: 0.2, tombstone_retention: 0.2,"
            )
        }
        for index in first { try cluster.configure(index, replacing: "bootstrap: false", with: "bootstrap: true") }
        try await cluster.start(first)
        try await cluster.founded(first)
        try await cluster.settled()
        for index in first { try cluster.configure(index, replacing: "bootstrap: true", with: "bootstrap: false") }
        for key in todos { try await cluster[0].create(key, "first") }
        try await cluster.have(todos)
        return cluster
    }

    /// Starts these nodes, and waits until they are ready.
    func start(_ indices: some Sequence<Int>) async throws {
        for index in indices { try start(index) }
        for index in indices { try await ready(index) }
    }

    func stop(_ indices: some Sequence<Int>) throws { for index in indices { try stop(index) } }

    func setClusterName(_ name: String, of indices: some Sequence<Int>) throws {
        for index in indices { try configure(index, replacing: "cluster:\n", with: "cluster:\n  name: \(name)\n") }
    }

    /// Waits until these nodes, by default all running ones, are synced, equal, and list exactly these todos.
    func have(_ keys: [String], on indices: [Int]? = nil, sourceLocation: SourceLocation = #_sourceLocation)
        async throws
    {
        let indices = indices ?? running
        try await eventually("\(indices) have \(keys)", sourceLocation: sourceLocation) {
            let infos = try await indices.asyncMap { try await self[$0].info() }
            let lists = try await indices.asyncMap { try await self.keys(of: $0) }
            return infos.allSatisfy { $0.synced && $0.fingerprint == infos[0].fingerprint }
                && lists.allSatisfy { $0 == keys.sorted() }
        }
    }

    func keys(of index: Int) async throws -> [String] { try await self[index].todos().map(\.extern_id).sorted() }

    /// Deletes todos, and waits until all running nodes have collected the tombstones.
    func deleteAndCollect(_ keys: [String]) async throws {
        let left = try await self.keys(of: 0).filter { !keys.contains($0) }
        for key in keys { try await self[0].delete(key) }
        try await eventually("the tombstones are collected") {
            try await running.asyncMap { try await self[$0].info() }
                .allSatisfy { $0.todo_count == left.count && $0.collection.tombstones == 0 }
        }
    }

    /// Saves `monday.db` by the manual.
    func backUp(_ index: Int = 0) throws { try Procedure(.backup, in: self).run("backup monday.db", on: index) }

    /// Starts a node, and waits until its log says why it stays apart, and what to do.
    func startApart(_ index: Int, cause: String, remedy: String) async throws {
        try? FileManager.default.removeItem(at: directory.appendingPathComponent("\(members[index].name).log"))
        try start(index)
        try await eventually("\(members[index].name) stays apart") {
            try process(index).hasLogged("another cluster of this name", cause, remedy)
        }
    }
}
