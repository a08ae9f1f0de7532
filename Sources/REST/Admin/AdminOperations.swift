package import ACSAPIValues
package import ACSOperations
internal import ACSStore
internal import AutoClusterSyncNode
package import HTTPTypes

extension Schema {
    /// One line of an export.
    package static let importedTodo = closedObject(
        named: "ImportedTodo",
        [
            .required("extern_id", newExternID), .required("todo", todoText), .optional("completed", completed),
            .optional("created_at", importedTime),
        ])

    private static let importedTime = string(
        format: "date-time",
        pattern: Pattern(
            // On the first and the last day of the calendar, an offset could lead out of it.
            expression: #"^(?!(0001-01-01|9999-12-31)T.*[+-])[0-9]{4}-[0-9]{2}-[0-9]{2}"#
                + #"T[0-9]{2}:[0-9]{2}:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-][0-9]{2}:[0-9]{2})$"#,
            expectation: "a time such as 2026-01-02T03:04:05.678Z or 2026-01-02T04:04:05+01:00"
        ) { text in
            var text: String = text
            let hasT: Bool = text.withUTF8 { $0.contains(UInt8(ascii: "T")) && !$0.contains(UInt8(ascii: " ")) }
            guard hasT, Timestamp.parse(text) != nil else { return false }
            if text.utf8.last == UInt8(ascii: "Z") { return true }
            return text.suffix(6).contains(where: "+-".contains)
                && !["0001-01-01", "9999-12-31"].contains(text.prefix(10))
        }
    ).noted("With `Z` or an offset. The default is the time of the import.").example("2026-01-02T03:04:05.678Z")

    fileprivate static let importRequest = closedObject(
        named: "Import", [.required("todos", array(of: importedTodo)), dryRunOfImport, totalsOfImport, .force])
    private static let total: Schema = integer(0...1 << 50)
    fileprivate static let totalsOfImport: Property = .notNull(
        "totals",
        closedObject(
            named: "ImportTotals",
            ["updated", "deleted", "replaced_bytes", "without_id"].map { .optional($0, total) } + [.losses]
        ).noted(
            "What the other requests of this import would do: the sums of their dry runs, the rows that the caller has "
                + "given new ids, and the losses that it knows of. The node judges them as one import."))
    fileprivate static let dryRunOfImport: Property = .optional(
        "dry_run", boolean.noted("Write nothing, and tell what the request would do."))
    fileprivate static let examplesOfImport: [Property] = ["created_ids", "updated_ids", "deleted_ids"].map {
        .optional($0, array(of: string()).noted("The first ten, after a dry run."))
    }
    fileprivate static let importResult = object(
        named: "ImportResult",
        [
            .required("created", integer(0...Int64.max).example(1)),
            .required("skipped", integer(0...Int64.max).noted("Todos whose `extern_id` existed.")),
            nextImportBytes, examplesOfImport[0], .losses,
        ])
    static let nextImportBytes: Property = .required(
        "max_bytes", integer(0...Int64.max).noted("The next request should have at most this many bytes."))
}

extension HTTPField.Name {
    /// Marks a copy of data from a node that is not synced.
    package static let mayLackWrites: Self = {
        guard let name = Self("May-Lack-Writes") else { preconditionFailure("May-Lack-Writes is no name of a header") }
        return name
    }()
}

extension Operation {
    private static let doubt = Header(
        name: .mayLackWrites,
        note: "The reason, if the node is not synced, or reaches none of the other replicas.")

    /// `GET` of a consistent copy of the database.
    package static let backup = Operation(
        id: "admin-backup", method: .post, path: "/admin/backup", tag: AdminEndpoints.tag.name,
        summary: "Make a backup",
        note:
            "The backup has every write that the node has acknowledged, and the node's fingerprint. Writes go on meanwhile. "
            + "The node needs disk space for a copy of its database.",
        answer: Answer(
            status: .ok, note: "An SQLite database.", mediaType: "application/vnd.sqlite3", headers: [doubt]),
        errors: [.downloadRuns], isAdmin: true)

    /// `GET` of all todos, one in each line.
    package static let exportTodos = Operation(
        id: "admin-export", method: .get, path: "/admin/export", tag: AdminEndpoints.tag.name,
        summary: "Export all todos",
        note:
            "The todos are sent while they are read, ordered by `extern_id`. Writes during the export may show or not.",
        answer: Answer(
            status: .ok, note: "One line of JSON for each todo: `extern_id`, `todo`, `completed` and `created_at`.",
            mediaType: "application/x-ndjson", headers: [doubt]), errors: [.downloadRuns], isAdmin: true)

    /// `collection` is a name, or `{collection}` for the description.
    package static func exportRecords(of collection: String = "{collection}") -> Self {
        Operation(
            id: "admin-export-records", method: .get, path: "/admin/export/\(collection)", tag: AdminEndpoints.tag.name,
            summary: "Export the records of a collection",
            note:
                "The records are sent while they are read, ordered by `id`. Writes during the export may show or not. "
                + "If records have values that the declaration hides, a request without `hidden` gets 409, with their "
                + "names in `\(HiddenValues.member)`.",
            parameters: [.collection, .hidden],
            answer: Answer(
                status: .ok, note: "One line of JSON for each record.", mediaType: "application/x-ndjson",
                headers: [doubt]), errors: [.noSuchCollection, .downloadRuns], isAdmin: true
        ).onRecords()
    }

