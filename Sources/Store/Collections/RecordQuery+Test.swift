package import ACSReplicatedData

extension RecordQuery {
    /// What a column has to meet. NULL meets only `isNull`.
    package enum Test: Hashable, Sendable {
        case compare(Comparison, FieldValue.Content)
        case oneOf([FieldValue.Content])
        /// These two compare bytes, and have no wildcards.
        case contains(String)
        case startsWith(String)
        case isNull(Bool)
        /// Whether a set has this element.
        case has(String)
        /// Whether the column is one of these JSON values, or is none of them: see `byValue`.
        case json(comparable: [String], isOneOf: Bool)
        /// For a column without a type: one test for its texts, and one for its numbers. If there is a `time`, it
        /// replaces both for the values that are a `ComputedTime`.
        indirect case either(text: Test, number: Test, time: Test?)
    }

    /// The raw value is the operator in SQL.
    package enum Comparison: String, Sendable {
        case equal = "="
        case notEqual = "<>"
        case less = "<"
        case lessOrEqual = "<="
        case greater = ">"
        case greaterOrEqual = ">="
    }
}

extension RecordQuery.Test {
    var isEquality: Bool { if case .compare(.equal, _) = self { true } else { self == .isNull(true) } }

    /// The number of values in the test's lists.
    package var listedCount: Int {
        switch self {
        case .oneOf(let values): return values.count
        case .json(let texts, _): return texts.count
        case .either(let text, let number, let time):
            return text.listedCount + number.listedCount + (time?.listedCount ?? 0)
        case .compare, .contains, .startsWith, .isNull, .has: return 0
        }
    }

    func sql(on column: String) -> SQLText {
        func list(_ count: Int) -> String { repeatElement("?", count: count).joined(separator: ", ") }
        return switch self {
        case .compare(let comparison, let value): SQLText("\(column) \(comparison.rawValue) ?", [value])
        case .oneOf(let values): SQLText("\(column) IN (\(list(values.count)))", values)
        case .json(let texts, let isOneOf):
            SQLText(
                "acs_json(\(column)) \(isOneOf ? "IN" : "NOT IN") (\(list(texts.count)))",
                texts.map(FieldValue.Content.string))
        // `json_each` is faster, but older versions of SQLite end its strings at a NUL.
        case .has(let element):
            SQLText(
                "iif(instr(\(column), '\\u0000'), acs_has(\(column), ?), "
                    + "EXISTS (SELECT 1 FROM temp.json_each(\(column)) _e WHERE _e.atom = ?))",
                [.string(element), .string(element)])
        case .contains(let text): SQLText("instr(\(column), ?) > 0", [.string(text)])
        // UTF-8 has no byte 0xFF. As a range, this can use an index.
        case .startsWith(let text):
            SQLText("\(column) >= ? AND \(column) < ? || x'ff'", [.string(text), .string(text)])
        case .isNull(let isNull): SQLText("\(column) \(isNull ? "ISNULL" : "NOTNULL")")
        case .either(let text, let number, let time): Self.sql(on: column, text: text, number: number, time: time)
        }
    }

    private static func sql(on column: String, text: Self, number: Self, time: Self?) -> SQLText {
        let byType: SQLText = SQLText(
            "iif(typeof(\(column)) = 'text', ", [text.sql(on: column), number.sql(on: column)], ", ", ")")
        if let time { return SQLText("coalesce(", [time.sql(on: "acs_time(\(column))"), byType], ", ", ")") }
        guard case .compare(.equal, let one) = text, case .compare(.equal, let other) = number else { return byType }
        // No index serves `iif`. One may serve the list, in each arm of a UNION that passes a field on.
        return SQLText("", [Self.oneOf([one, other]).sql(on: column), byType], " AND ")
    }
}
