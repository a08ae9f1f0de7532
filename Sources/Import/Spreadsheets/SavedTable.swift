internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSREST
internal import ACSReplicatedData
internal import ACSStore

/// Compares the rows of a table with the stored records, so that a way through a spreadsheet changes none of them.
struct SavedTable {
    /// The cell of a declared field, or of `created_at`.
    struct Cell {
        let name: String
        let type: FieldType
        var column: Record.Field
        /// The field's value, where the comparison has settled it.
        var value: JSONValue?

        var text: String { column.cell }
    }

    private typealias Candidate = (id: String, record: JSONObject)

    private(set) var findings: SavedTableFindings = SavedTableFindings()
    /// The key's cells that a spreadsheet may have made, in rows without an id. No stored record is compared with them.
    private(set) var keyFindings: SavedTableFindings = SavedTableFindings()
    private let stored: StoredRecords?
    private let origin: TableReader.Origin
    private let reading: FileReading
    private let counters: [String]
    private let key: [String]
    private let updates: Bool
    /// No cell counts as damaged.
    private let isVerbatim: Bool

    /// Without `stored`, only what a cell shows by itself gets a warning.
    init(
        _ stored: StoredRecords?, origin: TableReader.Origin, reading: FileReading, declaration: CollectionDeclaration,
        updates: Bool, isVerbatim: Bool
    ) {
        (self.stored, self.origin, self.reading, self.updates) = (stored, origin, reading, updates)
        counters = declaration.layout.counters.map(\.name)
        key = declaration.key.map(\.name)
        self.isVerbatim = isVerbatim
    }

    /// Gives a row the id and the values of its record, where they differ by no edit. `taken`: the ids of earlier rows.
    mutating func restore(_ id: inout Record.Field?, _ cells: inout [Cell], in row: Record, taken: ScratchSet) throws {
        var match: Candidate?
        if let stored, let column = id { match = try find(column, cells, in: row, among: stored, taken) }
        guard let match else {
            if let id { inspect(id, in: row) }
            if origin != .export, !isVerbatim { inspectIdentity(id, cells, in: row) }
            for cell in cells where cell.type == .string { inspect(cell.column, in: row) }
            return
        }
        id?.value = .string(match.id)
        let isExported: Bool = hasSameCreation(cells, match.record)
        for (index, cell) in cells.enumerated() {
            let old: JSONValue = match.record[cell.name] ?? .null
            let relation: SavedCell = compare(cell, with: old)
            if relation == .same || relation == .damaged { cells[index].value = old }
            guard updates else { continue }
            switch relation {
            case .same:
                if case .string(let text) = old,
                    text.utf8.count(where: \.isBlank) > cell.text.utf8.count(where: \.isBlank)
                {
                    findings.add(.blanks, cell.column, in: row, stored: old)
                }
            case .damaged: findings.add(.damagedValue, cell.column, in: row, stored: old)
            case .reformatted: findings.add(.reformatted, cell.column, in: row, stored: old)
            case .other where cell.type == .string:
                if origin == .unknown, !cell.text.isEmpty, case .string(let text) = old, gainsApostrophe(text) {
                    let (edited, hasLostInner): (String, Bool) = reading.dialect.unguarded(cell.text)
                    cells[index].column.value = .string(edited)
                    if hasLostInner { findings.add(.lostApostrophe, cell.column, in: row) }
                } else {
                    inspect(cell.column, in: row)
                }
            case .other:
                if isExported, counters.contains(cell.name) {
                    findings.add(.counter, cell.column, in: row, stored: old)
                }
            }
        }
    }

    private mutating func find(
        _ id: Record.Field, _ cells: [Cell], in row: Record, among stored: StoredRecords, _ taken: ScratchSet
    ) throws -> Candidate? {
        let cell: String = id.cell
        let named: JSONObject? = try stored.record(cell)
        let own: JSONObject? = try hasOwnRow(cell, stored) ? named : nil
        func relation(_ other: String) -> SavedCell {
            compare(Cell(name: "id", type: .string, column: id), with: .string(other))
        }
        let isRepeated: Bool = try own == nil && stored.rowCount(with: cell) > 1
        var candidates: [Candidate] = []
        for other in try stored.ids(like: cell) where isRepeated || other != cell {
            guard [SavedCell.same, .damaged].contains(relation(other)), try !taken.contains(other),
                try !hasOwnRow(other, stored), let record = try stored.record(other)
            else { continue }
            candidates.append((other, record))
        }
        if let own { return try choose((cell, own), or: candidates, id, cells, in: row, taken) }
        if candidates.count == 1, relation(candidates[0].id) == .same { return candidates[0] }
        // 7 may be a new record beside 007. So the rest of the row has to show that it is the stored one.
        let coeval: [Candidate] = candidates.filter { hasSameCreation(cells, $0.record) }
        let unedited: Candidate? = (coeval + candidates).first { isUnedited(cells, $0.record) }
        let isKnownByTime: Bool = coeval.count == 1 && (named != nil || hasExactCreation(coeval[0].record))
        if let match = unedited ?? (isKnownByTime ? coeval.first : nil) {
            if relation(match.id) == .damaged { findings.add(.damagedID, id, in: row, stored: .string(match.id)) }
            return match
        }
        let isShortened: Bool = origin != .export && !isVerbatim && SavedCell.isShortened(cell)
        guard !isShortened, !isRepeated || candidates.count < 2 else {
            let cause: String =
                isShortened
                ? "is a long number that a spreadsheet has rounded"
                : "can stand for each of \(RecordFault.quoteEach(candidates.map { $0.id }))"
            throw RecordFault(
                row, field: id.name, "\(RecordFault.quote(cell)) \(cause). Write the whole id, in double quotes")
        }
        for candidate in candidates {
            // --replace deletes no record whose id is taken.
            _ = try taken.insert(candidate.id)
            findings.add(.similarID, id, in: row, stored: .string(candidate.id))
        }
        return nil
    }

