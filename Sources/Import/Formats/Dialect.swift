internal import ACSREST

/// What the user and the name of a file say about its form. The content decides the rest.
package struct Dialect: Sendable {
    static let quoteAdvice: String = "If the table's quotes are text, use --no-quotes"
    static let apostropheAdvice: String = "If they belong to the texts, use --keep-apostrophes"

    /// `nil`: the content decides.
    package var separator: UInt8?
    /// The line of a table's header, from 1; 0: it has none.
    package var headerLine: Int?
    /// These texts stand for null.
    package var nulls: Set<String> = []
    /// `false`: a quote in a table is text, as in the TSV of IANA.
    package var hasQuotes: Bool = true
    /// Whether an apostrophe inside a text is never one of `FormulaGuard`, as in the exports of 0.4.0.
    package var keepsApostrophes: Bool = false
    /// In lower case, and without the dot.
    var fileExtension: String = ""

    /// Leaves each choice to the content.
    package init() {}

    /// The separator that the name of the file promises.
    var usualSeparator: UInt8? { ["tsv", "tab"].contains(fileExtension) ? UInt8(ascii: "\t") : nil }

    /// Whether the name of the file promises a record in each line.
    var isJSONLines: Bool { ["jsonl", "ndjson"].contains(fileExtension) }

    /// The end of a sentence on a text that may stand for null.
    static func nullAdvice(for text: String) -> String {
        let isShownWhole: Bool = RecordFault.quote(text) == "'\(text)'"
        return "If it means no value, "
            + (isShownWhole ? "use --null \(RecordFault.quoteForShell(text))" : "name it with --null")
    }

    /// A cell without the apostrophes of `FormulaGuard`, and whether it has lost one behind its beginning.
    func unguarded(_ cell: String) -> (text: String, hasLostInner: Bool) {
        func leading(_ text: String) -> Int { text.utf8.prefix { $0 == UInt8(ascii: "'") }.count }
        let text: String = FormulaGuard.removing(from: cell)
        guard text.utf8.count < cell.utf8.count else { return (cell, false) }
        let kept: String = String(cell.unicodeScalars.dropFirst(leading(cell) - leading(text)))
        return keepsApostrophes ? (kept, false) : (text, text.utf8.count < kept.utf8.count)
    }

    /// The name of the format, and advice, for a text that would pass for a table and is none.
    func otherFormat(of text: ArraySlice<UInt8>) -> String? {
        let start: ArraySlice<UInt8> = text.withoutByteOrderMark.drop { $0.isBlank || $0.isLineBreak }
        let line: String = String(decoding: start.prefix(400).prefix { !$0.isLineBreak }, as: UTF8.self).lowercased()
        func begins(_ words: String...) -> Bool { words.contains { line.hasPrefix($0) } }
        if begins("version https://git-lfs") { return "a pointer of Git LFS. Fetch the file with 'git lfs pull'" }
        if begins("pragma ", "begin transaction", "create table ", "insert into ", "-- mysql dump", "-- mariadb dump")
            || fileExtension == "sql"
        {
            return "SQL. Load it into SQLite, and name the file of that database"
        }
        let advice: String = ". Convert it to CSV or JSON. If it is a table, name the line of its header with --header"
        // Some tables have headings such as <DATE>.
        let isTag: Bool = begins("<") && (line.contains("</") || !line.contains { ",;\t|".contains($0) })
        if begins("<?xml", "<!", "<html") || isTag { return "XML or HTML" + advice }
        if line == "---" || begins("%yaml") || ["yaml", "yml"].contains(fileExtension) { return "YAML" + advice }
        return ["toml", "ini"].contains(fileExtension) ? fileExtension.uppercased() + advice : nil
    }
}
