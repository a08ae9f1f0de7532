internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// What each key of a field does when it changes. Clients know a field by its name, and records by its stored name.
struct FieldEffects {
    /// `nil`: the collection is new.
    let old: CollectionDeclaration?
    let new: CollectionDeclaration
    let rights: RightsEffects?

    var all: [PossibleEffect] { ofMistypedValues + (old?.fields ?? []).flatMap(ofRemoval) + new.fields.flatMap(ofKeys) }

    private func ofKeys(of field: FieldDeclaration) -> [PossibleEffect] {
        let named: FieldDeclaration? = old?.fields.first { $0.name == field.name }
        let stored: FieldDeclaration? = former(storedAs: field.column)
        var effects: [PossibleEffect] = []
        var stricter: [DeclarationKey.Field] = []
        for key in DeclarationKey.Field.allCases {
            let before: FieldDeclaration = named ?? field
            var isStricter: Bool = false
            switch key {
            case .type: effects += ofType(of: field, after: named) + ofAppearingValues(in: field, after: stored)
            case .required: effects += ofRequired(field, after: named)
            case .default: effects += ofDefault(of: field, after: stored)
            case .minimumLength: isStricter = (field.minimumLength ?? 0) > (before.minimumLength ?? 0)
            case .maximumLength: isStricter = (field.maximumLength ?? .max) < (before.maximumLength ?? .max)
            case .enum: isStricter = !field.choices.isEmpty && field.choices != before.choices
            case .minimum: isStricter = Self.isBound(field.minimum, beyond: before.minimum, by: .minimum)
            case .maximum: isStricter = Self.isBound(field.maximum, beyond: before.maximum, by: .maximum)
            case .storedAs: effects += ofStoredName(of: field, after: named)
            case .format: isStricter = field.format != nil && field.format != before.format
            case .auto: effects += ofAuto(of: field, after: stored)
            case .write: effects += (stored ?? named).flatMap { rights?.ofWriters(from: $0, to: field) } ?? []
            case .references: effects += ofReference(of: field, after: before)
            }
            if isStricter { stricter.append(key) }
        }
        return effects + ofRules(stricter, of: field, after: named)
    }

    private func former(storedAs column: CollectionLayout.Column) -> FieldDeclaration? {
        old?.fields.first { $0.column.storedName == column.storedName }
    }

    private var ofMistypedValues: [PossibleEffect] {
        let retyped: [CollectionLayout.Column] = new.fields.map(\.column).filter {
            former(storedAs: $0)?.type != $0.type || former(storedAs: $0)?.column.kind != $0.kind
        }
        guard !retyped.isEmpty else { return [] }
        let tally: PossibleEffect.Tally = .ifAny { record in retyped.count { $0.hides(record[$0.storedName]) } }
        return [PossibleEffect(effect: .mistyped(new), tally: tally)]
    }

    private func ofRemoval(of field: FieldDeclaration) -> [PossibleEffect] {
        let name: ArraySlice<UInt8> = field.column.storedName
        let heir: FieldDeclaration? = new.fields.first { $0.column.storedName == name }
        var effects: [PossibleEffect] = []
        if heir == nil {
            effects.append(
                new.effect(
                    .hides, field: field.name, "The values of a removed field are hidden, and stay stored",
                    advice: "To rename \(field.name) instead, give the new field stored_as: "
                        + String(decoding: name, as: UTF8.self),
                    tally: .ifAny { $0[name] == .null ? 0 : 1 }))
        }
        guard !new.fields.contains(where: { $0.name == field.name }) else { return effects }
        let refusal: PossibleEffect = new.effect(
            .refuses, field: field.name, "Writes and queries that name a removed or renamed field will be refused",
            advice: heir.map { "Each client has to use \($0.name) from the moment that its node has the change" }
                ?? "First change the clients that use \(field.name)",
            counted: "stored records with a value", tally: .certain { $0[name] == .null ? 0 : 1 })
        return effects + [refusal]
    }

