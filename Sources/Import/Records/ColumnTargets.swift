internal import ACSAPIValues
internal import ACSReplicatedData
internal import ACSStore

/// Finds the declared field for each column of a source, once.
struct ColumnTargets {
    /// What a column becomes.
    struct Target {
        var isID: Bool = false
        var field: (name: String, type: FieldType)?
    }

    private static let maxIgnoredCount: Int = 20
    /// JSON objects can have any number of names. Beyond these, the ignored ones are not kept.
    private static let maxKeptCount: Int = 10_000

    /// See `FieldNames.isWanted`.
    let isWanted: @Sendable (String) -> Bool
    /// The first columns for which the collection has no field.
    private(set) var ignored: [String] = []

    /// By their names in lower case, and by `FieldNames.key`.
    private let fields: (byName: [String: CollectionLayout.Column], byKey: [String: CollectionLayout.Column])
    private var names: ColumnNames
    private var targets: [String: Target] = [:]
    /// For each field, its column.
    private var headings: [String: String] = [:]
    /// The last header of a table, and the places of its columns that may go into a record.
    private var used: (header: [String], places: [Int]) = ([], [])

    init(_ layout: CollectionLayout, reading: FileReading) {
        let stored: [String] = layout.fields.map { String(decoding: $0.storedName, as: UTF8.self) }
        let all: [String] = layout.columns.map(\.name) + stored + [ColumnNames.field(for: reading.idColumn ?? "id")]
        let keys: Set<String> = Set(all.map(FieldNames.key))
        isWanted = { keys.contains(FieldNames.key(ColumnNames.field(for: $0))) }
        fields = (
            Dictionary(layout.fields.map { ($0.name.lowercased(), $0) }) { first, _ in first },
            Dictionary(layout.fields.map { (FieldNames.key($0.name), $0) }) { first, _ in first }
        )
        names = ColumnNames(reading)
    }

    /// The heading of the column with the ids, once a record has had it.
    var idHeading: String? { names.idHeading }

    /// Whether a record has had a column for this field.
    func hasColumn(for field: String) -> Bool { headings[field] != nil }

    /// Nulls for the columns that a row with `count` cells lacks. The first row gets all, since their names depend on each
    /// other. Later rows do not get the ignored ones, or each would cost as much as a very wide header.
    mutating func lacking(after count: Int, in header: [String]) -> [Record.Field] {
        guard count < header.count else { return [] }
        guard !targets.isEmpty else { return header[count...].map { Record.Field(name: $0, value: .null) } }
        if header != used.header {
            used.places = header.indices.filter { place in
                let target: Target? = targets[header[place]]
                return target?.isID == true || target?.field != nil || isWanted(header[place])
            }
        }
        // Arrays that share their storage are equal at once.
        used.header = header
        return used.places.filter { $0 >= count }.map { Record.Field(name: header[$0], value: .null) }
    }

    /// One for each column.
    mutating func targets(of columns: [Record.Field], in record: Record) throws(RecordFault) -> [Target] {
        let known: [Target] = columns.compactMap { targets[$0.name] }
        guard known.count < columns.count else { return known }
        var new: [String] = columns.map(\.name).filter { targets[$0] == nil }
        if targets.count > Self.maxKeptCount { new.removeAll { !isWanted($0) } }
        for column in names.add(new) {
            let field: CollectionLayout.Column? = field(for: column)
            if let field, let other = headings.updateValue(column.heading, forKey: field.name) {
                let both: String = "\(RecordFault.quote(other)) and \(RecordFault.quote(column.heading))"
                throw RecordFault("\(record.place): \(both) are the same field")
            }
            if field == nil, !column.isID, ignored.count < Self.maxIgnoredCount { ignored.append(column.heading) }
            targets[column.heading] = Target(isID: column.isID, field: field.map { ($0.name, $0.type) })
        }
        return columns.map { targets[$0.name] ?? Target() }
    }

    /// The field of the column's name. Or else one that is spelled in another way, unless that has a column of its own.
    private func field(for column: ColumnNames.Column) -> CollectionLayout.Column? {
        guard let name = column.name else { return nil }
        if let field = fields.byName[name.lowercased()] { return field }
        if column.isCreatedAt, column.plainName == "created_at" { return .createdAt }
        guard name == column.plainName || column.isCreatedAt else { return nil }
        let key: String = FieldNames.key(column.plainName)
        if let field = fields.byKey[key], !names.taken.contains(field.name) { return field }
        return column.isCreatedAt || key == "createdat" && !names.hasCreatedAt ? .createdAt : nil
    }
}
