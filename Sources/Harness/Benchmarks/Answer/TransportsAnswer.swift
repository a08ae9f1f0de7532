internal import ACSWorkloads

/// The few measures that decide between transports, the best transport in each, and the advice that follows.
package struct TransportsAnswer: Encodable, Sendable {
    /// The measures in the order of the table. The raw values are in the JSON form.
    enum Measure: String, Encodable, Sendable {
        case writeP50, writeP99, burst, burstCPU
        case roundTrip, throughput, encryptedThroughput, broadcast, messageCPU, bulk
        case writeP90, largeWriteP50, largeWriteP90, majorityP50, writeTrips, largeWriteTrips, majorityTrips
        case firstSync, firstSyncBytes, idle, wanIdle
        case linkTripP50, linkTripP99, loss

        var goal: BenchmarkReport.Goal {
            switch self {
            case .writeP50, .writeP99, .burstCPU, .roundTrip, .messageCPU: .less
            case .writeP90, .largeWriteP50, .largeWriteP90, .majorityP50, .writeTrips, .largeWriteTrips: .less
            case .majorityTrips, .firstSync, .firstSyncBytes, .idle, .wanIdle: .less
            case .linkTripP50, .linkTripP99, .loss: .less
            case .burst, .throughput, .encryptedThroughput, .broadcast, .bulk: .more
            }
        }
    }

    /// One measure of all transports.
    struct Row: Sendable {
        let measure: Measure
        let name: String
        let unit: String
        /// One for each transport.
        let measured: [Measured]
        private let isConclusive: Bool

        /// Without `isConclusive` the row names no winner.
        init(_ measure: Measure, _ name: String, unit: String, isConclusive: Bool = true, _ measured: [Measured]) {
            (self.measure, self.name, self.unit, self.measured) = (measure, name, unit, measured)
            self.isConclusive = isConclusive
        }

        var figures: [Double?] { measured.map(\.figure) }
        var lead: Lead { isConclusive || measured.count < 2 ? Lead(measured, goal: measure.goal) : .unclear }
    }

    /// Where the run took place.
    enum Network: Sendable {
        case loopback
        case emulated(LinePlan)
        /// `faults`: for each transport, why it does not get through.
        case hosts(listener: String, faults: [String?])

        var name: String {
            switch self {
            case .loopback: "loopback"
            case .emulated(let plan): plan.network
            case .hosts(let listener, _): "to \(listener)"
            }
        }
    }

    /// Rows under one heading.
    struct Section: Sendable {
        let title: String
        let rows: [Row]
    }

    private static let loopbackMethod: String = """
        Real nodes are three processes for each transport, with a key, which sync every commit to the disk. A write \
        is timed from its POST until a GET finds it on both other nodes; the client polls without a pause. A burst goes \
        to one node over 64 connections, and ends when all three have it. Its CPU time is that of all three nodes. A \
        first burst warms the nodes up, and does not count. The transport alone has all its endpoints in one process. \
        All traffic is on the loopback interface, which has no delay and no loss. The transports take turns in each \
        round. Percentiles cover all rounds, and the other figures are medians of the rounds. A transport is better if \
        it leads by at least 5 %, and the ratios of the rounds confirm that (paired t-test, 95 % confidence). Otherwise \
        the transports are about equal. Unclear means that their figures differ by 25 % or more, but the rounds disagree.
        """

    /// The kinds, in the order of the columns.
    let transports: [String]
    /// The kind that a node takes by default. It need not be among `transports`.
    let standard: String
    let rounds: Int
    let sections: [Section]
    var network: Network = .loopback

    var method: String {
        switch network {
        case .loopback: Self.loopbackMethod
        case .emulated: Self.lineMethod
        case .hosts: Self.hostsMethod
        }
    }

    /// All rows for `--against`, which compares tables of the same title. A few lost messages give no steady ratio.
    func table(_ title: String) -> BenchmarkReport.Table {
        var table = BenchmarkReport.Table(title, subject: "figure", columns: transports)
        for row in sections.flatMap(\.rows) {
            let goal: BenchmarkReport.Goal? = [.loss, .linkTripP99].contains(row.measure) ? nil : row.measure.goal
            // A transport that does not get through has the rate 0, which counts as worse.
            table.add("\(row.name) (\(row.unit))", row.figures.map { goal == .more ? $0 ?? 0 : $0 }, goal)
        }
        return table
    }

    subscript(measure: Measure) -> Row? { sections.flatMap(\.rows).first { $0.measure == measure } }

    private struct EncodedRow: Encodable {
        let measure: Measure
        let section: String
        let name: String
        let unit: String
        let goal: BenchmarkReport.Goal
        let figures: [Double?]
        let rounds: [[Double]]
        let verdict: String
        var better: [String] = []
        var factor: Double?
    }

    private enum CodingKeys: CodingKey { case transports, rows, advice, faults }

    /// Encodes the transports, the rows with their rounds and verdicts, and the advice.
    package func encode(to encoder: any Encoder) throws {
        let rows = sections.flatMap { section in
            section.rows.map { row in
                var encoded = EncodedRow(
                    measure: row.measure, section: section.title, name: row.name, unit: row.unit,
                    goal: row.measure.goal, figures: row.figures, rounds: row.measured.map(\.rounds),
                    verdict: row.lead.text(transports))
                if case .ahead(let best, let factor) = row.lead {
                    (encoded.better, encoded.factor) = (best.map { transports[$0] }, factor)
                }
                return encoded
            }
        }
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(transports, forKey: .transports)
        try container.encode(rows, forKey: .rows)
        try container.encode(advice, forKey: .advice)
        if case .hosts(_, let faults) = network { try container.encode(faults, forKey: .faults) }
    }
}
