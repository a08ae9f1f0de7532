internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSStore
internal import AutoClusterSyncNode

/// One collection, as `/health/info` and the metrics show it. They never name a record.
struct CollectionStatus: Sendable, Equatable {
    static let schema: Schema = Schema.object(
        named: "CollectionStatus",
        [
            .required("name", Schema.string().example("orders")),
            .optional("records", count.noted("Expired records count until they are removed.")),
            .optional("bytes", count.noted("The encoded records, without their table, indexes and history.")),
            .optional("crowded_records", count.noted("Records with at least 1,024 entries of counters and sets.")),
            .optional("most_entries", count.noted("The entries of the fullest of them. The limit is 4,096.")),
            .optional("age", count.noted("The age of these figures in seconds. Missing until the first measurement.")),
            .optional("history", historySchema),
        ])

    private static let count: Schema = Schema.integer(0...Int64.max).example(0)
    private static let historySchema: Schema = Schema.object(
        named: "HistoryReach",
        [
            .required("reach", count.noted("How many seconds an undo can go back on this node.")),
            .required("declared", count.noted("The value of `history`, in seconds.")),
            .optional("bytes", count.noted("The used part of `history_size`.")),
            .required("cut_short", Schema.boolean.noted("Whether `history_size` shortens the reach.").example(false)),
        ])

    let figures: CollectionFigures

    var recordCount: Int? { figures.size?.recordCount }
    var bytes: Int? { figures.size?.bytes }
    var historyBytes: Int? { figures.history?.bytes }
    var ageSeconds: Int? { figures.size == nil ? nil : figures.ageSeconds }

    /// `isForOperator`: the request has a token of the node, or has come to the listener for probes. Other callers see no
    /// collection whose `access` refuses strangers.
    static func all(of node: Node, isForOperator: Bool) async -> [CollectionStatus] {
        let readable: Set<String> = Set(
            node.declarations.collections.filter { $0.readers.isPublic || $0.readers.followsServer }.map(\.name))
        let found: [CollectionFigures] = await node.collectionFigures()
        return found.filter { isForOperator || readable.contains($0.name) }.map { CollectionStatus(figures: $0) }
    }

    var json: JSONValue {
        .object(ifAny: [
            "name": .string(figures.name), "records": Self.number(recordCount), "bytes": Self.number(bytes),
            "crowded_records": Self.number(figures.size?.crowdedCount),
            "most_entries": Self.number(figures.size?.mostEntryCount), "age": Self.number(ageSeconds),
            "history": historyJSON,
        ])
    }

    private var historyJSON: JSONValue? {
        guard let history = figures.history else { return nil }
        return JSONValue.object(ifAny: [
            "reach": Self.number(history.seconds), "declared": Self.number(history.declaredSeconds),
            "bytes": Self.number(historyBytes), "cut_short": .boolean(history.isCutShort),
        ])
    }

    private static func number(_ value: Int?) -> JSONValue? { value.map { JSONValue.integer($0) } }
}
