internal import ACSAPIValues
internal import ACSOperations
internal import ACSRuntime
internal import HTTPTypes
internal import Transport

/// The rates of the last five minutes: the content of `/health/rates`.
struct RateHistory: Sendable {
    /// Counts since the start of the node.
    struct Totals: Sendable {
        var requests = 0
        var localChanges = 0
        var remoteChanges = 0
    }

    static let intervalSeconds = 5
    static let maxCount = 60

    /// The oldest first.
    private var readings: [(time: EngineInstant, totals: Totals)] = [(.zero, Totals())]

    /// `time` is later at each call.
    mutating func note(_ totals: Totals, at time: EngineInstant) {
        readings = readings.suffix(Self.maxCount) + [(time, totals)]
    }

    var json: JSONValue {
        [
            "interval": .integer(Self.intervalSeconds), "requests": rates(\.requests),
            "local_changes": rates(\.localChanges), "remote_changes": rates(\.remoteChanges),
        ]
    }

    private func rates(_ count: (Totals) -> Int) -> JSONValue {
        .array(
            zip(readings, readings.dropFirst()).map { old, new in
                .number((Double(count(new.totals) - count(old.totals)) / (new.time - old.time).inSeconds).fixed(1))
            })
    }
}

extension Operation {
    static let healthRates: Operation = {
        var operation = Operation(
            id: "health-rates", method: .get, path: "/health/rates", tag: healthTag,
            summary: "The rates of the last five minutes",
            answer: Answer(status: .ok, note: "Counts per second, the oldest first.", schema: rates),
            isAlwaysServed: true, reportsHealth: true)
        operation.admitsAdmin = true
        return operation
    }()

    private static let series = Schema.array(of: Schema.number.example(.number("1.4")))
    private static let rates = Schema.object(
        named: "Rates",
        [
            .required("interval", Schema.integer(1...3_600).noted("The seconds between two rates.").example(5)),
            .required("requests", series.noted("Answered requests, without those for health and metrics.")),
            .required(
                "local_changes", series.noted("Changes of records and todos that this node has made, and expiries.")),
            .required("remote_changes", series.noted("Changes of records and todos that have come from other nodes.")),
        ])
}
