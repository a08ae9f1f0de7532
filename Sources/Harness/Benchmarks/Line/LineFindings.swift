internal import ACSRuntime

/// The samples of one transport on an emulated network.
struct LineFindings: Codable, Sendable {
    /// The milliseconds of each write, by round.
    var smallWrites: [[Double]] = []
    var largeWrites: [[Double]] = []
    var majorityWrites: [[Double]] = []
    /// One figure for each round.
    var syncSeconds: [Double] = []
    var syncBytes: [Double] = []
    /// Bytes a second on one node's line, with the default profile and with `wan`.
    var idleRate: Double = 0
    var wanIdleRate: Double = 0
}

extension [LineFindings] {
    /// The rows of the answer. There is one element for each transport.
    func sections(_ plan: LinePlan) -> [TransportsAnswer.Section] {
        typealias Row = TransportsAnswer.Row
        func writes(_ samples: KeyPath<LineFindings, [[Double]]>, at share: Double = 0.5, in unit: Double = 1)
            -> [Measured]
        {
            map { Measured(percentile: share, of: $0[keyPath: samples].map { $0.map { $0 / unit } }) }
        }
        let (small, large, majority) = ("small, until visible on all", "4 kB, until visible on all", "w=majority")
        var writeRows: [Row] = [
            Row(.writeP50, "\(small), p50", unit: "ms", writes(\.smallWrites)),
            Row(.writeP90, "\(small), p90", unit: "ms", writes(\.smallWrites, at: 0.9)),
            Row(.largeWriteP50, "\(large), p50", unit: "ms", writes(\.largeWrites)),
            Row(.largeWriteP90, "\(large), p90", unit: "ms", writes(\.largeWrites, at: 0.9)),
            Row(.majorityP50, "\(majority), p50", unit: "ms", writes(\.majorityWrites)),
        ]
        if plan.roundTripSeconds > 0 {
            let (unit, trip) = ("round trips", plan.roundTripSeconds * 1_000)
            writeRows += [
                Row(.writeTrips, "\(small), p50", unit: unit, writes(\.smallWrites, in: trip)),
                Row(.largeWriteTrips, "\(large), p50", unit: unit, writes(\.largeWrites, in: trip)),
                Row(.majorityTrips, "\(majority), p50", unit: unit, writes(\.majorityWrites, in: trip)),
            ]
        }
        let records: String =
            plan.file?.split(separator: "/").last.map(String.init)
            ?? "\(Double(LinePlan.sampleRecordCount).grouped) records"
        let isSettled: Bool = plan.idleSeconds >= LinePlan.settlingSeconds
        let lineRows: [Row] = [
            Row(.firstSync, "first sync of \(records)", unit: "s", map { Measured($0.syncSeconds) }),
            Row(.firstSyncBytes, "first sync, bytes", unit: "MB", map { Measured($0.syncBytes.map { $0 / 1e6 }) }),
            Row(.idle, "idle", unit: "bytes/s", isConclusive: isSettled, map { Measured([$0.idleRate]) }),
            Row(
                .wanIdle, "idle with cluster.profile: wan", unit: "bytes/s", isConclusive: isSettled,
                map { Measured([$0.wanIdleRate]) }),
        ]
        return [
            .init(title: "Writes of records, three nodes", rows: writeRows),
            .init(title: "One node's link", rows: lineRows),
        ]
    }
}
