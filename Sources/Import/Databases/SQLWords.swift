/// Splits the definition of a table into names, texts in quotes, and signs.
enum SQLWords {
    /// In lower case, and without comments.
    static func all(in sql: String) -> [String] {
        let token: Regex<Substring> = #/--[^\n]*|/\*[\s\S]*?\*/|'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|\w+|\S/#
        return sql.matches(of: token.matchingSemantics(.unicodeScalar)).map { $0.output.lowercased() }.filter {
            !$0.hasPrefix("--") && !$0.hasPrefix("/*")
        }
    }

    static func unquoted(_ word: String) -> String { word.filter { !"'\"`[]".contains($0) } }
}
