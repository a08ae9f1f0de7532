internal import ACSWorkloads

/// The measured figures, by measurement and contestant.
struct TransportsFindings: Sendable {
    /// Identifies a measurement of a flow.
    struct Point: Hashable, Sendable {
        var contestant: String
        var mode: FlowRequest.Mode
        var endpoints: Int
        var payloadBytes: Int
    }

    /// Maximum size of a message in bytes, by name of the transport.
    var messageLimits: [String: Int] = [:]
    /// One result per round. The order of the rounds is the same everywhere.
    var flows: [Point: [FlowResult]] = [:]
    /// Microseconds, by contestant, payload and round.
    var roundTrips: [String: [Int: [[Double]]]] = [:]
    /// One result per round, by contestant.
    var streams: [String: [StreamResult]] = [:]

    /// Maximum message size of a transport. Its limit is not measured with larger messages either.
    func messageLimit(of contestant: Contestant) -> Int {
        contestant.transport.flatMap { messageLimits[$0.name] } ?? 0
    }

    /// The median over all rounds; `nil` without results.
    func median(_ point: Point, of figure: (FlowResult) -> Double) -> Double? {
        Percentiles((flows[point] ?? []).map(figure)).p50
    }

    func median(_ contestant: String, of figure: (StreamResult) -> Double) -> Double? {
        Percentiles((streams[contestant] ?? []).map(figure)).p50
    }

    /// The median over all rounds of the ratio of two figures from the same round.
    func medianRatio(
        _ point: Point, _ figure: (FlowResult) -> Double, over other: Point, _ otherFigure: (FlowResult) -> Double
    ) -> Double? {
        let ratios = zip(flows[point] ?? [], flows[other] ?? []).compactMap { result, limit in
            otherFigure(limit) > 0 ? figure(result) / otherFigure(limit) : nil
        }
        return Percentiles(ratios).p50
    }

    /// The paced flow with the largest share of lost messages.
    var largestLoss: (point: Point, share: Double)? {
        let losses = flows.map { point, results in (point, results.map(\.lostShare).max() ?? 0) }
        return losses.max { $0.1 < $1.1 }.map { (point: $0.0, share: $0.1) }
    }
}
