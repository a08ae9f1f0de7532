internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSStore
internal import Foundation

/// The todos of a CSV or JSON file, each as `POST /admin/import` takes it.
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
    private let dateOrder: FieldTime.DateOrder?
    private var ignored: [String] = []
    private var hasTimesWithoutOffset = false

    /// See `RecordReader`.
    init(
        encoding: TextEncoding = .utf8, dateOrder: FieldTime.DateOrder? = nil, source: @escaping () throws -> [UInt8]?
    ) throws {
        reader = try RecordReader(names: Self.names, encoding: encoding, source: source)
        self.dateOrder = dateOrder
    }

    /// What was left out or assumed so far, as sentences.
    var notes: [String] {
        var notes = reader.titleNotes
        if !ignored.isEmpty {
            notes.append(
                "Ignored what a todo does not have: \(ignored.map(RecordFault.quote).joined(separator: ", ")).")
        }
        if hasTimesWithoutOffset { notes.append("Read times without an offset as UTC.") }
        return notes + reader.doubts
    }

    /// `nil` at the end. Checks the todo by the node's own schema, so that a fault names the line.
    mutating func next() throws -> JSONValue? {
        guard let record = try reader.next() else { return nil }
        var members = [("extern_id", try externID(record)), ("todo", try text("todo", in: record))]
        try noteUnknownFields(record)
        if let value = Self.optional("completed", in: record) {
            guard let truth = FieldBoolean.read(value) else {
                throw Self.fault(record, "completed", expected: "true or false, 1 or 0, yes or no")
            }
            members.append(("completed", .boolean(truth)))
        }
        if let value = Self.optional("created_at", in: record) {
            members.append(("created_at", .string(Timestamp.format(try milliseconds(value, in: record)))))
        }
        let todo = JSONValue.object(JSONObject(members))
        var faults = RequestFaults()
        Schema.importedTodo.check(todo, at: "", &faults)
        guard let fault = faults.list.first else { return todo }
        throw RecordFault(record, field: String(fault.location.dropFirst()), fault.message)
    }

    private func externID(_ record: Record) throws(RecordFault) -> JSONValue {
        let (name, value) = ("extern_id", record["extern_id"])
        if case .number(let digits) = value, digits.contains(where: ".eE".contains) {
            throw Self.fault(record, name, expected: "a text or a whole number")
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
        case .boolean, .number, .array, .object: throw Self.fault(record, name, expected: "a text")
        }
    }

    /// `nil` for a value that is missing, empty, or the null of a database's dump.
    private static func optional(_ name: String, in record: Record) -> JSONValue? {
        guard case .string(let text) = record[name] else { return record[name] == .null ? nil : record[name] }
        let isPadded: Bool = [text.utf8.first, text.utf8.last].contains { $0.map { $0 <= 0x20 || $0 >= 0x80 } == true }
        let word = isPadded ? text.trimmingCharacters(in: .whitespacesAndNewlines) : text
        return ["", "NULL", "null", #"\N"#].contains(word) ? nil : .string(word)
    }

    private mutating func milliseconds(_ value: JSONValue, in record: Record) throws(RecordFault) -> Int64 {
        let name = "created_at"
        // The form of an export needs no more than this.
        if case .string(let text) = value, let milliseconds = Timestamp.parse(text),
            Timestamp.format(milliseconds) == text
        {
            return milliseconds
        }
        var time: FieldTime?
        if case .string(let text) = value {
            do { time = try FieldTime(text, order: dateOrder) } catch {
                guard error == .unknownForm else {
                    throw RecordFault(
                        record, field: name,
                        "\(RecordFault.quote(text)) has its year last, so the file's order of day and month is needed. "
                            + "Use --date-order dmy or --date-order mdy")
                }
            }
        }
        guard let time else {
            throw Self.fault(
                record, name, expected: "a time such as 2026-01-02T03:04:05+01:00, or a date with a four-digit year")
        }
        guard let milliseconds = Timestamp.parse(time.standard) else {
            throw Self.fault(record, name, expected: "a day and a time that exist")
        }
        if !time.hasOffset { hasTimesWithoutOffset = true }
        return milliseconds
    }

    /// Refuses a field that seems to stand for a missing one. A second import could not add its values, since it skips
    /// the todos that exist.
    private mutating func noteUnknownFields(_ record: Record) throws(RecordFault) {
        for field in record.fields where !Self.names.known.contains(field.name) {
            guard field.value != .null, !Self.unused.contains(field.name), !ignored.contains(field.name) else {
                continue
            }
            let key = FieldNames.key(field.name)
            for name in Self.names.known where !record.fields.contains(where: { $0.name == name }) {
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

    private static func fault(_ record: Record, _ name: String, expected: String) -> RecordFault {
        let found =
            switch record[name] {
            case .string(let text), .number(let text): RecordFault.quote(text)
            case .boolean(let truth): "\(truth)"
            case .null: "null"
            case .array: "an array"
            case .object: "an object"
            }
        return RecordFault(record, field: name, "expected \(expected), found \(found)")
    }
}
