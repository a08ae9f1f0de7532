package import ACSNodeConfiguration
internal import ACSReplication
internal import ACSStore

/// Something that a change of declarations does to stored data.
package struct DeclarationEffect: Sendable {
    /// The collection's name.
    package let collection: String
    /// A constant sentence, for the log.
    package let message: String
    /// The records or values that it concerns.
    package var count: Int?
    /// Whether the time for counting has run out.
    package var isAtLeast: Bool = false
    /// A sentence. A command or a statement follows its first colon.
    package let advice: String

    static func mistyped(_ collection: CollectionDeclaration, count: Int) -> DeclarationEffect {
        let name: String = collection.name
        let advice: String =
            "Declare the former type again, or convert them\(collection.key.isEmpty ? "" : " unless they are in the key"): "
            + "auto-cluster-sync export --collection \(name) | grep hidden | \(ExportedRecord.convertingFilter) | "
            + "auto-cluster-sync import --collection \(name) --update"
        return DeclarationEffect(
            collection: name, message: "Stored values have another type than their field, and show as null",
            count: count, advice: advice)
    }
}

/// Finds the effects of a change from the records alone, so it gives the same before the change and after it.
struct DeclarationEffects {
    /// An effect that is counted record by record.
    private struct Tally {
        var effect: DeclarationEffect
        let count: (UserRecord) -> Int
    }

    let store: Store
    /// Only a dry run counts the values of changed and removed fields. A reload must not take longer for each such change.
    let countsValues: Bool
    private let deadline: ContinuousClock.Instant = .now + .seconds(10)

    init(store: Store, countsValues: Bool) {
        self.store = store
        self.countsValues = countsValues
    }

    func all(from former: [CollectionDeclaration], to collections: [CollectionDeclaration]) async throws(StoreError)
        -> [DeclarationEffect]
    {
        var effects: [DeclarationEffect] = []
        for new in collections {
            let old: CollectionDeclaration? = former.first { $0.name == new.name }
            if let old, let effect = Self.lostHistory(from: old, to: new) { effects.append(effect) }
            effects += try await counted(tallies(from: old, to: new), in: new.name)
        }
        for old in former where !collections.contains(where: { $0.name == old.name }) {
            let count: Int = try await store.recordCount(of: old.name)
            guard count > 0 else { continue }
            effects.append(
                DeclarationEffect(
                    collection: old.name, message: "The records of a removed collection are hidden, and stay stored",
                    count: count, advice: "To see them, declare the collection again"))
        }
        return effects
    }

    private static func lostHistory(from old: CollectionDeclaration, to new: CollectionDeclaration)
        -> DeclarationEffect?
    {
        guard let before = old.layout.history else { return nil }
        let advice: String = "No undo reaches these versions any more. Only a backup from before the change has them"
        guard let after = new.layout.history else {
            return DeclarationEffect(collection: new.name, message: "The whole history goes for good", advice: advice)
        }
        guard after.milliseconds < before.milliseconds || after.bytes < before.bytes else { return nil }
        return DeclarationEffect(
            collection: new.name, message: "The history beyond the new limit goes for good", advice: advice)
    }

    private func tallies(from old: CollectionDeclaration?, to new: CollectionDeclaration) -> [Tally] {
        func former(_ column: CollectionLayout.Column) -> FieldDeclaration? {
            old?.fields.first { $0.column.storedName == column.storedName }
        }
        func update(_ column: CollectionLayout.Column, to literal: String) -> String {
            "UPDATE [\(new.name)] SET [\(column.name)] = \(literal) WHERE [\(column.name)] ISNULL"
        }
        var tallies: [Tally] = []
        let retyped: [CollectionLayout.Column] = new.fields.map(\.column).filter {
            former($0)?.type != $0.type || former($0)?.column.kind != $0.kind
        }
        if countsValues, !retyped.isEmpty {
            tallies.append(
                Tally(effect: .mistyped(new, count: 0)) { record in retyped.count { $0.hides(record[$0.storedName]) } })
        }
        for field in old?.fields ?? [] where countsValues {
            let name: ArraySlice<UInt8> = field.column.storedName
            guard !new.fields.contains(where: { $0.column.storedName == name }) else { continue }
            let stored = String(decoding: name, as: UTF8.self)
            let effect = DeclarationEffect(
                collection: new.name, message: "The values of a removed field are hidden, and stay stored",
                advice: "To rename \(field.name) instead, give the new field stored_as: \(stored)")
            tallies.append(Tally(effect: effect) { $0[name] == .null ? 0 : 1 })
        }
        for (column, before) in [(new.team?.column, old?.layout.team), (new.owner, old?.layout.owner)] {
            guard let column, column.storedName != before else { continue }
            let effect = DeclarationEffect(
                collection: new.name,
                message:
                    "Stored records have no value in the new team or owner field, which hides them from their users",
                advice: "Go back to the former declaration, or fill the field by SQL: " + update(column, to: "'NAME'"))
            tallies.append(Tally(effect: effect) { column.content(of: $0[column.storedName]) == .null ? 1 : 0 })
        }
        for field in new.fields where former(field.column)?.defaultValue == nil {
            let column: CollectionLayout.Column = field.column
            guard let value = field.defaultValue.flatMap(column.value(of:)),
                case let content = column.content(of: value), content != column.content(of: .null)
            else { continue }
            let effect = DeclarationEffect(
                collection: new.name,
                message: "Stored records lack the new default of a field, which only a create writes",
                advice: column.kind == .plain
                    ? "Once all nodes have the default, fill the field by SQL: "
                        + update(column, to: Self.literal(content))
                    : "Once all nodes have the default, write \(column.name) in the records that need it")
            tallies.append(Tally(effect: effect) { $0[column.storedName] == .null ? 1 : 0 })
        }
        return tallies
    }

    /// Leaves out the effects that concern no record.
    private func counted(_ tallies: [Tally], in collection: String) async throws(StoreError) -> [DeclarationEffect] {
        guard !tallies.isEmpty else { return [] }
        var effects: [DeclarationEffect] = tallies.map(\.effect)
        // Without a key to begin after, the read would wait for all writes by SQL.
        var last: RowKey? = RowKey(.record, ByteString("\(collection)/"))
        repeat {
            let page: [Item] = try await store.items(of: .collection(collection), after: last, maxBytes: 1 << 20)
            for case let record? in page.map(\.record) {
                for index in tallies.indices {
                    effects[index].count = (effects[index].count ?? 0) + tallies[index].count(record)
                }
            }
            last = page.last?.key
        } while last != nil && .now < deadline
        for index in effects.indices { effects[index].isAtLeast = last != nil }
        return effects.filter { $0.count ?? 0 > 0 }
    }

    private static func literal(_ content: FieldValue.Content) -> String {
        switch content {
        case .null: "NULL"
        case .boolean(let value): value ? "1" : "0"
        case .integer(let value): "\(value)"
        case .number(let value): "\(value)"
        case .timestamp(let milliseconds): literal(.string(Timestamp.format(milliseconds)))
        case .string(let text), .json(let text):
            "'" + text.unicodeScalars.map { $0 == "'" ? "''" : String($0) }.joined() + "'"
        }
    }
}

extension Node {
    /// What a change from `old` to `file` would do to this node's records. Counts for up to 10 s.
    package func effects(of file: CollectionsFile, after old: CollectionsFile) async throws(NodeError)
        -> [DeclarationEffect]
    {
        let search = DeclarationEffects(store: try servingStore, countsValues: true)
        do { return try await search.all(from: old.collections, to: file.collections) } catch {
            throw NodeError(error)
        }
    }
}
