internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore

/// What `import` and `export` have to know about collections.
struct CollectionEndpoints: Sendable {
    let node: Node
    let basePath: String

    var all: [Endpoint] {
        [Endpoint(.declarations) { _ in declarations() }, Endpoint(.recordIDs()) { try await ids($0) }]
            + DeclarationEndpoints(node: node).all
    }

    private func declarations() -> Response {
        let all: [JSONValue] = node.declarations.collections.map { collection in
            .object(JSONObject([("name", .string(collection.name))] + collection.json))
        }
        return .json(.ok, .array(all))
    }

    private func ids(_ arguments: Arguments) async throws -> Response {
        let name: String = try arguments.declaredCollection(of: node)
        let last: RowKey? = arguments.text("after").map { RowKey(.record, ByteString("\(name)/\($0)")) }
        let items: [Item] = try await node.items(
            of: .collection(name), after: last, maxBytes: 4 * DownloadSlot.pieceBytes)
        let ids: [String] = items.prefix(Operation.maximumIDCount).map(\.key.id)
        var response: Response = .json(.ok, .array(ids.map { ["id": .string($0)] }))
        if let last = ids.last {
            let path: String = basePath + Operation.recordIDs(of: name).path
            response.headers.setNextPage("\(path)?after=\(PercentEncoding.encode(last, keeping: "-._~"))")
        }
        return response
    }
}

extension Arguments {
    /// The name of the collection in the path, if it is declared.
    func declaredCollection(of node: Node) throws(Problem) -> String {
        guard let collection = node.declarations.collections.first(where: { $0.name == text("collection") }) else {
            throw .noSuchCollection
        }
        return collection.name
    }
}

extension Operation {
    /// The most ids in a page of them, or in a request that deletes records.
    package static let maximumIDCount: Int = 1_000

    /// `GET` of the declarations of all collections.
    package static let declarations: Operation = Operation(
        id: "admin-list-collections", method: .get, path: "/admin/collections", tag: AdminEndpoints.tag.name,
        summary: "List the declarations of collections",
        answer: Answer(
            status: .ok,
            note: "Each as in `/api`, without its count.",
            schema: .array(of: .object(named: "Declaration", [.required("name", .string())]))), isAdmin: true)

    /// `collection` is a name, or `{collection}` for the description.
    package static func recordIDs(of collection: String = "{collection}") -> Self {
        Operation(
            id: "admin-list-record-ids", method: .get, path: "/admin/collections/\(collection)/ids",
            tag: AdminEndpoints.tag.name, summary: "List the ids of a collection's records",
            parameters: [.collection, .init("after", in: .query, .string(), "The page begins behind this id.")],
            answer: Answer(
                status: .ok, note: "Up to 1,000 ids in their order. The last page is empty.",
                schema: .array(of: .object(named: "RecordID", [.required("id", .string())])), headers: [.nextPage]),
            errors: [.noSuchCollection], isAdmin: true
        ).onRecords()
    }
}
