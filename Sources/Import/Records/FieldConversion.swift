internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// Turns the values of a file into those of typed fields, for todos and records alike.
struct FieldConversion {
    /// `nil`: a point, unless the file leaves a doubt.
    private let decimalMark: DecimalMark?
    private let dateOrder: FieldTime.DateOrder?
    private let isTable: Bool
    private let suggestsDecimalComma: Bool
    /// Whether a number has shown that its point separates no thousands.
    private var hasDecimalPoint: Bool = false
    private var hasTimesWithoutOffset: Bool = false
    private var hasCutTimes: Bool = false

    init(for reader: RecordReader, dateOrder: FieldTime.DateOrder?, decimalMark: DecimalMark? = nil) {
        (self.dateOrder, self.decimalMark) = (dateOrder, decimalMark)
        (isTable, suggestsDecimalComma) = (reader.isTable, reader.suggestsDecimalComma)
    }

    /// Whether programs write this text for a missing value. It is null in any field but one of strings or JSON.
    static func isNull(_ text: String) -> Bool {
        guard text.utf8.count <= 4, text.utf8.first?.isDecimalDigit != true else { return false }
        return nullWords.contains(text.lowercased())
    }

    /// In lower case.
    static let nullWords: [String] = ["", "na", "n/a", "#n/a", "<na>", "nan", "nat", "null", "none", "nil", #"\n"#]

    /// `nil`: the text is no JSON that a field can hold.
    static func json(in text: String) -> JSONValue? {
        try? JSONParser.parse(
            text.utf8, maximumValueCount: RecordLimits.standard.mergedCount, maximumDepth: JSONParser.maximumDepth - 1)
    }

    /// Whether the text is a date with its year last.
    static func needsDateOrder(_ text: String) -> Bool {
        do throws(FieldTime.Fault) { _ = try FieldTime(text, order: nil) } catch { return error == .ambiguous }
        return false
    }

    /// What was assumed so far, as sentences.
    var notes: [String] {
        let zone: [String] = hasTimesWithoutOffset ? ["Read times without an offset as UTC."] : []
        return hasCutTimes ? zone + ["Cut the microseconds of times: a timestamp keeps milliseconds."] : zone
    }

    /// Converts what the file has no type for. The schema judges the result.
    mutating func value(of column: Record.Field, as type: FieldType, in record: Record) throws(RecordFault) -> JSONValue
    {
        func fault(_ expected: String) -> RecordFault { RecordFault(record, column, expected: expected) }
        func advice(for text: String) -> String {
            let marks: [DecimalMark] = DecimalMark.all(reading: text).filter {
                $0 != decimalMark && (type == .number || Int64($0.plain(text)) != nil)
            }
            guard marks.isEmpty else { return ", or --decimal-mark \(marks.map(\.rawValue).joined(separator: " or "))" }
            return text.utf8.contains(where: \.isDecimalDigit) ? "" : ", or --null for a text that means no value"
        }
        switch (type, column.value) {
        case (.string, .number(let text)): return .string(text)
        case (_, .null): return .null
        case (_, .string(let text)) where text.utf8.count > FieldValue.maxBytes && type != .string && type != .json:
            throw fault("at most \(FieldValue.maxBytes) bytes")
        case (.boolean, _):
            guard let truth = FieldBoolean.read(column.value) else { throw fault("true or false, 1 or 0, yes or no") }
            return .boolean(truth)
        case (.integer, .string(let text)), (.integer, .number(let text)):
            // A column of integers with an empty cell is one of floats for many programs.
            let plain = isTable ? decimalMark?.plain(text) ?? text : text
            guard let integer = Int64(plain.hasSuffix(".0") ? plain.dropLast(2) : plain[...]) else {
                throw fault("an integer" + (isTable ? advice(for: text) : ""))
            }
            return .integer(integer)
        case (.number, .string(let written)):
            if decimalMark == nil, suggestsDecimalComma, !hasDecimalPoint, written.contains(".") {
                guard !DecimalMark.comma.separatesThousands(in: written) else {
                    throw fault("--decimal-mark point or comma for a number that can be read in two ways")
                }
                hasDecimalPoint = true
            }
            guard let number = DecimalMark.value(of: decimalMark?.plain(written) ?? written) else {
                throw fault("a number such as -1234.5" + advice(for: written))
            }
            return .number("\(number)")
        case (.timestamp, _): return .string(try time(column, in: record))
        case (.json, .string(let text)) where isTable:
            guard let value = Self.json(in: text) else { throw fault(#"JSON, such as {"size":5} or "text""#) }
            return value
        default: return column.value
        }
    }

    /// The same for a field that is a set.
    func elements(of column: Record.Field, in record: Record) throws(RecordFault) -> JSONValue {
        guard case .string(let text) = column.value else { return column.value }
        if isTable, let value = Self.json(in: text) {
            if case .array = value { return value }
            if case .object = value { return value }
            if value == .null { return value }
        }
        let inFile: String = isTable ? #". A CSV file has that cell as "[""red"",""green""]""# : ""
        throw RecordFault(
            record, field: column.name,
            #"expected a set as a JSON array, such as ["red","green"], found \#(RecordFault.quote(text))\#(inFile)"#)
    }

    private mutating func time(_ column: Record.Field, in record: Record) throws(RecordFault) -> String {
        let forms: String = "a time such as 2026-01-02T03:04:05+01:00, or a date with a four-digit year"
        guard case .string(let text) = column.value else { throw RecordFault(record, column, expected: forms) }
        // The form of an export needs no more than this.
        if Timestamp.parse(text).map(Timestamp.format) == text { return text }
        let time: FieldTime
        do { time = try FieldTime(text, order: dateOrder) } catch {
            guard error == .ambiguous else {
                throw RecordFault(record, column, expected: Quantity.expectation(forms, for: text))
            }
            throw RecordFault(
                record, field: column.name,
                "\(RecordFault.quote(text)) has its year last, so the file's order of day and month is needed. "
                    + "Use --date-order dmy or --date-order mdy")
        }
        guard let milliseconds = Timestamp.parse(time.standard) else {
            throw RecordFault(record, column, expected: "a day and a time that exist")
        }
        if !time.hasOffset { hasTimesWithoutOffset = true }
        if record.isRow, !hasCutTimes {
            let fraction: Substring = time.standard.drop { $0 != "." }.dropFirst().prefix(while: \.isNumber)
            hasCutTimes = fraction.dropFirst(3).contains { $0 != "0" }
        }
        return Timestamp.format(milliseconds)
    }
}

extension RecordFault {
    /// A value of the wrong kind.
    init(_ record: Record, _ column: Record.Field, expected: String) {
        self.init(record, field: column.name, "expected \(expected), found \(Self.describe(column.value))")
    }

    /// A broken rule. Its location has the path of the field after the first dot.
    init(_ record: Record, _ fault: RequestFault) {
        let field: Substring = fault.location.drop { $0 != "." }.dropFirst()
        self.init(
            record, field: field.isEmpty ? nil : String(field),
            fault.value == JSONValue.null ? "the value is empty, but the field is required" : fault.message)
    }

    /// A value for a message.
    static func describe(_ value: JSONValue) -> String {
        switch value {
        case .string(let text), .number(let text): quote(text)
        case .boolean(let truth): "\(truth)"
        case .null: "null"
        case .array: "an array"
        case .object(let object): "an object" + (object.members.first.map { " with \(quote($0.name))" } ?? "")
        }
    }
}

extension Schema {
    /// Judges a row as the node will, so that a fault names its line.
    func check(_ row: JSONValue, from record: Record) throws(RecordFault) {
        var faults: RequestFaults = RequestFaults()
        check(row, at: "", &faults)
        if let fault = faults.list.first { throw RecordFault(record, fault) }
    }
}
