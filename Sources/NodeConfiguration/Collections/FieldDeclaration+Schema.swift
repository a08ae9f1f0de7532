package import ACSAPIValues
package import ACSReplicatedData
package import ACSStore

extension FieldDeclaration {
    /// What a client may write. Each value that passes has a `FieldType.content(of:)`.
    package var schema: Schema {
        guard column.kind != .set else { return Self.elements.checked(by: type.checkSize) }
        switch type {
        case .string where isAutomatic:
            return .string().noted("Each write sets it to the `sub` of its JWT, or else to its role.").readOnly
        case .string:
            let length = (minimumLength ?? 0)...(maximumLength ?? FieldValue.maxBytes)
            let schema: Schema = .string(length: length, format: format?.rawValue, values: choices)
            guard let format else { return schema.checked(by: type.checkSize) }
            return schema.example(.string(format.example)).checked { value in
                guard case .string(let text) = value, !format.isMet(by: text) else { return type.checkSize(value) }
                return "expected a text such as \(format.example)"
            }
        case .integer: return .integer(integerRange)
        case .number:
            let bounds = [("minimum", minimum), ("maximum", maximum)].compactMap { name, text in
                text.map { (name, JSONValue.number($0)) }
            }
            return .number.checked(documentedAs: bounds, by: checkBounds)
        case .boolean: return .boolean
        case .timestamp:
            return isAutomatic ? .timestamp.noted("Each write sets it to the present time.").readOnly : .timestamp
        case .json:
            return .any.checked { $0 == .null ? "expected a value" : type.checkSize($0) }.example(
                JSONValue.object(JSONObject()))
        }
    }

    /// The elements of a set. No record takes more than `RecordLimits.maxListCount` in one operation.
    package static let elements: Schema = .array(
        of: .string().checked {
            guard case .string(let text) = $0, text.utf8.count > StringSet.maxElementBytes else { return nil }
            return "expected at most \(StringSet.maxElementBytes) bytes"
        }
    ).checked { value in
        guard case .array(let all) = value, all.count > RecordLimits.maxListCount else { return nil }
        return "expected at most \(RecordLimits.maxListCount) elements"
    }

    /// The values that the rules allow an integer or a counter.
    package var integerRange: ClosedRange<Int64> {
        (minimum.flatMap { Int64($0) } ?? .min)...(maximum.flatMap { Int64($0) } ?? .max)
    }

    /// What a record keeps of a value; `nil`: the value is not of the field's type.
    package func value(of json: JSONValue) -> FieldValue? { column.value(of: json) }

    private func checkBounds(_ value: JSONValue) -> String? {
        guard minimum != nil || maximum != nil, case .number(let number) = type.content(of: value) else { return nil }
        if let minimum, let least = Double(minimum), number < least { return "expected number >= \(minimum)" }
        if let maximum, let most = Double(maximum), number > most { return "expected number <= \(maximum)" }
        return nil
    }
}

extension CollectionLayout.Column {
    /// What a read can show.
    package var schema: Schema {
        !isTyped ? .any : kind == .plain ? type.schema.orNull : kind == .set ? .array(of: .string()) : type.schema
    }
}

extension FieldType {
    /// What a read can show, besides null. A record may break the rules of this node's declaration.
    package var schema: Schema {
        switch self {
        case .string: .string()
        case .integer: .integer(.min ... .max)
        case .number: .number
        case .boolean: .boolean
        case .timestamp: .createdAt
        case .json: .any
        }
    }

    fileprivate func checkSize(_ value: JSONValue) -> String? {
        switch content(of: value) {
        case .string(let text), .json(let text):
            text.utf8.count > FieldValue.maxBytes ? "expected at most \(FieldValue.maxBytes) bytes" : nil
        default: nil
        }
    }
}

extension Schema {
    /// The time of a create, in an answer.
    package static let createdAt = string(format: "date-time").noted("UTC, with three digits; the same on every node.")
        .example(.string("2026-01-02T03:04:05.678Z"))

    /// A time in a request.
    package static let timestamp = string(format: "date-time").example("2026-01-02T03:04:05.678Z")
        .noted("RFC 3339. A date alone, or a time without a zone, is UTC.")
        .checked { value in
            guard case .string(let text) = value, FieldType.timestamp.content(of: value) == nil else { return nil }
            return "expected \(Quantity.expectation("a time such as 2026-01-02T03:04:05Z", for: text))"
        }
}
