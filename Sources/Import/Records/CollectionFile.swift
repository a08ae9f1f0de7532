internal import ACSAPIValues
internal import ACSCommands
package import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode

/// The records of a source, each as a declared collection takes it.
package struct CollectionFile {
    /// What an import does with the records that exist.
    package enum Mode: Sendable {
        case skip, update
        /// A JSON object that lacks a field clears it. The columns that a short row lacks are always null.
        case replace
    }

    /// The API adds these to the records in its answers.
    private static let membersOfAnswers: [String] = ["$schema", "_expand"]

    /// The ids that the source has had so far, and those that it may mean.
    let ids: ScratchSet
    /// The records so far, also those of other collections.
    private(set) var count: Int = 0
    /// The records so far that have got a new id, unless the user has asked for that.
    private(set) var idlessCount: Int = 0
    /// `nil` unless the collection has a `key`.
    private var keys: FileKeys?

    private var reader: RecordReader
    private let reading: FileReading
    private let layout: CollectionLayout
    private let mode: Mode
    private let setNames: [String]
    private let rules: RecordRules
    /// Whether partial rows are left to the node, or else are faults.
    private let takesPartialRows: Bool
    /// That of this machine, for new ids.
    private let clock: HeldClock = HeldClock()
    private var targets: ColumnTargets
    private var conversion: FieldConversion
    private var exported: ExportedLines
    /// `nil` unless the source is CSV or TSV.
    private var table: SavedTable?
    /// The first of the columns without a field that have had a value.
    private var omittedColumns: [String] = []
    /// The last number in a first column without a heading, and the `laterHeaderCount` of its row.
    private var rowNumber: (last: Int, part: Int)?
    private var changedNumbers = ChangedNumbers()
    private var hasExportedLines: Bool = false
    private var skippedCount: Int = 0
    /// For each field that has had one, the first text that was read as null.
    private var nullTexts: [String: String] = [:]

    /// `isLast`: see `RecordSource.open`. `defersToNode`: a node will judge the rows that fit only a stored record.
    package init(
        _ source: RecordSource, into declaration: CollectionDeclaration, mode: Mode = .skip, isLast: Bool = true,
        stored: StoredRecords? = nil, isVerbatim: Bool = false, defersToNode: Bool = false
    )
        throws
    {
        reading = source.reading
        layout = declaration.layout
        self.mode = mode
        setNames = declaration.fields.filter { $0.column.kind == .set }.map(\.name)
        rules = RecordRules(declaration, clock: HeldClock())
        targets = ColumnTargets(layout, reading: reading)
        var names: FieldNames = FieldNames(list: source.collection)
        names.isWanted = targets.isWanted
        reader = try source.open(names, isLast)
        // Without updates, only an export has a reason for such rows: its records may be older than a rule.
        let origin: TableReader.Origin = reader.origin ?? .unknown
        takesPartialRows = defersToNode && (mode != .skip || origin != .unknown)
        conversion = FieldConversion(for: reader, dateOrder: reading.dateOrder, decimalMark: reading.decimalMark)
        exported = ExportedLines(into: declaration, clearsMissingFields: mode == .replace)
        ids = try ScratchSet()
        if !declaration.key.isEmpty { keys = try FileKeys(declaration) }
        if let origin = reader.origin {
            table = SavedTable(
                stored, origin: origin, reading: reading, declaration: declaration, updates: mode != .skip,
                isVerbatim: isVerbatim)
        }
    }

    /// Whether a comparison with the node's records is worth an export. Without updates, only a saved export's ids need it.
    package var needsStoredRecords: Bool { mode == .skip ? reader.origin == .savedExport : reader.isTable }

    /// Whether the records so far may set a counter.
    package var namesCounters: Bool {
        let namesAll: Bool = hasExportedLines || mode == .replace && reader.isJSON
        return layout.counters.contains { namesAll || targets.hasColumn(for: $0.name) }
    }

    /// Gives the id that a result of `next` has, or gets as a new record. `nil`: the order of the rows matters, since one
    /// may take the unique key that another gives up.
    var sortKey: ((JSONValue) -> String)? {
        let declaration: CollectionDeclaration = rules.declaration
        guard mode == .skip || declaration.key.isEmpty else { return nil }
        return { json in
            guard case .object(let row) = json else { return "" }
            return row.string("id") ?? declaration.derivedID(of: row) ?? ""
        }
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
        if idlessCount > 0 {
            notes.append("Records without an id got a new one, so a second import cannot recognise them; see --id.")
        }
        notes += keys?.notes ?? []
        notes += table?.findings.notes ?? []
        return notes + exported.notes + reader.notes + valueNotes + reader.doubts
    }

    /// See `TableReader.endsOpen`.
    var endsOpen: Bool { reader.endsOpen }

    /// The values so far that the records lack, as clauses for a `Loss`.
    var omissions: [String] {
        let undeclared: String =
            "the import would leave out \(RecordFault.quoteEach(omittedColumns)), which \(layout.name) does not declare"
        return (omittedColumns.isEmpty ? [] : [undeclared]) + exported.omissions + reader.omissions
            + changedNumbers.omissions
    }

    /// More notes, for an import that both creates and deletes records.
    var keyNotes: [String] { table?.keyFindings.notes ?? [] }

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
            if isOfAnother(record) {
                skippedCount += 1
            } else if let json = try json(of: record) {
                return (json, record)
            }
        }
        return nil
    }

    /// In place of `next`: throws if the source has records, but none names a field that an update could write. Reads up to
    /// the first that does, and leaves all other faults to the import.
    package mutating func demandField() throws {
        let key: [String] = rules.declaration.key.map(\.name)
        let writable: [String] = layout.fields.map(\.name).filter { !key.contains($0) }
        guard mode != .skip, !writable.isEmpty else { return }
        var hasRecords: Bool = false
        do {
            while reader.isJSON || !hasRecords, let record = try reader.next() {
                guard !isOfAnother(record) else { continue }
                if case .object = record[ExportedRecord.member] { return }
                if try cells(of: record).fields.contains(where: { writable.contains($0.name) }) { return }
                hasRecords = true
            }
        } catch is RecordFault {
            return
        }
        // Ids alone tell --replace which records stay, and keys alone make whole records.
        guard hasRecords, !ignored.isEmpty || mode == .update && key.isEmpty else { return }
        let found: String = ignored.isEmpty ? "" : " The collection does not declare \(RecordFault.quoteEach(ignored))."
        throw RecordFault(
            "the input sets no field of \(layout.name).\(found) Name a column as one of the fields: "
                + RecordFault.quoteEach(writable))
    }

    /// In place of `next`: the id of the next row as a table has it. `nil` at the end, and for a table without ids.
    mutating func nextIDCell() throws -> String? {
        guard let record = try reader.next(), let id = try cells(of: record).id else { return nil }
        count += 1
        return id.cell
    }

    private mutating func cells(of record: Record) throws -> (id: Record.Field?, fields: [SavedTable.Cell]) {
        let lacking: [Record.Field] = targets.lacking(after: record.fields.count, in: reader.columns)
        let columns: [Record.Field] = exported.renaming(
            (record.fields + lacking).filter { !ColumnNames.isOfExport($0.name) }, of: record)
        var (id, fields): (Record.Field?, [SavedTable.Cell]) = (nil, [])
        fields.reserveCapacity(columns.count)
        for (column, target) in zip(columns, try targets.targets(of: columns, in: record)) {
            if target.isID { id = column }
            if let (name, type) = target.field {
                fields.append(SavedTable.Cell(name: name, type: type, column: column))
            } else if !target.isID {
                noteOmitted(column)
            }
        }
        return (id, fields)
    }

    private mutating func noteOmitted(_ column: Record.Field) {
        guard column.value != .null, column.value != "", omittedColumns.count <= 10,
            !omittedColumns.contains(column.name),
            !Self.membersOfAnswers.contains(column.name)
        else { return }
        // An option has put the file's own ids aside.
        if column.name.lowercased() == "id", reading.makesNewIDs || reading.idColumn != nil { return }
        // R and pandas number the rows in a first column without a heading. Each of several joined files may begin anew.
        if column.name == "column 1", reading.dialect.headerLine != 0, let number = Int(column.cell),
            column.cell == "\(number)"
        {
            let begins: Bool = rowNumber.map { $0.part != reader.laterHeaderCount } ?? (count <= 1)
            if begins && (0...1).contains(number) || rowNumber.map({ $0.last + 1 }) == number {
                rowNumber = (number, reader.laterHeaderCount)
                return
            }
        }
        omittedColumns.append(column.name)
    }

    /// `nil` for a record that only repeats an earlier one with its key.
    private mutating func json(of record: Record) throws -> JSONValue? {
        let takesID: Bool = !reading.makesNewIDs && reading.idColumn ?? "id" == "id"
        if let line = exported.unchanged(record, takesID: takesID), let json = exported.restored(line, from: record) {
            hasExportedLines = true
            _ = try id(in: Record.Field(name: "id", value: record["id"]), of: record)
            if let columns = keys?.declaration.key { try noteKey(in: line.fields(columns), from: record) }
            return json
        }
        let revealed: Record = exported.revealing(record)
        var (key, fields): (Record.Field?, [SavedTable.Cell]) = try cells(of: revealed)
        let taken: ScratchSet = ids
        try table?.restore(&key, &fields, in: record, taken: taken)
        var members: [(String, JSONValue)] = []
        for cell in fields {
            if cell.value == nil, cell.type == .json, setNames.contains(cell.name) {
                members.append((cell.name, try conversion.elements(of: cell.column, in: record)))
            } else {
                members.append((cell.name, try cell.value ?? value(of: cell.column, as: cell.type, in: record)))
            }
        }
        guard key != nil || !members.isEmpty || record.fields.isEmpty else {
            throw RecordFault(record, "the record has no field of the collection")
        }
        var unset: [String] = exported.unsetFields(of: record)
        if mode == .replace, reader.isJSON {
            // A record without `expires_at` gets the collection's `ttl`.
            let given: Set<String> = Set(members.map(\.0) + (layout.hasExpiry ? ["expires_at"] : []))
            let lacking: [String] = layout.columns.dropFirst().map(\.name).filter { !given.contains($0) }
            members += lacking.map { ($0, .null) }
            unset += lacking
        }
        let nulls: WrittenNulls = reader.isTable && members.contains(where: \.1.mayBeUnset) ? .ofTable : .except(unset)
        let lacksID: Bool = key.map { $0.value == .null } ?? (reading.idColumn == nil)
        let ownID: String? = keys != nil && lacksID ? nil : try id(in: key, of: record)
        if let ownID { members.append(("id", .string(ownID))) }
        var row = JSONObject(members)
        if try isPartial(row, from: record), reader.origin == .export, row.string("created_at") != nil {
            row.append(ExportedRecord.member, PartialRow.exportMark)
        } else if case let marks = nulls.members + exported.marks(of: record, updates: mode == .update), !marks.isEmpty
        {
            row.append(ExportedRecord.member, .object(JSONObject(marks)))
        }
        if ownID != nil {
            try noteKey(in: row, from: record)
        } else if try !identifyByKey(row, from: record) {
            return nil
        }
        let json: JSONValue = .object(row)
        guard ImportBatch.canSend(json, from: record) else {
            throw RecordFault(record, "the record has more than the 8 MiB or 262,144 JSON values of one request")
        }
        return json
    }

    /// Throws for a row that the node would refuse, whatever records it has.
    private func isPartial(_ row: JSONObject, from record: Record) throws(RecordFault) -> Bool {
        guard takesPartialRows else {
            try rules.replace.check(.object(rules.withoutLargeSets(row)), from: record)
            return false
        }
        do { return try PartialRow(row, by: rules) != nil } catch {
            throw error.requestFaults.first.map { RecordFault(record, $0) } ?? RecordFault(record, "\(error)")
        }
    }

    /// An exported record may lack values of the key.
    private mutating func noteKey(in row: JSONObject, from record: Record) throws {
        guard let key = keys?.declaration.derivedID(of: row) else { return }
        _ = try keys?.insert(key, of: row, from: record, hasID: true)
    }

    /// The row stays without an id, and the node finds its record.
    /// Returns `false` for a row that only repeats an earlier one.
    private mutating func identifyByKey(_ row: JSONObject, from record: Record) throws -> Bool {
        guard let key = keys?.declaration.derivedID(of: row) else {
            let names: String = RecordFault.quoteEach(keys?.declaration.key.map(\.name) ?? [])
            throw RecordFault(record, "a record without an id needs each field of the key: \(names)")
        }
        guard try keys?.insert(key, of: row, from: record, hasID: false) == true else { return false }
        guard try ids.insert(key) else {
            throw RecordFault(record, "an earlier record has the id of this key, \(RecordFault.quote(key))")
        }
        return true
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
        let value: JSONValue = try conversion.value(of: plain, as: type, in: record)
        if type == .number { changedNumbers.note(plain, in: record) }
        return value
    }

    /// Whether the record is a line of `rescued list` with a todo, or with a record of another collection.
    private func isOfAnother(_ record: Record) -> Bool {
        guard reader.isJSON else { return false }
        if case .string(let name) = record[ColumnNames.collection] { return name != layout.name }
        return record.fields.map(\.name) == ["extern_id", "todo", "completed", "created_at"]
            && !layout.fields.contains { $0.name == "extern_id" || $0.name == "todo" }
    }

    /// `--new-ids` excludes `--id`, `--update` and `--replace`.
    private var idAdvice: String {
        guard mode == .skip else { return "--id names another column" }
        let option: String = reading.idColumn == nil ? "--new-ids" : "--new-ids without --id"
        return "--id names another column, and \(option) keeps this one as a field and makes new ids"
    }

    /// New ids are made here, so that they ascend in the order of the file although requests overlap.
    private mutating func id(in column: Record.Field?, of record: Record) throws -> String {
        guard let column, column.value != .null else {
            guard let heading = targets.idHeading ?? reading.idColumn ?? (mode == .skip ? nil : "id") else {
                if !reading.makesNewIDs { idlessCount += 1 }
                return RecordRules.newID(by: clock)
            }
            let advice: String = targets.idHeading == nil || mode != .skip ? "--id names its column" : idAdvice
            throw RecordFault(record, field: heading, "the id is missing or empty; \(advice)")
        }
        func fault(_ cause: String) -> RecordFault {
            RecordFault(record, field: column.name, "\(cause); \(idAdvice)")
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
