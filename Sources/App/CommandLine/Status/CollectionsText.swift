internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSRuntime
internal import AutoClusterSyncNode

/// The part of `status` about the sizes of collections.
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
        return lines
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

    /// In the units of `history_size`.
    private static func size(_ bytes: Int64) -> String {
        let units: [(bytes: Int64, name: String)] = [(1_073_741_824, "GiB"), (1_048_576, "MiB"), (1_024, "KiB")]
        guard let unit = units.first(where: { bytes >= $0.bytes }) else { return "\(bytes)B" }
        return (Double(bytes) / Double(unit.bytes)).fixed(1) + unit.name
    }
}