    /// The record of a row with the stored id `7`, where `others`, such as `007`, have no row.
    private mutating func choose(
        _ own: Candidate, or others: [Candidate], _ id: Record.Field, _ cells: [Cell], in row: Record,
        _ taken: ScratchSet
    ) throws -> Candidate {
        guard !others.isEmpty, !isVerbatim, !isUnedited(cells, own.record) else { return own }
        let coeval: [Candidate] = ([own] + others).filter { hasSameCreation(cells, $0.record) }
        if coeval.count == 1 {
            if coeval[0].id != own.id { findings.add(.damagedID, id, in: row, stored: .string(coeval[0].id)) }
            return coeval[0]
        }
        for other in others { _ = try taken.insert(other.id) }
        findings.add(.ambiguousID, id, in: row, stored: .string(others[0].id))
        return own
    }

    /// Whether exactly one row has this id. Beside `''-2`, the cell `'-2` is not that id, but the export of `-2`.
    private func hasOwnRow(_ id: String, _ stored: StoredRecords) throws -> Bool {
        guard try stored.rowCount(with: id) == 1 else { return false }
        guard origin == .unknown, FormulaGuard.removing(from: id) != id else { return true }
        return try stored.rowCount(with: FormulaGuard.adding(to: id)) == 0
    }

    private func compare(_ cell: Cell, with old: JSONValue) -> SavedCell {
        if case .string(let text) = old, cell.type == .string {
            if reading.dialect.nulls.contains(text) { return .other }
            if origin == .export { return cell.column.value == .string(SavedCell.withLineFeeds(text)) ? .same : .other }
        }
        guard origin == .export else {
            let relation: SavedCell = SavedCell(
                cell.text, stored: old, type: cell.type, decimalMark: reading.decimalMark, dateOrder: reading.dateOrder)
            return isVerbatim && relation == .damaged ? .other : relation
        }
        return reading.decimalMark != .comma && old == .number(cell.text) ? .same : .other
    }

    private func isUnedited(_ cells: [Cell], _ record: JSONObject) -> Bool {
        cells.allSatisfy { cell in
            let old: JSONValue = record[cell.name] ?? .null
            if compare(cell, with: old) != .other || cell.column.value == old { return true }
            if cell.type == .timestamp { return isSameTime(cell, as: old) }
            if case .boolean(let truth) = old { return FieldBoolean.read(cell.column.value) == truth }
            if cell.type == .number, case .number(let number) = old { return Double(cell.text) == Double(number) }
            return cell.type == .json && FieldConversion.json(in: cell.text) == old
        }
    }

    private func hasSameCreation(_ cells: [Cell], _ record: JSONObject) -> Bool {
        cells.contains { $0.name == "created_at" && isSameTime($0, as: record["created_at"] ?? .null) }
    }

    /// A new row may have a record's day or hour by chance, but not its millisecond.
    private func hasExactCreation(_ record: JSONObject) -> Bool {
        guard case .string(let text)? = record["created_at"], let time = Timestamp.parse(text) else { return false }
        return !time.isMultiple(of: 1000)
    }

    private func isSameTime(_ cell: Cell, as old: JSONValue) -> Bool {
        if cell.column.value == old { return true }
        guard case .string(let text) = old, let time = try? FieldTime(cell.text, order: reading.dateOrder) else {
            return false
        }
        return Timestamp.parse(time.standard) == Timestamp.parse(text)
    }

    /// Whether an export gives the text its first apostrophe, which then stays through an edit.
    private func gainsApostrophe(_ text: String) -> Bool {
        FormulaGuard.adding(to: text) != text && FormulaGuard.removing(from: text) == text
    }

    /// Looks at the id or the key of a row for which no record was found.
    private mutating func inspectIdentity(_ id: Record.Field?, _ cells: [Cell], in row: Record) {
        if let id, id.value != .null {
            if stored != nil, SavedCell.looksConverted(id.cell) { findings.add(.convertedID, id, in: row) }
            return
        }
        for cell in cells where updates && cell.type == .string && key.contains(cell.name) {
            guard DecimalMark.value(of: cell.text) != nil || SavedCell.looksConverted(cell.text) else { continue }
            keyFindings.add(.convertedKey, cell.column, in: row)
        }
    }

    private mutating func inspect(_ column: Record.Field, in row: Record) {
        guard origin != .export, case .string(let text) = column.value, let first = text.utf8.first else { return }
        if first.isDecimalDigit, SavedCell.isShortened(text) { findings.add(.shortened, column, in: row) }
        if origin == .unknown, FormulaGuard.removing(from: text) != text {
            findings.add(.apostrophe, column, in: row)
        }
    }
}

extension Record.Field {
    /// The text of a table's cell, which is empty for null.
    var cell: String { if case .string(let text) = value { text } else { "" } }
}
