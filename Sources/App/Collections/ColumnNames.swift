internal import ACSReplication
internal import AutoClusterSyncNode

/// The names of fields that the columns of a file stand for.
enum ColumnNames {
    /// Names the collection of a rescued record. It is no field.
    static let collection = UserRecord.collectionMember

    /// Whether a node adds this member to the fields of a line.
    static func isOfExport(_ name: String) -> Bool { name == collection || name == ExportedRecord.member }

    /// The usual letters of Europe, and the ASCII that stands for them.
    private static let latin: [Unicode.Scalar: String] = {
        let groups = [
            "a": "àáâãäåąă", "ae": "æ", "c": "çćč", "d": "ďđð", "e": "èéêëęě", "g": "ğ", "i": "ìíîï", "l": "ł",
            "n": "ñńň",
            "o": "òóôõöøő", "oe": "œ", "r": "ř", "s": "śšşș", "t": "ťț", "u": "ùúûüůű", "y": "ýÿ", "z": "źżž",
        ]
        var letters: [Unicode.Scalar: String] = ["ß": "ss"]
        for (plain, marked) in groups {
            for scalar in marked.unicodeScalars { letters[scalar] = plain }
            for scalar in marked.uppercased().unicodeScalars { letters[scalar] = plain.uppercased() }
        }
        return letters
    }()

    /// A valid name stays as it is. `Unit price (€)` becomes `Unit_price`, `2024` becomes `f_2024`, and `Größe` becomes
    /// `Grosse`. Any other letter outside of ASCII becomes its number.
    static func field(for column: String) -> String {
        if RowKey.isFieldName(column.utf8) { return column }
        let words = column.unicodeScalars.split { !$0.properties.isAlphabetic && $0.properties.numericType == nil }
        let name = words.map {
            $0.map { $0.isASCII ? String($0) : latin[$0] ?? "u" + String($0.value, radix: 16) }.joined()
        }
        .joined(separator: "_")
        return String((name.first?.isLetter == true ? name : "f_" + name).prefix(RowKey.maxNameBytes))
    }
}
