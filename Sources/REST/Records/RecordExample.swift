internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode

/// One record that a collection takes, in the bodies that the OpenAPI document proposes.
struct RecordExample {
    /// The id that an example chooses.
    private static let chosenID: String = "tea"
    /// Optional fields are left out beyond this size.
    private static let maxBytes: Int = 4_096

    /// The fields that a client writes.
    let values: JSONObject
    private let declaration: CollectionDeclaration

    init(_ declaration: CollectionDeclaration, among all: [String: CollectionDeclaration] = [:]) {
        self.declaration = declaration
        var room: Int = min(Self.maxBytes, (declaration.limits?.recordBytes ?? .max) / 2)
        var values = JSONObject()
        for field in declaration.fields {
            let isNeeded: Bool = field.isRequired && field.defaultValue == nil
            let isFree: Bool = !field.isAutomatic && field.writers == nil && !Self.isOfClaims(field, declaration)
            // The id of a key must not depend on other collections, which may refer back.
            let target: CollectionDeclaration? =
                declaration.key.contains(field.column) ? nil : field.references.flatMap { all[$0] }
            let referenced: JSONValue? = target.map { .string(RecordExample($0).id) }
            guard isNeeded || isFree, let value = field.example(preferring: referenced) else { continue }
            let size: Int = field.name.utf8.count + (field.value(of: value)?.bytes.count ?? 0)
            guard isNeeded || size <= room else { continue }
            room -= size
            values.append(field.name, value)
        }
        self.values = values
    }

    /// That of the record, in paths.
    var id: String { declaration.derivedID(of: values) ?? Self.chosenID }

    /// The body of a create. Where rights are declared, not every caller may choose an id.
    var create: JSONObject {
        guard declaration.key.isEmpty, declaration.readers.followsServer else { return values }
        return JSONObject([("id", JSONValue.string(id))] + values.members.map { ($0.name, $0.value) })
    }

    /// The body of a patch. It has only the fields that each writer may change.
    var patch: JSONObject {
        without { $0.writers != nil || declaration.key.contains($0.column) || Self.isOfClaims($0, declaration) }
    }

    /// The body of a create or a put by a user, whose JWT gives the owner and the team. `nil`: `values` names neither.
    var ofUser: JSONObject? {
        let own: JSONObject = without { Self.isOfClaims($0, declaration) }
        return own == values ? nil : own
    }

    private func without(_ isLeftOut: (FieldDeclaration) -> Bool) -> JSONObject {
        let names: [String] = declaration.fields.filter(isLeftOut).map(\.name)
        var rest: JSONObject = values
        rest.members.removeAll { names.contains($0.name) }
        return rest
    }

    private static func isOfClaims(_ field: FieldDeclaration, _ declaration: CollectionDeclaration) -> Bool {
        field.column == declaration.owner || field.column == declaration.team?.column
    }
}
