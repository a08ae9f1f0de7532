internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import HTTPTypes

extension NodeClient {
    /// A collection as the node declares it.
    func declaration(of collection: String) async throws -> CollectionDeclaration {
        try await declarations(of: [collection])[0]
    }

    /// The same for several, in their order.
    func declarations(of collections: [String]) async throws -> [CollectionDeclaration] {
        let all: [JSONObject] = try await declarations()
        var found: [CollectionDeclaration] = []
        for collection in collections { found.append(try await declaration(of: collection, among: all)) }
        return found
    }

    /// How this node gets a new collection.
    private var adviceOnDeclaring: String {
        get async {
            let shared: String = "Declare one for all nodes with 'auto-cluster-sync apply'."
            let local: String = "After you declare one, send the node SIGHUP, or restart it."
            guard let info = try? await call(.healthInfo(transport: nil), nil) else {
                return "\(shared) Before the first apply, a node also takes one from its own files, at SIGHUP."
            }
            return info.boolean("shared_declarations") == true ? shared : local
        }
    }

    private func declaration(of collection: String, among all: [JSONObject]) async throws -> CollectionDeclaration {
        guard let found = all.first(where: { $0.string("name") == collection }) else {
            let names = all.compactMap { $0.string("name") }.joined(separator: ", ")
            let advice: String = await adviceOnDeclaring
            throw CommandFailure(
                "the node declares no collection \(RecordFault.quote(collection))"
                    + (names.isEmpty ? "; 'auto-cluster-sync declare' proposes one" : ", only \(names)")
                    + "\n\(advice)")
        }
        guard let declaration = CollectionDeclaration(found) else {
            throw CommandFailure("the node declares \(collection) in a way that this program does not know")
        }
        return declaration
    }

    /// The names and declarations of the node's collections.
    func declarations() async throws -> [JSONObject] {
        try await page(.declarations, query: "").items
    }

    /// Hands over the ids of a declared collection in their order, a page at a time.
    func eachPageOfIDs(of collection: String, _ take: ([String]) async throws -> Void) async throws {
        let list: Operation = .recordIDs(of: collection)
        var current: (items: [JSONObject], next: String?) = try await page(list, query: "")
        while true {
            try await take(current.items.compactMap { $0.string("id") })
            guard let query = current.next else { return }
            current = try await page(list, query: query)
        }
    }
}
