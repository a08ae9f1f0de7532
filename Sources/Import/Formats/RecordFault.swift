/// The reason why a file cannot be imported.
package struct RecordFault: Error, Equatable, CustomStringConvertible {
    /// The place and the cause, for people.
    package let description: String
    /// The line and the number of the one record that is at fault. `nil`: the records after the fault cannot be read.
    private(set) var place: (line: Int, number: Int)?

    /// Equal faults read the same.
    package static func == (left: Self, right: Self) -> Bool { left.description == right.description }

    /// A fault of the whole file.
    package init(_ cause: String) { description = cause }

    init(line: Int, _ cause: String) { description = "line \(line): \(cause)" }

    /// A fault of a record that its user has found, in the field `field` if that is given.
    init(_ record: Record, field: String? = nil, _ cause: String) {
        description =
            record.place + (field.map { ", \(Self.escape($0.unicodeScalars.prefix(80)))" } ?? "") + ": " + cause
        place = (record.line, record.number ?? 0)
    }

    /// Text of a file for a message: in quotes, cut to 80 characters, and with escapes for what is invisible or what a
    /// terminal obeys.
    package static func quote(_ text: String) -> String {
        "'" + escape(text.unicodeScalars.prefix(80)) + (text.unicodeScalars.dropFirst(80).isEmpty ? "'" : "…'")
    }

    /// The same as one word of a shell.
    package static func quoteForShell(_ text: String) -> String {
        let inner: [String] = quote(text).unicodeScalars.dropFirst().dropLast().map {
            $0 == "'" ? #"'\''"# : String($0)
        }
        return "'\(inner.joined())'"
    }

    /// The same for a heading. Long ones often differ only at their ends.
    static func quoteHeading(_ heading: String) -> String {
        let all: Substring.UnicodeScalarView = heading[...].unicodeScalars
        return "'" + (all.count <= 200 ? escape(all) : escape(all.prefix(100)) + "…" + escape(all.suffix(100))) + "'"
    }

    /// The same for the first ten texts.
    static func quoteEach(_ texts: [String]) -> String {
        texts.prefix(10).map(quote).joined(separator: ", ") + (texts.count > 10 ? ", …" : "")
    }

    private static func escape(_ scalars: some Sequence<Unicode.Scalar>) -> String {
        scalars.map { scalar -> String in
            switch scalar.properties.generalCategory {
            case .control, .format, .lineSeparator, .paragraphSeparator, .unassigned: scalar.escaped(asASCII: true)
            default: String(scalar)
            }
        }.joined()
    }

    /// The same for the first line of `bytes`.
    static func quote(lineOf bytes: ArraySlice<UInt8>) -> String {
        quote(String(decoding: bytes.prefix(400).prefix { !$0.isLineBreak }, as: UTF8.self))
    }
}
