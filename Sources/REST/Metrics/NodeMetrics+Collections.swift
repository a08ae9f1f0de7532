internal import ACSStore

extension NodeMetrics {
    static let collections: [Metric<NodeFigures>] = [
        perCollection(
            "acs_collection_records", "Records of a declared collection. Expired ones count until they are removed."
        ) { $0.recordCount },
        perCollection(
            "acs_collection_bytes", "Size of the collection's encoded records, without its table, indexes and history."
        ) { $0.bytes },
        perCollection("acs_collection_crowded_records", "Records whose counters and sets have at least 1,024 entries.")
        { $0.figures.size?.crowdedCount },
        perCollection(
            "acs_collection_most_entries",
            "Entries of the most crowded record; 0 if none is crowded. At 4,096 a new element of a set gets 409."
        ) { $0.figures.size?.mostEntryCount },
        perCollection(
            "acs_collection_measurement_age_seconds",
            "Age of the figures of the collection's records; 0 if the data has not changed since."
        ) { $0.ageSeconds },
        perCollection("acs_collection_history_reach_seconds", "How far back an undo can go on this node.") {
            $0.figures.history?.seconds
        },
        perCollection("acs_collection_history_bytes", "The used part of history_size.") { $0.historyBytes },
        perCollection(
            "acs_collection_history_cut_short", "1 while history_size makes the history shorter than declared; else 0."
        ) { $0.figures.history.map { history in history.isCutShort ? 1 : 0 } },
    ]

    /// A gauge with a series for each collection that has a value.
    private static func perCollection(
        _ name: String, _ help: String, read: @escaping @Sendable (CollectionStatus) -> Int?
    ) -> Metric<NodeFigures> {
        .gauges(name, by: "collection", help) { (all: NodeFigures) -> [(String, Int)] in
            all.collections.compactMap { (collection: CollectionStatus) -> (String, Int)? in
                read(collection).map { (collection.figures.name, $0) }
            }
        }
    }
}
