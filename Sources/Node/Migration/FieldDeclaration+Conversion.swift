internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// Turns a stored value of another type into one of the field's type. Nothing is guessed, and a value has the precision of a write.
extension FieldDeclaration {
    /// The value as a client would write it; `nil`: the type has no such value. No rule is checked.
    func converted(_ stored: FieldValue) -> JSONValue? {
        guard let value = stored.content?.json else { return nil }
        let text: String =
            switch value {
            case .string(let text), .number(let text): text
            case .null, .boolean, .array, .object: value.serialized
            }
        switch type {
        case .string, .timestamp: return .string(text)
        case .boolean: return Self.truths[text.lowercased()].map(JSONValue.boolean)
        case .integer, .number:
            if case .boolean(let truth) = value { return truth ? 1 : 0 }
            return number(in: text)
        case .json:
            guard case .string = value else { return value }
            let parsed: JSONValue? = try? JSONParser.parse(
                text.utf8, maximumValueCount: FieldValue.maxBytes, maximumDepth: JSONParser.maximumDepth - 1)
            switch parsed {
            case .array?, .object?: return parsed
            default: return value
            }
        }
    }

    private static let truths: [String: Bool] = [
        "true": true, "false": false, "1": true, "0": false, "yes": true, "no": false,
    ]

    private func number(in text: String) -> JSONValue? {
        if let integer = Int64(text) {
            return type == .integer || Double(exactly: integer) != nil ? .integer(integer) : nil
        }
        guard case .number(let digits)? = try? JSONValue(parsing: text.utf8), let number = Double(digits) else {
            return nil
        }
        guard type == .number else { return Int64(jsonNumber: digits).map { .integer($0) } }
        // A long row of digits is a code, of which a double would keep only the first ones.
        let isCode: Bool = number.magnitude >= 0x1p53 && !digits.contains { "eE".contains($0) }
        let isTooSmall: Bool = number == 0 && digits.prefix { !"eE".contains($0) }.contains { "123456789".contains($0) }
        return isCode || isTooSmall ? nil : .number(digits)
    }
}
