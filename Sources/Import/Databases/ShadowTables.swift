/// The tables in which SQLite's full-text and spatial indexes keep their data. SQLite itself knows them only by their
/// names, and so takes an index's external content for one.
enum ShadowTables {
    /// What can follow the name of a virtual table and an underscore.
    static let allSuffixes: [String] = [
        "data", "idx", "content", "docsize", "config", "segments", "segdir", "stat", "node", "parent", "rowid",
    ]

    /// Those that this `CREATE VIRTUAL TABLE` makes. `statColumns`: those of the table with the suffix `stat`.
    static func suffixes(madeBy sql: String, statColumns: [String]) -> [String] {
        let words: [String] = SQLWords.all(in: sql).drop { $0 != "using" }.dropFirst().map(SQLWords.unquoted)
        // FTS5 takes the beginning of an option's name, if no earlier option begins so.
        func option(_ name: String, shortest: Int) -> String? {
            words.indices.dropFirst().dropLast(2).last { (index: Int) -> Bool in
                guard words[index + 1] == "=", ["(", ","].contains(words[index - 1]) else { return false }
                return words[index].count >= shortest && name.hasPrefix(words[index])
            }.map { words[$0 + 2] }
        }
        let hasContent: Bool =
            option("content", shortest: 1) == nil || option("contentless_unindexed", shortest: 13) == "1"
        let content: [String] = hasContent ? ["content"] : []
        switch words.first ?? "" {
        case "fts3":
            // It has no options, and makes `stat` with its first incremental merge.
            let stat: [String] = statColumns == ["id", "value"] ? ["stat"] : []
            return ["content", "segments", "segdir"] + stat
        case "fts4":
            let sizes: [String] = option("matchinfo", shortest: 9) == nil ? ["docsize"] : []
            return content + sizes + ["segments", "segdir", "stat"]
        case "fts5":
            let sizes: [String] = option("columnsize", shortest: 3) == "0" ? [] : ["docsize"]
            return content + sizes + ["data", "idx", "config"]
        case "rtree", "rtree_i32", "geopoly": return ["node", "parent", "rowid"]
        default: return []
        }
    }
}
