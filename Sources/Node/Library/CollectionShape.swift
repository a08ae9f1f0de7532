internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// One collection of a node as Swift types see it: its names, and the writes and queries for its rules.
final class CollectionShape: Sendable {
    /// The names that a Swift type would give to the members of every record.
    private static let swiftNames: [String: String] = ["createdAt": "created_at", "expiresAt": "expires_at"]

    let rules: RecordRules
    let columns: [CollectionLayout.Column]
    /// The index in `columns` for each name.
    let places: [String: Int]

    init(_ declaration: CollectionDeclaration, clock: HeldClock) {
        (rules, columns) = (RecordRules(declaration, clock: clock), declaration.layout.columns)
        var places: [String: Int] = Dictionary(uniqueKeysWithValues: columns.enumerated().map { ($1.name, $0) })
        for (name, meant) in Self.swiftNames where places[name] == nil { places[name] = places[meant] }
        self.places = places
    }

    var name: String { rules.declaration.name }

    func column(_ name: String) -> CollectionLayout.Column? { places[name].map { columns[$0] } }

    func values(of record: UserRecord) -> [FieldValue.Content] { columns.map(record.content) }

    /// The columns of a new record with this valid body. Its times are placeholders.
    func preview(of body: JSONObject, id: String) -> [FieldValue.Content] {
        let time: FieldValue.Content = .timestamp(milliseconds: 0)
        let fields: [FieldValue.Content] = rules.declaration.fields.map { field in
            field.isAutomatic
                ? field.namesWriter ? .null : time
                : field.column.content(of: (body[field.name] ?? field.defaultValue).flatMap(field.value) ?? .null)
        }
        return [.string(id), time] + fields + (rules.declaration.layout.hasExpiry ? [time] : [])
    }

    /// The members of an encoded value, under the names of the columns.
    func body(of value: some Encodable) throws(NodeError) -> JSONObject {
        guard case .object(let object) = try RecordCoding.json(of: value) else {
            throw NodeError(faults: [RequestFault(message: "expected a value with named fields", location: "body")])
        }
        guard Self.swiftNames.keys.contains(where: { object[$0] != nil }) else { return object }
        return JSONObject(object.pairs.map { (column($0.name)?.name ?? $0.name, $0.value) })
    }

    func body(setting fields: [String: (any Encodable & Sendable)?]) throws(NodeError) -> JSONObject {
        try body(of: fields.mapValues(RecordCoding.AnyValue.init))
    }

    /// The names of the declared fields that a type lacks. `body` is that of one of its values.
    func fields(unknownTo type: (some Decodable).Type, with body: JSONObject) -> [String] {
        let absent: [FieldDeclaration] = rules.declaration.fields.filter {
            body[$0.name] == nil && !$0.isAutomatic && $0.column.kind != .counter
        }
        guard !absent.isEmpty else { return [] }
        // A derived id is not known yet. This one fits a `String` and a `UUID`.
        let id: String = body["id"]?.recordID ?? "00000000-0000-7000-8000-000000000000"
        let unknown: [CollectionLayout.Column] = RecordDecoder.columns(
            unknownTo: type, in: preview(of: body, id: id), of: self)
        return absent.filter { unknown.contains($0.column) }.map(\.name)
    }

    /// Throws `invalid` with all faults. `id` is `nil` where the body has it. A put may break rules, if its record does.
    /// `kept`: the fields that a put leaves alone, so that only a new record needs them.
    func write(
        _ action: RecordWrite.Action, id: String?, _ body: JSONObject, expires: Node.Expiry?,
        ifVersion version: String?,
        keeping kept: [String] = []
    ) throws(NodeError) -> WritePlan {
        let isWhole: Bool = action == .create || action == .put
        var faults: RequestFaults = RequestFaults()
        // The type of a record may have `created_at`, also when it is new.
        rules.check(action == .create ? .put : action, id: id, .object(body), &faults)
        if action == .put, (body["id"] ?? .null) == .null, rules.declaration.key.isEmpty {
            faults.add("expected an id", at: "body.id", nil)
        }
        for name in ["created_at", "expires_at"] where [.patch, .upsert].contains(action) && body[name] != nil {
            guard !rules.declaration.fields.contains(where: { $0.name == name }) else { continue }
            faults.add("cannot be set; `expires:` gives the expiry", at: "body.\(name)", nil)
        }
        let missing: [RequestFault] = faults.list.filter { kept.contains(String($0.location.dropFirst("body.".count))) }
        if !missing.isEmpty { faults = RequestFaults(list: faults.list.filter { !missing.contains($0) }) }
        let broken: BrokenRules? =
            action == .put && (body["id"] ?? .null) != .null
            ? BrokenRules(faults.list, action, body, by: rules, absentIsNull: true, keeping: kept) : nil
        guard faults.list.isEmpty || broken != nil else { throw NodeError(faults: faults.list) }
        var plan: WritePlan = try rules.plan(
            action, id: id, isWhole ? withoutAutomaticFields(body) : body, timeToLive: expires?.timeToLive,
            keeping: kept)
        if let name = kept.first(where: { name in missing.contains { $0.location == "body.\(name)" } }) {
            plan.draft.lacking = column(name)?.storedName
        }
        plan.broken = broken
        plan.call = CallDescription(
            name: action.callName, collection: name, id: id, body: body, expires: expires, version: version)
        if expires == .unchanged { plan.keepExpiry() }
        switch plan.update {
        case .merge:
            // A Swift value replaces a JSON value, and is not merged into it.
            plan.draft.changes.values = rules.values(in: body, isWhole: false)
            plan.update = .asNew
        case .replace(let values, _):
            // A value of another type is read as `nil`, which a body leaves out. The default must not replace that value.
            let absent: [FieldDeclaration] = rules.declaration.fields.filter {
                $0.defaultValue != nil && body[$0.name] == nil
            }
            let others: [ArraySlice<UInt8>] = kept.compactMap { column($0)?.storedName }
            plan.update = .replace(values.filter { !others.contains($0.name) }, absent: absent.map(\.column.storedName))
        case .asNew, .imported, .converted, .differing: break
        }
        if let version {
            plan.namesVersion = true
            plan.precondition = { [rules] in if $0.map(rules.version) != version { throw NodeError.otherVersion } }
        }
        return plan
    }

    /// A property that is not optional needs some value, which is no wish of the caller.
    private func withoutAutomaticFields(_ body: JSONObject) -> JSONObject {
        guard !rules.automatic.isEmpty else { return body }
        var rest: JSONObject = body
        rest.members.removeAll { member in rules.automatic.contains { $0.name == member.name } }
        return rest
    }

    /// Throws `invalid` with all faults.
    func selection(
        _ conditions: [Node.Condition], order: [Node.SortKey] = [], limit: Int = RecordSelection.maximumLimit,
        cursor: String? = nil, offset: Int = 0, totals: (names: [String], groups: [String])? = nil, isLive: Bool = false
    ) throws(NodeError) -> RecordSelection {
        var selection: RecordSelection = RecordSelection(rules.declaration.layout)
        for condition in conditions { condition.add(to: &selection, of: self) }
        if let totals { selection.total(totals.names, by: totals.groups) }
        selection.skip(offset)
        selection.sort(by: order.map { (column($0.field)?.name ?? $0.field, $0.isDescending) })
        selection.limit(to: limit)
        try selection.finish(cursor: cursor, isLive: isLive)
        return selection
    }
}
