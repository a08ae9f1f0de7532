internal import ACSReports
internal import ACSRuntime

/// What `TransportsBenchmark` measures.
package struct TransportsPlan: Sendable {
    /// The payload whose rates are compared with the limits. It is always measured.
    package static let comparedPayloadBytes = 200
    /// The range of payloads, in bytes.
    package static let payloadLimits = 16...65_536
    /// With one more endpoint the sender would have more peers than UDP sends a broadcast to itself. Endpoints
    /// here do not pass broadcasts on.
    package static let endpointLimits = 2...31
    /// Size of one message when the throughput of an exchange is measured.
    static let chunkBytes = 65_536

    /// Payloads in bytes, ascending.
    package var payloads: [Int]
    /// Numbers of endpoints for broadcasts, ascending. 2 is always among them.
    package var endpoints: [Int]
    /// Duration of each figure in each round.
    package var secondsPerPoint: Double
    /// How often the figures of the answer are measured.
    package var rounds: Int
    /// How many of these rounds also measure all other figures and the limits.
    package var detailedRounds: Int

    /// Values must be within the limits above, with at least one payload and one number of endpoints.
    package init(payloads: [Int], endpoints: [Int], secondsPerPoint: Double, rounds: Int, detailedRounds: Int) {
        self.payloads = Set(payloads + [Self.comparedPayloadBytes]).sorted()
        self.endpoints = Set(endpoints + [2]).sorted()
        (self.secondsPerPoint, self.rounds, self.detailedRounds) = (secondsPerPoint, rounds, detailedRounds)
    }

    /// The endpoints of the broadcast in the answer.
    var comparedEndpoints: Int { endpoints.last ?? 2 }

    /// The creates of a burst on real nodes. They take about twice `secondsPerPoint` on two cores.
    var burstCount: Int { min(Int((secondsPerPoint * 25_000).rounded()), 50_000) }

    /// The time of a run on two idle cores, in words.
    package func duration(transportCount: Int) -> String {
        // A flow has three trials before it, and its endpoints take a moment to connect.
        let flow = 1.5 * secondsPerPoint + 0.07
        let nodes = 4.5 * secondsPerPoint
        let brief = 2 * secondsPerPoint + 3 * flow
        // With a key and without, and each beside its limit. Large payloads fit only into some transports' messages.
        let flows = 0.75 * Double(payloads.count * (1 + endpoints.count))
        let detailed = 4 * (Double(payloads.count + 1) * secondsPerPoint + flows * flow)
        let all = Double(rounds) * nodes + Double(rounds - detailedRounds) * brief + Double(detailedRounds) * detailed
        let seconds = Double(transportCount) * (all + 1.5)
        return seconds < 90
            ? "about \(((seconds / 5).rounded(.up) * 5).fixed(0)) s" : "about \((seconds / 60).fixed(0)) minutes"
    }

    var settings: [BenchmarkReport.Setting] {
        let time = secondsPerPoint.short
        let answer = BenchmarkReport.Setting("time of a figure in the answer", "\(rounds) rounds of \(time) s")
        guard detailedRounds > 0 else { return [answer] }
        return [
            .init("payloads", payloads.map(String.init).joined(separator: ", ") + " bytes"),
            .init("endpoints of broadcasts", endpoints.map(String.init).joined(separator: ", ")),
            .init("time of a figure", "\(detailedRounds) rounds of \(time) s, in turn with all others"), answer,
        ]
    }
}
