package import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSReplication
internal import ACSStore

/// The values of one put or patch that break a rule. Rules judge what a write changes: a record may be older than a rule,
/// and a client must be able to send it back as it has read it. So such a value passes if the record shows it already.
package struct BrokenRules: Sendable {
    private struct Value {
        let column: CollectionLayout.Column
        let value: FieldValue
        let faults: [RequestFault]
    }

    private let values: [Value]

    /// `faults`: those of `RecordRules.check`. `nil` unless all are of values that a record can have. `absentIsNull`: the
    /// body leaves out its nulls, as that of a Swift value does.
    package init?(
        _ faults: [RequestFault], _ action: RecordWrite.Action, _ body: JSONObject, by rules: RecordRules,
        absentIsNull: Bool = false
    ) {
        guard !faults.isEmpty, action == .put || action == .patch || action == .upsert,
            faults.allSatisfy({ $0.location.utf8.starts(with: "body.".utf8) }),
            case .object(let properties) = (action == .put ? rules.replace : rules.patch).kind
        else { return nil }
        var values: [Value] = []
        var others: [Schema.Property] = []
        for property in properties {
            let given: JSONValue? = body[property.name]
            let own: [RequestFault] = Self.faults(
                of: JSONObject(given.map { [(property.name, $0)] } ?? []), by: [property])
            others.append(.optional(property.name, .any))
            guard !own.isEmpty else { continue }
            guard let field = rules.declaration.fields.first(where: { $0.name == property.name }),
                let content = (given ?? (absentIsNull ? .null : nil)).flatMap(field.type.content)
            else { return nil }
            values.append(Value(column: field.column, value: FieldValue(content), faults: own))
        }
        guard Self.faults(of: body, by: others).isEmpty, !values.isEmpty,
            values.allSatisfy({ $0.value.bytes.count <= FieldValue.maxBytes })
        else { return nil }
        self.values = values
    }

    func contains(_ storedName: ArraySlice<UInt8>) -> Bool { values.contains { $0.column.storedName == storedName } }

    /// The faults of the values that the record does not show; `nil`: it shows all.
    func error(over record: UserRecord?) -> NodeError? {
        let new: [Value] = values.filter { (record?.content(of: $0.column)).map(FieldValue.init) != $0.value }
        return new.isEmpty ? nil : NodeError(faults: Array(new.flatMap(\.faults).prefix(RequestFaults.maximumCount)))
    }

    private static func faults(of body: JSONObject, by properties: [Schema.Property]) -> [RequestFault] {
        var faults: RequestFaults = RequestFaults()
        Schema.closedObject(named: "", properties).locatingMissingMembers.check(.object(body), at: "body", &faults)
        return faults.list
    }
}
