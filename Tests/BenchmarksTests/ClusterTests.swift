import Testing
import Transport
import TransportInMemory

@testable import ACSBenchmarks
@testable import ACSWorkloads

/// Tests the measuring itself, over a transport in memory. The figures do not matter.
@Suite("Measuring a transport", .timeLimit(.minutes(5)))
struct ClusterTests {
    private static func candidate() -> TransportCandidate {
        let network = InMemoryNetwork()
        return TransportCandidate(kind: "memory") { _ in try network.bind() }
    }

    /// On a busy machine a short time may pass before anything has come back. Then the
    /// measurement is repeated with more time.
    private static func measured<Value>(
        _ isEnough: (Value) -> Bool, _ measure: (_ seconds: Double) async throws -> Value
    ) async throws -> Value {
        var value = try await measure(0.05)
        for seconds in [0.5, 5, 20] where !isEnough(value) { value = try await measure(seconds) }
        return value
    }

    @Test("A flow counts the messages that all receivers got", arguments: FlowRequest.Mode.allCases)
    func flow(mode: FlowRequest.Mode) async throws {
        let result = try await Self.measured({ $0.handed > 64 }) { seconds in
            let request = FlowRequest(mode: mode, endpoints: 4, payloadBytes: 64, window: 64, seconds: seconds)
            return try await Cluster.with(Self.candidate(), hasKey: false, count: 4) {
                try await $0.flow(request, run: 1)
            }
        }
        #expect(result.handed > 64)
        #expect(result.gotByAll == result.handed)
        #expect(result.total == result.handed * (mode == .unicast ? 1 : 3))
        #expect(result.seconds > 0)
    }

    @Test("Round trips and exchanges give results")
    func roundTrips() async throws {
        let (samples, bytes) = try await Self.measured({ !$0.0.isEmpty && $0.1 > 0 }) { seconds in
            try await Cluster.with(Self.candidate(), hasKey: false, count: 2) { cluster in
                (
                    try await cluster.roundTrips(payloadBytes: 64, seconds: seconds),
                    try await cluster.stream(chunkBytes: 4_096, seconds: seconds).bytes
                )
            }
        }
        #expect(!samples.isEmpty)
        #expect(bytes > 0)
    }

    @Test("A plugin without a baseline and without encryption has all other figures of the answer")
    func otherPlugin() async throws {
        let network = InMemoryNetwork()
        let plain = TransportCandidate(kind: "plain") { hasKey in
            if hasKey { throw TransportError.invalidConfiguration(reason: "no encryption") }
            return try network.bind()
        }
        let candidates = [plain, Self.candidate()]
        let plan = TransportsPlan(payloads: [], endpoints: [3], secondsPerPoint: 0.02, rounds: 2, detailedRounds: 1)
        let findings = try await TransportsBenchmark(plan, candidates) { _ in }.measure()
        let rows = findings.section(of: candidates, plan).rows
        #expect(rows.count == 6)
        for row in rows {
            #expect(
                row.measured.map(\.rounds.count) == [row.measure == .encryptedThroughput ? 0 : 2, 2], "\(row.name)")
        }
        let machine = Machine(directory: "/", version: "1")
        let report = TransportsReport(plan: plan, contestants: Contestant.all(candidates), findings: findings).report(
            on: machine)
        #expect(report.text.contains("| plain ") && report.svg.contains(">memory<"))
    }

    @Test("Waiting ends at its time limit")
    func deadline() async {
        await #expect(throws: NotInTime.self) {
            try await within(.milliseconds(20), "sleeping") { try await Task.sleep(for: .seconds(30)) }
        }
    }
}
