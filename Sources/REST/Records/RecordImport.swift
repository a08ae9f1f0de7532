internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSOperations
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes

/// One request of the command `import`: many records of one collection, each written by itself.
package struct RecordImport {
    /// Most records of one request.
    package static let maximumCount = 1_000

    /// The writes without an outcome so far.
    private(set) var writes: [RecordWrite] = []
    private var counts = (created: 0, updated: 0, deleted: 0)

    /// Throws a 422 with the faults of the first record that has any.
    init(_ body: JSONObject, into resource: RecordResource) throws(NodeError) {
        let updates = body.boolean("update") == true
        for (index, record) in body.objects("records").enumerated() {
            if let exported = ExportedRecord(line: record, of: resource.declaration.name) {
                writes.append(resource.rules.restored(exported, updates: updates))
                continue
            }
            var faults = RequestFaults()
            if record.object(ExportedRecord.member)["hidden"] != nil {
                faults.add(
                    "an edited line cannot keep hidden values; remove this member",
                    at: "body.records[\(index)].\(ExportedRecord.member)", nil)
            }
            resource.rules.replace.check(.object(record), at: "body.records[\(index)]", &faults)
            guard faults.list.isEmpty else { throw NodeError(faults: faults.list) }
            writes.append(try resource.rules.imported(record, updates: updates))
        }
        for id in body.strings("delete") { writes.append(RecordWrite(.delete, try resource.rules.key(id))) }
    }

    /// Takes the outcomes of the first writes.
    mutating func note(_ outcomes: [RecordOutcome]) {
        writes.removeFirst(outcomes.count)
        for outcome in outcomes {
            switch outcome {
            case .created: counts.created += 1
            case .updated: counts.updated += 1
            case .deleted: counts.deleted += 1
            case .unchanged, .exists, .missing, .refused: break
            }
        }
    }

    var answer: JSONValue {
        [
            "created": .integer(counts.created), "updated": .integer(counts.updated),
            "deleted": .integer(counts.deleted),
        ]
    }
}

extension Operation {
    /// `collection` is a name, or `{collection}` for the description.
    package static func importRecords(into collection: String = "{collection}") -> Self {
        let count = Schema.integer(0...Int64(RecordImport.maximumCount))
        return Operation(
            id: "admin-import-records", method: .post, path: "/admin/import/\(collection)",
            tag: AdminEndpoints.tag.name,
            summary: "Import records",
            note:
                "A record whose id exists stays as it is; with `update` the named fields that differ are written. "
                + "An unchanged line of an export becomes the record that it was, whatever the declaration is now.",
            parameters: [.collection],
            body: .closedObject(
                named: "RecordImport",
                [
                    .optional(
                        "records", .array(of: .object(named: "ImportedRecord", []), upTo: RecordImport.maximumCount)),
                    .optional("delete", .array(of: .recordID, upTo: RecordImport.maximumCount)),
                    .optional("update", .boolean),
                ]),
            answer: Answer(
                status: .ok, note: "The writes are on the disk.",
                schema: .object(
                    named: "RecordImportResult", ["created", "updated", "deleted"].map { .required($0, count) })),
            errors: [.noSuchCollection], isAdmin: true
        ).onRecords()
    }
}

extension Operation.Parameter {
    static let collection = Operation.Parameter(
        "collection", in: .path, .string().example("products"), "A declared collection.")
}
