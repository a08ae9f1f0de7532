package import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSReplicatedData
internal import ACSStore

/// A row of an import that cannot create a record, but that a patch could be. It lacks a required field, or it has values
/// that pass only if the record has them already.
package struct PartialRow: Sendable {
    /// The value of `ExportedRecord.member` in a row of an exported table. Such a row may create its record although a
    /// merge has taken a counter beyond its bounds.
    package static let exportMark: JSONValue = "table"

    /// The stored name of a field that keeps the row from creating a record.
    let obstacle: ArraySlice<UInt8>?
    let broken: BrokenRules?
    /// The first required field that the row does not name.
    private let lacking: String?
    private let id: String?

    /// `nil` for a row that can create a record. Throws for one that fits no record. Faults have locations such as
    /// `body.price`.
    package init?(_ given: JSONObject, by rules: RecordRules) throws(NodeError) {
        let row: JSONObject = rules.withoutLargeSets(given)
        guard !rules.isWhole(row) else { return nil }
        let fields: [FieldDeclaration] = rules.declaration.fields
        var faults = RequestFaults()
        for field in fields where field.column.kind != .plain {
            guard case .object? = row[field.name] else { continue }
            let message: String = "expected a value, since an import may be repeated; send $add and $remove by PATCH"
            faults.add(message, at: "body.\(field.name)", row[field.name])
        }
        guard faults.list.isEmpty else { throw NodeError(faults: faults.list) }
        rules.patch.check(.object(row), at: "body", &faults)
        var broken: BrokenRules? = BrokenRules(faults.list, .patch, row, by: rules)
        guard faults.list.isEmpty || broken != nil else { throw NodeError(faults: faults.list) }
        let lacking: FieldDeclaration? = fields.first { $0.isRequired && $0.defaultValue == nil && row[$0.name] == nil }
        guard lacking != nil || broken != nil else { return nil }
        broken?.restoresCounters = row[ExportedRecord.member] == Self.exportMark
        obstacle = lacking?.column.storedName ?? broken?.obstacle
        id = row["id"]?.recordID
        self.broken = broken
        self.lacking = lacking?.name
    }

    /// Why the row does not fit this record, or the absence of one. Empty if it fits.
    package func faults(over record: UserRecord?) -> [RequestFault] {
        let faults: [RequestFault] = broken?.error(over: record)?.requestFaults ?? []
        guard record == nil, let lacking else { return faults }
        let subject: String = id.map { "the record \($0.debugDescription)" } ?? "the record"
        let message: String = "expected required property \(lacking) to be present, since \(subject) does not exist yet"
        return faults + [RequestFault(message: message, location: "body.\(lacking)")]
    }
}

extension RecordRules {
    /// What the rules judge of a row of a file. One with `created_at` is the copy of a record, whose sets a merge may have
    /// made larger than a write can.
    package func withoutLargeSets(_ row: JSONObject) -> JSONObject {
        guard !sets.isEmpty, row.string("created_at") != nil else { return row }
        var judged: JSONObject = row
        for index in row.members.indices {
            let member: JSONObject.Member = row.members[index]
            // JSON takes at most six bytes for one of a text.
            guard case .array(let all) = member.value,
                all.count * 6 * (StringSet.maxElementBytes + 1) > FieldValue.maxBytes,
                let field = declaration.fields.first(where: { $0.name == member.name }), field.column.kind == .set,
                field.value(of: member.value)?.isLargeSet == true
            else { continue }
            judged.members[index].value = .array([])
        }
        return judged
    }
}
