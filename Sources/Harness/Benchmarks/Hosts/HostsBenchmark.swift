package import ACSWorkloads
package import Transport

/// Compares the transports between this host and a `HostListener`.
package struct HostsBenchmark: Sendable {
    private static let defaultRounds: Int = 5
    /// By default, no round begins that would end after this many seconds.
    private static let budgetSeconds: Double = 40

    private let kinds: [String]
    private let seconds: Double
    private let rounds: Int?
    private let progress: @Sendable (String) -> Void

    /// `seconds`: for each figure in each round. `rounds`: `nil` for five, or fewer on a slow link.
    package init(kinds: [String], seconds: Double, rounds: Int?, progress: @escaping @Sendable (String) -> Void) {
        self.kinds = kinds
        self.seconds = seconds
        self.rounds = rounds
        self.progress = progress
    }

    /// The first endpoint is that of the default transport. Throws only if the listener cannot be reached, or goes away.
    package func report(from endpoints: [HostEndpoint], to address: PeerAddress, on machine: Machine) async throws
        -> BenchmarkReport
    {
        var findings: [HostsFindings] = []
        var listener: String = "\(address)"
        try await HostEndpoint.run(endpoints) {
            let client: HostClient = try await .connect(endpoints, to: address, version: machine.version)
            if client.listenerVersion != machine.version { listener += " (version \(client.listenerVersion))" }
            let links: [HostLink?] = kinds.map { kind in endpoints.first { $0.kind == kind }.flatMap(client.link) }
            findings = try await withThrowingTaskGroup(of: [HostsFindings].self) { group in
                defer { group.cancelAll() }
                group.addTask {
                    try await client.keepAlive()
                    return []
                }
                group.addTask { try await measure(links) }
                return try await group.next() ?? []
            }
            try await client.finish()
        }
        let answer = TransportsAnswer(
            transports: kinds, standard: endpoints[0].kind, rounds: findings.map(\.bulkRates.count).max() ?? 0,
            sections: [findings.section], network: .hosts(listener: listener, faults: findings.map(\.fault)))
        var report = BenchmarkReport("transports", machine: machine, settings: [.init("listener", listener)])
        report.answer = answer
        report.tables = [answer.table(findings.section.title)]
        return report
    }

    private func measure(_ links: [HostLink?]) async throws -> [HostsFindings] {
        let watch = Stopwatch()
        var links: [HostLink?] = links
        var findings: [HostsFindings] = await check(links)
        let count: Int = rounds ?? Self.defaultRounds
        for round in 0..<count {
            let start: Double = watch.seconds
            for index in links.indices.inTurn(round) where findings[index].fault == nil {
                try Task.checkCancellation()
                guard var link = links[index] else { continue }
                progress("round \(round + 1) of \(count): \(kinds[index])")
                do {
                    try await measureRound(on: &link, into: &findings[index])
                } catch {
                    findings[index] = HostsFindings(
                        fault: "it stalls under load (\(error)). The link probably loses too many packets.")
                }
                links[index] = link
            }
            if rounds == nil, 2 * watch.seconds - start > Self.budgetSeconds { break }
        }
        return findings
    }

    /// Checks all transports at once, since each blocked one takes seconds.
    private func check(_ links: [HostLink?]) async -> [HostsFindings] {
        progress("checking which transports get through")
        return await withTaskGroup(of: (Int, String?).self) { group in
            for case (let index, let link?) in links.enumerated() { group.addTask { (index, await link.fault()) } }
            var findings: [HostsFindings] = links.map { _ in HostsFindings(fault: "one of the hosts does not offer it.")
            }
            for await (index, fault) in group { findings[index].fault = fault }
            return findings
        }
    }

    private func measureRound(on link: inout HostLink, into findings: inout HostsFindings) async throws {
        let payload: Int = TransportsPlan.comparedPayloadBytes
        let (milliseconds, lostShare) = try await link.ping(seconds: seconds)
        findings.roundTripMilliseconds.append(milliseconds)
        findings.lostPercentages.append(100 * lostShare)
        if findings.messageRates.isEmpty {
            // These trials find the window.
            for _ in 0..<3 { _ = try await link.messageRate(payloadBytes: payload, seconds: seconds / 6) }
        }
        findings.messageRates.append(try await link.messageRate(payloadBytes: payload, seconds: seconds))
        findings.bulkRates.append(try await link.bulkRate(chunkBytes: TransportsPlan.chunkBytes, seconds: seconds))
    }
}
