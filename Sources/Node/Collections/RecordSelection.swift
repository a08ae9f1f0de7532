internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSReplicatedData
package import ACSStore
internal import Foundation
internal import NIOCore
internal import Transport

/// The records that a caller asks for: conditions, order and cursor, judged by the collection's layout. It collects all
/// faults, and `finish` throws them.
package struct RecordSelection: Sendable {
    /// Most records of one page.
    package static let maximumLimit: Int = 1_000
    /// A page ends early once its texts have this many bytes.
    package static let maximumPageBytes: Int = 8 << 20

    /// Most rows that a list skips.
    package static let maximumOffset: Int = 1_000_000_000

    private typealias Column = CollectionLayout.Column

    private static let maximumConditionCount = 100
    /// SQLite takes 32,766 parameters, and a search needs up to 2,048.
    private static let maximumValueCount: Int = 30_000
    private static let maximumSortKeyCount = 8
    private static let wordLimits: (count: Int, bytes: Int) = (16, 128)
    private static let maximumTermCount: Int = 32
    private static let maximumCursorBytes = 1_500
    private static let comparisons: [String: RecordQuery.Comparison] = [
        "eq": .equal, "ne": .notEqual, "lt": .less, "lte": .lessOrEqual, "gt": .greater, "gte": .greaterOrEqual,
    ]
    /// For messages and documents.
    package static let operators = "eq, ne, lt, lte, gt, gte, in, contains, starts_with, null, has"

    /// Complete after `finish`, `Node.completeCursor` and `Node.completeReferences`.
    package private(set) var query: RecordQuery
    /// The record that a long cursor names.
    private(set) var cursorRecord: (id: String, hash: String)?
    var layout: CollectionLayout { query.layout }
    private let columns: [Column]
    /// See `confine`.
    private var confinement: [RecordQuery.Condition]?
    /// The caller's own conditions, if the collection has references.
    private var asked: [RecordQuery.Condition] = []
    /// What `add(_:of:)` has added to each named value, in the order of the conditions.
    package private(set) var addedSpellings: [[String]] = []
    private var faults: RequestFaults = RequestFaults()

    /// All records, by id.
    package init(_ layout: CollectionLayout) {
        query = RecordQuery(layout)
        columns = query.columns
    }

    /// Adds a fault of the parameter `name`.
    package mutating func refuse(_ name: String, _ message: String) {
        faults.add(message, at: Self.location(name), nil)
    }

    /// Sets the size of a page.
    package mutating func limit(to count: Int) {
        guard (1...Self.maximumLimit).contains(count) else {
            return refuse("limit", "expected 1 to \(Self.maximumLimit)")
        }
        query.limit = count
    }

    /// Skips the first rows.
    package mutating func skip(_ count: Int) {
        guard (0...Self.maximumOffset).contains(count) else {
            return refuse("offset", "expected 0 to \(Self.maximumOffset)")
        }
        query.offset = count
    }

    /// Keeps the records that have each word of the text in some searched field.
    package mutating func search(for text: String) {
        query.words += SearchWord.words(in: text)
        guard
            query.words.count > Self.wordLimits.count
                || query.words.contains(where: { $0.text.utf8.count > Self.wordLimits.bytes })
        else { return }
        refuse("q", "expected at most \(Self.wordLimits.count) words of up to \(Self.wordLimits.bytes) bytes")
    }

    /// Keeps the records in which one of the columns has one of its texts. No cursor can tell of another record then.
    package mutating func confine(to all: [(column: CollectionLayout.Column, texts: [FieldValue])]) {
        let tests: [RecordQuery.Condition] = all.filter { !$0.texts.isEmpty }.map { column, texts in
            let values: [FieldValue.Content] = texts.map { $0.content(as: .string) }
            return (column, values.count == 1 ? .compare(.equal, values[0]) : .oneOf(values))
        }
        confine(by: tests)
    }

    private mutating func confine(by tests: [RecordQuery.Condition]) {
        confinement = tests
        query.confinement = tests
        if tests.count > 1 {
            query.alternatives = tests
        } else {
            let key: Column = layout.key
            query.conditions.append(tests.first ?? (key, .oneOf([])))
        }
    }

    /// Keeps the records with these ids. In a view, an id of another type finds nothing.
    package mutating func keep(ids: [String]) {
        guard layout.view == nil else { return add(condition: "id:in", ids) }
        query.conditions.append((.id, .oneOf(ids.map(FieldValue.Content.string))))
    }

    /// Gives a row for each group in place of the records. `groups` has `field` or `field:period`, and `totals` has `count`
    /// or `function:field`; none stands for `count`. Call this before `sort`.
    package mutating func total(_ totals: [String], by groups: [String]) {
        guard groups.count <= Self.maximumSortKeyCount, totals.count <= Self.maximumTermCount else {
            return refuse(
                "total", "expected at most \(Self.maximumSortKeyCount) groups and \(Self.maximumTermCount) totals")
        }
        let all: Totals = Totals(
            groups: groups.compactMap { group($0) },
            aggregates: (totals.isEmpty ? ["count"] : totals).compactMap { aggregate($0) })
        let names: [String] = all.columns.map(\.name)
        if let twice = names.first(where: { name in names.count { $0 == name } > 1 }) {
            refuse("total", "two columns would have the name \(twice)")
        }
        query.totals = all
    }

    private mutating func group(_ text: String) -> Totals.Term? {
        let parts: [String] = Self.parts(of: text)
        guard let column = column(parts[0], at: "group") else { return nil }
        let period: Totals.Period? = parts.dropFirst().first.flatMap(Totals.Period.init)
        guard parts.count == 1 || period != nil && (column.type == .timestamp || !column.isTyped) else {
            faults.add("expected a field, or a timestamp with :day, :month or :year", at: "query.group", .string(text))
            return nil
        }
        return Totals.Term(group: column, by: period)
    }

    private mutating func aggregate(_ text: String) -> Totals.Term? {
        let parts: [String] = Self.parts(of: text)
        guard let function = Totals.Function(rawValue: parts[0]), parts.count == 2 || function == .count else {
            faults.add(
                "expected count, or sum, avg, min or max with a field: sum:price", at: "query.total", .string(text))
            return nil
        }
        guard parts.count == 2 else { return Totals.Term(function, of: nil) }
        guard let column = column(parts[1], at: "total") else { return nil }
        let isNumeric: Bool = [.integer, .number].contains(column.type) || !column.isTyped
        guard isNumeric || function == .count || [.min, .max].contains(function) && column.type != .json else {
            faults.add("does not apply to the type \(column.type)", at: "query.total", .string(text))
            return nil
        }
        return Totals.Term(function, of: column)
    }

    /// Reads only the id and these fields.
    package mutating func keep(fields names: [String]) {
        guard query.totals == nil else { return refuse("fields", "does not apply to totals") }
        let named = names.compactMap { column($0, at: "fields") }
        query.columns = columns.filter { [key = layout.key] in $0 == key || named.contains($0) }
    }

    /// Sets the order. The id breaks ties.
    package mutating func sort(by keys: [(field: String, isDescending: Bool)]) {
        guard keys.count <= Self.maximumSortKeyCount else {
            return refuse("sort", "expected at most \(Self.maximumSortKeyCount) fields")
        }
        let sortable: [Column] = query.totals?.columns ?? columns
        query.order = keys.compactMap { key in
            column(key.field, at: "sort", among: sortable).map { ($0, key.isDescending) }
        }
    }

    /// The name before a colon, and any text behind it.
    private static func parts(of text: String) -> [String] {
        guard text.utf8.contains(UInt8(ascii: ":")) else { return [text] }
        return text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    }

    /// `name` is `field` or `field:operator`. `texts` has the values as a URL has them: any number for `in` and `eq`, else one.
    /// `advice` ends the message for an unknown field.
    package mutating func add(condition name: String, _ texts: [String], advice: String = "") {
        let parts: [String] = Self.parts(of: name)
        guard let column = column(parts[0], at: name, advice: advice) else { return }
        let (text, operation): (String, String) = (texts.first ?? "", parts.count > 1 ? parts[1] : "eq")
        let test: RecordQuery.Test?
        switch operation == "eq" && texts.count > 1 ? "in" : operation {
        case "in" where texts == [""] && column.type != .string: test = .oneOf([])
        case "in": test = .oneOf(texts.compactMap { value($0, of: column, at: name) })
        case "null": test = value(text, of: column, at: name).map { .isNull($0 == .boolean(true)) }
        case "has":
            if column.kind != .set { refuse(name, "applies only to a set") }
            test = .has(text)
        case "contains": test = .contains(text)
        case "starts_with":
            // SQLite orders all numbers before all texts.
            if [.boolean, .integer, .number].contains(column.type) {
                refuse(name, "does not apply to the type \(column.type)")
            }
            test = .startsWith(text)
        case let other:
            guard let comparison = Self.comparisons[other] else {
                return refuse(name, "unknown operator; expected one of \(Self.operators)")
            }
            test = value(text, of: column, at: name).map { .compare(comparison, $0) }
        }
        guard let test else { return }
        // Two ids may spell the same time.
        let isExact: Bool = column == query.layout.key && ["eq", "ne", "in"].contains(operation)
        keep(column, column.isTyped ? test.byValue : Self.untyped(test, readsTimes: !isExact))
    }

    private mutating func keep(_ column: Column, _ test: RecordQuery.Test) {
        if !layout.references.isEmpty { asked.append((column, test)) }
        // One team of several can use its index for the order too.
        if case .compare(.equal, let value) = test, column.isTyped,
            confinement?.contains(where: { $0.column == column && $0.test.isMet(by: value) }) == true
        {
            query.alternatives = []
            query.confinement = [(column, test)]
            if confinement?.count == 1 {
                query.conditions.removeAll { $0.column == column && $0.test.isMet(by: value) }
            }
        }
        query.conditions.append((column, test))
    }

    /// The values that `eq`, `ne` and `in` compare a reference with.
    package func namedValues(of column: CollectionLayout.Column) -> [FieldValue.Content] {
        asked.filter { $0.column == column }.flatMap { condition -> [FieldValue.Content] in
            switch condition.test {
            case .compare(.equal, let value), .compare(.notEqual, let value): [value]
            case .oneOf(let values): values
            default: []
            }
        }
    }

    /// Lets each of the `namedValues` stand for these further texts too.
    mutating func add(_ spellings: [FieldValue: [String]], of reference: CollectionLayout.Column) throws(NodeError) {
        func all(_ value: FieldValue.Content) -> [FieldValue.Content] {
            let others: [FieldValue.Content] = (spellings[FieldValue(value)] ?? []).compactMap { text in
                guard reference.type == .integer else { return .string(text) }
                return Int64(text).flatMap { String($0) == text ? .integer($0) : nil }
            }
            return [value] + others
        }
        addedSpellings += namedValues(of: reference).map { spellings[FieldValue($0)] ?? [] }
        // An equality may have taken the place of the confinement, which no spelling may widen. So all is built anew.
        let conditions: [RecordQuery.Condition] = asked
        asked = []
        query.conditions = []
        if let confinement { confine(by: confinement) }
        for (column, test) in conditions {
            switch test {
            case .compare(.equal, let value) where column == reference && all(value).count > 1:
                keep(column, .oneOf(all(value)))
            case .oneOf(let values) where column == reference: keep(column, .oneOf(values.flatMap(all)))
            case .compare(.notEqual, let value) where column == reference:
                for each in all(value) { keep(column, .compare(.notEqual, each)) }
            default: keep(column, test)
            }
        }
        checkValueCount(note: ", with both spellings of each reference")
        guard faults.list.isEmpty else { throw NodeError(faults: faults.list) }
    }

    private mutating func checkValueCount(note: String = "") {
        let count: Int = (query.conditions + query.alternatives + query.confinement).reduce(0) {
            $0 + $1.test.listedCount
        }
        guard count > Self.maximumValueCount else { return }
        faults.add("expected at most \(Self.maximumValueCount) values for in" + note, at: "query", nil)
    }

    /// A text of the query may mean a text, a number or a time in a computed column.
    private static func untyped(_ test: RecordQuery.Test, readsTimes: Bool) -> RecordQuery.Test {
        func number(_ value: FieldValue.Content) -> FieldValue.Content? {
            guard case .string(let text) = value, case let json = FieldType.number.json(ofText: text), json != .null
            else { return nil }
            return [FieldType.integer, .number, .boolean].lazy.compactMap { $0.content(of: json) }.first
        }
        func time(_ value: FieldValue.Content) -> FieldValue.Content? {
            guard readsTimes, case .string(let text) = value else { return nil }
            return timestamp(text)
        }
        switch test {
        case .compare(let comparison, let value):
            return .either(
                text: test, number: .compare(comparison, number(value) ?? value),
                time: time(value).map { RecordQuery.Test.compare(comparison, $0) })
        case .oneOf(let values):
            let numbers: [FieldValue.Content] = values.compactMap(number)
            let times: [FieldValue.Content] = values.compactMap(time)
            // With a number in the list, the column's numbers are no times.
            guard numbers.isEmpty, !times.isEmpty else { return .oneOf(values + numbers + times) }
            return .either(text: test, number: .oneOf([]), time: .oneOf(times))
        default: return test
        }
    }

    private static func timestamp(_ text: String) -> FieldValue.Content? {
        if let time = FieldType.timestamp.content(of: .string(text)) { return time }
        // The plus sign of an offset arrives as a blank, unless the client has encoded it.
        guard let blank = text.lastIndex(of: " ") else { return nil }
        return FieldType.timestamp.content(of: .string(text.replacingCharacters(in: blank...blank, with: "+")))
    }

    /// Reads the cursor, and throws `invalid` with all faults. `isLive`: the conditions are for a `RecordFilter`.
    package mutating func finish(cursor: String? = nil, isLive: Bool = false) throws(NodeError) {
        if query.conditions.count > Self.maximumConditionCount {
            faults.add("expected at most \(Self.maximumConditionCount) conditions", at: "query", nil)
        }
        checkValueCount()
        for case (let column, .contains) in query.conditions where isLive && column.type == .number {
            refuse("\(column.name):contains", "does not apply to a number in a live query")
        }
        if let cursor, faults.list.isEmpty { readCursor(cursor) }
        guard faults.list.isEmpty else { throw NodeError(faults: faults.list) }
    }

    /// The cursor of the page after this one; `nil` at the end.
    ///
    /// A long cursor names a record, and a view or a group has none. Values that move with the clock mark no place. In both
    /// cases the cursor has the values of the present one, and the number of rows to skip behind them.
    package func next(after page: RecordQuery.Page) -> String? {
        guard let next = page.next else { return nil }
        guard query.isComputed, query.hasMovingOrder || Self.text(of: next).readableBytes > Self.maximumCursorBytes
        else { return Self.text(ofCursor: next) }
        let after: JSONValue = query.cursor.map { Self.json(of: $0) } ?? JSONValue.null
        let place: JSONValue = ["after": after, "skip": .integer(query.offset + page.rowCount)]
        var text: ByteBuffer = ByteBuffer()
        text.writeJSON(place)
        return text.withUnsafeReadableBytes { Data($0).base64EncodedString() }
    }

    /// A cursor for clients. Long values would not fit into a header, so such a cursor has only the record's id and a
    /// hash of them.
    package static func text(ofCursor cursor: [FieldValue.Content]) -> String {
        var text = text(of: cursor)
        if text.readableBytes > maximumCursorBytes, let id = cursor.last {
            text.clear()
            text.writeJSON(["id": id.json, "hash": .string(hash(of: cursor))])
        }
        return text.withUnsafeReadableBytes { Data($0).base64EncodedString() }
    }

    /// Takes the values of a long cursor from the record that `cursorRecord` names; `nil`: there is none.
    mutating func completeCursor(from record: UserRecord?) throws(NodeError) {
        let isShown: Bool = confinement?.contains { $0.test.isMet(by: record?.content(of: $0.column) ?? .null) } ?? true
        let values = (isShown ? record : nil).map { record in query.sortKeys.map { record.content(of: $0.column) } }
        guard let values, Self.hash(of: values) == cursorRecord?.hash else {
            faults.add("the last record of the page before has changed; begin again", at: "query.cursor", nil)
            throw NodeError(faults: faults.list)
        }
        query.cursor = values
    }

    private static func text(of cursor: [FieldValue.Content]) -> ByteBuffer {
        var text: ByteBuffer = ByteBufferAllocator().buffer(capacity: 128)
        text.writeJSON(json(of: cursor))
        return text
    }

    private static func json(of cursor: [FieldValue.Content]) -> JSONValue {
        JSONValue.array(cursor.map { if case .json(let text) = $0 { .string(text) } else { $0.json } })
    }

    private static func hash(of cursor: [FieldValue.Content]) -> String {
        String(SipHash(key0: 0, key1: 0).hash([UInt8](text(of: cursor).readableBytesView)) >> 64, radix: 16)
    }

    private mutating func readCursor(_ text: String) {
        let keys: [RecordQuery.SortKey] = query.sortKeys
        var value: JSONValue? = Data(base64Encoded: text).flatMap { try? JSONValue(parsing: $0) }
        if query.isComputed, case .object(let place) = value, let count = place.integer("skip"),
            (0...Int64(Self.maximumOffset)).contains(count)
        {
            query.offset += Int(count)
            guard let after = place["after"], after != .null else { return }
            value = after
        }
        if !query.isComputed, case .object(let long) = value, let id = long.string("id"), let hash = long.string("hash")
        {
            return cursorRecord = (id, hash)
        }
        if case .array(let values) = value, values.count == keys.count {
            let cursor = zip(keys, values).compactMap { key, value in
                // The values of a view need not have the type of their column.
                let types: [FieldType] =
                    query.isComputed
                    ? [.integer, .number, .boolean, .string] : [key.column.type == .json ? .string : key.column.type]
                return types.lazy.compactMap { $0.content(of: value) }.first
            }
            if cursor.count == keys.count { return query.cursor = cursor }
        }
        faults.add("expected the cursor of a page with the same order", at: "query.cursor", nil)
    }

    private mutating func value(_ text: String, of column: Column, at name: String) -> FieldValue.Content? {
        let type: FieldType = name.hasSuffix(":null") ? .boolean : column.type
        if type == .timestamp, let time = Self.timestamp(text) { return time }
        var json = type.json(ofText: text)
        if type == .boolean, let value = ["true": true, "1": true, "false": false, "0": false][text.lowercased()] {
            json = .boolean(value)
        }
        let content = type.content(of: json) ?? (type == .integer ? FieldType.number.content(of: json) : nil)
        if column.kind == .set, type == .json, content.flatMap({ StringSet(FieldValue($0)) }) == nil {
            faults.add("expected a whole set; ask for an element with :has", at: Self.location(name), .string(text))
            return nil
        }
        if let content, content != .null { return content }
        faults.add(
            "expected \(type)\(content == nil ? "" : "; ask with :null=true")", at: Self.location(name), .string(text))
        return nil
    }

    private mutating func column(
        _ name: String, at parameter: String, among others: [Column]? = nil, advice: String = ""
    ) -> Column? {
        if let column = (others ?? columns).first(where: { $0.name == name }) { return column }
        faults.add("unknown field or parameter" + advice, at: Self.location(parameter), .string(name))
        return nil
    }

    private static func location(_ name: String) -> String { "query.\(name.prefix(100))" }
}
