internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

/// `GET /api/_changes`. It needs the right to read all records, since a delete has no owner or team.
struct ChangesEndpoint: Sendable {
    let node: Node
    let resources: [RecordResource]
    let lists: Lists

    var endpoint: Endpoint {
        let readers: Access = resources.reduce(Access(followsServer: resources.isEmpty)) {
            $0.union($1.declaration.admission(to: [.read]))
        }
        return Endpoint(.listChanges.open(to: readers)) { try await changes($0) }
    }

    private func changes(_ arguments: Arguments) async throws -> Response {
        let caller: Caller = arguments.caller
        guard let name = arguments.text("collection") else { throw Problem.noCollectionNamed }
        guard let resource = resources.first(where: { $0.declaration.name == name }) else {
            throw Problem.noSuchCollection
        }
        guard Rights(caller, resource.declaration).read == .all else {
            var refusal: Problem = caller.refusal
            refusal.detail = "the changes need the right to read all records: \(refusal.detail)"
            throw refusal
        }
        let limit: Int = arguments.integer("limit").map(Int.init) ?? Node.defaultChangeCount
        let memory: ListMemory = lists.memory(for: arguments.client, as: caller)
        var body: ResponseBody = try await lists.body(in: Lists.Frame(start: #"{"changes":["#), memory) {
            let page: ChangePage = try await node.changes(
                in: resource.declaration, after: arguments.text("after"), limit: limit)
            return Self.part(of: page, resource)
        }
        if body.contentLength == nil {
            body = body.guarded { [node] in
                !resource.isReplaced.isSet || resource.presentRights(of: caller, on: node)?.read == .all
            }
        }
        return Response(status: .ok, headers: .privateJSON, body: body)
    }

    /// The last item is the end of the object.
    private static func part(of page: ChangePage, _ resource: RecordResource) -> Lists.Part {
        let bytes: Int = page.changes.reduce(256) { $0 + ($1.row?.record.map { Item.record($0).byteCount } ?? 64) }
        return Lists.Part(count: page.changes.count + 1, bytes: bytes, isLast: true) { index, text in
            guard index < page.changes.count else {
                text.writeString("],\"cursor\":\"\(page.cursor.text)\",\"more\":\(page.hasMore)}\n")
                return
            }
            let change: ChangePage.Change = page.changes[index]
            text.writeString(index == 0 ? #"{"id":"# : #",{"id":"#)
            text.writeJSON(change.key.id)
            text.writeString(#","record":"#)
            text.writeImmutableBuffer(change.row.map(resource.text) ?? ByteBuffer(string: "null"))
            text.writeString("}")
        }
    }
}

extension Operation {
    static let listChanges: Operation = Operation(
        id: "list-changes", method: .get, path: "/api/_changes", tag: collectionsTag,
        summary: "List the records that have changed on this node since a cursor",
        note:
            "For a collection with `history`, of which the caller may read all records. An id may come twice, and none "
            + "is missed. After a 410, forget your copy, and begin anew without `after`. A node with a new database "
            + "answers 503 instead, until it has the cluster's data.",
        parameters: [
            .init("collection", in: .query, .string(), "A collection with `history`.", isRequired: true),
            .init(
                "after", in: .query, .string(),
                "The `cursor` of this node's last answer. Without it, the changes begin with all records."),
            .init(
                "limit", in: .query,
                .integer(1...Int64(RecordSelection.maximumLimit)).example(.number(String(Node.defaultChangeCount))),
                "The most changes in the answer, by default \(Node.defaultChangeCount)."),
        ],
        answer: Answer(
            status: .ok, note: "Ask again with `cursor` while `more` is true, even after a page without changes.",
            schema: .object(
                named: "Changes",
                [
                    .required(
                        "changes",
                        .array(
                            of: .object(
                                named: "RecordChange",
                                [
                                    .required("id", .string()),
                                    .required("record", .any.noted("The present state, or null if there is none.")),
                                ]))), .required("cursor", .string()), .required("more", .boolean),
                ])), errors: [.noSuchCollection, .beyondHistory]
    ).onRecords()
}