    /// The request with a value for `hidden`.
    package static func exportRecords(of collection: String, hidden: HiddenValues.Choice?) -> Self {
        var operation: Operation = exportRecords(of: collection)
        if let hidden { operation.path += "?\(Parameter.hidden.name)=\(hidden.rawValue)" }
        return operation
    }

    /// The limits of a request for `exportAlikeRecords`.
    package static let maximumAlike: (idCount: Int, bytes: Int) = (50_000, 4 << 20)

    /// `collection` is a name, or `{collection}` for the description.
    package static func exportAlikeRecords(of collection: String = "{collection}") -> Self {
        var operation: Operation = Operation(
            id: "admin-export-alike-records", method: .post, path: "/admin/export/\(collection)",
            tag: AdminEndpoints.tag.name, summary: "Export the records with some ids, and with ids like them",
            note:
                "`import` compares the rows of a table with these, since a spreadsheet may have made `7` of `007`. Ids are "
                + "alike if they differ only in blanks, apostrophes, the spelling of a number, or the letter case of a "
                + "short word. The lines have no hidden values.",
            parameters: [.collection],
            body: .closedObject(
                named: "AlikeIDs", [.required("like", .array(of: .string(), upTo: maximumAlike.idCount))]),
            answer: Answer(status: .ok, note: "One line of JSON for each record.", mediaType: "application/x-ndjson"),
            errors: [.noSuchCollection, .downloadRuns], isAdmin: true
        ).onRecords()
        operation.maximumBodyBytes = maximumAlike.bytes
        return operation
    }

    /// `POST` of many todos.
    package static let importTodos: Operation = {
        var operation: Operation = Operation(
            id: "admin-import", method: .post, path: "/admin/import", tag: AdminEndpoints.tag.name,
            summary: "Import todos",
            note: "Creates the todos in one transaction. A todo whose `extern_id` exists stays as it is.",
            parameters: [.importRun], body: .importRequest,
            answer: Answer(status: .ok, note: "The todos are on the disk.", schema: .importResult),
            isAdmin: true)
        operation.maximumBodyBytes = maximumImportBytes
        return operation
    }()

    /// `collection` is a name, or `{collection}` for the description.
    package static func importRecords(into collection: String = "{collection}") -> Self {
        let count = Schema.integer(0...Int64.max)
        var operation: Operation = Operation(
            id: "admin-import-records", method: .post, path: "/admin/import/\(collection)",
            tag: AdminEndpoints.tag.name,
            summary: "Import records",
            note:
                "A record whose id or unique key exists stays as it is; with `update` the named fields that differ are written. "
                + "Such a row needs no other field, and may repeat a stored value that breaks a rule. "
                + "Rows without an id or a key need `force` if the collection has records, since they may double them. "
                + "An unchanged line of an export becomes the record that it was, whatever the declaration is now. "
                + "A `dry_run` without rows tells in `not_asked` whose changes a delete would lose. "
                + "If stored records refuse rows, `\(faultyRecordsMember)` has the `index` of each row at fault.",
            parameters: [.collection, .importRun, .importMode],
            body: .closedObject(
                named: "RecordImport",
                [
                    .optional("records", .array(of: .object(named: "ImportedRecord", []))),
                    .optional("delete", .array(of: .recordID, upTo: maximumIDCount)),
                    .optional("update", .boolean), Schema.dryRunOfImport, Schema.totalsOfImport, .force,
                ]),
            answer: Answer(
                status: .ok, note: "The writes are on the disk.",
                schema: .object(
                    named: "RecordImportResult",
                    ["created", "updated", "deleted"].map { .required($0, count) } + [
                        Schema.nextImportBytes, Schema.Property.notAsked, Schema.Property.losses,
                        .optional("replaced_bytes", count.noted("After a dry run: the size of the changed records.")),
                    ]
                        + Schema.examplesOfImport)),
            errors: [
                .noSuchCollection,
                Problem(
                    status: .conflict,
                    detail: "the import would lose data, or a row has the unique key of another record"),
            ], isAdmin: true
        ).onRecords()
        // The request puts two levels around each record.
        operation.maximumDepth += 2
        return operation
    }

    /// In the problem of an import: `index` for each row at fault. The first ten have the members of a fault too.
    package static let faultyRecordsMember: String = "faulty_records"
    /// The largest body of an import, unless the node's own limit is higher. Other writes wait for its commit.
    package static let maximumImportBytes: Int = 8 << 20
    /// The size that a node asks for while it has peers, other writers, or readers of events.
    static let sharedImportBytes: Int = 1 << 20
}

extension Problem {
    static let downloadRuns = Problem(
        status: .conflict, detail: "the node is answering another such request, and makes one at a time")
}

extension Operation.Parameter {
    static let hidden = Operation.Parameter(
        "hidden", in: .query, .string(values: HiddenValues.Choice.allCases.map(\.rawValue)),
        "`keep` puts the values that the declaration hides into `_stored`, and `omit` leaves them out.")
    static let collection = Operation.Parameter(
        "collection", in: .path, .string(), "A declared collection.")
}
