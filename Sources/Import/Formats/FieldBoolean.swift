internal import ACSAPIValues
internal import ACSOperations

/// Truth values as programs, spreadsheets and people write them.
enum FieldBoolean {
    /// Spreadsheets save `TRUE` and `FALSE` in their own language.
    private static let words = [
        ("true", "false"), ("1", "0"), ("1.0", "0.0"), ("yes", "no"), ("y", "n"), ("t", "f"), ("on", "off"),
        ("wahr", "falsch"), ("vrai", "faux"), ("verdadero", "falso"), ("vero", "falso"), ("verdadeiro", "falso"),
        ("waar", "onwaar"),
    ]

    /// `nil` for a value that is no truth value. The letter case does not matter.
    static func read(_ value: JSONValue) -> Bool? {
        switch value {
        case .boolean(let truth): return truth
        case .string(let text), .number(let text):
            let word = text.lowercased()
            return words.first { $0.0 == word || $0.1 == word }.map { $0.0 == word }
        case .null, .array, .object: return nil
        }
    }
}
