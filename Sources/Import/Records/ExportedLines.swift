internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import NIOCore

/// The lines of an import that an export has written. One that is unchanged comes back as the record that it was, whatever
/// the declaration is now. Any other is new input.
struct ExportedLines {
    private static let maxNameCount: Int = 20
    /// JSON may have 64 levels, and a request puts two around each record. A hidden value is a text.
    private static let maxDepth: Int = 62
    /// So many values fit into a request, even if each of their bytes needs an escape.
    private static let partValueCount: Int = 16

    private let layout: CollectionLayout
    private let schema: Schema
    private let clearsMissingFields: Bool
    private let declaredKeys: Set<String>
    private var spellings: [String: (name: String, key: String)] = [:]
    private let now: Int64 = WallClock.milliseconds()
    private var unshown: [String] = []
    private var omitted: [String] = []
    private var expiredCount: Int = 0

    /// See `CollectionFile.Mode.replace`.
    init(into declaration: CollectionDeclaration, clearsMissingFields: Bool) {
        (layout, schema, self.clearsMissingFields) = (
            declaration.layout, RecordRules(declaration, clock: HeldClock()).replace, clearsMissingFields
        )
        declaredKeys = Set(declaration.layout.columns.map { FieldNames.key($0.name) })
    }

    /// What a reader of the records would miss, as sentences.
    var notes: [String] {
        func list(_ names: [String]) -> String { names.map(RecordFault.quote).joined(separator: ", ") }
        let notes: [(applies: Bool, text: String)] = [
            (
                !unshown.isEmpty,
                "Kept values that the declaration hides: \(list(unshown)). To convert values to the declared types, "
                    + "run: auto-cluster-sync migrate --collection \(layout.name)"
            ),
            (
                !omitted.isEmpty,
                "Left out the hidden values of lines that were edited, or are of another collection: \(list(omitted))."
            ),
            (
                expiredCount > 0,
                "Past their expiry, and so not shown: \(expiredCount.counted("record")). Remove expires_at to renew one."
            ),
        ]
        return notes.filter(\.applies).map(\.text)
    }

    /// See `CollectionFile.omissions`.
    var omissions: [String] {
        guard !omitted.isEmpty else { return [] }
        return [
            "the import would leave out the hidden values of lines that were edited, or are of another collection: "
                + RecordFault.quoteEach(omitted)
        ]
    }

    /// `nil` for new input. `takesID`: the line's `id` is that of the record.
    func unchanged(_ record: Record, takesID: Bool) -> ExportedRecord? {
        guard takesID, case .object = record[ExportedRecord.member] else { return nil }
        return ExportedRecord(line: JSONObject(record.fields.map { ($0.name, $0.value) }), of: layout.name)
    }

    /// A line as new input. If its `check` is null, its members get their hidden values, for a conversion.
    mutating func revealing(_ record: Record) -> Record {
        guard case .object(let stored) = record[ExportedRecord.member] else { return record }
        let names: JSONObject = stored.object("names")
        var revealed: Record = record
        for (name, value) in stored.object("hidden").pairs {
            guard stored["check"] == JSONValue.null,
                let field = layout.fields.first(where: { $0.storedName.elementsEqual(name.utf8) }),
                let index = record.fields.firstIndex(where: { (names.string($0.name) ?? $0.name) == name })
            else {
                Self.note(name, in: &omitted)
                continue
            }
            revealed.fields[index].value = value
            if case .string(let text) = value, stored.object("types").string(name) == "json" {
                // A field of strings gets the text of an array or an object.
                switch (FieldConversion.json(in: text), field.type) {
                case (nil, _), (.array?, .string), (.object?, .string): break
                case (let parsed?, _): revealed.fields[index].value = parsed
                }
            }
            if field.type == .string, case .boolean(let truth) = revealed.fields[index].value {
                revealed.fields[index].value = .string("\(truth)")
            }
        }
        return revealed
    }

    /// The properties of an edited line's `_stored` that the node needs. With a `check` of null, an update only converts the
    /// record's values.
    func marks(of record: Record, updates: Bool) -> [(String, JSONValue)] {
        guard case .object(let stored) = record[ExportedRecord.member] else { return [] }
        return stored.pairs.filter { $0 == "expiry" || updates && $0 == "check" && $1 == .null }.map { ($0, $1) }
    }

    /// The fields that had no value when an edited line, or one of another collection, was exported.
    func unsetFields(of record: Record) -> [String] {
        guard case .object(let stored) = record[ExportedRecord.member] else { return [] }
        let names: JSONObject = stored.object("names")
        let revealed: JSONObject = stored["check"] == JSONValue.null ? stored.object("hidden") : JSONObject()
        let unset: [String] = stored.strings(WrittenNulls.unsetMember).filter {
            revealed[names.string($0) ?? $0] == nil
        }
        let storedNames: Set<ArraySlice<UInt8>> = Set(unset.map { ArraySlice((names.string($0) ?? $0).utf8) })
        return layout.fields.filter { storedNames.contains($0.storedName) || unset.contains($0.name) }.map(\.name)
    }

