internal import ACSAPIValues
internal import ACSCommands

/// The warnings about the cells of a table: one for each kind and column, with a count and the first example.
struct SavedTableFindings {
    enum Kind {
        case damagedID, similarID, ambiguousID, convertedID, convertedKey
        case damagedValue, reformatted, shortened, apostrophe, lostApostrophe, blanks, counter

        fileprivate var sentences: (finding: String, advice: String) {
            switch self {
            case .damagedID:
                (
                    "A spreadsheet seems to have damaged ids, as by dropping leading zeros",
                    "Those rows count as the stored records; --verbatim takes the ids as they are"
                )
            case .similarID:
                (
                    "New ids look like stored ones that a spreadsheet has damaged, as by dropping leading zeros",
                    "Those rows are new records, and the stored ones stay; --replace deletes them only with --verbatim"
                )
            case .ambiguousID:
                (
                    "Stored ids may also be other ones that a spreadsheet has damaged, as by dropping leading zeros",
                    "The ids count as they are, and the other records stay; --replace deletes them only with --verbatim"
                )
            case .convertedID:
                (
                    "New ids look as if a spreadsheet has converted them, as into dates or another encoding",
                    "If so, --replace deletes the old records: open the export again with that column as text, and save it as UTF-8"
                )
            case .convertedKey:
                (
                    "The table creates and deletes records, and a spreadsheet may have changed keys, as by dropping leading zeros",
                    "If so, open the original with that column as text, and import it again"
                )
            case .lostApostrophe: ("Removed apostrophes inside texts", Dialect.apostropheAdvice)
            case .blanks:
                ("Kept the outer blanks of stored texts", "To remove them, import those texts as JSON with --update")
            case .damagedValue:
                (
                    "A spreadsheet seems to have damaged values, as by rounding or dropping leading zeros",
                    "The stored values stay; --verbatim writes the cells"
                )
            case .reformatted:
                (
                    "A spreadsheet may have reformatted texts",
                    "They count as edits. If they are none, open the export again with that column as text"
                )
            case .shortened:
                ("A spreadsheet may have rounded long numbers", "If so, open the original with that column as text")
            case .apostrophe: ("Kept apostrophes that an export may have put into texts", "If so, remove them")
            case .counter:
                (
                    "The table sets counters, which takes back increments since its export",
                    "Without that column they stay"
                )
            }
        }
    }

    private var all: [(kind: Kind, heading: String, count: Int, example: String)] = []

    var notes: [String] {
        all.map { entry in
            let place: String = "\(entry.count.counted("cell")) of \(RecordFault.quote(entry.heading))"
            return "\(entry.kind.sentences.finding): \(place), first \(entry.example). \(entry.kind.sentences.advice)."
        }
    }

    mutating func add(_ kind: Kind, _ column: Record.Field, in row: Record, stored: JSONValue? = nil) {
        if let index = all.firstIndex(where: { $0.kind == kind && $0.heading == column.name }) {
            all[index].count += 1
            return
        }
        let old: String = stored.map { " for \(RecordFault.describe($0))" } ?? ""
        all.append((kind, column.name, 1, "\(RecordFault.quote(column.cell))\(old) in \(row.place)"))
    }
}
