internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes

extension Schema {
    static func array(of element: Self, upTo count: Int) -> Self {
        array(of: element).checked(documentedAs: [("maxItems", .integer(count))]) { value in
            if case .array(let all) = value, all.count > count { "expected at most \(count) items" } else { nil }
        }
    }

}

extension Problem {
    static let noSuchCollection = Problem(status: .notFound, detail: "this node declares no such collection")
    static let noSuchRecord = Problem(status: .notFound, detail: "record not found")
    static let wrongBatchMethod = Problem(
        status: .methodNotAllowed, detail: "POST is for a collection, and the other methods for a record",
        headers: [.allow: "POST"])
    static let readOnlyView: Problem = Problem(
        status: .methodNotAllowed, detail: "a view takes no writes", headers: [.allow: "POST"])
    static let duplicateRecord = Problem(status: .conflict, detail: "a record with this id already exists")

    static func versionRequired(for counter: String) -> Problem {
        Problem(NodeError.versionRequired(for: counter, isOfLibrary: false))
    }
}

extension Operation {
    static let collectionsTag = "collections"
    /// The body of a write, or of a batch. It has room for a hundred values of the largest size.
    package static let maximumRecordBytes = 8 << 20

    /// `GET /api`.
    package static let listCollections = Operation(
        id: "list-collections", method: .get, path: "/api", tag: collectionsTag,
        summary: "List the declared collections",
        answer: Answer(
            status: .ok,
            note:
                "The collections and views of this node's configuration that the caller may read. A view has no count, "
                + "and a collection has none if counting takes too long.",
            schema: .array(
                of: .object(
                    named: "DeclaredCollection",
                    [
                        .required("name", .string()), .optional("count", .integer(0...Int64.max)),
                        .required("fields", .any), .required("indexes", .array(of: .array(of: .string()))),
                        .optional("ttl", .any), .optional("write_concern", .string()), .optional("history", .number),
                        .optional("history_size", .integer(0...Int64.max)), .optional("access", .any),
                        .optional("owner", .string()), .optional("view", .boolean), .optional("search", .any),
                        .optional("team", .any), .optional("key", .array(of: .string())), .optional("limits", .any),
                    ])))
    ).onRecords()

    static let batch = Operation(
        id: "write-batch", method: .post, path: "/api/_batch", tag: collectionsTag,
        summary: "Write many records at once",
        note:
            "One transaction on this node. The first request that fails gives the batch its status, `index` names it, and "
            + "nothing is written. Other nodes may see a part for a moment.",
        body: RecordBatch.schema,
        answer: Answer(
            status: .ok, note: "An answer for each request.",
            schema: .object(
                named: "BatchAnswer",
                [
                    .required(
                        "responses",
                        .array(
                            of: .object(
                                named: "BatchResponse",
                                [.required("status", .integer(200...299)), .required("body", .any)])))
                ])),
        errors: [
            .noSuchRecord, .wrongBatchMethod, .duplicateRecord, .preconditionFailed, .versionRequired(for: "stock"),
        ]
    ).onRecords()

    func open(to access: Access) -> Self {
        var operation = self
        operation.access = access == Access(followsServer: true) ? nil : access
        return operation
    }

    /// Such an operation takes large bodies, and no parameter that it does not know. An admin token opens it.
    func onRecords(query: QueryRule = .closed) -> Self {
        var operation = self
        (operation.queryRule, operation.maximumBodyBytes) = (query, Self.maximumRecordBytes)
        operation.admitsAdmin = true
        return operation
    }
}

extension RecordResource {
    /// The list of a collection or a view.
    var listOperation: Operation {
        let name: String = declaration.name
        var answer: Operation.Answer = Operation.Answer(
            status: .ok, note: "The records; with `group` or `total`, a row for each group.",
            schema: .array(of: .either(shown, .object(named: "Totals", []))),
            headers: [.listTag, .nextPage] + [Operation.Header.totalCount].compactMap(\.self))
        answer.otherMediaType = RecordList.csvMediaType
        var list: Operation = Operation(
            id: "list-\(name)-records", method: .get, path: "/api/\(name)", tag: "/api/\(name)",
            summary: "List records",
            note: RecordList.note, parameters: RecordList.parameters + [.ifMatch, .ifNoneMatch], answer: answer)
        list.freeParameters = { [layout = declaration.layout] in RecordList.freeParameters(of: layout) }
        list.showsMoreToTokens = !declaration.layout.references.isEmpty
        return list.onRecords(query: .free).open(to: declaration.admission(to: [.read]))
    }

    /// The read of one row of a view.
    var rowOperation: Operation {
        let name: String = declaration.name
        return Operation(
            id: "get-\(name)-record", method: .get, path: "/api/\(name)/{id}", tag: "/api/\(name)",
            summary: "Get a row",
            parameters: [.init("id", in: .path, .string(), "The value of the column `id`, percent-encoded.")],
            answer: Operation.Answer(status: .ok, note: "The row.", schema: shown), errors: [.noSuchRecord]
        ).onRecords().open(to: declaration.admission(to: [.read]))
    }