    private func ofType(of field: FieldDeclaration, after before: FieldDeclaration?) -> [PossibleEffect] {
        guard let before, before.typeName != field.typeName else { return [] }
        guard (before.typeName, field.typeName) != ("integer", "counter") else {
            var race: PossibleEffect = new.effect(
                .loses, field: field.name, "A PUT on a node that still has an integer can clear the new counter",
                advice: "Let clients wait with $add until all replicas have followed")
            race.effect.concernsStoredData = false
            return [race]
        }
        let takesFormerValues: Bool =
            switch (before.typeName, field.typeName) {
            // These took `$add`.
            case ("counter", _), ("set", _): false
            case (_, "json"), ("integer", "number"), ("timestamp", "string"): true
            default: false
            }
        guard !takesFormerValues else { return [] }
        let isMisread: Bool = field.typeName == "json"
        let name: ArraySlice<UInt8> = field.column.storedName
        return [
            new.effect(
                isMisread ? .loses : .refuses, field: field.name,
                isMisread
                    ? "A write with $add will replace the value of a former counter or set"
                    : "Writes of a field's former type will be refused",
                advice:
                    "Each client has to write \(field.name) as \(field.typeName), and no longer as \(before.typeName)",
                counted: isMisread ? "stored values" : nil,
                tally: isMisread ? .certain { $0[name] == .null ? 0 : 1 } : .uncounted)
        ]
    }

    /// Another effect tells of the records of a new collection.
    private func ofAppearingValues(in field: FieldDeclaration, after before: FieldDeclaration?) -> [PossibleEffect] {
        guard old != nil, before?.typeName != field.typeName else { return [] }
        let column: CollectionLayout.Column = field.column
        let former: CollectionLayout.Column? = before?.column
        return [
            new.effect(
                .reveals, field: field.name, "A field shows stored values that were hidden",
                advice: former == nil
                    ? "They were written under this name earlier, or through another node. For an empty field, give it "
                        + "a stored_as that was never used"
                    : "They were written while the field had this type",
                tally: .ifAny { record in
                    let value: FieldValue = record[column.storedName]
                    return value != .null && !column.hides(value) && former?.hides(value) != false ? 1 : 0
                })
        ]
    }

    private func ofStoredName(of field: FieldDeclaration, after before: FieldDeclaration?) -> [PossibleEffect] {
        let column: CollectionLayout.Column = field.column
        guard let own = before?.column, own.storedName != column.storedName, let other = former(storedAs: column) else {
            return []
        }
        return [
            new.effect(
                .reveals, field: field.name, "A field shows the stored values of another field in place of its own",
                advice: "Check that its clients expect those of \(other.name)",
                tally: .ifAny { $0[own.storedName] == $0[column.storedName] ? 0 : 1 })
        ]
    }

    private func ofRequired(_ field: FieldDeclaration, after before: FieldDeclaration?) -> [PossibleEffect] {
        guard old != nil, field.isRequired else { return [] }
        let refusesNull: Bool = before?.isRequired == false
        let refusesAbsence: Bool =
            field.defaultValue == nil && (before?.isRequired != true || before?.defaultValue != nil)
        guard refusesNull || refusesAbsence else { return [] }
        let column: CollectionLayout.Column = field.column
        return [
            new.effect(
                .refuses, field: field.name, "Writes without a value for a required field will be refused",
                advice: refusesAbsence
                    ? "First let all clients send \(field.name), or give it a default"
                    : "Check that no client sends null for \(field.name)",
                counted: "stored records without one",
                tally: .certain { column.content(of: $0[column.storedName]) == .null ? 1 : 0 })
        ]
    }

