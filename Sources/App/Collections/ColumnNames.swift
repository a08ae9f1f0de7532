internal import Replication

/// The names of fields that the columns of a file stand for.
enum ColumnNames {
    /// A valid name stays as it is. `Unit price (€)` becomes `Unit_price`, `2024` becomes `f_2024`, and a letter outside of
    /// ASCII becomes its number.
    static func field(for column: String) -> String {
        if RowKey.isFieldName(column.utf8) { return column }
        let words = column.unicodeScalars.split { !$0.properties.isAlphabetic && $0.properties.numericType == nil }
        let name = words.map { $0.map { $0.isASCII ? String($0) : "u" + String($0.value, radix: 16) }.joined() }
            .joined(separator: "_")
        return String((name.first?.isLetter == true ? name : "f_" + name).prefix(RowKey.maxNameBytes))
    }
}
