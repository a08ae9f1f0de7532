internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ArgumentParser

/// The options of the commands that read a file of records.
struct ReadingOptions: ParsableArguments {
    @Option(
        name: CommandLineNames.both("id"),
        help: ArgumentHelp("The column with the records' ids, if not id.", valueName: "column"))
    var id: String?
    @Flag(name: CommandLineNames.both("new-ids"), help: "Make new ids, and keep the column id as the field id_2.")
    var makesNewIDs: Bool = false
    @Option(
        name: CommandLineNames.both("header"),
        help: ArgumentHelp("The number of the line with a table's header, or none.", valueName: "line"),
        transform: Self.headerLine(named:))
    var headerLine: Int?
    @Option(
        name: CommandLineNames.both("separator"),
        help: ArgumentHelp("The character between a table's cells, or tab.", valueName: "character"),
        transform: Self.separator(named:))
    var separator: UInt8?
    @Flag(name: CommandLineNames.both("no-quotes"), help: "A quote in a table is text, also at the start of a cell.")
    var hasNoQuotes: Bool = false
    @Flag(
        name: CommandLineNames.both("keep-apostrophes"),
        help: "Keep the apostrophes inside the texts of a table that looks like an export.")
    var keepsApostrophes: Bool = false
    @Option(
        name: CommandLineNames.both("null"), parsing: .unconditionalSingleValue,
        help: ArgumentHelp("A text that means no value, such as '?'. May be repeated.", valueName: "text"))
    var nulls: [String] = []
    @Option(
        name: CommandLineNames.both("encoding"),
        help: ArgumentHelp(
            "utf-8 (the default), windows-1252, utf-16, or another name of 'iconv -l'.", valueName: "name"),
        transform: Self.encoding(named:))
    var encoding: TextEncoding?
    @Option(
        name: CommandLineNames.both("date-order"),
        help: ArgumentHelp("dmy or mdy: how to read a date such as 01/02/2026.", valueName: "order"),
        transform: Self.dateOrder(named:))
    var dateOrder: FieldTime.DateOrder?
    @Option(
        name: CommandLineNames.both("decimal-mark"),
        help: ArgumentHelp("point or comma: how to read a number such as 1.250 in a table.", valueName: "mark"),
        transform: Self.decimalMark(named:))
    var decimalMark: DecimalMark?

    func validate() throws {
        if id != nil, makesNewIDs { throw ValidationError("--id and --new-ids exclude each other") }
    }

    var reading: FileReading {
        var dialect = Dialect()
        dialect.separator = separator
        dialect.headerLine = headerLine
        dialect.nulls = Set(nulls)
        dialect.hasQuotes = !hasNoQuotes
        dialect.keepsApostrophes = keepsApostrophes
        return FileReading(
            encoding: encoding ?? .utf8, dialect: dialect,
            idColumn: id, makesNewIDs: makesNewIDs, dateOrder: dateOrder, decimalMark: decimalMark)
    }

    /// Whether an option is given that todos do not have.
    var needsCollection: Bool {
        id != nil || makesNewIDs || headerLine != nil || separator != nil || hasNoQuotes || !nulls.isEmpty
    }

    /// The given options as the words of a command, without the quotes that a shell needs.
    var arguments: [String] {
        let words: [[String]?] = [
            id.map { $0.hasPrefix("-") ? ["--id=" + $0] : ["--id", $0] }, makesNewIDs ? ["--new-ids"] : nil,
            headerLine.map { ["--header", $0 == 0 ? "none" : String($0)] },
            separator.map { ["--separator", $0 == 9 ? "tab" : String(Unicode.Scalar($0))] },
            hasNoQuotes ? ["--no-quotes"] : nil, encoding.map { ["--encoding", $0.name] },
            dateOrder.map { ["--date-order", $0.rawValue] }, decimalMark.map { ["--decimal-mark", $0.rawValue] },
            keepsApostrophes ? ["--keep-apostrophes"] : nil,
        ]
        let single: [String] = words.flatMap { $0 ?? [] }
        return single + nulls.flatMap { ["--null", $0] }
    }

    /// The given options, for people.
    var words: [String] {
        func quote(_ text: String) -> String { RecordFault.quoteForShell(text) }
        let separatorName: String? = separator.map { $0 == 9 ? "tab" : quote(String(Unicode.Scalar($0))) }
        let words: [String?] = [
            id.map { "--id \(quote($0))" }, makesNewIDs ? "--new-ids" : nil,
            headerLine.map { $0 == 0 ? "--header none" : "--header \($0)" }, separatorName.map { "--separator \($0)" },
            hasNoQuotes ? "--no-quotes" : nil, keepsApostrophes ? "--keep-apostrophes" : nil,
            encoding.map { "--encoding \($0.name)" }, dateOrder.map { "--date-order \($0.rawValue)" },
            decimalMark.map { "--decimal-mark \($0.rawValue)" },
        ]
        return words.compactMap { $0 } + nulls.map { "--null \(quote($0))" }
    }

    private static func headerLine(named name: String) throws -> Int {
        guard let line = name.lowercased() == "none" ? 0 : Int(name), line >= 0 else {
            throw ValidationError("expected the number of a line, or none")
        }
        return line
    }

    private static func separator(named name: String) throws -> UInt8 {
        let text: String = ["tab", #"\t"#].contains(name.lowercased()) ? "\t" : name
        guard text.utf8.count == 1, let byte = text.utf8.first, byte != .quote, !byte.isLineBreak else {
            throw ValidationError("expected one character of ASCII other than a quote, or tab")
        }
        return byte
    }

    private static func encoding(named name: String) throws -> TextEncoding {
        guard let encoding = TextEncoding(named: name) else {
            throw ValidationError(
                "expected a name that 'iconv -l' lists, without slashes, such as windows-1252 or utf-16")
        }
        return encoding
    }

    private static func dateOrder(named name: String) throws -> FieldTime.DateOrder {
        guard let order = FieldTime.DateOrder(rawValue: name.lowercased()) else {
            throw ValidationError("expected dmy or mdy")
        }
        return order
    }

    private static func decimalMark(named name: String) throws -> DecimalMark {
        guard let mark = DecimalMark(rawValue: name.lowercased()) else {
            throw ValidationError("expected point or comma")
        }
        return mark
    }
}
