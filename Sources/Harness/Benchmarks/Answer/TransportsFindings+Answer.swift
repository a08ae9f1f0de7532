internal import ACSWorkloads

extension TransportsFindings {
    /// The rows of the answer that measure the transports alone.
    func section(of candidates: [TransportCandidate], _ plan: TransportsPlan) -> TransportsAnswer.Section {
        let payload = TransportsPlan.comparedPayloadBytes
        func flow(
            _ mode: FlowRequest.Mode, endpoints: Int = 2, hasKey: Bool = false, _ figure: (FlowResult) -> Double
        ) -> [Measured] {
            candidates.map { candidate in
                let name = Contestant(kind: .transport(candidate), hasKey: hasKey).name
                let point = Point(contestant: name, mode: mode, endpoints: endpoints, payloadBytes: payload)
                return Measured((flows[point] ?? []).map(figure))
            }
        }
        let peers = plan.comparedEndpoints - 1
        return TransportsAnswer.Section(
            title: "The transport alone, \(payload)-byte messages",
            rows: [
                .init(
                    .roundTrip, "round trip, p50", unit: "µs",
                    candidates.map { Measured(percentile: 0.5, of: roundTrips[$0.kind]?[payload] ?? []) }),
                .init(.throughput, "throughput", unit: "messages/s", flow(.unicast, \.rate)),
                .init(
                    .encryptedThroughput, "throughput, encrypted", unit: "messages/s",
                    flow(.unicast, hasKey: true, \.rate)),
                .init(
                    .broadcast, "broadcast to \(peers) peer\(peers == 1 ? "" : "s")", unit: "messages/s",
                    flow(.broadcast, endpoints: plan.comparedEndpoints, \.rate)),
                .init(.messageCPU, "CPU time per message", unit: "µs", flow(.unicast, \.microsecondsPerMessage)),
                .init(
                    .bulk, "bulk transfer in \(TransportsReport.size(TransportsPlan.chunkBytes)) chunks", unit: "MB/s",
                    candidates.map { Measured((streams[$0.kind] ?? []).map(\.megabytesPerSecond)) }),
            ])
    }
}
