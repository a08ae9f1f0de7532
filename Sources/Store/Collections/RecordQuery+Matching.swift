package import Replication

/// The conditions of a query, judged without SQLite and with its results.
extension RecordQuery.Test {
    /// Whether a column with this value meets the test. For `contains` a `number` never does, since only SQLite knows its
    /// text.
    package func isMet(by value: FieldValue.Content) -> Bool {
        switch self {
        case .isNull(let isNull): return (value == .null) == isNull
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
