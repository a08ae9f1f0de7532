internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSOperations
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore

/// Shows a node's declarations, and stores those of the whole cluster.
struct DeclarationEndpoints: Sendable {
    /// How long an answer waits for the replicas that are about to follow.
    private static let patience: Duration = .seconds(5)

    let node: Node

    var all: [Endpoint] {
        [
            Endpoint(.showDeclarations) { _ in
                let unmet: JSONValue? = await unmet
                return .json(.ok, .object(ifAny: ["yaml": .string(node.declarationsInForce), "never_met": unmet]))
            },
            Endpoint(.applyDeclarations) { try await apply($0.body) },
        ]
    }

    /// `nil` if the node has had the cluster's data.
    private var unmet: JSONValue? {
        get async {
            let names: [String] = await node.unmetReplicas
            return names.isEmpty ? nil : .array(names.map(JSONValue.string))
        }
    }

    private func apply(_ body: JSONObject) async throws -> Response {
        try await node.requireMetCluster()
        let old: CollectionsFile = node.replacedByApply
        let (file, warnings): (CollectionsFile, [ConfigurationFault])
        do throws(ConfigurationError) {
            (file, warnings) = try node.configuration.check(shared: body.string("yaml") ?? "", after: old.collections)
        } catch {
            throw Problem(status: .unprocessableContent, detail: "the declarations have faults:\n\(error)")
        }
        let unmet: JSONValue? = await unmet
        let changes: [String] = file.changes(from: old)
        let losses: [Loss] = try await node.losses(of: file, after: old)
        try Consent(body).check(losses)
        // The withdrawal of a right neither waits for the counts nor fails with them.
        let wanted: CollectionsFile = file
        async let counted: [DeclarationEffect] = node.effects(of: wanted, after: old)
        let effects: [DeclarationEffect]
        var laggards: [Node.Laggard]
        var sentences: [String] = warnings.map(\.description)
        if body.boolean("dry_run") == true {
            effects = try await counted
            laggards = await node.laggards(afterApplying: file)
        } else {
            try await node.apply(file)
            do { effects = try await counted } catch { effects = file.collections.map { .unchecked($0, error) } }
            let end: ContinuousClock.Instant = .now + Self.patience
            laggards = await node.laggards
            while laggards.contains(where: \.isUnderWay), .now < end {
                try await Task.sleep(for: .milliseconds(50))
                laggards = await node.laggards
            }
            sentences += await node.missingRoles
        }
        return .json(
            .ok,
            .object(ifAny: [
                "never_met": unmet, "losses": .losses(losses),
                "changes": .array(changes.map(JSONValue.string)), "effects": .array(effects.map(Self.json)),
                "warnings": .array(sentences.map(JSONValue.string)),
                "not_followed": .array(laggards.map { ["name": .string($0.name), "reason": .string($0.reason)] }),
            ]))
    }

    private static func json(_ effect: DeclarationEffect) -> JSONValue {
        .object(ifAny: [
            "collection": .string(effect.collection), "message": .string(effect.message),
            "count": effect.count.map { JSONValue.integer($0) }, "at_least": effect.isAtLeast ? .boolean(true) : nil,
            "advice": .string(effect.advice), "kind": .string(effect.kind.rawValue),
            "field": effect.field.map { JSONValue.string($0) }, "counted": effect.counted.map { JSONValue.string($0) },
        ])
    }
}

extension Operation {
    /// `GET` of the declarations in force.
    package static let showDeclarations: Operation = Operation(
        id: "admin-get-declarations", method: .get, path: "/admin/declarations", tag: AdminEndpoints.tag.name,
        summary: "Get the collections and views of this node as YAML",
        answer: Answer(
            status: .ok, note: "A document for `collections_file`.",
            schema: .object(
                named: "DeclarationsInForce", [.required("yaml", .string()), .optional("never_met", .neverMet)])),
        isAdmin: true)

    /// `PUT` of the declarations of the whole cluster.
    package static let applyDeclarations: Operation = Operation(
        id: "admin-apply", method: .put, path: "/admin/declarations", tag: AdminEndpoints.tag.name,
        summary: "Store collections and views for all nodes",
        note:
            "Nodes follow them, unless `cluster.declarations` is `local`. The answer waits up to 5 s for those that run.",
        body: .closedObject(
            named: "SharedDeclarations",
            [
                .required(
                    "yaml", Schema.string().noted("A document for `collections_file`.").example("collections: {}")),
                .optional("dry_run", Schema.boolean.noted("Store nothing, and tell what would change.").example(true)),
                .force,
            ]),
        answer: Answer(status: .ok, note: "What changes. The counts are those of this node.", schema: .applied),
        errors: [Problem(status: .conflict, detail: "this node's database is new, and has not met its cluster")],
        isAdmin: true
    ).onRecords()
}

extension Schema {
    fileprivate static let neverMet: Schema = Schema.array(of: .string()).noted(
        "Present on a node with a new database: the replicas whose data it has never had. They may have newer declarations."
    )

    fileprivate static let applied: Schema = .object(
        named: "Applied",
        [
            .required("changes", .array(of: .string())), .required("effects", .array(of: effect)),
            .required("warnings", .array(of: .string())), .optional("never_met", neverMet), .losses,
            .required(
                "not_followed",
                .array(
                    of: .object(named: "NotFollowed", [.required("name", .string()), .required("reason", .string())]))),
        ])

    private static let effect: Schema = .object(
        named: "DeclarationEffect",
        [
            .required("collection", .string()), .required("message", .string()),
            .optional("count", Schema.integer(0...Int64.max).noted("The stored records or values that it concerns.")),
            .optional("at_least", Schema.boolean.noted("The count has ended before the last record.")),
            .required("advice", .string()),
            .required("kind", .string(values: DeclarationEffect.Kind.allCases.map(\.rawValue))),
            .optional("field", .string()),
            .optional("counted", Schema.string().noted("What `count` counts, unless `message` says it.")),
        ])
}
