package import ACSWorkloads
internal import ACSRuntime
internal import Transport

/// Measures transports against each other and against C loops, in one run. For each figure all contestants take turns,
/// and everything is repeated in rounds, so that a slow minute of the machine affects all of them.
package struct TransportsBenchmark: Sendable {
    private let plan: TransportsPlan
    private let candidates: [TransportCandidate]
    private let contestants: [Contestant]
    private let progress: @Sendable (String) -> Void

    /// `progress` receives the name of each measurement.
    package init(
        _ plan: TransportsPlan, _ candidates: [TransportCandidate],
        progress: @escaping @Sendable (String) -> Void
    ) {
        (self.plan, self.candidates, self.progress) = (plan, candidates, progress)
        contestants = Contestant.all(candidates)
    }

    /// Measures real nodes, which `fleet` runs, and then the transports alone. `machine`: the machine that this runs
    /// on. `standard`: the kind that a node takes by default.
    package func report(on machine: Machine, fleet: Fleet, standard: String) async throws -> BenchmarkReport {
        let kinds = candidates.map(\.kind)
        let benchmark = NodesBenchmark(plan: plan, transports: kinds, keys: await candidates.nodeKeys(), fleet: fleet)
        let nodes = try await Fleet.ending([fleet]) {
            try await Blocking.run { try benchmark.run(progress) }
        }
        let findings = try await measure()
        var report = TransportsReport(plan: plan, contestants: contestants, findings: findings).report(on: machine)
        report.answer = TransportsAnswer(
            transports: kinds, standard: standard, rounds: plan.rounds,
            sections: [nodes, findings.section(of: candidates, plan)])
        return report
    }

    /// Measures the transports alone.
    func measure() async throws -> TransportsFindings {
        var findings = TransportsFindings()
        for contestant in contestants {
            guard case .transport(let candidate) = contestant.kind else { continue }
            do {
                findings.messageLimits[contestant.name] = try await candidate.maxMessageBytes(hasKey: contestant.hasKey)
            } catch is TransportError where contestant.hasKey {
                // A plugin without encryption refuses the key. It has no figures with one.
            }
        }
        let able = (contestants + [Contestant(kind: .stream, hasKey: false)]).filter {
            !$0.hasKey || findings.messageLimit(of: $0) > 0
        }
        for round in 0..<plan.rounds {
            let title = "transports alone, round \(round + 1) of \(plan.rounds)"
            let isDetailed = round < plan.detailedRounds
            // The answer has one figure with a key, and none of the limits.
            let all = able.filter { isDetailed || !$0.isLimit }
            let most = all.filter { isDetailed || !$0.hasKey }.inTurn(round)
            let payloads = isDetailed ? plan.payloads : [TransportsPlan.comparedPayloadBytes]
            for payload in payloads { try await measureRoundTrips(payload, most, title, &findings) }
            try await measureFlows(.unicast, 2, payloads, all.inTurn(round), title, &findings)
            for endpoints in isDetailed ? plan.endpoints : [plan.comparedEndpoints] {
                try await measureFlows(.broadcast, endpoints, payloads, most, title, &findings)
            }
            try await measureStreams(most, title, &findings)
        }
        return findings
    }

    private func measureRoundTrips(
        _ payload: Int, _ contestants: [Contestant], _ title: String, _ findings: inout TransportsFindings
    ) async throws {
        for contestant in contestants {
            progress("\(title): round trips of \(payload) bytes, \(contestant.name)")
            let samples = try await contestant.roundTrips(payloadBytes: payload, seconds: plan.secondsPerPoint)
            findings.roundTrips[contestant.name, default: [:]][payload, default: []].append(samples)
        }
    }

    private func measureFlows(
        _ mode: FlowRequest.Mode, _ endpoints: Int, _ payloads: [Int], _ contestants: [Contestant], _ title: String,
        _ findings: inout TransportsFindings
    ) async throws {
        for payload in payloads {
            let request = FlowRequest(
                mode: mode, endpoints: endpoints, payloadBytes: payload, seconds: plan.secondsPerPoint)
            for contestant in contestants where payload <= findings.messageLimit(of: contestant) {
                progress("\(title): \(mode.rawValue) of \(payload) bytes, \(contestant.name)")
                guard let result = try await contestant.pacedFlow(request) else { continue }
                let point = TransportsFindings.Point(
                    contestant: contestant.name, mode: mode, endpoints: endpoints, payloadBytes: payload)
                findings.flows[point, default: []].append(result)
            }
        }
    }

    private func measureStreams(
        _ contestants: [Contestant], _ title: String, _ findings: inout TransportsFindings
    ) async throws {
        for contestant in contestants {
            progress("\(title): bulk transfer, \(contestant.name)")
            let result = try await contestant.stream(
                chunkBytes: TransportsPlan.chunkBytes, seconds: plan.secondsPerPoint)
            if let result { findings.streams[contestant.name, default: []].append(result) }
        }
    }
}
