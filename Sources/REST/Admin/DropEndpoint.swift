internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSOperations
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore

/// Removes a collection from the cluster.
struct DropEndpoint: Sendable {
    let node: Node

    var endpoint: Endpoint { Endpoint(.drop()) { try await drop($0) } }

    private func drop(_ arguments: Arguments) async throws -> Response {
        let name: String = arguments.text("collection") ?? ""
        let consent = Consent(arguments.body)
        let page: Node.DroppedPage = try await node.drop(name, after: arguments.body.string("after"), consent)
        let doubt: String? = await node.doubt
        let users: [String] = consent.isDryRun ? await node.possibleUsers(of: name) : []
        return .json(
            .ok,
            .object(ifAny: [
                "records": .integer(page.count), "after": page.next.map(JSONValue.string),
                "doubt": doubt.map(JSONValue.string),
                "not_asked": JSONValue.notAsked(page.notAsked), "losses": JSONValue.losses(page.losses),
                "may_use": users.isEmpty ? nil : .array(users.map(JSONValue.string)),
                "unknown": page.isUnknown ? .boolean(true) : nil,
            ]))
    }
}

extension Operation {
    /// `collection` is a name, or `{collection}` for the description.
    package static func drop(of collection: String = "{collection}") -> Self {
        Operation(
            id: "admin-drop", method: .post, path: "/admin/collections/\(collection)/drop",
            tag: AdminEndpoints.tag.name,
            summary: "Remove a collection's records, history and conflicts from all nodes",
            note: "Each request deletes some records. Repeat it with the `after` of its answer. No undo takes it back. "
                + "With `dry_run`, one request counts all records. While the node cannot ask a replica, each request "
                + "needs `force`, unless no record is left. That replica then keeps the records that it has changed as rescued.",
            parameters: [.init("collection", in: .path, .string(), "A collection, declared or not.")],
            body: .closedObject(
                named: "Drop", [.optional("dry_run", .boolean), .optional("after", .string()), .force]),
            answer: Answer(
                status: .ok, note: "What was deleted, or would be. `after` is missing at the end.",
                schema: .object(
                    named: "Dropped",
                    [
                        .required("records", .integer(0...Int64.max)), .optional("after", .string()),
                        .optional("doubt", .string().noted("Why the node may lack records, which then stay.")),
                        .notAsked, .losses,
                        .optional(
                            "unknown", Schema.boolean.noted("No replica declares the name, or has records of it.")),
                        .optional(
                            "may_use",
                            Schema.array(of: .string()).noted(
                                "After a dry run: the replicas that declare the collection, or may.")),
                    ])), errors: [.lacksConsent], isAdmin: true
        ).onRecords()
    }
}
