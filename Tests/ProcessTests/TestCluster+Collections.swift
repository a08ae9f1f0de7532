import Foundation

extension TestCluster {
    /// Gives all nodes these collections, a YAML mapping in flow style.
    func declare(_ collections: String) throws {
        for index in members.indices {
            try configure(index, replacing: "cluster:", with: "collections: \(collections)\ncluster:")
        }
    }

    func setBalanced() throws {
        for index in members.indices { try configure(index, replacing: "http: {", with: "http: { balanced: true,") }
    }

    /// Deals `count` todos with one `created_at` to the databases of nodes that have not started yet. Each node numbers
    /// its own todos first, so the nodes disagree about the order of the `id`s. Returns the `extern_id`s.
    func dealTiedTodos(_ count: Int) throws -> Set<String> {
        let names = (0..<count).map { "tied-\($0)" }
        for index in members.indices {
            let rows = stride(from: index, to: count, by: members.count).map {
                "('\(names[$0])', 'text', '2025-01-01 00:00:00')"
            }
            try database(index).run(SQLiteFile.seedSchema)
            try database(index).run(
                "INSERT INTO todos (extern_id, todo, created_at) VALUES \(rows.joined(separator: ", "))")
        }
        return Set(names)
    }
}

extension HTTPAnswer {
    /// The path and query of the next page; `nil` on the last one.
    var nextPage: String? { self["link"].map { String($0.dropFirst().prefix { $0 != ">" }) } }

    /// The header line that carries this answer's token to the next request.
    var tokenField: String? { self["sync-token"].map { "Sync-Token: \($0)" } }

    /// This text of each element of a list.
    func texts(_ name: String) -> [String] { json?.elements.compactMap { $0[name]?.text } ?? [] }
}
