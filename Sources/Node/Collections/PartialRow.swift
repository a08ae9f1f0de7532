package import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSReplication
internal import ACSStore

/// A row of an import that cannot create a record, but that a patch could be. It lacks a required field, or it has values
/// that pass only if the record has them already.
package struct PartialRow: Sendable {
    /// The stored name of a field that keeps the row from creating a record.
    let obstacle: ArraySlice<UInt8>
    let broken: BrokenRules?
    /// The first required field that the row does not name.
    private let lacking: String?

    /// `nil` for a row that can create a record. Throws for one that fits no record. Faults have locations such as
    /// `body.price`.
    package init?(_ row: JSONObject, by rules: RecordRules) throws(NodeError) {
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
        let broken: BrokenRules? = BrokenRules(faults.list, .patch, row, by: rules)
        guard faults.list.isEmpty || broken != nil else { throw NodeError(faults: faults.list) }
        let lacking: FieldDeclaration? = fields.first { $0.isRequired && $0.defaultValue == nil && row[$0.name] == nil }
        guard let obstacle = lacking ?? fields.first(where: { broken?.contains($0.column.storedName) == true }) else {
            return nil
        }
        self.obstacle = obstacle.column.storedName
        self.broken = broken
        self.lacking = lacking?.name
    }

    /// Why the row does not fit this record, or the absence of one. Empty if it fits.
    package func faults(over record: UserRecord?) -> [RequestFault] {
        let faults: [RequestFault] = broken?.error(over: record)?.requestFaults ?? []
        guard record == nil, let lacking else { return faults }
        let message: String = "expected required property \(lacking) to be present, since the record does not exist yet"
        return faults + [RequestFault(message: message, location: "body.\(lacking)")]
    }
}
