internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes

extension Schema {
    fileprivate static let pastTime: Schema = string().example("10m")
        .noted("A time in RFC 3339, or a duration such as `10m` for ten minutes ago.")
        .checked {
            guard case .string(let text) = $0, PastTime(text) == nil else { return nil }
            return "expected \(PastTime.expectation(for: text))"
        }

    fileprivate static let undoFields: Schema = array(of: .string())
        .noted("Confines the undo to these declared fields. It then neither deletes a record nor brings one back.")
        .checked(documentedAs: [("minItems", 1)]) { $0 == .array([]) ? "expected at least one field" : nil }

    fileprivate static func version(named name: String, of record: Schema) -> Schema {
        object(
            named: name,
            [
                .required("at", .string(format: "date-time")), .required("origin", .string()),
                .required("record", record),
                .required("version", .string().noted("Names this state of the record on every node.")),
            ])
    }

    /// A null counts as a missing member.
    private static func holding(_ name: String) -> JSONValue {
        let text: JSONValue = ["type": "string"]
        return ["required": [.string(name)], "properties": .object(JSONObject([(name, text)]))]
    }

    fileprivate static let undoTarget: Schema = closedObject(
        named: "Undo",
        [
            .optional("to", .pastTime), .optional("version", .string().noted("From the history of any node.")),
            .notNull("fields", .undoFields),
        ]
    )
    .checked(documentedAs: [("oneOf", [holding("to"), holding("version")])]) {
        guard case .object(let body) = $0, (body.string("to") == nil) == (body.string("version") == nil) else {
            return nil
        }
        return "expected either to or version"
    }
}

extension Problem {
    static let beyondHistory: Problem = Problem(
        status: .gone, detail: "the history of this node does not reach so far")
    static let noCollectionNamed: Problem = .invalid(
        RequestFaults(list: [RequestFault(message: "expected the name of a collection", location: "query.collection")]))
}

extension RecordResource {
    /// For a collection with history.
    var historyOperations: (list: Operation, undo: Operation) {
        let name: String = declaration.name
        let id: Operation.Parameter = .init("id", in: .path, .recordID, "The record's id, percent-encoded.")
        let version: Schema = .version(named: "\(name).version", of: .either(.null, shown))
        let list: Operation = Operation(
            id: "list-\(name)-versions", method: .get, path: "/api/\(name)/{id}/history", tag: "/api/\(name)",
            summary: "List the versions of a record",
            note: "As this node has shown them. It needs the rights to read and to write.",
            parameters: [
                id, .pageLimit(upTo: Int64(RecordSelection.maximumLimit), items: "versions"),
                .init(
                    "cursor", in: .query, .string(),
                    "Take it from the `Link` header of the previous page."),
            ],
            answer: Operation.Answer(
                status: .ok, note: "The latest first. `record` is null for a delete.", schema: .array(of: version),
                headers: [.nextPage]), errors: [.noSuchRecord, .beyondHistory])
        let undo: Operation = Operation(
            id: "undo-\(name)-record", method: .post, path: "/api/\(name)/{id}/undo", tag: "/api/\(name)",
            summary: "Make a record what it was at an earlier time, or in an earlier version",
            note: "An ordinary write or delete, to which no rule applies. It needs the rights to read and to write.",
            parameters: [id], body: .undoTarget,
            answer: Operation.Answer(
                status: .ok, note: "The record as it is now; null if there was none then.",
                schema: .either(.null, shown)),
            errors: [.noSuchRecord, .beyondHistory] + refusals)
        let writers: Access = declaration.admission(to: [.update, .delete])
        return (list.onRecords().open(to: writers), undo.onRecords().open(to: writers))
    }
}

extension Operation {
    static let defaultRecentCount: Int = 100

    static let listRecentChanges: Operation = Operation(
        id: "list-recent-changes", method: .get, path: "/api/_history", tag: collectionsTag,
        summary: "List the records that have lately been changed or deleted",
        note: "Each record comes once, by the arrival of its last change on this node, the latest first. "
            + "It needs the rights to read and to write.",
        parameters: [
            .init("collection", in: .query, .string(), "A collection with `history`.", isRequired: true),
            .init("deleted", in: .query, .boolean, "Only the records that are deleted now."),
            .pageLimit(upTo: Int64(RecordSelection.maximumLimit), items: "records"),
            .init("cursor", in: .query, .string(), "Take it from the `Link` header of this node's previous page."),
        ],
        answer: Answer(
            status: .ok,
            note: "Up to \(defaultRecentCount) without `limit`. A page may be short or empty although more follow.",
            schema: .array(
                of: .object(
                    named: "RecentChange",
                    [
                        .required("id", .string()),
                        .required(
                            "versions",
                            Schema.array(of: .version(named: "Version", of: .any.noted("Null for a delete.")))
                                .noted("The first two of the record's history.")),
                    ])), headers: [.nextPage]), errors: [.noSuchCollection, .beyondHistory]
    ).onRecords()

