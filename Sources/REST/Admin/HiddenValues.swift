internal import ACSAPIValues
internal import ACSOperations
internal import ACSReplicatedData
package import ACSStore
internal import HTTPTypes

/// Finds the stored values that a declaration does not show: those of removed fields, and those of another type.
package struct HiddenValues: Sendable {
    /// What an export does with them.
    package enum Choice: String, CaseIterable, Sendable { case keep, omit }

    /// In the refusal of an export: the first of `names`.
    package static let member: String = "hidden_fields"
    /// Ends the detail of that refusal.
    package static let advice: String = "Add ?hidden=keep or ?hidden=omit"
    private static let maxNameCount: Int = 10

    private let layout: CollectionLayout
    /// In the order of a record's registers.
    private let sortedFields: [CollectionLayout.Column]
    private var names: [String] = []
    private var recordCount: Int = 0

    package init(in layout: CollectionLayout) {
        self.layout = layout
        sortedFields = layout.fields.sorted { $0.storedName.lexicographicallyPrecedes($1.storedName) }
    }

    /// Why the export needs a choice; `nil` if the records so far have no hidden values.
    package var refusal: String? {
        guard recordCount > 0 else { return nil }
        return "\(recordCount) \(recordCount == 1 ? "record" : "records") of \(layout.name) "
            + "\(recordCount == 1 ? "has" : "have") values that the declaration hides, in \(names.joined(separator: ", "))"
    }

    /// Looks through further records.
    package mutating func add(_ items: [Item]) {
        for case .record(let record) in items where mayBe(in: record) {
            // The end of a record is no value of a user.
            let hidden: [RecordWrite.Value] = record.values.filter {
                layout.hides($0) && $0.name != UserRecord.expiryName
            }
            if !hidden.isEmpty { recordCount += 1 }
            for value in hidden where names.count < Self.maxNameCount {
                let field: CollectionLayout.Column? = layout.fields.first { $0.storedName == value.name }
                let name: String = field?.name ?? String(decoding: value.name, as: UTF8.self)
                if !names.contains(name) { names.append(name) }
            }
        }
    }

    /// `false` if the record certainly has none. That takes one pass over its registers.
    func mayBe(in record: UserRecord) -> Bool {
        guard record.entries.isEmpty else { return true }
        var place: Int = 0
        for index in record.fields.indices where record.fields[index].value != .null {
            while place < sortedFields.count, sortedFields[place].storedName != record.fields[index].name { place += 1 }
            if place == sortedFields.count || sortedFields[place].hides(record.fields[index].value) { return true }
        }
        return false
    }

    /// Throws a 409 if the records so far have hidden values.
    func check() throws(Problem) {
        guard let refusal else { return }
        throw Problem(
            status: .conflict, detail: "\(refusal). \(Self.advice)",
            members: JSONObject([(Self.member, .array(names.map(JSONValue.string)))]))
    }
}

extension CollectionLayout {
    /// Whether a read shows nothing of this stored value.
    func hides(_ value: RecordWrite.Value) -> Bool {
        guard value.value != .null else { return false }
        return fields.first { $0.storedName == value.name }?.hides(value.value) ?? true
    }
}
