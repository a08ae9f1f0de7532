internal import Foundation
internal import Operations
internal import Replication

/// The records of a CSV or JSON file, each as a declared collection takes it.
struct CollectionFile {
    /// What a column becomes.
    private struct Target {
        var isID = false
        var field: (name: String, type: FieldType)?
    }

    private static let maxIgnoredCount = 20

    /// Whether a JSON object that lacks a field clears it. The columns that a short row lacks are always null.
    var clearsMissingFields = false
    /// Whether each record must have an id.
    var needsIDs = false
    /// The ids of the records so far.
    private(set) var ids: Set<ByteString> = []

    private var reader: RecordReader
    private let fields: [(name: String, type: FieldType)]
    private let idColumn: String
    private let dateOrder: FieldTime.DateOrder?
    private var targets: [String: Target] = [:]
    private var ignored: [String] = []
    private var hasRecordWithoutID = false

    /// `idColumn`: `nil` for the column `id`, if there is one.
    init(
        _ reader: RecordReader, fields: [(name: String, type: FieldType)], idColumn: String?,
        dateOrder: FieldTime.DateOrder?
    ) {
        (self.reader, self.fields) = (reader, fields + [("created_at", .timestamp)])
        (self.idColumn, self.dateOrder, needsIDs) = (idColumn ?? "id", dateOrder, idColumn != nil)
    }

    /// What was left out or assumed so far, as sentences.
    var notes: [String] {
        let columns = ignored.map(RecordFault.quote).joined(separator: ", ")
        return (ignored.isEmpty ? [] : ["Ignored what the collection does not declare: \(columns)."])
            + (hasRecordWithoutID
                ? ["Records without an id got a new one, so a second import adds them again; see --id."] : [])
            + reader.doubts
    }

    /// The next record as JSON, and as the file has it; `nil` at the end.
    mutating func next() throws -> (json: JSONValue, source: Record)? {
        guard let record = try reader.next() else { return nil }
        let lacking = reader.columns.dropFirst(record.fields.count).map { Record.Field(name: $0, value: .null) }
        var (members, id) = ([(String, JSONValue)](), JSONValue.null)
        for column in record.fields + lacking {
            let target = try target(of: column.name, in: record)
            if target.isID { id = column.value }
            if let (name, type) = target.field { members.append((name, try value(of: column, as: type, in: record))) }
        }
        if clearsMissingFields, !reader.isTable {
            let given = Set(members.map(\.0))
            members += fields.filter { !given.contains($0.name) }.map { ($0.name, .null) }
        }
        if let id = try checked(id: id, of: record) { members.append(("id", .string(id))) }
        return (.object(JSONObject(members)), record)
    }

    private mutating func target(of column: String, in record: Record) throws(RecordFault) -> Target {
        if let target = targets[column] { return target }
        let name = ColumnNames.field(for: column)
        let field = fields.first { $0.name == name } ?? fields.first { FieldNames.key($0.name) == FieldNames.key(name) }
        let target = Target(isID: name.lowercased() == ColumnNames.field(for: idColumn).lowercased(), field: field)
        if let other = targets.first(where: { $1.isID && target.isID || field != nil && $1.field?.name == field?.name })
        {
            throw RecordFault(
                record, "\(RecordFault.quote(other.key)) and \(RecordFault.quote(column)) are the same field")
        }
        guard target.isID || field != nil else {
            if ignored.count < Self.maxIgnoredCount, !ignored.contains(column) { ignored.append(column) }
            // Objects can have any number of names.
            if reader.isTable { targets[column] = target }
            return target
        }
        targets[column] = target
        return target
    }

    private mutating func checked(id: JSONValue, of record: Record) throws(RecordFault) -> String? {
        guard id != .null else {
            guard !needsIDs, !targets.values.contains(where: \.isID) else {
                throw RecordFault(record, field: idColumn, "the id is missing or empty; --id names its column")
            }
            hasRecordWithoutID = true
            return nil
        }
        guard let text = id.recordID else {
            throw RecordFault(record, field: idColumn, "expected a text or a whole number")
        }
        guard ids.insert(ByteString(text)).inserted else {
            throw RecordFault(record, field: idColumn, "an earlier record has the id \(RecordFault.quote(text)) too")
        }
        return text
    }

    /// Converts what the file has no type for. The node judges the result.
    private func value(of column: Record.Field, as type: FieldType, in record: Record) throws(RecordFault) -> JSONValue
    {
        func fault(_ expected: String, _ text: String) -> RecordFault {
            RecordFault(record, field: column.name, "expected \(expected), found \(RecordFault.quote(text))")
        }
        switch (type, column.value) {
        case (.string, .number(let text)): return .string(text)
        case (.boolean, .string(let text)), (.boolean, .number(let text)):
            guard let truth = FieldBoolean.read(column.value) else {
                throw fault("true or false, 1 or 0, yes or no", text)
            }
            return .boolean(truth)
        case (.integer, .string(let text)), (.integer, .number(let text)):
            // A column of integers with an empty cell is one of floats for many programs.
            guard let integer = Int64(text.hasSuffix(".0") ? text.dropLast(2) : text[...]) else {
                throw fault("an integer", text)
            }
            return .integer(integer)
        case (.number, .string(let text)):
            guard text.utf8.allSatisfy("0123456789+-.eE".utf8.contains), let number = Double(text), number.isFinite
            else {
                throw fault("a number such as -1234.5", text)
            }
            return .number("\(number)")
        case (.timestamp, .string(let text)):
            do { return .string(try FieldTime(text, order: dateOrder).standard) } catch {
                throw fault(
                    error == .ambiguous ? "--date-order dmy or mdy for a date with its year last" : "a date or a time",
                    text)
            }
        case (.json, .string(let text)) where reader.isTable:
            guard let value = try? JSONValue(parsing: text.utf8) else { throw fault("JSON", text) }
            return value
        default: return column.value
        }
    }
}
