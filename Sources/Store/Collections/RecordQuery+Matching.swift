package import ACSReplicatedData

/// The conditions of a query, judged without SQLite and with its results.
extension RecordQuery.Test {
    /// This test, but an equality of JSON holds for any spelling of the value. Strings and booleans have only one, so an
    /// index still finds them.
    package var byValue: Self {
        let values: [FieldValue.Content]
        var isOneOf: Bool = true
        switch self {
        case .compare(.equal, let value): values = [value]
        case .compare(.notEqual, let value): (values, isOneOf) = ([value], false)
        case .oneOf(let all): values = all
        case .compare, .contains, .startsWith, .isNull, .json, .has, .either: return self
        }
        let texts: [String] = values.compactMap { if case .json(let text) = $0 { text } else { nil } }
        guard texts.contains(where: { !"\"tf".utf8.contains($0.utf8.first ?? 0) }) else { return self }
        return .json(comparable: texts.map(JSONText.comparable), isOneOf: isOneOf)
    }

    /// Whether a column with this value meets the test. For `contains` a `number` never does, since only SQLite knows its
    /// text.
    package func isMet(by value: FieldValue.Content) -> Bool {
        switch self {
        case .isNull(let isNull): return (value == .null) == isNull
        case .either(let text, let number, let time):
            if let time, let milliseconds = ComputedTime.milliseconds(of: value) {
                return time.isMet(by: .timestamp(milliseconds: milliseconds))
            }
            if case .string = value { return text.isMet(by: value) }
            return number.isMet(by: value)
        case .has(let element): return StringSet(FieldValue(value))?[ArraySlice(element.utf8)] == true
        case .json(let texts, let isOneOf):
            guard case .json(let text) = value else { return false }
            let comparable: String = JSONText.comparable(text)
            return texts.contains { $0.utf8.elementsEqual(comparable.utf8) } == isOneOf
        case .oneOf(let values): return values.contains { value.order(to: $0) == 0 }
        case .contains(let part): return value.text.map { part.isEmpty || $0.utf8.contains(part.utf8) } ?? false
        case .startsWith(let start): return value.text?.utf8.starts(with: start.utf8) ?? false
        case .compare(let comparison, let other):
            guard let order = value.order(to: other) else { return false }
            return switch comparison {
            case .equal: order == 0
            case .notEqual: order != 0
            case .less: order < 0
            case .lessOrEqual: order <= 0
            case .greater: order > 0
            case .greaterOrEqual: order >= 0
            }
        }
    }
}

extension FieldValue.Content {
    /// The value as SQLite casts it to a text.
    fileprivate var text: String? {
        switch self {
        case .string(let text), .json(let text): text
        case .timestamp(let milliseconds): Timestamp.format(milliseconds)
        case .integer(let value): String(value)
        case .boolean(let value): value ? "1" : "0"
        case .number, .null: nil
        }
    }

    /// Negative if this value comes first; `nil` if the two do not compare.
    fileprivate func order(to other: Self) -> Int? {
        func order<Value: Comparable>(_ left: Value, _ right: Value) -> Int {
            left == right ? 0 : left < right ? -1 : 1
        }
        switch (self, other) {
        case (.boolean(let left), .boolean(let right)): return order(left ? 1 : 0, right ? 1 : 0)
        case (.integer(let left), .integer(let right)), (.timestamp(let left), .timestamp(let right)):
            return order(left, right)
        case (.number(let left), .number(let right)): return order(left, right)
        case (.integer(let left), .number(let right)):
            guard Double(left) == right else { return order(Double(left), right) }
            return Int64(exactly: right).map { order(left, $0) } ?? -1
        case (.string(let left), .string(let right)), (.json(let left), .json(let right)):
            return left.utf8.elementsEqual(right.utf8) ? 0 : left.utf8.lexicographicallyPrecedes(right.utf8) ? -1 : 1
        default: return nil
        }
    }
}
