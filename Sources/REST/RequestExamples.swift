internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes

/// The requests that the OpenAPI document proposes, made from the node's declarations. All operations of a collection concern
/// one record. An admin operation is proposed as a dry run, if it has one.
struct RequestExamples: Sendable {
    /// For an undo. The history of a new collection reaches no further back.
    private static let recentTime: JSONValue = "1ms"

    private let collections: [CollectionDeclaration]
    private let byName: [String: CollectionDeclaration]

    init(_ collections: [CollectionDeclaration]) {
        self.collections = collections
        byName = Dictionary(collections.map { ($0.name, $0) }) { first, _ in first }
    }

    func example(of operation: Operation) -> RequestExample {
        var example = RequestExample(of: operation)
        if operation.isAdmin {
            proposeAdmin(operation, in: &example)
        } else if let tag = operation.tag, tag.hasPrefix("/api/"), let collection = byName[String(tag.dropFirst(5))] {
            propose(operation, of: collection, in: &example)
        } else if operation.id == Operation.batch.id {
            proposeBatch(in: &example)
        } else if operation.tag == Operation.collectionsTag {
            let kept: CollectionDeclaration? =
                withHistory ?? (operation.path.contains("/_conflicts") ? ranked.first : nil)
            example.parameters["collection"] = kept.map { .string($0.name) }
            example.body = kept.map { ["collection": .string($0.name), "id": .string(RecordExample($0).id)] }
        }
        return example
    }

    /// Those come first that most callers may use.
    private var ranked: [CollectionDeclaration] {
        collections.filter(\.readers.followsServer) + collections.filter { !$0.readers.followsServer }
    }

    private var withHistory: CollectionDeclaration? { ranked.first { $0.layout.history != nil } }

    private func propose(_ operation: Operation, of collection: CollectionDeclaration, in example: inout RequestExample)
    {
        guard operation.body != nil || operation.path.hasSuffix("}") || operation.path.hasSuffix("}/history") else {
            return
        }
        let record = RecordExample(collection, among: byName)
        example.parameters["id"] = .string(record.id)
        if operation.path.hasSuffix("}/undo") {
            example.body = ["to": Self.recentTime]
        } else if operation.method == .patch {
            example.body = .object(record.patch)
        } else {
            example.body = .object(operation.method == .post ? record.create : record.values)
            example.jwtBody = record.ofUser.map(JSONValue.object)
        }
    }

    /// A create without an id succeeds each time, unless a key gives the id.
    private func proposeBatch(in example: inout RequestExample) {
        func batch(_ method: String, _ url: String, _ body: JSONObject) -> JSONValue {
            let request: JSONValue = ["method": .string(method), "url": .string(url), "body": .object(body)]
            return ["requests": .array([request])]
        }
        guard let collection = ranked.first(where: \.key.isEmpty) ?? ranked.first else {
            example.body = nil
            return
        }
        let record = RecordExample(collection, among: byName)
        let path: String = "/api/\(collection.name)"
        example.body =
            collection.key.isEmpty
            ? batch("POST", path, record.values) : batch("PUT", "\(path)/\(record.id)", record.values)
        example.jwtBody = record.ofUser.map { batch("POST", path, $0) }
    }

    private func proposeAdmin(_ operation: Operation, in example: inout RequestExample) {
        let collection: CollectionDeclaration? =
            operation.id == Operation.undo().id ? withHistory : collections.first
        example.parameters["collection"] = collection.map { .string($0.name) }
        guard case .object(let properties)? = operation.body?.kind, case .object(var body)? = example.body else {
            return
        }
        if operation.id == Operation.exportAlikeRecords().id {
            example.body = collection.map { ["like": [.string(RecordExample($0).id)]] }
            return
        }
        // The others name a member, a key or rescued records of this cluster.
        guard properties.contains(where: { $0.name == "dry_run" }) else {
            example.body = nil
            return
        }
        body.members.removeAll { member in !properties.contains { $0.name == member.name && $0.isRequired } }
        if operation.id == Operation.importRecords().id, let collection {
            body.append("records", .array([.object(RecordExample(collection, among: byName).create)]))
        }
        if operation.id == Operation.undo().id { body = JSONObject([("to", Self.recentTime)]) }
        body.append("dry_run", true)
        example.body = .object(body)
    }
}
