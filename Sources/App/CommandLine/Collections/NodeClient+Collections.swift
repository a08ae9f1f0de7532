internal import APIValues
internal import HTTPTypes
internal import NodeConfiguration
internal import NodeREST
internal import Operations

extension NodeClient {
    /// A collection as the node declares it.
    func declaration(of collection: String) async throws -> CollectionDeclaration {
        let all: [JSONObject]
        do {
            all = try await page(.listCollections, query: "").items
        } catch let refusal as Refusal where refusal.status == 404 {
            throw CommandFailure(
                "\(refusal)\nCollections need a node of version 0.3.0 or later. Is the URL that of one?")
        }
        guard let found = all.first(where: { $0.string("name") == collection }) else {
            let names = all.compactMap { $0.string("name") }.joined(separator: ", ")
            throw CommandFailure(
                "the node declares no collection \(RecordFault.quote(collection))"
                    + (names.isEmpty ? "; 'auto-cluster-sync declare' proposes one" : ", only \(names)")
                    + "\nA node reads its collections when it starts: restart it after you declare one.")
        }
        guard let declaration = CollectionDeclaration(found) else {
            throw CommandFailure("the node declares \(collection) in a way that this program does not know")
        }
        return declaration
    }

    /// Hands over all records of a declared collection in the order of their ids, a page at a time.
    func eachPage(of collection: String, query: String = "", _ take: ([JSONObject]) async throws -> Void) async throws {
        var list = Operation.listCollections
        list.path += "/" + collection
        var next: String? = "limit=\(RecordImport.maximumCount)&" + query
        while let query = next {
            let page = try await page(list, query: query)
            try await take(page.items)
            next = page.next
        }
    }
}
