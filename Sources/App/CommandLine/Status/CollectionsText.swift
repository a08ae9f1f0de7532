internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSREST
internal import ACSReplication
internal import ACSRuntime

/// The part of `status` about the sizes and limits of collections.
struct CollectionsText {
    private typealias Cell = TextTable.Cell

    let collections: [JSONObject]
    let terminal: Terminal

    var lines: [String] {
        guard !collections.isEmpty else { return [] }
        var table: TextTable = TextTable("COLLECTION", "RECORDS", "SIZE", "MEASURED", "HISTORY")
        for collection in collections { table.add(Self.row(collection)) }
        var lines: [String] = [""] + table.takeLines(for: terminal)
        if collections.contains(where: { $0.integer("age") != nil && $0.integer("records") == nil }) {
            lines.append("Sizes of collections with access need node.http.tokens_file, or the URL of node.http.admin.")
        }
        let warnings: [String] = collections.flatMap(Self.warnings).map { terminal.paint($0, .warning) }
        return warnings.isEmpty ? lines : lines + [""] + warnings
    }

    private static func row(_ collection: JSONObject) -> [Cell] {
        let history: JSONObject = collection.object("history")
        let declared: String = (history.integer("declared") ?? 0).ageText
        let used: String = history.integer("bytes").map { ", \(size($0))" } ?? ""
        let reach: String? = history.integer("reach").map { "\($0.ageText) of \(declared)\(used)" }
        let age: String? = collection.integer("age").map { $0 == 0 ? "now" : "\($0.ageText) ago" }
        let count: String? = collection.integer("records").map { String($0) }
        return [
            Cell(collection.string("name")), Cell(count), Cell(collection.integer("bytes").map(size)),
            Cell(age ?? "not yet"), Cell(reach, history.boolean("cut_short") == true ? .warning : .plain),
        ]
    }

    private static func warnings(_ collection: JSONObject) -> [String] {
        let (name, history): (String, JSONObject) = (collection.string("name") ?? "", collection.object("history"))
        var lines: [String] = []
        if history.boolean("cut_short") == true, let reach = history.integer("reach") {
            lines.append("\(name): an undo reaches back only \(reach.ageText); raise history_size")
        }
        if let count = collection.integer("crowded_records"), count > 0, let most = collection.integer("most_entries") {
            lines.append(
                "\(name): \(count.counted("record")) with up to \(most) of \(RecordLimits.standard.entryCount) entries; old ones go once a node has met all replicas"
            )
        }
        return lines
    }

    /// In the units of `history_size`.
    private static func size(_ bytes: Int64) -> String {
        let units: [(bytes: Int64, name: String)] = [(1_073_741_824, "GiB"), (1_048_576, "MiB"), (1_024, "KiB")]
        guard let unit = units.first(where: { bytes >= $0.bytes }) else { return "\(bytes)B" }
        return (Double(bytes) / Double(unit.bytes)).fixed(1) + unit.name
    }
}
