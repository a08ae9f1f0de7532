/// The samples of one transport between two hosts, by round.
struct HostsFindings: Sendable {
    /// Why the transport does not get through. It then has no samples.
    var fault: String?
    var roundTripMilliseconds: [[Double]] = []
    var lostPercentages: [Double] = []
    var messageRates: [Double] = []
    var bulkRates: [Double] = []

    /// The mean of the rounds, because their median would hide rare losses.
    fileprivate var loss: Measured {
        var loss = Measured(lostPercentages)
        if !lostPercentages.isEmpty { loss.figure = lostPercentages.reduce(0, +) / Double(lostPercentages.count) }
        return loss
    }
}

extension [HostsFindings] {
    /// The rows of the answer. There is one element for each transport.
    var section: TransportsAnswer.Section {
        typealias Row = TransportsAnswer.Row
        func roundTrips(_ share: Double) -> [Measured] {
            map { Measured(percentile: share, of: $0.roundTripMilliseconds) }
        }
        let messages: String = "message rate, \(TransportsPlan.comparedPayloadBytes) bytes each"
        return TransportsAnswer.Section(
            title: "Between two hosts, encrypted",
            rows: [
                Row(.linkTripP50, "round trip, p50", unit: "ms", roundTrips(0.5)),
                Row(.linkTripP99, "round trip, p99", unit: "ms", roundTrips(0.99)),
                Row(.loss, "loss, there and back", unit: "%", map(\.loss)),
                Row(.throughput, messages, unit: "messages/s", map { Measured($0.messageRates) }),
                Row(.bulk, "bulk rate", unit: "MB/s", map { Measured($0.bulkRates) }),
            ])
    }
}
