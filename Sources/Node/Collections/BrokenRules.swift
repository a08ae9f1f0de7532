package import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSReplicatedData
internal import ACSStore

/// The values of one put or patch that break a rule. Rules judge what a write changes: a record may be older than a rule,
/// and a client must be able to send it back as it has read it. So such a value passes if the record shows it already.
/// A set that a merge has made too large also passes unless it grows.
package struct BrokenRules: Sendable {
    private struct Value {
        let column: CollectionLayout.Column
        let value: FieldValue
        let faults: [RequestFault]
        /// Only its size is at fault.
        let isLargeSet: Bool

        func passes(over record: UserRecord) -> Bool {
            let stored = FieldValue(record.content(of: column))
            return isLargeSet ? value.bytes.count <= stored.bytes.count : value == stored
        }
    }

    /// A new record may have counters beyond their bounds, where a merge can take them.
    var restoresCounters: Bool = false
    private let values: [Value]

    /// `faults`: those of `RecordRules.check`. `nil` unless all are of values that a record can have. `absentIsNull`: the
    /// body leaves out its nulls, as that of a Swift value does. `kept`: the fields that an update leaves as they are.
    package init?(
        _ faults: [RequestFault], _ action: RecordWrite.Action, _ body: JSONObject, by rules: RecordRules,
        absentIsNull: Bool = false, keeping kept: [String] = []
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
            guard !own.isEmpty, !kept.contains(property.name) else { continue }
            guard let field = rules.declaration.fields.first(where: { $0.name == property.name }),
                let value = (given ?? (absentIsNull ? .null : nil)).flatMap(field.value)
            else { return nil }
            let isLarge: Bool = value.bytes.count > FieldValue.maxBytes
            guard !isLarge || value.isLargeSet else { return nil }
            values.append(
                Value(column: field.column, value: value, faults: own, isLargeSet: isLarge && field.column.kind == .set)
            )
        }
        guard Self.faults(of: body, by: others).isEmpty, !values.isEmpty else { return nil }
        self.values = values
    }

    /// The stored name of a field that keeps the write from creating a record.
    var obstacle: ArraySlice<UInt8>? { obstacles.first?.column.storedName }

    private var obstacles: [Value] { values.filter { !restoresCounters || $0.column.kind != .counter } }

    /// Whether the field's value passes only as the stored one, so that there is nothing to write.
    func repeats(_ storedName: ArraySlice<UInt8>) -> Bool {
        values.contains { $0.column.storedName == storedName && !$0.isLargeSet }
    }

    /// The faults of the values that do not pass over this record, or in a new one; `nil`: all pass.
    func error(over record: UserRecord?) -> NodeError? {
        let new: [Value] = record.map { record in values.filter { !$0.passes(over: record) } } ?? obstacles
        return new.isEmpty ? nil : NodeError(faults: Array(new.flatMap(\.faults).prefix(RequestFaults.maximumCount)))
    }

    private static func faults(of body: JSONObject, by properties: [Schema.Property]) -> [RequestFault] {
        var faults: RequestFaults = RequestFaults()
        Schema.closedObject(named: "", properties).locatingMissingMembers.check(.object(body), at: "body", &faults)
        return faults.list
    }
}
