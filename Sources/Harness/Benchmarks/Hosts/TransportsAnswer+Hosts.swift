extension TransportsAnswer {
    static let hostsMethod: String = """
        Each host runs one endpoint of each transport, with a key, and no node. A transport gets through if connections, \
        messages, broadcasts and large packets arrive in both directions. Round trips and loss are those of 100 small \
        messages a second. A transport over TCP sends lost packets again, so its losses show as longer round trips. The \
        rates count what the listener has acknowledged. At most 4,096 messages are under way, and the bulk rate includes \
        TCP's slow start. The transports take turns. A transport is better if it leads by at least 5 %, and the ratios of \
        the rounds confirm that (paired t-test, 95 % confidence).
        """

    /// A smaller gain in the round trip disappears beside the commits of a write.
    private static let noticeableMilliseconds: Double = 2
    /// Below this loss in percent, retransmissions hide it.
    private static let noticeableLoss: Double = 10
    /// Nodes commit about this many writes a second, so a higher message rate gains nothing.
    private static let sufficientRate: Double = 5_000

    /// Why transports do not get through, and then which one to take. `faults` has one element for each transport.
    func advice(faults: [String?]) -> [String] {
        let causes: [String] = zip(transports, faults).compactMap { kind, fault in
            fault.map { "\(kind) does not get through: \($0)" }
        }
        return causes + [choice(among: transports.indices.filter { faults[$0] == nil })]
    }

    private func choice(among working: [Int]) -> String {
        guard let usual = working.first(where: { transports[$0] == standard }) ?? working.first else {
            return "No measured transport gets through. Remove the cause, and measure again."
        }
        let name: String = transports[usual]
        guard transports.count > 1 else { return "\(name) gets through. No other transport was measured." }
        guard working.count > 1 else { return "Take \(name): no other transport gets through." }
        for other in working where other != usual {
            if let reason = advantage(of: other, over: usual) { return "Take \(transports[other]): \(reason)." }
        }
        return "Take \(name)\(name == standard ? ", the default" : ""): "
            + "no other transport has a clear lead that would make writes faster."
    }

    /// Why writes would be faster with the transport at `one`; `nil` if they would not.
    private func advantage(of one: Int, over other: Int) -> String? {
        func figure(_ measure: Measure, _ index: Int) -> Double { self[measure]?.figures[index] ?? 0 }
        func leads(_ measure: Measure) -> Bool {
            guard let row = self[measure] else { return false }
            let lead = Lead([row.measured[one], row.measured[other]], goal: measure.goal)
            if case .ahead([0], _) = lead { return lead.isLarge } else { return false }
        }
        func keepsUp(_ measure: Measure) -> Bool {
            figure(measure, one) < figure(measure, other) * Lead.largeFactor + Self.noticeableMilliseconds
        }
        guard keepsUp(.linkTripP50) else { return nil }
        // TCP hides the link's losses in its slowest round trips, and nodes repair a loss sooner than TCP does.
        if keepsUp(.linkTripP99), figure(.loss, other) - figure(.loss, one) >= Self.noticeableLoss {
            return "\(transports[other]) loses too many messages on this link"
        }
        let gain: Double = figure(.linkTripP50, other) - figure(.linkTripP50, one)
        if leads(.linkTripP50), gain >= Self.noticeableMilliseconds {
            return "its round trips are clearly shorter on this link"
        }
        if leads(.throughput), figure(.throughput, other) < min(Self.sufficientRate, figure(.throughput, one) / 2) {
            return "the message rate of \(transports[other]) would limit writes on this link"
        }
        return nil
    }
}
