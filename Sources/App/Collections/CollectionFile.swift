internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import AutoClusterSyncNode
internal import Foundation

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
    /// Whether `expires_at` is the expiry. A record without it gets the collection's `ttl`, so it is never cleared.
    var hasExpiry: Bool = false
    /// Whether each record must have an id.
    var needsIDs = false
    /// The name of the collection.
    var collection: String?
    /// Judges each record that is new input.
    var schema: Schema?
    var conversion: FieldConversion
    /// `nil`: all lines are new input.
    var exported: ExportedLines?
    /// The ids of the records so far.
    private(set) var ids: Set<ByteString> = []

    private var reader: RecordReader
    private let fields: [(name: String, type: FieldType)]
    private let idColumn: String
    private var targets: [String: Target] = [:]
    private var ignored: [String] = []
    private var hasRecordWithoutID = false
    private var skippedCount = 0

    /// `idColumn`: `nil` for the column `id`, if there is one.
    init(
        _ reader: RecordReader, fields: [(name: String, type: FieldType)], idColumn: String?,
        dateOrder: FieldTime.DateOrder?
    ) {
        (self.reader, self.fields) = (reader, fields + [("created_at", .timestamp)])
        (self.idColumn, needsIDs) = (idColumn ?? "id", idColumn != nil)
        conversion = FieldConversion(for: reader, dateOrder: dateOrder)
    }

    /// What a reader of the file has to look for.
    static func names(of collection: String, fields: [String], idColumn: String?) -> FieldNames {
        let keys = Set((fields + [ColumnNames.field(for: idColumn ?? "id")]).map(FieldNames.key))
        var names = FieldNames(list: collection)
        names.isWanted = { keys.contains(FieldNames.key(ColumnNames.field(for: $0))) }
        return names
    }

    /// What was left out or assumed so far, as sentences.
    var notes: [String] {
        let columns = ignored.map(RecordFault.quote).joined(separator: ", ")
        let others: [String] = (exported?.notes ?? []) + reader.titleNotes + conversion.notes + reader.doubts
        return (ignored.isEmpty ? [] : ["Ignored what the collection does not declare: \(columns)."])
            + (hasRecordWithoutID
                ? ["Records without an id got a new one, so a second import adds them again; see --id."] : [])
            + (skippedCount > 0 ? ["Ignored \(skippedCount.counted("line")) of todos or other collections."] : [])
            + others
    }

    /// The next record as JSON, and as the file has it; `nil` at the end.
    mutating func next() throws -> (json: JSONValue, source: Record)? {
        var next = try reader.next()
        while let record = next, isOfAnother(record) {
            skippedCount += 1
            next = try reader.next()
        }
        guard let record = next else { return nil }
        if let json = exported?.restored(record, takesID: idColumn == "id") {
            _ = try checked(id: record["id"], of: record)
            return (json, record)
        }
        let lacking = reader.columns.dropFirst(record.fields.count).map { Record.Field(name: $0, value: .null) }
        var (members, id) = ([(String, JSONValue)](), JSONValue.null)
        let columns: [Record.Field] = (record.fields + lacking).filter { !ColumnNames.isOfExport($0.name) }
        for column in exported?.renaming(columns, of: record) ?? columns {
            let target = try target(of: column.name, in: record)
            if target.isID { id = column.value }
            if let (name, type) = target.field {
                members.append((name, try conversion.value(of: column, as: type, in: record)))
            }
        }
        guard id != .null || !members.isEmpty || record.fields.isEmpty else {
            throw RecordFault(record, "the record has no field of the collection")
        }
        if clearsMissingFields, !reader.isTable {
            let given = Set(members.map(\.0) + (hasExpiry ? ["expires_at"] : []))
            members += fields.filter { !given.contains($0.name) }.map { ($0.name, .null) }
        }
        if let id = try checked(id: id, of: record) { members.append(("id", .string(id))) }
        let json: JSONValue = .object(JSONObject(members))
        try schema?.check(json, from: record)
        return (json, record)
    }

    /// Whether the record is a line of `rescued list` with a todo, or with a record of another collection.
    private func isOfAnother(_ record: Record) -> Bool {
        guard let collection, !reader.isTable else { return false }
        if case .string(let name) = record[ColumnNames.collection] { return name != collection }
        return record.fields.map(\.name) == ["extern_id", "todo", "completed", "created_at"]
            && !fields.contains { $0.name == "extern_id" || $0.name == "todo" }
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
}
