internal import HTTPTypes
internal import Operations
internal import Replication

extension NodeClient {
    /// The fields of a collection, as the node declares them.
    func fields(of collection: String) async throws -> [(name: String, type: FieldType)] {
        let all = try await page(.listCollections, query: "").items
        guard let found = all.first(where: { $0.string("name") == collection }) else {
            let names = all.compactMap { $0.string("name") }.joined(separator: ", ")
            throw CommandFailure(
                "the node declares no collection \(RecordFault.quote(collection))"
                    + (names.isEmpty ? "; 'auto-cluster-sync declare' proposes one" : ", only \(names)"))
        }
        let fields = found.object("fields")
        return fields.pairs.compactMap { name, _ in
            FieldType.allCases.first { "\($0)" == fields.object(name).string("type") }.map { (name, $0) }
        }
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