    /// What protected fields and limits add to the problems of a write.
    var refusals: [Problem] {
        let all: [Problem?] = [
            declaration.fields.first { $0.writers != nil }.map { .protected(field: $0.name) },
            limits?.writes.map { .tooManyWrites($0.text, retryAfterSeconds: 1) },
        ]
        return all.compactMap(\.self)
    }

    /// The other operations of a collection.
    var operations: (get: Operation, writes: [Operation]) {
        let (name, record) = (declaration.name, self.shown)
        let tag = Operation.Header(
            name: .eTag, note: "The strong tag of this version, on every node with these fields.")
        let location = Operation.Header(name: .location, note: "The path of the new record.")
        let shown = Operation.Answer(status: .ok, note: "The record as it is now.", schema: record, headers: [tag])
        let created = Operation.Answer(
            status: .created, note: "The new record.", schema: record, headers: [location, tag])
        func one(
            _ verb: String, _ method: HTTPRequest.Method, _ summary: String, _ body: Schema?, _ answer: Operation.Answer
        )
            -> Operation
        {
            Operation(
                id: "\(verb)-\(name)-record", method: method, path: "/api/\(name)/{id}", tag: "/api/\(name)",
                summary: summary,
                parameters: [
                    .init("id", in: .path, .recordID, "The record's id, percent-encoded."), .ifMatch, .ifNoneMatch,
                ],
                body: body, answer: answer, errors: method == .put ? [] : [.noSuchRecord]
            ).onRecords()
        }
        var put = one("put", .put, "Create a record, or replace its declared fields", rules.replace, shown)
        put.otherAnswers = [created]
        put.note = "A value that the record has already is not written again, so it beats no concurrent change."
        if let counter = declaration.fields.first(where: { $0.column.kind == .counter }) {
            put.note +=
                " A counter that the body leaves out stays. Changing one of an existing record needs `If-Match`."
            put.errors.append(.versionRequired(for: counter.name))
        }
        let post = Operation(
            id: "create-\(name)-record", method: .post, path: "/api/\(name)", tag: "/api/\(name)",
            summary: "Create a record",
            body: rules.create, answer: created, errors: [.duplicateRecord]
        ).onRecords()
        var patch: Operation = one("patch", .patch, "Write the named fields; null clears one", rules.patch, shown)
        patch.parameters.append(.init("create", in: .query, .boolean, "Create the record if there is none."))
        patch.otherAnswers = [created]
        if declaration.fields.contains(where: { $0.column.kind != .plain }) {
            patch.note =
                "A counter takes `$add`, and a set `$add` and `$remove`. Without an `Idempotency-Key`, a repeat counts again."
            patch.errors.append(Problem(status: .conflict, detail: "a set or a counter of the record is full"))
        }
        let writes = [
            post, put, patch,
            one("delete", .delete, "Delete a record", nil, .init(status: .noContent, note: "The record was deleted.")),
        ]
        let guarded = writes.map { write in
            var write = write.open(to: declaration.admission(to: RecordWrite.Action(write.method, creates: true).verbs))
            write.errors += refusals
            guard write.method != .delete else { return write }
            if declaration.owner != nil || declaration.team != nil {
                write.errors +=
                    [declaration.owner == nil ? .otherTeam : .otherOwner]
                    + (write.method == .patch ? [] : [declaration.noOwnRecord])
            }
            write.judgesBodyFaults = write.method != .post
            if declaration.timeToLive == nil {
                write.unsupportedParameters = [.init(TimeToLive.parameter.name, advice: RecordRules.timeToLiveAdvice)]
            } else {
                write.parameters.append(TimeToLive.parameter)
            }
            return write
        }
        var get = one("get", .get, "Get a record", nil, shown)
        if !declaration.layout.references.isEmpty {
            get.queryRule = .free
            get.freeParameters = { [.init("expand", in: .query, .string(), RecordList.expandNote)] }
        }
        return (get.open(to: declaration.admission(to: [.read])), guarded)
    }
}

extension TimeToLive {
    static let parameter: Operation.Parameter = Operation.Parameter(
        "ttl", in: .query,
        .string(
            pattern: Schema.Pattern(
                expression: "^(never|unchanged|[1-9][0-9]{0,3}(ms|s|m|h|d))$", expectation: queryExpectation
            ) { isOfQuery($0) }
        ).example("90s"),
        "The record's time to live from this write on, in place of the collection's: a duration, or `never`. "
            + "With `unchanged` a record keeps its end, and a new one gets the collection's time to live.")

    static let unchangedText: String = "unchanged"
    static let queryExpectation: String = "\(expectation), or \(unchangedText)"

    static func isOfQuery(_ text: String) -> Bool { text == unchangedText || TimeToLive(text) != nil }
}
