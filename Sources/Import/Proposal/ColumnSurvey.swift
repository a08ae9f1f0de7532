internal import ACSAPIValues
internal import ACSReplicatedData
internal import ACSStore

/// The columns of a source, each with what its values show.
struct ColumnSurvey {
    /// The number of records.
    private(set) var count: Int = 0
    /// What was left out or guessed, as sentences.
    private(set) var notes: [String] = []
    /// Those of the notes that are about single rows.
    private(set) var doubts: [String] = []
    private var columns: [(column: ColumnNames.Column, guess: TypeGuess)] = []
    private var places: [String: Int] = [:]
    private var names: ColumnNames
    /// The first value of the column `created_at` that is no time.
    private var timeFault: RecordFault?
    /// By heading. Only the columns of a database have one.
    private(set) var texts: [String: TextSurvey] = [:]

    /// Reads the whole source, and leaves it for another reader. `keys`: the columns that hold ids.
    init(_ source: RecordSource, keys: Set<String>, progress: (_ count: Int) -> Void) throws {
        let reading: FileReading = source.reading
        names = ColumnNames(reading)
        var reader: RecordReader = try source.open(FieldNames(list: source.collection), false)
        var conversion: FieldConversion = FieldConversion(for: reader, dateOrder: reading.dateOrder)
        let isTable: Bool = reader.isTable
        try add(reader.columns, reading)
        for column in source.table?.columns ?? [] where !keys.contains(column.name) {
            texts[column.name] = TextSurvey(column)
        }
        while let record = try reader.next() {
            count += 1
            if count.isMultiple(of: 10_000) { progress(count) }
            if reader.isJSON { try add(record.fields.map(\.name), reading) }
            for (index, field) in record.fields.enumerated() {
                guard let place = places[field.name], columns[place].column.name != nil else { continue }
                columns[place].guess.note(field.value, isCell: isTable && !record.textColumns.contains(index))
                texts[field.name]?.note(field, in: record, by: &conversion)
                guard columns[place].column.isCreatedAt, timeFault == nil else { continue }
                if case .string(let text) = field.value, FieldConversion.isNull(text) { continue }
                let time: Record.Field = Record.Field(name: field.name, value: field.value.unwrapped)
                do { _ = try conversion.value(of: time, as: .timestamp, in: record) } catch { timeFault = error }
            }
        }
        guard !columns.isEmpty else { throw RecordFault("the input has no header and no records") }
        (notes, doubts) = (reader.notes + reader.doubts, reader.doubts)
        if isTable { noteHeader(reading) }
        try noteIDs(reading)
        try noteValues(keys: keys)
    }

    /// The columns that need a field.
    var fields: [(column: ColumnNames.Column, guess: TypeGuess)] {
        columns.filter { $0.column.name != nil && (!$0.column.isCreatedAt || timeFault != nil) }
    }

    /// The type of a database's column of times or JSON; `nil` for any other column.
    func textType(of heading: String) -> FieldType? {
        let hasTimes: Bool =
            names.hasCreatedAt && timeFault == nil || texts.values.contains(where: \.hasDeclaredTimes)
            || columns.contains { $0.guess.type == .timestamp }
        return texts[heading]?.type(besideTimes: hasTimes)
    }

    private mutating func add(_ headings: [String], _ reading: FileReading) throws(RecordFault) {
        let new: [String] = headings.filter { places[$0] == nil && !ColumnNames.isOfExport($0) }
        guard !new.isEmpty else { return }
        // The id and `created_at` need no field.
        guard columns.count + new.count <= CollectionLayout.maxFieldCount + 2 else {
            throw RecordFault(
                "a collection has at most \(CollectionLayout.maxFieldCount) fields, and the input has more columns. "
                    + "Declare those that you need; 'import' ignores the others")
        }
        for column in names.add(new) {
            places[column.heading] = columns.count
            columns.append((column, TypeGuess(decimalMark: reading.decimalMark)))
        }
    }

    /// Above nothing but words, a header looks like any other row.
    private mutating func noteHeader(_ reading: FileReading) {
        let headings: [String] = columns.map(\.column.heading).filter { !$0.hasPrefix("column ") }
        guard reading.dialect.headerLine == nil, count > 0, let first = headings.first, names.idHeading == nil,
            !headings.contains(where: { $0.lowercased() == "id" }), columns.allSatisfy({ $0.guess.type == .string }),
            !notes.contains(where: { $0.contains("--header none") })
        else { return }
        notes.append(
            "Read the row with \(RecordFault.quote(first)) as the header. Use --header none if the table has no header."
        )
    }

    private mutating func noteIDs(_ reading: FileReading) throws(RecordFault) {
        if let id = reading.idColumn, names.idHeading == nil {
            throw RecordFault("the file has no column \(RecordFault.quote(id))")
        }
        if names.idHeading == nil, !reading.makesNewIDs {
            notes.append(
                "The file has no column id, so each record gets a new one. --id takes the ids from another column.")
        } else if let id = names.idHeading, reading.idColumn == nil, id.lowercased() != "id" {
            notes.append("The ids come from \(RecordFault.quote(id)). --id names another column.")
        }
    }

    private mutating func noteValues(keys: Set<String>) throws(RecordFault) {
        let comma: String? = fields.lazy.compactMap(\.guess.decimalComma).first
        for (column, guess) in fields {
            let (heading, name): (String, String) = (RecordFault.quoteHeading(column.heading), column.name ?? "")
            if column.isCreatedAt, let timeFault {
                notes.append(
                    "The column \(heading) becomes the field \(name), since it has no readable time in \(timeFault).")
            } else if name != column.plainName {
                notes.append(
                    "The column \(heading) becomes the field \(name), since the name \(column.plainName) is taken.")
            }
            let isSettled: Bool = column.isID || keys.contains(column.heading) || textType(of: column.heading) != nil
            if let doubt = guess.doubt, !isSettled { notes.append("The field \(name) \(doubt)") }
            guard let number = guess.doubtfulNumber.map(RecordFault.quote) else { continue }
            if let comma {
                throw RecordFault(
                    "\(number) in the column \(heading) can be read in two ways, since the file also has "
                        + "\(RecordFault.quote(comma)). Use --decimal-mark comma or --decimal-mark point")
            }
            guard guess.hasBareIntegers else { continue }
            notes.append(
                "Read \(number) in the column \(heading) as a fraction. If the point separates thousands, use "
                    + "--decimal-mark comma.")
        }
    }
}
