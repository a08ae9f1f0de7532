internal import ACSReplicatedData
internal import CACSSQLite

/// Reads a computed value of a view as a time, in each form that SQLite's functions give.
enum ComputedTime {
    /// The years 1 to 9999. As Unix times, these numbers would lie in early 1970.
    private static let julianDays: Range<Double> = 1_721_425.5..<5_373_484.5
    private static let julianDayOfEpoch: Double = 2_440_587.5
    /// What a date, and a time without seconds, lack. The key is their length.
    private static let endings: [Int: String] = [10: " 00:00:00", 16: ":00"]
    /// Texts of `strftime('%s')` have 9 to 11 digits. Others are rather dates, such as `20260301` or `202603011200`.
    private static let secondsInTexts: Range<Int64> = 100_000_000..<100_000_000_000

    /// Milliseconds since 1970; `nil`: the value is no time. A date stands for its midnight in UTC. A number is a Julian
    /// day, or else seconds since 1970.
    static func milliseconds(of value: FieldValue.Content) -> Int64? {
        switch value {
        case .timestamp(let time): return time
        case .string(let text):
            if let seconds = Int64(text), secondsInTexts.contains(seconds) { return seconds * 1_000 }
            return Timestamp.parse(text + endings[text.utf8.count, default: ""])
        case .integer(let number): return milliseconds(of: .number(Double(number)))
        case .number(let number):
            let seconds: Double = julianDays.contains(number) ? (number - julianDayOfEpoch) * 86_400 : number
            guard let time = Int64(exactly: (seconds * 1_000).rounded()) else { return nil }
            return Row.createdRange.contains(time) ? time : nil
        case .null, .boolean, .json: return nil
        }
    }

    /// Gives the connection the function `acs_time(value)`: the time as a `timestamp` column has it, or NULL.
    static func register(on connection: borrowing Connection) {
        sqlite3_create_function_v2(
            connection.handle, "acs_time", 1, SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_DIRECTONLY, nil,
            { context, _, values in
                guard let time = ComputedTime.milliseconds(of: ComputedTime.content(of: values?[0])) else {
                    return sqlite3_result_null(context)
                }
                // The last argument is SQLITE_TRANSIENT.
                sqlite3_result_text(
                    context, Timestamp.format(time), -1, unsafeBitCast(-1, to: sqlite3_destructor_type.self))
            }, nil, nil, nil)
    }

    private static func content(of value: OpaquePointer?) -> FieldValue.Content {
        let type: Int32 = sqlite3_value_type(value)
        if type == SQLITE_INTEGER || type == SQLITE_FLOAT { return .number(sqlite3_value_double(value)) }
        guard type == SQLITE_TEXT, let start = sqlite3_value_text(value) else { return .null }
        return .string(String(cString: start))
    }
}