    /// An unchanged line for the node; an array of its parts, if it exceeds a request.
    mutating func restored(_ unchanged: ExportedRecord, from record: Record) -> JSONValue? {
        guard case .object(let stored) = record[ExportedRecord.member] else { return nil }
        var exported: ExportedRecord = unchanged
        noteUnshown(exported)
        if stored["hidden"] == nil, stored["expiry"] == nil, let plain = plain(record, exported),
            ImportBatch.canSend(plain, from: record)
        {
            return plain
        }
        for field in layout.fields where clearsMissingFields && field != .expiresAt {
            if !exported.values.contains(where: { $0.name == field.storedName }) {
                exported.values.append((field.storedName, .null))
            }
        }
        func json(_ values: [RecordWrite.Value]) -> JSONValue? {
            var (part, text): (ExportedRecord, ByteBuffer) = (exported, ByteBuffer())
            part.values = values
            part.write(showing: [], to: &text)
            return try? JSONValue(parsing: text.readableBytesView)
        }
        guard let whole = json(exported.values) else { return nil }
        guard !ImportBatch.canSend(whole, from: record) else { return whole }
        // A part without the expiry would bring an expired record back.
        let expiry: [RecordWrite.Value] = exported.values.filter { $0.name == UserRecord.expiryName }
        let others: [RecordWrite.Value] = exported.values.filter { $0.name != UserRecord.expiryName }
        return .array(
            stride(from: 0, to: others.count, by: Self.partValueCount).compactMap {
                json(others[$0...].prefix(Self.partValueCount) + expiry)
            })
    }

    /// The columns, where one that has the stored name of a renamed field has that field's name. A column with the new name
    /// comes first.
    mutating func renaming(_ columns: [Record.Field], of record: Record) -> [Record.Field] {
        let names: JSONObject =
            if case .object(let stored) = record[ExportedRecord.member] { stored.object("names") } else { JSONObject() }
        var (columns, plain): ([Record.Field], [(name: String, key: String)]) = (columns, [])
        for field in layout.fields where field != .expiresAt {
            guard !names.members.isEmpty || !field.storedName.elementsEqual(field.name.utf8) else { continue }
            if plain.isEmpty { plain = columns.map { spelling(of: $0.name) } }
            let key: String = spelling(of: field.name).key
            guard !plain.contains(where: { $0.key == key }),
                let index = columns.indices.first(where: {
                    (names.string(columns[$0].name) ?? plain[$0].name).utf8.elementsEqual(field.storedName)
                }), !declaredKeys.contains(plain[index].key)
            else { continue }
            (columns[index].name, plain[index]) = (field.name, (field.name, key))
        }
        return columns
    }

    /// The heading as a valid name, and its `FieldNames.key`. Both are slow to make.
    private mutating func spelling(of heading: String) -> (name: String, key: String) {
        if let known = spellings[heading] { return known }
        if spellings.count > 10_000 { spellings = [:] }
        let name: String = ColumnNames.field(for: heading)
        spellings[heading] = (name, FieldNames.key(name))
        return (name, FieldNames.key(name))
    }

    /// The line as new input, if that makes the same record. This is the usual case.
    private func plain(_ line: Record, _ exported: ExportedRecord) -> JSONValue? {
        let members: ArraySlice<Record.Field> = line.fields.dropLast()
        guard members.map(\.name) == layout.columns.map(\.name),
            zip(exported.values, layout.fields).allSatisfy({
                $0.name == $1.storedName && ($0.value.type ?? $1.type) == $1.type
            }), exported.nullNames.allSatisfy({ name in layout.fields.contains { $0.storedName == name } })
        else { return nil }
        var faults: RequestFaults = RequestFaults()
        var row = JSONObject(members.map { ($0.name, $0.value) })
        if let notes = exported.notes(forRowOf: layout) { row.append(ExportedRecord.member, notes) }
        let plain: JSONValue = .object(row)
        schema.check(plain, at: "", &faults)
        return faults.list.isEmpty && !Self.isDeeper(plain, than: Self.maxDepth) ? plain : nil
    }

    private static func isDeeper(_ value: JSONValue, than depth: Int) -> Bool {
        switch value {
        case .array(let values): depth == 0 || values.contains { isDeeper($0, than: depth - 1) }
        case .object(let object): depth == 0 || object.members.contains { isDeeper($0.value, than: depth - 1) }
        default: false
        }
    }

    private mutating func noteUnshown(_ exported: ExportedRecord) {
        for (name, value) in exported.values where value != .null {
            guard name != UserRecord.expiryName else {
                if case .timestamp(let end)? = value.content, end <= now { expiredCount += 1 }
                continue
            }
            let field: CollectionLayout.Column? = layout.fields.first { $0.storedName == name }
            guard field.map({ value.isHidden(as: $0.type) }) != false else { continue }
            Self.note(field?.name ?? String(decoding: name, as: UTF8.self), in: &unshown)
        }
    }

    private static func note(_ name: String, in names: inout [String]) {
        if names.count < maxNameCount, !names.contains(name) { names.append(name) }
    }
}

extension ExportedRecord {
    /// What these columns show of the record.
    func fields(_ columns: [CollectionLayout.Column]) -> JSONObject {
        var shown = JSONObject()
        for column in columns {
            let value: FieldValue = values.first { $0.name == column.storedName }?.value ?? .null
            shown.append(column.name, column.content(of: value).json)
        }
        return shown
    }
}
