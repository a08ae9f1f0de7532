internal import ACSAPIValues
internal import ACSOperations
internal import ACSStore
internal import AutoClusterSyncNode

/// The part of `/health/info` about the node's time.
extension ClockStatus {
    static let schema: Schema = Schema.object(
        named: "Clock",
        [
            .required(
                "time", Schema.string(format: "date-time").noted("The node's time.").example("2026-01-02T03:04:05.678Z")
            ),
            .required(
                "confirmed",
                Schema.boolean.noted("Whether the node relies on that time. Otherwise it removes nothing by it.")
                    .example(true)),
            .required(
                "error",
                Schema.number.noted("How many seconds the machine's clock is ahead: see `status`.")
                    .example(.number("-3600.000"))),
        ])

    var json: JSONValue {
        [
            "time": .string(Timestamp.format(milliseconds)), "confirmed": .boolean(isConfirmed),
            "error": NodeStatus.seconds(.milliseconds(errorMilliseconds)),
        ]
    }
}
