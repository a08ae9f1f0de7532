internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSOperations
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore

/// Brings the stored records of a collection in line with its declaration.
struct MigrationEndpoint: Sendable {
    let node: Node
    let resources: [RecordResource]

    var endpoint: Endpoint { Endpoint(.migrate()) { try await migrate($0) } }

    private func migrate(_ arguments: Arguments) async throws -> Response {
        let name: String = arguments.text("collection") ?? ""
        guard let rules = resources.first(where: { $0.declaration.name == name })?.rules else {
            throw Problem.noSuchCollection
        }
        let after: String? = arguments.body.string("after")
        var notAsked: [String] = []
        var notFollowed: [String] = []
        var total: Int?
        if after == nil {
            notAsked = try await node.catchUp(on: name)
            notFollowed = await node.replicasWithOtherDeclarations
            total = try await node.storedCount(of: name)
        } else if rules.declaration.fields.contains(where: { $0.column.kind != .plain && $0.defaultValue != nil }) {
            notAsked = try await node.catchUpIfApart(on: nil)
        }
        let page: Node.MigratedPage = try await node.migrate(
            after: after, by: rules, keepsExpiries: arguments.body.boolean("keep_expiries") == true,
            notAsked: notAsked, isDryRun: arguments.body.boolean("dry_run") == true)
        return .json(
            .ok,
            .object(ifAny: [
                "read": .integer(page.readCount), "changed": .integer(page.changedCount), "values": page.tally.json,
                "after": page.next.map(JSONValue.string), "total": total.map { .integer($0) },
                "not_asked": JSONValue.notAsked(notAsked),
                "not_followed": notFollowed.isEmpty ? nil : .array(notFollowed.map(JSONValue.string)),
            ]))
    }
}

extension Operation {
    /// `collection` is a name, or `{collection}` for the description.
    package static func migrate(of collection: String = "{collection}") -> Self {
        let count: Schema = .integer(0...Int64.max)
        let result: Schema = Schema.string(values: MigrationResult.allCases.map(\.rawValue)).noted(
            "The first three are written. The others stay: a value that does not fit the type or its rules, a field of "
                + "the `key`, a field that a write has left empty, a count from increments alone, a counter or a set "
                + "whose default waits for an absent replica, and an expiry that a write has chosen.")
        let values: Schema = .object(
            named: "MigratedValues",
            [
                .required("field", .string()), .required("result", result), .required("count", count),
                .required("ids", Schema.array(of: .string()).noted("Those of the first few records.")),
            ])
        let notFollowed: Schema = Schema.array(of: .string()).noted(
            "The replicas whose declarations differ, or may. Repeat the migration once they have followed.")
        return Operation(
            id: "admin-migrate", method: .post, path: "/admin/collections/\(collection)/migrate",
            tag: AdminEndpoints.tag.name, summary: "Bring stored records in line with the declaration",
            note: "It converts values of an older type, fills in new defaults, and extends expiries to a longer or "
                + "removed `ttl`. Each request does some records. Repeat it with the `after` of its answer. "
                + "Only the first answer has `total` and `not_followed`.",
            parameters: [.collection],
            body: .closedObject(
                named: "Migration",
                [
                    .optional("dry_run", .boolean),
                    .optional("keep_expiries", Schema.boolean.noted("Extend no expiry.")),
                    .optional("after", .string()),
                ]),
            answer: Answer(
                status: .ok, note: "What was written, or would be. `after` is missing at the end.",
                schema: .object(
                    named: "Migrated",
                    [
                        .required("read", count.noted("The records that this request has looked at.")),
                        .required("changed", count), .required("values", .array(of: values)),
                        .optional("after", .string()), .optional("total", count.noted("About all records.")), .notAsked,
                        .optional("not_followed", notFollowed),
                    ])),
            errors: [.noSuchCollection], isAdmin: true
        ).onRecords()
    }
}
