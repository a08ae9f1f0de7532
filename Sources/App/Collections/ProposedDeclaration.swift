internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplication
internal import ACSStore

/// The declaration that fits all records of a source. It exists only if an import would take all of them.
struct ProposedDeclaration {
    struct Field {
        let name: String
        let heading: String
        let type: FieldType
        let isRequired: Bool
    }

    private(set) var fields: [Field] = []
    /// What was left out or guessed, as sentences.
    private(set) var notes: [String] = []
    private var indexes: [[String]] = []
    private let source: RecordSource

    /// Reads the source twice: for the types, and then as an import does. Throws a `RecordFault`, or the error of the source.
    /// `progress` gets a number of records now and then.
    init(_ source: RecordSource, progress: (_ count: Int) -> Void = { _ in }) throws {
        self.source = source
        let survey: ColumnSurvey = try ColumnSurvey(source, progress: progress)
        notes = (source.table?.notes ?? []) + survey.notes
        for (column, guess) in survey.fields {
            guard let name = column.name else { continue }
            let declared: DatabaseTable.Column? = source.table?.columns.first { $0.name == column.heading }
            fields.append(
                Field(
                    name: name, heading: column.heading,
                    type: declared.map { guess.type(declaredAs: $0.type) } ?? guess.type,
                    isRequired: declared?.isRequired == true && !guess.hasNull))
        }
        indexes = (source.table?.indexes ?? []).map { index in
            index.map { heading in
                fields.first { $0.heading == heading }?.name
                    ?? (ColumnNames.field(for: heading).lowercased() == "created_at" ? "created_at" : "id")
            }
        }.filter { $0 != ["id"] }
        if let rules = source.table?.lostRules, !rules.isEmpty {
            notes.append("Not carried over: \(rules.joined(separator: "; ")).")
        }
        var file: CollectionFile = try CollectionFile(source, into: try declaration)
        do {
            while try file.next() != nil { if file.count.isMultiple(of: 10_000) { progress(file.count) } }
        } catch let fault as RecordFault where !survey.doubts.isEmpty {
            // An odd row may be the cause.
            throw RecordFault("\(fault). \(survey.doubts.joined(separator: " "))")
        }
        guard file.count == survey.count, file.ignored.isEmpty else {
            throw RecordFault(
                "the records can be found in two ways. Name the header and the separator of a table with --header and "
                    + "--separator, or pick the records of JSON with jq")
        }
        notes += file.valueNotes
    }

    /// The same as a node would tell it, without the indexes.
    var declaration: CollectionDeclaration {
        get throws(RecordFault) {
            let all: [(String, JSONValue)] = fields.map {
                ($0.name, ["type": .string("\($0.type)"), "required": .boolean($0.isRequired)])
            }
            let json: JSONObject = JSONObject([
                ("name", .string(source.collection)), ("fields", .object(JSONObject(all))),
            ])
            guard let declaration = CollectionDeclaration(json) else {
                throw RecordFault("a collection has at most \(CollectionLayout.maxFieldCount) fields")
            }
            return declaration
        }
    }

    /// The lines below `collections:`. `options`: those that the import will need too.
    func yaml(options: [String] = []) -> String {
        // Other readers of YAML take these words for no strings.
        func key(_ name: String) -> String {
            ["null", "true", "false", "yes", "no", "on", "off", "y", "n"].contains(name.lowercased())
                ? "\"\(name)\"" : name
        }
        func comment(_ heading: String, unless name: String) -> String {
            heading == name ? "" : "  # \(RecordFault.quoteHeading(heading))"
        }
        var lines: [String] = [
            "  \(key(source.collection)):" + comment(source.table?.name ?? source.collection, unless: source.collection)
        ]
        if !options.isEmpty { lines.append("    # Import with \(options.joined(separator: " "))") }
        lines.append("    fields:" + (fields.isEmpty ? " {}" : ""))
        lines += fields.map { field in
            let type: String = field.isRequired ? "{type: \(field.type), required: true}" : "\(field.type)"
            return "      \(key(field.name)): \(type)" + comment(field.heading, unless: field.name)
        }
        if !indexes.isEmpty {
            let all: [String] = indexes.map { "[\($0.map(key).joined(separator: ", "))]" }
            lines.append("    indexes: [\(all.joined(separator: ", "))]")
        }
        return lines.map { $0 + "\n" }.joined()
    }
}
