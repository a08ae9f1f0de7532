internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// The declaration that fits all records of a source. It exists only if an import would take all of them.
package struct ProposedDeclaration {
    struct Field {
        let name: String
        let heading: String
        var type: FieldType
        var isRequired: Bool = false
        var references: String?

        /// Such as `user_id`, `UserId` or `uuid`.
        var isNamedLikeID: Bool {
            ["_id", "Id", "uuid", "Uuid", "guid", "Guid"].contains { name.hasSuffix($0) }
                || name.hasSuffix("ID") && name.dropLast(2).last?.isUppercase != true
                || ["id", "uuid", "guid"].contains(ColumnNames.field(for: heading).lowercased())
        }
    }

    private(set) var fields: [Field] = []
    /// What was left out or guessed, as sentences.
    package private(set) var notes: [String] = []
    private var indexes: [[String]] = []
    private var searched: [String] = []
    private let source: RecordSource

    /// Reads the source twice: for the types, and then as an import does. Throws a `RecordFault`, or the error of the source.
    /// `progress` gets a number of records now and then.
    package init(
        _ source: RecordSource, references: DatabaseReferences = DatabaseReferences(),
        progress: (_ count: Int) -> Void = { _ in }
    ) throws {
        self.source = source
        var keys: Set<String> = []
        if let table = source.table {
            keys = Set(table.columns.map(\.name).filter { references.holdsIDs($0, of: table) })
        }
        let survey: ColumnSurvey = try ColumnSurvey(source, keys: keys, progress: progress)
        notes = (source.table?.notes ?? []) + survey.notes
        fields = survey.fields.map {
            Field(name: $0.column.name ?? "", heading: $0.column.heading, type: $0.guess.type)
        }
        if let table = source.table {
            try adoptColumns(of: table, survey, references)
            adoptRules(of: table)
            keys.formUnion(table.foreignColumns)
        }
        for (field, (column, guess)) in zip(fields, survey.fields) where field.type == .string {
            let holdsIDs: Bool =
                column.isID || field.heading == source.table?.idSource || keys.contains(field.heading)
                || field.isNamedLikeID
            // A note may advise another type, which `search` would refuse.
            let isDoubtful: Bool = guess.doubt != nil || survey.texts[field.heading]?.doubt(as: .string) != nil
            if !holdsIDs, !isDoubtful { searched.append(field.name) }
        }
        let proposed: CollectionDeclaration = try declaration
        var file: CollectionFile = try CollectionFile(try source.fitted(to: proposed), into: proposed)
        var missing: MissingTimes = MissingTimes()
        do {
            while let next = try file.next() {
                missing.note(next.json, from: next.source)
                if file.count.isMultiple(of: 10_000) { progress(file.count) }
            }
        } catch let fault as RecordFault where !survey.doubts.isEmpty {
            // An odd row may be the cause.
            throw RecordFault("\(fault). \(survey.doubts.joined(separator: " "))")
        }
        guard file.count == survey.count, file.ignored.isEmpty else {
            throw RecordFault(
                "the records can be found in two ways. Name the header and the separator of a table with --header and "
                    + "--separator, or pick the records of JSON with jq")
        }
        notes += file.valueNotes + missing.notes
    }

    /// Adds what the database declares to what the values show.
    private mutating func adoptColumns(
        of table: DatabaseTable, _ survey: ColumnSurvey, _ references: DatabaseReferences
    )
        throws
    {
        for (index, (column, guess)) in survey.fields.enumerated() {
            let heading: String = column.heading
            guard let declared = table.columns.first(where: { $0.name == heading }) else { continue }
            let own: FieldType = survey.textType(of: heading) ?? guess.type(declaredAs: declared.type)
            fields[index].type = references.type(of: declared, in: table, guess) ?? own
            fields[index].isRequired = declared.isRequired && !guess.hasNull
            fields[index].references = references.collection(for: heading, of: table)
            if !column.isCreatedAt, let doubt = survey.texts[heading]?.doubt(as: own) {
                notes.append("The field \(fields[index].name) \(doubt)")
            }
        }
        let times: [String] = fields.filter { $0.type == .timestamp }.map(\.name)
        if !times.isEmpty { notes.append("Times become timestamps in UTC: \(times.joined(separator: ", ")).") }
        notes += try references.notes(on: fields, of: table)
    }

    private mutating func adoptRules(of table: DatabaseTable) {
        var wanted: [[String]] = table.indexes
        // The queries of the old program go by the key's own name.
        if let key = table.idSource { wanted.append([key]) }
        let linked: [Field] = fields.filter { $0.references != nil }
        // These have an index anyway.
        let implied: [[String]] = [["id"]] + linked.map { [$0.name] }
        for headings in wanted {
            let index: [String] = headings.map { heading in
                fields.first { $0.heading == heading }?.name
                    ?? (ColumnNames.field(for: heading).lowercased() == "created_at" ? "created_at" : "id")
            }
            guard !implied.contains(index), !indexes.contains(index) else { continue }
            if indexes.count < CollectionDeclaration.indexLimits.count { indexes.append(index) }
        }
        var rules: [String] = table.lostRules
        let lostKeys: [String] = table.foreignColumns.filter { column in !linked.contains { $0.heading == column } }
        if !lostKeys.isEmpty { rules.append("the foreign keys of \(RecordFault.quoteEach(lostKeys))") }
        if !rules.isEmpty { notes.append("Not carried over: \(rules.joined(separator: "; ")).") }
    }

    /// The same as a node would tell it, without indexes, references and search.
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
    package func yaml(options: [String] = []) -> String {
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
        if !searched.isEmpty { lines.append("    search: [\(searched.map(key).joined(separator: ", "))]") }
        lines.append("    fields:" + (fields.isEmpty ? " {}" : ""))
        lines += fields.map { field in
            var rules: String = field.isRequired ? ", required: true" : ""
            if let collection = field.references { rules += ", references: \(key(collection))" }
            let type: String = rules.isEmpty ? "\(field.type)" : "{type: \(field.type)\(rules)}"
            return "      \(key(field.name)): \(type)" + comment(field.heading, unless: field.name)
        }
        if !indexes.isEmpty {
            let all: [String] = indexes.map { "[\($0.map(key).joined(separator: ", "))]" }
            lines.append("    indexes: [\(all.joined(separator: ", "))]")
        }
        return lines.map { $0 + "\n" }.joined()
    }
}