    private func ofDefault(of field: FieldDeclaration, after before: FieldDeclaration?) -> [PossibleEffect] {
        guard field.defaultValue != before?.defaultValue else { return [] }
        let column: CollectionLayout.Column = field.column
        var effects: [PossibleEffect] = []
        if before != nil, rights?.isProtected(field) == true {
            effects.append(
                new.effect(
                    .refuses, field: field.name,
                    "Callers that may not change a field create records with its new default, and with no other value",
                    advice: "Check that the default is the safe value, and that no client sends the former one"))
        }
        if field.defaultValue == nil, !field.isRequired {
            effects.append(
                new.effect(
                    .mismatch, field: field.name, "A create that leaves a field out no longer gets a default",
                    advice: "Check that clients send \(field.name), or expect no value"))
        }
        guard let value = field.defaultValue.flatMap(column.value(of:)),
            column.content(of: value) != column.content(of: .null)
        else { return effects }
        // A null that a client has written in spite of a default is its choice.
        let hadDefault: Bool = before?.defaultValue != nil
        let lack: PossibleEffect = new.effect(
            .mismatch, field: field.name, "Stored records lack the new default of a field, which only a create writes",
            advice: DeclarationEffect.migration(of: new, to: "Fill it in"),
            tally: .ifAny { record in
                let hasBase: Bool = record.fields.shown(column.storedName) != nil
                // Increments count on top of a default.
                if column.kind == .counter, !hasBase { return 1 }
                let isCleared: Bool = hadDefault && hasBase
                return record[column.storedName] == .null && !isCleared ? 1 : 0
            })
        return effects + [lack]
    }

    private func ofAuto(of field: FieldDeclaration, after before: FieldDeclaration?) -> [PossibleEffect] {
        guard let before, (before.isAutomatic, before.namesWriter) != (field.isAutomatic, field.namesWriter) else {
            return []
        }
        let name: ArraySlice<UInt8> = field.column.storedName
        guard field.isAutomatic else {
            let value: String = before.namesWriter ? "name" : "time"
            return [
                new.effect(
                    .widens, field: field.name, "Callers may choose a \(value) that each write has set",
                    advice: "Check that no client takes \(field.name) for the \(value) of the last write")
            ]
        }
        let value: String = field.namesWriter ? "the name of its caller" : "the present time"
        return [
            new.effect(
                .loses, field: field.name, "Each write will replace the value of a field with \(value)",
                advice: "To keep the values, add another field for auto", counted: "stored values",
                tally: .certain { $0[name] == .null ? 0 : 1 }),
            new.effect(
                .refuses, field: field.name, "A write that sends its own value for an automatic field will be refused",
                advice: "Let clients leave \(field.name) out"),
        ]
    }

    private func ofReference(of field: FieldDeclaration, after before: FieldDeclaration) -> [PossibleEffect] {
        guard let target = before.references, target != field.references else { return [] }
        return [
            new.effect(
                .refuses, field: field.name, "An expand of a field no longer gives the records of its former target",
                advice: "Check that no client expects those of \(target)")
        ]
    }

    /// The values of a former `enum` are all that clients could write, so they decide for each rule.
    private func ofRules(_ keys: [DeclarationKey.Field], of field: FieldDeclaration, after before: FieldDeclaration?)
        -> [PossibleEffect]
    {
        guard let before, !keys.isEmpty else { return [] }
        let schema: Schema = field.schema
        let written: [JSONValue] = before.choices.map { JSONValue.string($0) }.filter { before.schema.takes($0) }
        guard before.choices.isEmpty || !written.allSatisfy({ schema.takes($0) }) else { return [] }
        let column: CollectionLayout.Column = field.column
        return [
            new.effect(
                .refuses, field: field.name, "Writes that break a stricter rule will be refused",
                advice: "Check that all clients keep to the new \(keys.map(\.rawValue).joined(separator: " and "))",
                counted: "stored values that break it",
                tally: .certain { record in
                    let content: FieldValue.Content = column.content(of: record[column.storedName])
                    return content == .null || schema.takes(content.json) ? 0 : 1
                })
        ]
    }

    /// Whether the bound excludes a number that the former one allows. A double cannot tell large integers apart.
    private static func isBound(_ bound: String?, beyond former: String?, by key: DeclarationKey.Field) -> Bool {
        guard let bound else { return false }
        guard let former else { return true }
        let (lower, upper): (String, String) = key == .minimum ? (former, bound) : (bound, former)
        if let least = Int64(lower), let most = Int64(upper) { return least < most }
        return (Double(lower) ?? 0) < (Double(upper) ?? 0)
    }
}

extension Schema {
    fileprivate func takes(_ value: JSONValue) -> Bool {
        var faults = RequestFaults(showsValues: false)
        check(value, at: "", &faults)
        return faults.list.isEmpty
    }
}
