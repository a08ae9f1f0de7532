internal import ACSAPIValues
internal import Yams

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
        let node: Yams.Node = .scalar(Yams.Node.Scalar(self, Tag(.implicit), .doubleQuoted))
        guard let line = try? Yams.serialize(node: node, width: -1, allowUnicode: true) else {
            preconditionFailure("libyaml has no memory for a text of \(utf8.count) bytes")
        }
        return line.trimmed(of: \.isLineEnd)
    }
}
