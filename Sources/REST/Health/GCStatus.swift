internal import ACSAPIValues
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode

/// The part of `/health/info` about deleted records and todos.
struct GCStatus: Sendable, Equatable {
    static let schema = Schema.object(
        named: "Collection",
        [
            .required("tombstones", count.noted("Marks of deleted todos and records that are not collected yet.")),
            .optional("overdue", Schema.boolean.noted("Whether some of them have outlasted `tombstone_retention`.")),
            .optional("floor", time.noted("The latest delete whose tombstone was garbage-collected.")),
            .required(
                "roster", Schema.array(of: name).noted("The members that must have a tombstone before it is collected.")
            ),
            .required("held_up_by", Schema.array(of: holdup).noted("Those that garbage collection has to wait for.")),
            .required(
                "rescued", count.noted("Todos and records that this node has set aside: see `GET /admin/rescued`.")),
        ])

    private static let count = Schema.integer(0...Int64.max).example(0)
    private static let time = Schema.string(format: "date-time").example("2026-01-02T03:04:05.678Z")
    private static let name = Schema.string().example("node-1")
    private static let holdup = Schema.object(
        named: "Holdup",
        [
            .required("name", name),
            .required(
                "cause",
                Schema.string(values: Holdup.Cause.allCases.map(\.rawValue))
                    .noted("`behind`: the member runs, but comparisons with it fail, or its program is too old.")),
            .required("since", time),
        ])

    let json: JSONValue

    init(_ figures: StoreFigures, holdups: [Holdup]) {
        let (state, tombstoneCount) = figures.gc
        let holdups = holdups.map { holdup -> JSONValue in
            [
                "name": .string(holdup.replica.name), "cause": .string(holdup.cause.rawValue),
                "since": .string(Timestamp.format(holdup.sinceMilliseconds)),
            ]
        }
        json = .object(ifAny: [
            "tombstones": .integer(tombstoneCount),
            "overdue": .boolean(tombstoneCount > 0 && state.hasOverdueTombstones),
            "floor": state.watermark.isEmpty ? nil : .string(Timestamp.format(state.watermark.time.milliseconds)),
            "roster": .array(state.roster.replicas.map(\.name).sorted().map { .string($0) }),
            "held_up_by": .array(holdups), "rescued": .integer(figures.rescuedCount),
        ])
    }
}
