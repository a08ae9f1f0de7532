internal import ACSAPIValues
internal import ACSReplicatedData

/// Whether a column of a database holds times or JSON. SQLite stores both as texts.
struct TextSurvey {
    /// `.timestamp`, `.json`, or any other type for a column that is declared as neither.
    private let declared: FieldType
    private let isDate: Bool
    /// The first value that is no JSON in a column of JSON, or no time in any other.
    private var misfit: (value: JSONValue, place: String)?
    private var hasClock: Bool = false

    init(_ column: DatabaseTable.Column) { (declared, isDate) = (column.type, column.isDate) }

    /// Whether the database declares times, and has nothing else. A day without a time is no moment.
    var hasDeclaredTimes: Bool { declared == .timestamp && misfit == nil && (hasClock || !isDate) }

    mutating func note(_ field: Record.Field, in record: Record, by conversion: inout FieldConversion) {
        guard field.value != .null else { return }
        guard misfit == nil else {
            // Times may follow a word such as "never".
            if !hasClock, case .string(let text) = field.value, text.utf8.first?.isDecimalDigit == true,
                text.utf8.contains(UInt8(ascii: ":"))
            {
                hasClock =
                    FieldConversion.needsDateOrder(text)
                    || (try? conversion.value(of: field, as: .timestamp, in: record)) != nil
            }
            return
        }
        var fits: Bool = declared == .json
        if case .string(let text) = field.value {
            if declared == .json {
                fits = FieldConversion.json(in: text) != nil
            } else if FieldConversion.isNull(text) {
                fits = true
            } else {
                fits = (try? conversion.value(of: field, as: .timestamp, in: record)) != nil
                if text.utf8.contains(UInt8(ascii: ":")), fits || FieldConversion.needsDateOrder(text) {
                    hasClock = true
                }
            }
        }
        if !fits { misfit = (field.value, record.place) }
    }

    /// `nil`: the values decide. `besideTimes`: the table has other times that are converted, and that SQL could not
    /// compare with these texts.
    func type(besideTimes: Bool) -> FieldType? {
        guard misfit == nil else { return nil }
        if declared == .json { return .json }
        return hasDeclaredTimes || hasClock && besideTimes ? .timestamp : nil
    }

    /// The end of a sentence on a column of times or JSON that has got another type.
    func doubt(as type: FieldType) -> String? {
        guard type != .timestamp, type != .json || declared != .json else { return nil }
        guard let (value, place) = misfit else {
            guard hasClock || isDate else { return nil }
            return "keeps its \(hasClock ? "times" : "dates") as strings. Declare it as timestamp to compare it with "
                + "timestamps, or to group by month."
        }
        guard declared == .json || declared == .timestamp || hasClock else { return nil }
        let found: String = RecordFault.describe(value)
        let cause: String = "has the type \(type), since \(found) in \(place) is no"
        guard declared != .json else { return "\(cause) JSON. Declare it as json to read the other values as JSON." }
        guard case .string(let text) = value else { return "\(cause) text of a time. It compares with no timestamp." }
        let advice: String =
            FieldConversion.needsDateOrder(text)
            ? "Use --date-order dmy or --date-order mdy" : Dialect.nullAdvice(for: text)
        return "\(cause) readable time. It compares with no timestamp. \(advice)."
    }
}
