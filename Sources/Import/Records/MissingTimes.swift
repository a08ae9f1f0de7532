internal import ACSAPIValues
internal import ACSCommands

/// Counts the rows of a database whose `created_at` is empty.
struct MissingTimes {
    private var count: Int = 0
    private var firstPlace: String?

    /// One sentence, or none.
    var notes: [String] {
        guard let firstPlace else { return [] }
        return [
            "The column created_at is null in \(count.counted("row")), first in \(firstPlace). Such a record gets the "
                + "time of the import. To keep the nulls, declare the field created_at_2 as timestamp."
        ]
    }

    /// `json`: the record as the node gets it.
    mutating func note(_ json: JSONValue, from record: Record) {
        guard record.isRow, case .object(let object) = json,
            object.members.contains(where: { $0.name == "created_at" && $0.value == .null })
        else { return }
        count += 1
        firstPlace = firstPlace ?? record.place
    }
}
