package import ACSAPIValues
package import NIOCore

/// Writes records as CSV (RFC 4180) that spreadsheets open, and in which no text becomes a formula.
package struct CSVForm: Sendable {
    /// The first heading is in quotes, and no other one. By that, `import` knows the file.
    package let header: String
    /// For each column, whether its values are written as JSON.
    private let areJSON: [Bool]

    /// No name of a column needs quotes.
    package init(_ columns: [(name: String, isJSON: Bool)]) {
        areJSON = columns.map(\.isJSON)
        // Without the byte order mark, Excel would not read UTF-8.
        header =
            "\u{feff}" + columns.enumerated().map { $0 == 0 ? "\"\($1.name)\"" : $1.name }.joined(separator: ",")
            + "\r\n"
    }

    /// Appends a row. Null is an empty cell, and each text is in quotes.
    package func write(_ values: [JSONValue], to text: inout ByteBuffer) {
        for (index, (value, isJSON)) in zip(values, areJSON).enumerated() {
            if index > 0 { text.writeStaticString(",") }
            switch value {
            // A reader would skip an empty line.
            case .null: if values.count == 1 { text.writeStaticString("\"\"") }
            case .number, .boolean: text.writeJSON(value)
            case .string(let string) where !isJSON: Self.quote(FormulaGuard.adding(to: string), &text)
            case .string, .array, .object: Self.quote(FormulaGuard.escaping(json: String(buffer: value.text)), &text)
            }
        }
        text.writeStaticString("\r\n")
    }

    private static func quote(_ cell: String, _ text: inout ByteBuffer) {
        text.writeStaticString("\"")
        var cell: String = cell
        cell.withUTF8 { bytes in
            var start: Int = 0
            // Each quote ends one part and begins the next.
            for index in bytes.indices where bytes[index] == UInt8(ascii: "\"") {
                text.writeBytes(UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: bytes[start...index])))
                start = index
            }
            text.writeBytes(UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: bytes[start...])))
        }
        text.writeStaticString("\"")
    }
}