    static let listConflicts: Operation = Operation(
        id: "list-conflicts", method: .get, path: "/api/_conflicts", tag: collectionsTag,
        summary: "List the values that have lost to concurrent writes",
        note:
            "For the collections to which the caller has the rights to read and to write. A conflict stays for as long "
            + "as `history`, or else for a week, and never for longer than `ttl`. The assignment of a counter is listed "
            + "if increments that it had not seen count on top of it.",
        parameters: [
            .init("collection", in: .query, .string().example("products"), "Only the conflicts of this collection."),
            .init("id", in: .query, .recordID, "Only those of the record with this id."),
            .pageLimit(upTo: Int64(RecordSelection.maximumLimit), items: "conflicts"),
            .init("cursor", in: .query, .string(), "Take it from the `Link` header of the previous page, of any node."),
        ],
        answer: Answer(
            status: .ok, note: "By collection, the latest first. `origin` and `at` are those of the lost write.",
            schema: .array(
                of: .object(
                    named: "Conflict",
                    [
                        .required("collection", .string()), .required("id", .string()), .required("field", .string()),
                        .required("lost", .any), .required("kept", .any), .required("origin", .string()),
                        .required("at", .string(format: "date-time")),
                    ])), headers: [.nextPage]), errors: [.noSuchCollection]
    ).onRecords()

    static let dismissConflicts: Operation = Operation(
        id: "dismiss-conflicts", method: .post, path: "/api/_conflicts/dismiss", tag: collectionsTag,
        summary: "Take the conflicts of a record off the list",
        body: .closedObject(
            named: "Dismissal",
            [
                .required("collection", .string().example("products")), .required("id", .recordID),
                .optional("field", .string().example("price").noted("Only the conflicts of this field.")),
            ]),
        answer: Answer(
            status: .noContent,
            note: "No node lists them any more, except those of fields that the caller may not write."),
        errors: [.noSuchCollection, .noSuchRecord]
    ).onRecords()

    /// `collection` is a name, or `{collection}` for the description.
    package static func undo(of collection: String = "{collection}") -> Self {
        let change: Schema = .object(
            named: "UndoneRecord",
            [
                .required("id", .string()),
                .required("change", .string(values: Node.UndoChange.allCases.map(\.rawValue))),
            ])
        let increments: Schema = .object(
            named: "UndoneIncrements",
            [
                .required("field", .string()), .required("records", .integer(1...Int64.max)),
                .required("change", Schema.integer(.min ... .max).noted("Of the sum of these counters.")),
            ])
        return Operation(
            id: "admin-undo", method: .post, path: "/admin/collections/\(collection)/undo",
            tag: AdminEndpoints.tag.name,
            summary: "Undo the changes of a collection since some time",
            note: "Each request does some records. Repeat it with the `to` and `after` of its answer. "
                + "Any page can get 410, so go through all with `dry_run` first, unless the first one has `past_known`. "
                + "The first request judges the `losses` of all pages.",
            parameters: [.collection],
            body: .closedObject(
                named: "CollectionUndo",
                [
                    .required("to", .pastTime), .optional("dry_run", .boolean), .optional("after", .string()),
                    .notNull("fields", .undoFields), .force,
                ]),
            answer: Answer(
                status: .ok, note: "What was written, or would be. `after` is missing at the end.",
                schema: .object(
                    named: "CollectionUndone",
                    [
                        .required("to", .string()), .required("records", .array(of: change)),
                        .required(
                            "increments",
                            Schema.array(of: increments).noted("The counters whose increments are taken back.")),
                        .optional(
                            "past_known",
                            Schema.boolean.noted("In the first answer of a dry run: the history has all pages.")),
                        .optional(
                            "shortened",
                            Schema.integer(1...Int64.max).noted(
                                "The records that get back an earlier end than the declared `ttl` gives.")),
                        .optional("after", .string()), .notAsked, .losses,
                    ])),
            errors: [.noSuchCollection, .beyondHistory, .lacksConsent], isAdmin: true
        ).onRecords()
    }

    /// `collection` is a name, or `{collection}` for the description.
    package static func compact(of collection: String = "{collection}") -> Self {
        Operation(
            id: "admin-compact", method: .post, path: "/admin/collections/\(collection)/compact",
            tag: AdminEndpoints.tag.name, summary: "Drop the old entries of counters and sets",
            note: "Without `id`, each request looks at some records. Repeat it with the `after` of its answer. "
                + "The node first fetches the writes of all replicas. If it cannot ask one, a request that would compact "
                + "a record needs `force`. That replica then keeps its changes to the record as rescued.",
            parameters: [.collection],
            body: .closedObject(
                named: "Compaction",
                [.optional("id", .recordID), .optional("after", .string()), .optional("dry_run", .boolean), .force]),
            answer: Answer(
                status: .ok, note: "The compacted records. `after` is missing at the end.",
                schema: .object(
                    named: "Compacted",
                    [.required("ids", .array(of: .string())), .optional("after", .string()), .notAsked, .losses])),
            errors: [.noSuchCollection, .lacksConsent], isAdmin: true
        ).onRecords()
    }
}
