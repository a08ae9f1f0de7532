internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSReplicatedData
internal import ACSRuntime
internal import Foundation

/// The todos of a CSV or JSON file, each as `POST /admin/import` takes it. Their columns are fixed, so this type can refuse
/// more mistakes than `CollectionFile`.
struct TodoFile {
    private static let names = FieldNames(
        required: ["extern_id", "todo"], optional: ["completed", "created_at"], list: "todos")
    /// Fields of the API's own answers. An `id` is local to its node.
    private static let unused = ["id", "$schema"]
    /// Keys of names that may mean an optional field.
    private static let synonyms = [
        "completed": ["done", "isdone", "iscompleted", "iscomplete", "finished", "checked"],
        "created_at": ["created", "createdon", "createddate", "creationdate", "datecreated", "creationtime"],
    ]
    /// The notes name this many ignored fields.
    private static let maxIgnoredCount = 20

    private var reader: RecordReader
    private var conversion: FieldConversion
    private var ignored: [String] = []

    /// See `RecordReader`.
    init(
        dateOrder: FieldTime.DateOrder? = nil, dialect: Dialect = Dialect(),
        source: @escaping () throws -> [UInt8]?
    ) throws {
        reader = try RecordReader(names: Self.names, dialect: dialect, source: source)
        conversion = FieldConversion(for: reader, dateOrder: dateOrder)
    }

    /// What was left out or assumed so far, as sentences.
    var notes: [String] {
        var notes = reader.notes
        if !ignored.isEmpty {
            notes.append(
                "Ignored what a todo does not have: \(ignored.map(RecordFault.quote).joined(separator: ", ")).")
        }
        return notes + conversion.notes + reader.doubts
    }

    /// See `CollectionFile.omissions`.
    var omissions: [String] {
        guard !ignored.isEmpty else { return [] }
        return ["the import would leave out \(RecordFault.quoteEach(ignored)), which a todo does not have"]
    }

    /// The next todo as JSON, and as the file has it; `nil` at the end.
    mutating func next() throws -> (json: JSONValue, source: Record)? {
        guard let record = try reader.next() else { return nil }
        var members = [("extern_id", try externID(record)), ("todo", try text("todo", in: record))]
        try noteUnknownFields(record)
        for (name, type) in [("completed", FieldType.boolean), ("created_at", .timestamp)] {
            guard let value = Self.optional(name, in: record) else { continue }
            members.append(
                (name, try conversion.value(of: Record.Field(name: name, value: value), as: type, in: record)))
        }
        let todo = JSONValue.object(JSONObject(members))
        try Schema.importedTodo.check(todo, from: record)
        return (todo, record)
    }

    private func externID(_ record: Record) throws(RecordFault) -> JSONValue {
        let (name, value) = ("extern_id", record["extern_id"])
        if case .number(let digits) = value, digits.contains(where: ".eE".contains) {
            throw RecordFault(record, Record.Field(name: name, value: value), expected: "a text or a whole number")
        }
        // Different ids would become one, and all but the first todo would be skipped.
        if reader.isTable, case .string(let text) = value, text.utf8.contains(UInt8(ascii: "+")),
            text.wholeMatch(of: /[0-9]([.,][0-9]+)?E\+[0-9]{2}/) != nil
        {
            throw RecordFault(
                record, field: name,
                "\(RecordFault.quote(text)) is a long number that a spreadsheet has rounded. Format the column as text")
        }
        return try text(name, in: record)
    }

    /// A number counts as its digits.
    private func text(_ name: String, in record: Record) throws(RecordFault) -> JSONValue {
        switch record[name] {
        case .string(let text) where !text.isEmpty, .number(let text) where !text.isEmpty: return .string(text)
        case .null where !reader.isTable && !record.fields.contains { $0.name == name }:
            let found = record.fields.prefix(Self.maxIgnoredCount).map { RecordFault.quote($0.name) }
            throw RecordFault(
                record, "the object has no \(name)" + (found.isEmpty ? "" : ", only \(found.joined(separator: ", "))"))
        case .null, .string: throw RecordFault(record, field: name, "the value is missing or empty")
        case .boolean, .number, .array, .object:
            throw RecordFault(record, Record.Field(name: name, value: record[name]), expected: "a text")
        }
    }

    /// `nil` for a value that is missing, empty, or the null of a database's dump.
    private static func optional(_ name: String, in record: Record) -> JSONValue? {
        guard case .string(let text) = record[name] else { return record[name] == .null ? nil : record[name] }
        let isPadded: Bool = [text.utf8.first, text.utf8.last].contains { $0.map { $0 <= 0x20 || $0 >= 0x80 } == true }
        let word = isPadded ? text.trimmingCharacters(in: .whitespacesAndNewlines) : text
        return ["", "NULL", "null", #"\N"#].contains(word) ? nil : .string(word)
    }

    /// Refuses a field that seems to stand for a missing one. A second import could not add its values, since it skips
    /// the todos that exist.
    private mutating func noteUnknownFields(_ record: Record) throws(RecordFault) {
        var missing: [String]?
        for field in record.fields where !Self.names.known.contains(field.name) {
            guard field.value != .null, !Self.unused.contains(field.name), !ignored.contains(field.name) else {
                continue
            }
            let key = FieldNames.key(field.name)
            missing = missing ?? Self.names.known.filter { name in !record.fields.contains { $0.name == name } }
            for name in missing ?? [] {
                guard Self.synonyms[name, default: []].contains(key) || Self.isTypo(key, of: FieldNames.key(name))
                else { continue }
                throw RecordFault(
                    record, "a todo has no \(RecordFault.quote(field.name)). Rename it to \(name), or remove it")
            }
            if ignored.count < Self.maxIgnoredCount { ignored.append(field.name) }
        }
    }

    /// Whether one letter is missing, added, wrong, or swapped with its neighbour.
    private static func isTypo(_ word: String, of name: String) -> Bool {
        guard abs(word.count - name.count) <= 1 else { return false }
        let difference = Array(word).difference(from: Array(name))
        return difference.insertions.count <= 1 && difference.removals.count <= 1
    }
}
