internal import ACSOperations
internal import ACSReplication
internal import ACSStore

/// The declaration that fits all records of a file.
struct ProposedDeclaration {
    private var columns: [(name: String, field: String, guess: TypeGuess)] = []
    private var places: [String: Int] = [:]

    /// Reads the whole file. Throws a `RecordFault`, or the error of its source. `progress` gets a line now and then.
    init(_ reader: inout RecordReader, progress: (_ line: Int) -> Void = { _ in }) throws {
        var count = 0
        for name in reader.columns where !ColumnNames.isOfExport(name) { _ = try place(of: name, line: 1) }
        while let record = try reader.next() {
            count += 1
            if count.isMultiple(of: 10_000) { progress(record.line) }
            for field in record.fields where !ColumnNames.isOfExport(field.name) {
                let place = try place(of: field.name, line: record.line)
                columns[place].guess.note(field.value, isCell: reader.isTable)
            }
        }
        guard !columns.isEmpty else { throw RecordFault("the input has no header and no records") }
    }

    private mutating func place(of name: String, line: Int) throws(RecordFault) -> Int {
        if let place = places[name] { return place }
        let field = ColumnNames.field(for: name)
        if let other = columns.first(where: { $0.field.lowercased() == field.lowercased() }) {
            throw RecordFault(
                line: line,
                "\(RecordFault.quote(other.name)) and \(RecordFault.quote(name)) would be the same field; rename one")
        }
        guard Self.isBuiltIn(field) || fields.count < CollectionLayout.maxFieldCount else {
            throw RecordFault(line: line, "a collection has at most \(CollectionLayout.maxFieldCount) fields")
        }
        places[name] = columns.count
        columns.append((name, field, TypeGuess()))
        return columns.count - 1
    }

    private static func isBuiltIn(_ field: String) -> Bool { ["id", "created_at"].contains(field.lowercased()) }

    var fields: [(name: String, type: FieldType)] {
        columns.filter { !Self.isBuiltIn($0.field) }.map { ($0.field, $0.guess.type) }
    }

    /// Whether the file has this column.
    func has(_ column: String) -> Bool { columns.contains { FieldNames.key($0.name) == FieldNames.key(column) } }

    /// The text of a file for `collections_file`.
    func yaml(collection: String) -> String {
        // Other readers of YAML take these words for no strings.
        func key(_ name: String) -> String {
            ["null", "true", "false", "yes", "no", "on", "off", "y", "n"].contains(name.lowercased())
                ? "\"\(name)\"" : name
        }
        return "collections:\n  \(key(collection)):\n    fields:\(fields.isEmpty ? " {}" : "")\n"
            + fields.map { "      \(key($0.name)): \($0.type)\n" }.joined()
    }
}
