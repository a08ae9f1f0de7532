internal import ACSAPIValues

extension JSONValue {
    /// The value on one line, which `YAMLDocument` reads back equal.
    var yaml: String {
        switch self {
        case .null: return "null"
        case .boolean(let value): return String(value)
        case .number(let text): return text
        case .string(let text): return text.yamlScalar
        case .array(let values): return "[" + values.map(\.yaml).joined(separator: ", ") + "]"
        case .object(let object):
            let members: [String] = object.pairs.map { pair in
                let key: String = pair.name.yamlScalar
                // YAML 1.2 §7.4.2 limits a key without this mark to 1,024 characters.
                return "\(key.utf8.count > 1_000 ? "? " : "")\(key): \(pair.value.yaml)"
            }
            return "{" + members.joined(separator: ", ") + "}"
        }
    }
}

extension String {
    /// Some parser takes each of these for a boolean or for null.
    private static let yamlWords: Set<String> = ["true", "false", "null", "yes", "no", "on", "off"]

    /// A name as it is, and any other text in quotes.
    var yamlScalar: String {
        let isName: Bool =
            utf8.first?.isDigit == false && utf8.allSatisfy { $0.isLetterOrDigit || $0 == UInt8(ascii: "_") }
        guard !isName || Self.yamlWords.contains(lowercased()) else { return self }
        var quoted: String = "\""
        for scalar in unicodeScalars { quoted += Self.escapedForYAML(scalar) }
        return quoted + "\""
    }

    private static func escapedForYAML(_ scalar: Unicode.Scalar) -> String {
        if scalar == "\"" || scalar == "\\" { return "\\" + String(scalar) }
        if scalar == "\n" { return "\\n" }
        let category: Unicode.GeneralCategory = scalar.properties.generalCategory
        guard scalar.isInvisible || category == .control || category == .unassigned else { return String(scalar) }
        let digits = String(scalar.value, radix: 16)
        return "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
    }
}
