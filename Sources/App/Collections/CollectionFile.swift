internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode

/// The records of a source, each as a declared collection takes it.
struct CollectionFile {
    /// What an import does with the records that exist.
    enum Mode {
        case skip, update
        /// A JSON object that lacks a field clears it. The columns that a short row lacks are always null.
        case replace
    }

    private static let idAdvice: String =
        "--id names another column, and --new-ids keeps this one as a field and makes new ids"

    /// The ids that the source has had so far.
    let ids: ScratchSet
    /// The records so far, also those of other collections.
    private(set) var count: Int = 0

    private var reader: RecordReader
    private let reading: FileReading
    private let layout: CollectionLayout
    private let mode: Mode
    private let schema: Schema
    private var targets: ColumnTargets
    private var conversion: FieldConversion
    private var exported: ExportedLines
    private var hasRecordWithoutID: Bool = false
    private var skippedCount: Int = 0
    /// For each field that has had one, the first text that was read as null.
    private var nullTexts: [String: String] = [:]

    /// `isLast`: see `RecordSource.open`.
    init(_ source: RecordSource, into declaration: CollectionDeclaration, mode: Mode = .skip, isLast: Bool = true)
        throws
    {
        (reading, layout, self.mode, schema) = (
            source.reading, declaration.layout, mode, RecordRules(declaration).replace
        )
        targets = ColumnTargets(layout, reading: reading)
        var names: FieldNames = FieldNames(list: source.collection)
        names.isWanted = targets.isWanted
        reader = try source.open(names, isLast)
        conversion = FieldConversion(for: reader, dateOrder: reading.dateOrder, decimalMark: reading.decimalMark)
        exported = ExportedLines(into: declaration, clearsMissingFields: mode == .replace)
        ids = try ScratchSet()
    }

    /// The first columns for which the collection has no field.
    var ignored: [String] { targets.ignored }

    /// What was left out or assumed so far, as sentences.
    var notes: [String] {
        var notes: [String] = []
        if !ignored.isEmpty {
            notes.append(
                "Ignored what the collection does not declare: \(ignored.map(RecordFault.quote).joined(separator: ", "))."
            )
        }
        if hasRecordWithoutID, !reading.makesNewIDs {
            notes.append("Records without an id got a new one, so a second import adds them again; see --id.")
        }
        return notes + exported.notes + reader.notes + valueNotes + reader.doubts
    }

    /// Those of the notes that a reader without a declaration cannot give.
    var valueNotes: [String] {
        let nulls: [String] = nullTexts.sorted { $0.key < $1.key }.map {
            "\(RecordFault.quote($1)) in \(RecordFault.quote($0))"
        }
        return (skippedCount > 0 ? ["Ignored \(skippedCount.counted("line")) of todos or other collections."] : [])
            + (nulls.isEmpty
                ? [] : ["Read as null: \(nulls.joined(separator: ", ")). A field of strings keeps such texts."])
            + conversion.notes
    }

    /// The next record as JSON, and as the source has it; `nil` at the end. An array has the parts of a very large record.
    mutating func next() throws -> (json: JSONValue, source: Record)? {
        while let record = try reader.next() {
            count += 1
            guard isOfAnother(record) else { return (try json(of: record), record) }
            skippedCount += 1
        }
        return nil
    }

    private mutating func json(of record: Record) throws -> JSONValue {
        if let json = exported.restored(record, takesID: !reading.makesNewIDs && reading.idColumn ?? "id" == "id") {
            _ = try id(in: Record.Field(name: "id", value: record["id"]), of: record)
            return json
        }
        let lacking = reader.columns.dropFirst(record.fields.count).map { Record.Field(name: $0, value: .null) }
        let columns: [Record.Field] = exported.renaming(
            (record.fields + lacking).filter { !ColumnNames.isOfExport($0.name) }, of: record)
        var (members, key): ([(String, JSONValue)], Record.Field?) = ([], nil)
        for (column, target) in zip(columns, try targets.targets(of: columns, in: record)) {
            if target.isID { key = column }
            if let (name, type) = target.field { members.append((name, try value(of: column, as: type, in: record))) }
        }
        guard key != nil || !members.isEmpty || record.fields.isEmpty else {
            throw RecordFault(record, "the record has no field of the collection")
        }
        if mode == .replace, reader.isJSON {
            // A record without `expires_at` gets the collection's `ttl`.
            let given: Set<String> = Set(members.map(\.0) + (layout.hasExpiry ? ["expires_at"] : []))
            members += layout.columns.dropFirst().filter { !given.contains($0.name) }.map { ($0.name, .null) }
        }
        members.append(("id", .string(try id(in: key, of: record))))
        let json: JSONValue = .object(JSONObject(members))
        try schema.check(json, from: record)
        guard ImportBatch.canSend(json, from: record) else {
            throw RecordFault(record, "the record has more than the 8 MiB or 262,144 JSON values of one request")
        }
        return json
    }

    private mutating func value(of column: Record.Field, as type: FieldType, in record: Record) throws(RecordFault)
        -> JSONValue
    {
        if type != .string, type != .json, case .string(let text) = column.value, FieldConversion.isNull(text) {
            if nullTexts[column.name] == nil, nullTexts.count < CollectionLayout.maxFieldCount {
                nullTexts[column.name] = text
            }
            return .null
        }
        let plain: Record.Field =
            type == .json ? column : Record.Field(name: column.name, value: column.value.unwrapped)
        return try conversion.value(of: plain, as: type, in: record)
    }

    /// Whether the record is a line of `rescued list` with a todo, or with a record of another collection.
    private func isOfAnother(_ record: Record) -> Bool {
        guard reader.isJSON else { return false }
        if case .string(let name) = record[ColumnNames.collection] { return name != layout.name }
        return record.fields.map(\.name) == ["extern_id", "todo", "completed", "created_at"]
            && !layout.fields.contains { $0.name == "extern_id" || $0.name == "todo" }
    }

    /// New ids are made here, so that they ascend in the order of the file although requests overlap.
    private mutating func id(in column: Record.Field?, of record: Record) throws -> String {
        guard let column, column.value != .null else {
            guard let heading = targets.idHeading ?? reading.idColumn ?? (mode == .skip ? nil : "id") else {
                hasRecordWithoutID = true
                return RecordRules.newID()
            }
            let advice: String = targets.idHeading == nil || mode != .skip ? "--id names its column" : Self.idAdvice
            throw RecordFault(record, field: heading, "the id is missing or empty; \(advice)")
        }
        func fault(_ cause: String) -> RecordFault {
            RecordFault(record, field: column.name, "\(cause); \(Self.idAdvice)")
        }
        guard let id = column.value.unwrapped.recordID else {
            throw fault("expected a text or a whole number as the id, found \(RecordFault.describe(column.value))")
        }
        var faults: RequestFaults = RequestFaults()
        Schema.recordID.checkText(id, at: "", &faults)
        if let first = faults.list.first { throw fault("\(RecordFault.quote(id)) is no id: \(first.message)") }
        guard try ids.insert(id) else { throw fault("an earlier record has the id \(RecordFault.quote(id)) too") }
        return id
    }
}
